#include "store/workload/key_survey.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdlib>

#include "base/prefetch.h"
#include "store/flush_key.h"

namespace torc {

void SurveyedKeys::Add(const SurveyedKeys& other) {
  rows.insert(rows.end(), other.rows.begin(), other.rows.end());
  for (const auto& [place, counts] : other.lengths) {
    Lengths& sums = lengths[place];
    for (size_t i = 0; i < sums.size(); ++i) sums[i] += counts[i];
  }
}

// --- TableSurvey

void TableSurvey::Count(const Keyspace& keyspace, DbIndex db, const Entry& entry,
                        bool may_be_followed) {
  if (entry.ExpiredAt(keyspace.now()) || entry.key() == kFlushKey) return;
  const double weight = place_->weight;
  const double bytes = weight * static_cast<double>(keyspace.usage().EntryBytes(entry));
  PrefixFigures& figures = tree_.Of(db, entry.key());
  figures.keys += weight;
  figures.bytes += bytes;
  figures.saved_bytes += weight * static_cast<double>(keyspace.usage().PlainBytes(entry)) - bytes;
  if (entry.has_expiry()) {
    figures.expiries += weight;
    figures.ttl_ms += weight * static_cast<double>(entry.expiry_ms() - keyspace.now().value());
  }
  const TypeOps& ops = keyspace.ops(entry);
  const size_t length = ops.text_bytes != nullptr ? ops.text_bytes(entry) : ops.length(entry);
  found_.lengths[{db, entry.type()}][static_cast<size_t>(std::bit_width(length))] += weight;
  const std::optional<bool> was_read =
      may_be_followed ? sample_->WasRead(db, keyspace.HashOf(entry.key())) : std::nullopt;
  if (!was_read) return;
  ++figures.followed_keys;
  figures.followed_bytes += bytes;
  if (!*was_read) figures.unread_bytes += bytes;
}

size_t TableSurvey::Step(const Keyspace& keyspace, DbIndex db, PartitionId partition) {
  PartitionTable* const table = keyspace.TableOf(db, partition);
  if (table == nullptr || table->empty() || (place_ && place_->keys_left == 0)) {
    place_.reset();
    return 0;
  }
  if (!place_) {
    const auto size = static_cast<double>(table->size());
    const double wanted = std::ceil(size * share_);
    place_ = Place{.keys_left = static_cast<size_t>(wanted), .weight = size / wanted};
  }
  const EntryTable::SegmentView segment = table->SegmentAt(place_->hash);
  const bool may_be_followed = sample_ != nullptr && place_->hash < sample_->sampled_below();
  std::vector<const Entry*> entries;
  segment.ForEach([&](const Entry* entry) {
    if (entries.size() == place_->keys_left) return;
    PrefetchLine(entry);
    entries.push_back(entry);
  });
  for (const Entry* const entry : entries) Count(keyspace, db, *entry, may_be_followed);
  place_->hash = segment.last_hash() + 1;
  place_->keys_left = place_->hash == 0 ? 0 : place_->keys_left - entries.size();
  return entries.size() + 1;
}

SurveyedKeys TableSurvey::Finish() {
  tree_.AddRowsTo(&found_.rows);
  return std::move(found_);
}

// --- KeySurvey

KeySurvey::Mark KeySurvey::MarkNow() const {
  const KeyspaceStats& stats = keyspace_->stats();
  return {keyspace_->now(), stats.changes + stats.hits, keyspace_->usage().key_count(),
          keyspace_->usage().data_bytes()};
}

// Where no key has changed since the survey began, only the TTLs run down.
int64_t KeySurvey::LastsMs(const Mark& now) const {
  constexpr int64_t kBusyMs = 2000;
  constexpr int64_t kIdleMs = 30'000;
  return now.events == began_.events && now.bytes == began_.bytes ? kIdleMs : kBusyMs;
}

bool KeySurvey::IsNear(const Mark& then, const Mark& now) {
  constexpr int64_t kChangedPart = 32;
  const auto is_near = [](size_t before, size_t present) {
    return std::abs(static_cast<int64_t>(present - before)) * kChangedPart <=
           static_cast<int64_t>(before);
  };
  return is_near(then.key_count, now.key_count) && is_near(then.bytes, now.bytes);
}

// A survey of few keys is quick, and there every key shows.
bool KeySurvey::Holds() const {
  const Mark now = MarkNow();
  if (!mark_ || now.key_count <= kFewKeysMax || !IsNear(*mark_, now)) return false;
  // So many commands may have replaced, or read, a good part of the keys. Work would soon show that.
  if (now.events - mark_->events > now.key_count / 2 && !is_renewed_) return false;
  return std::abs(now.at - mark_->at) <= 2 * LastsMs(now);
}

void KeySurvey::Begin() {
  const Mark mark = MarkNow();
  const double share =
      static_cast<double>(keys_max_) / static_cast<double>(std::max(mark.key_count, keys_max_));
  lap_.emplace(Lap{mark, TableSurvey(share, sample_)});
}

bool KeySurvey::Continue(size_t keys_max) {
  const auto partition_count = static_cast<size_t>(keyspace_->options().partition_count);
  for (size_t seen = 0; lap_->table < keyspace_->partitions().database_count() * partition_count;) {
    if (seen >= keys_max) return true;
    const size_t count =
        lap_->survey.Step(*keyspace_, DbIndex(static_cast<uint32_t>(lap_->table / partition_count)),
                          PartitionId(static_cast<uint16_t>(lap_->table % partition_count)));
    if (count == 0) ++lap_->table;
    seen += count;
  }
  last_ = lap_->survey.Finish();
  began_ = lap_->mark;
  mark_ = MarkNow();
  lap_.reset();
  return false;
}

bool KeySurvey::Prepare(size_t keys_max, size_t slice_keys) {
  keys_max_ = keys_max;
  asked_at_ = keyspace_->now();
  if (Holds()) return true;
  keyspace_->usage().EndWrites();
  const Mark now = MarkNow();
  const bool is_small = now.key_count <= kFewKeysMax;
  if (is_small && slice_keys != SIZE_MAX) return true;
  // Keys that keep coming must not make the slices begin again and again.
  if (!lap_ || is_small || (slice_keys == SIZE_MAX && !IsNear(lap_->mark, now))) Begin();
  is_renewed_ = false;
  return !Continue(slice_keys);
}

const SurveyedKeys& KeySurvey::Ask(size_t keys_max) {
  Prepare(keys_max, SIZE_MAX);
  return last_;
}

bool KeySurvey::Work(size_t keys_max) {
  constexpr int64_t kKeptFreshMs = 90'000;
  if (!mark_ && !lap_) return false;
  if (std::abs(keyspace_->now() - asked_at_) > kKeptFreshMs) {
    lap_.reset();
    mark_.reset();
    last_ = {};
    return false;
  }
  if (!lap_) {
    const Mark now = MarkNow();
    if (std::abs(now.at - mark_->at) < LastsMs(now)) return false;
    Begin();
  }
  is_renewed_ = true;
  return Continue(keys_max);
}

}  // namespace torc

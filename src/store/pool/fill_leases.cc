#include "store/pool/fill_leases.h"

#include <algorithm>
#include <utility>

#include "base/glob.h"
#include "store/keyspace.h"
#include "store/undo_copies.h"

namespace torc {
namespace {

// One lease lapses if its filler dies. After so many the key counts as one that nobody fills.
constexpr uint8_t kLapsesMax = 2;
// A fill may take so many leases before its SET passes for a fresh one.
constexpr int64_t kLeasesPerFillMax = 4;
// `expire-early` takes at most this part of a TTL.
constexpr int64_t kEarlyPartMax = 16;
// How long a record remembers that its key has expired, and the key's habit.
constexpr int64_t kExpiryKeptMs = 60'000;
constexpr int64_t kHabitKeptMs = 3'600'000;
// A longer key is cut, and counts as matching every pattern.
constexpr size_t kKeptKeyBytesMax = 256;

// A deleted or evicted key may be meant to stay away, so its readers wait little longer than its last fill took.
int64_t PatienceAfterFill(int64_t fill_ms) {
  return 4 * fill_ms + 50;
}

}  // namespace

FillLeases::FillLeases(Keyspace* keyspace) : keyspace_(keyspace) {}

FillLeases::~FillLeases() {
  for (auto& [name, record] : records_) DropExpired(&record);
}

uint32_t& FillLeases::ClearCountOf(DbIndex db, PartitionId partition) {
  const auto partition_count = static_cast<size_t>(keyspace_->options().partition_count);
  return clear_counts_.try_emplace(db.value(), partition_count).first->second[partition.value()];
}

FillLeases::Record* FillLeases::Find(DbIndex db, const KeyRef& key) {
  const auto found = records_.find(NameOf(db, key));
  if (found == records_.end()) return nullptr;
  const uint32_t clear_count = ClearCountOf(db, key.partition);
  if (std::exchange(found->second.clear_count, clear_count) != clear_count)
    Invalidate(&found->second);
  return &found->second;
}

FillLeases::Record& FillLeases::FindOrAdd(DbIndex db, const KeyRef& key) {
  if (Record* const record = Find(db, key)) return *record;
  if (records_.size() >= kRecordsMax) DropOldest();
  order_.push_back(NameOf(db, key));
  return records_[order_.back()] = {.db = db, .clear_count = ClearCountOf(db, key.partition)};
}

void FillLeases::Invalidate(Record* record) {
  record->suspect_until = record->fills_until;
  record->lease_until = 0;
  DropExpired(record);
}

void FillLeases::DropExpired(Record* record) {
  if (record->expired == nullptr) return;
  grace_bytes_ -= keyspace_->usage().EntryBytes(*record->expired);
  keyspace_->graveyard().Discard(std::exchange(record->expired, nullptr));
}

// A flood of keys that are missed once must not push out the lease on a popular key.
void FillLeases::DropOldest() {
  constexpr int kSparedMax = 16;
  for (int spared = 0;; ++spared) {
    const auto oldest = records_.find(order_.front());
    order_.pop_front();
    if (spared < kSparedMax && std::exchange(oldest->second.is_contested, false)) {
      order_.push_back(oldest->first);
      continue;
    }
    DropExpired(&oldest->second);
    return records_.erase(oldest);
  }
}

void FillLeases::GrantLease(Record* record, const PoolRule& rule) const {
  if (record->lease_until != 0 && record->lapse_count < kLapsesMax) ++record->lapse_count;
  record->lease_until = keyspace_->now().value() + rule.lease_ms();
  const bool was_filled = record->habit == Habit::kFilled && record->lapse_count == 0;
  int64_t awaited_ms = was_filled ? PatienceAfterFill(record->fill_ms) : 0;
  if (std::exchange(record->is_expected, false)) awaited_ms = rule.fill_wait_ms;
  record->awaited_ms = static_cast<uint16_t>(std::min(awaited_ms, rule.fill_wait_ms));
}

FillLeases::Miss FillLeases::NoteMiss(DbIndex db, const KeyRef& key, const PoolRule& rule) {
  const int64_t now = keyspace_->now().value();
  Record& record = FindOrAdd(db, key);
  const bool is_leased = now < record.lease_until;
  record.is_contested |= is_leased;
  const auto awaited_ms = [&] {
    return std::max<int64_t>(record.lease_until - rule.lease_ms() + record.awaited_ms - now, 0);
  };
  const Entry* const expired = record.expired;
  if (is_leased && expired != nullptr && expired->key() == key.text &&
      now - expired->expiry_ms() <= rule.grace_s * 1000) {
    return {Verdict::kInGrace, LeaseOf(db, key, record), awaited_ms(), expired};
  }
  // Also a reader without the lease may fill the key, if it cannot wait.
  record.fills_until = now + kLeasesPerFillMax * rule.lease_ms();
  record.kept_until = std::max(record.kept_until, record.fills_until);
  if (rule.heeds_deletions() && record.key == nullptr)
    record.key = std::make_unique<std::string>(key.text.substr(0, kKeptKeyBytesMax + 1));
  if (!is_leased) GrantLease(&record, rule);
  const Verdict of_others = awaited_ms() > 0 ? Verdict::kFilling : Verdict::kUnfilled;
  return {is_leased ? of_others : Verdict::kLeased, LeaseOf(db, key, record), awaited_ms()};
}

// The next reader takes over, once.
void FillLeases::Release(DbIndex db, const KeyRef& key, uint64_t lease) {
  const int64_t now = keyspace_->now().value();
  Record* const record = Find(db, key);
  if (record == nullptr || now >= record->lease_until || LeaseOf(db, key, *record) != lease) return;
  record->lease_until = now;
  record->is_expected = record->lapse_count == 0 && record->is_contested;
}

void FillLeases::NoteFilled(DbIndex db, const KeyRef& key, const PoolRule& rule) {
  Record* const record = Find(db, key);
  if (record == nullptr) return;
  const int64_t now = keyspace_->now().value();
  if (record->lapse_count == kLapsesMax) {
    record->habit = Habit::kLeftMissing;
  } else if (now < record->lease_until) {
    record->habit = Habit::kFilled;
    record->fill_ms =
        static_cast<uint16_t>(std::max<int64_t>(now + rule.lease_ms() - record->lease_until, 0));
  }
  if (rule.fill_wait_ms != 0 && record->habit != Habit::kUnknown)
    record->kept_until = std::max(record->kept_until, now + kHabitKeptMs);
  record->lease_until = 0;
  record->lapse_count = 0;
  record->is_expected = false;
  DropExpired(record);
}

void FillLeases::NoteDeleted(DbIndex db, const KeyRef& key) {
  if (Record* const record = Find(db, key)) Invalidate(record);
}

void FillLeases::NoteCleared(std::optional<DbIndex> db, PartitionId partition) {
  for (auto& [each, counts] : clear_counts_) {
    if (!db.has_value() || db->value() == each) ++counts[partition.value()];
  }
}

void FillLeases::NoteDeletedMatching(DbIndex db, std::string_view pattern) {
  matched_at_ms_ = keyspace_->now().value();
  const auto may_match = [&](const Record& record) {
    if (record.expired != nullptr) return GlobMatch(pattern, record.expired->key());
    return record.key != nullptr &&
           (record.key->size() > kKeptKeyBytesMax || GlobMatch(pattern, *record.key));
  };
  for (auto& [name, record] : records_) {
    if (record.db == db && may_match(record)) Invalidate(&record);
  }
}

int64_t FillLeases::DeadlineOfFill(DbIndex db, const KeyRef& key, const PoolRule& rule,
                                   int64_t expiry_ms) {
  const int64_t now = keyspace_->now().value();
  Record* const record = Find(db, key);
  if (record == nullptr) return expiry_ms;
  if (now <= record->fills_until && expiry_ms > now)
    expiry_ms -= std::min(rule.expire_early_ms, (expiry_ms - now) / kEarlyPartMax);
  if (rule.stale_ttl_ms == 0 || now > record->suspect_until) return expiry_ms;
  record->stale_until = now + rule.stale_ttl_ms;
  record->kept_until = std::max(record->kept_until, record->stale_until + rule.grace_s * 1000);
  return expiry_ms == Entry::kNoExpiry ? record->stale_until
                                       : std::min(expiry_ms, record->stale_until);
}

void FillLeases::NoteExpiring(DbIndex db, const KeyRef& key, const Entry& entry,
                              const PoolRule& rule) {
  // A deletion by pattern may have passed over the entry because it had expired.
  if (rule.grace_s != 0 && entry.expiry_ms() >= matched_at_ms_) KeepInGrace(db, key, entry, rule);
  const int64_t until = entry.expiry_ms() + kExpiryKeptMs;
  if (rule.fill_wait_ms == 0 || until < keyspace_->now().value()) return;
  Record& record = FindOrAdd(db, key);
  record.is_expected = record.habit != Habit::kLeftMissing;
  record.kept_until = std::max(record.kept_until, until);
}

// Values in their grace take at most a sixteenth of what live keys do, so that few are evicted for them.
void FillLeases::KeepInGrace(DbIndex db, const KeyRef& key, const Entry& entry,
                             const PoolRule& rule) {
  constexpr size_t kBytesMin = size_t{4} << 20;
  const int64_t until = entry.expiry_ms() + rule.grace_s * 1000;
  const size_t bytes = keyspace_->usage().EntryBytes(entry);
  const size_t bytes_max = std::max(kBytesMin, keyspace_->usage().data_bytes() / 16);
  if (until < keyspace_->now().value() || bytes > bytes_max) return;
  if (const Record* const known = Find(db, key); known && entry.expiry_ms() <= known->stale_until)
    return;
  while (grace_bytes_ + bytes > bytes_max) DropOldest();
  Record& record = FindOrAdd(db, key);
  DropExpired(&record);
  record.expired = SharingCopy(*keyspace_, entry, entry.expiry_ms());
  grace_bytes_ += keyspace_->usage().EntryBytes(*record.expired);
  record.kept_until = std::max(record.kept_until, until);
}

void FillLeases::Tidy() {
  constexpr size_t kLookedAtMax = 2048;
  const int64_t now = keyspace_->now().value();
  for (size_t left = std::min(order_.size(), kLookedAtMax); left > 0; --left) {
    const auto oldest = records_.find(order_.front());
    order_.pop_front();
    if (now <= oldest->second.kept_until) {
      order_.push_back(oldest->first);
    } else {
      DropExpired(&oldest->second);
      records_.erase(oldest);
    }
  }
  if (records_.empty()) records_.rehash(0);
}

}  // namespace torc

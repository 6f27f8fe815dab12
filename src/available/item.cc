#include "available/item.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "available/planted_bug.h"
#include "base/text.h"

namespace torc::available {
namespace {

// Which of two values is later: the same at all nodes.
bool IsEarlier(const Version& a, const Version& b) {
  return a.stamp != b.stamp ? a.stamp < b.stamp : a.dot < b.dot;
}

const Version* Find(const Versions& versions, const Dot& dot) {
  const auto at = std::ranges::lower_bound(versions, dot, {}, &Version::dot);
  return at != versions.end() && at->dot == dot ? &*at : nullptr;
}

template <typename Predicate>
size_t EraseIf(Versions* versions, const Predicate& goes) {
  const size_t before = versions->size();
  versions->erase(std::remove_if(versions->begin(), versions->end(), goes), versions->end());
  return before - versions->size();
}

void KeepLatest(Versions* versions, size_t count) {
  while (versions->size() > count) {
    versions->erase(std::ranges::min_element(*versions, IsEarlier));
  }
}

}  // namespace

[[gnu::flatten]] Version& Item::ResetTo(const Dot& dot) {
  seen_.ResetTo(dot);
  counter_entries_.clear();
  if (versions_.size() != 1) versions_.resize(1);
  versions_[0].dot = dot;
  return versions_[0];
}

std::string* Item::BytesOf(const Dot& dot) {
  const auto at = std::ranges::find(versions_, dot, &Version::dot);
  return at == versions_.end() ? nullptr : &at->bytes;
}

void Item::ClearCounterEntries() {
  for (CounterEntry& counter_entry : counter_entries_) {
    counter_entry.cleared = counter_entry.count;
    counter_entry.cleared_sum = counter_entry.sum;
  }
}

void Item::Write(Version version, const VersionVector* context) {
  if (context == nullptr && versions_.size() == 1 && counter_entries_.empty()) [[likely]] {
    seen_.Add(version.dot);
    versions_[0] = std::move(version);
    return;
  }
  EraseIf(&versions_,
          [&](const Version& old) { return context == nullptr || context->Covers(old.dot); });
  ClearCounterEntries();
  seen_.Add(version.dot);
  KeepLatest(&versions_, kVersionsMax - 1);
  const auto at = std::ranges::lower_bound(versions_, version.dot, {}, &Version::dot);
  versions_.insert(at, std::move(version));
}

void Item::Remove() {
  versions_.clear();
  ClearCounterEntries();
}

CounterEntry& Item::EntryFor(const Dot& dot, bool is_real) {
  const auto end = std::ranges::lower_bound(counter_entries_, dot, {}, &CounterEntry::begin);
  for (auto at = end; at != counter_entries_.begin() && (--at)->begin.writer == dot.writer;) {
    if (at->real.has_value() == is_real) return *at;
  }
  CounterEntry& added = *counter_entries_.emplace(end);
  added.begin = dot;
  if (is_real) added.real.emplace();
  return added;
}

void Item::Increment(const Dot& dot, int64_t by) {
  CounterEntry& entry = EntryFor(dot, false);
  entry.count = dot.count;
  entry.sum += static_cast<uint64_t>(by);
}

void Item::SetExpiry(const Dot& dot, Stamp stamp, UnixMs expires, UnixMs now) {
  const Version* const winner = Winner(now);
  // What was only incremented stands on zero.
  std::string bytes = winner == nullptr ? "0" : winner->bytes;
  versions_.clear();
  seen_.Add(dot);
  versions_.push_back({dot, stamp, expires, std::move(bytes)});
}

bool Item::Expire(UnixMs now) {
  const size_t count =
      EraseIf(&versions_, [now](const Version& version) { return version.ExpiredAt(now); });
  if (count == 0) return false;
  // Increments of a value that goes on under another version stay.
  if (versions_.empty()) ClearCounterEntries();
  return true;
}

bool Item::MergeCounterEntry(const CounterEntry& other) {
  const auto at = std::ranges::lower_bound(counter_entries_, other.begin, {}, &CounterEntry::begin);
  if (at == counter_entries_.end() || at->begin != other.begin) {
    counter_entries_.insert(at, other);
    return true;
  }
  const CounterEntry before = *at;
  if (HasBug(AvailableBug::kCounterEntryAddedTwice) && at->count != other.count)
    at->sum += other.sum;
  const bool is_newer = HasBug(AvailableBug::kCounterEntryOfSmallerCount) ? other.count < at->count
                                                                          : other.count > at->count;
  if (is_newer) {
    at->count = other.count;
    at->sum = other.sum;
    at->real = other.real;
  }
  if (other.cleared > at->cleared && !HasBug(AvailableBug::kClearedForgotten)) {
    at->cleared = other.cleared;
    at->cleared_sum = other.cleared_sum;
  }
  return *at != before;
}

bool Item::Merge(const Item& other) {
  // Removed there, if that copy has seen it.
  const size_t removed = EraseIf(&versions_, [&](const Version& version) {
    return other.seen_.Covers(version.dot) && Find(other.versions_, version.dot) == nullptr;
  });
  bool changed = removed > 0;
  for (const Version& version : other.versions_) {
    if (seen_.Covers(version.dot) && !HasBug(AvailableBug::kRemovedComesBack)) continue;
    const auto at = std::ranges::lower_bound(versions_, version.dot, {}, &Version::dot);
    if (at != versions_.end() && at->dot == version.dot) continue;
    at == versions_.end() ? versions_.push_back(version) : (void)versions_.insert(at, version);
    changed = true;
  }
  KeepLatest(&versions_, HasBug(AvailableBug::kLastWriterWins) ? 1 : kVersionsMax);
  if (!HasBug(AvailableBug::kSeenNotMerged)) {
    for (const Dot& dot : other.seen_.dots()) {
      if (seen_.Covers(dot)) continue;
      seen_.Add(dot);
      changed = true;
    }
  }
  for (const CounterEntry& counter_entry : other.counter_entries_)
    changed |= MergeCounterEntry(counter_entry);
  return changed;
}

bool Item::Admits(WriterId writer) const {
  if (WriterCount() < kWritersGoal) return true;
  return std::ranges::count(seen_.dots(), writer, &Dot::writer) > 0 ||
         std::ranges::any_of(counter_entries_,
                             [&](const CounterEntry& of) { return of.begin.writer == writer; });
}

bool Item::live(UnixMs now) const {
  if (Winner(now) != nullptr) return true;
  // What was added to a value is over with it.
  return versions_.empty() && std::ranges::any_of(counter_entries_, &CounterEntry::live);
}

const Version* Item::Winner(UnixMs now) const {
  const Version* winner = nullptr;
  for (const Version& version : versions_) {
    if (version.ExpiredAt(now)) continue;
    if (winner == nullptr || IsEarlier(*winner, version)) winner = &version;
  }
  return winner;
}

std::optional<int64_t> Item::Number(UnixMs now) const {
  const Version* const winner = Winner(now);
  __extension__ using Wide = __int128;
  Wide value = 0;
  if (winner != nullptr) {
    const std::optional<int64_t> base = ParseInt64(winner->bytes);
    if (!base) return std::nullopt;
    value = *base;
  } else if (!live(now)) {
    return 0;
  }
  for (const CounterEntry& counter_entry : counter_entries_) value += counter_entry.value();
  // Each side of a cut may have counted up to the end.
  constexpr Wide kMax = std::numeric_limits<int64_t>::max();
  constexpr Wide kMin = std::numeric_limits<int64_t>::min();
  return static_cast<int64_t>(std::clamp(value, kMin, kMax));
}

std::string Item::Text(UnixMs now) const {
  if (HasRealIncrements()) return RealText(now);
  const bool is_counted = std::ranges::any_of(counter_entries_, &CounterEntry::live);
  const Version* const winner = Winner(now);
  const std::optional<int64_t> number = is_counted ? Number(now) : std::nullopt;
  if (number) return std::string(DecimalText(*number).view());
  return winner == nullptr ? std::string() : winner->bytes;
}

Item Item::Of(VersionVector seen, Versions versions, std::vector<CounterEntry> counter_entries) {
  Item item;
  item.seen_ = std::move(seen);
  item.versions_ = std::move(versions);
  item.counter_entries_ = std::move(counter_entries);
  return item;
}

}  // namespace torc::available

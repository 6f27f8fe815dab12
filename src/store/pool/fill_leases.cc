#include "store/pool/fill_leases.h"

#include <algorithm>
#include <utility>

#include "store/keyspace.h"
#include "store/undo_copies.h"

namespace torc {
namespace {

// One lease lapses if its filler dies. After so many the key counts as one that nobody fills.
constexpr uint8_t kLapsesMax = 2;
// A fill may take so many leases before its SET passes for a fresh one.
constexpr int64_t kLeasesPerFillMax = 4;
// Rails keeps a deadline in the value too, taken before the SET was sent. Whoever reads the value between
// the two deadlines computes it without having missed. So a fill expires a little early.
constexpr int64_t kHeadStartMsMax = 50;
constexpr int64_t kHeadStartPart = 16;  // of its TTL

}  // namespace

FillLeases::FillLeases(Keyspace* keyspace)
    : keyspace_(keyspace),
      clear_counts_(static_cast<size_t>(keyspace->options().partition_count)) {}

FillLeases::~FillLeases() {
  for (auto& [name, record] : records_) DropExpired(&record);
}

FillLeases::Record* FillLeases::Find(DbIndex db, const KeyRef& key) {
  const auto found = records_.find(NameOf(db, key));
  if (found == records_.end()) return nullptr;
  const uint32_t clear_count = clear_counts_[key.partition.value()];
  if (std::exchange(found->second.clear_count, clear_count) != clear_count)
    Invalidate(&found->second);
  return &found->second;
}

FillLeases::Record& FillLeases::FindOrAdd(DbIndex db, const KeyRef& key) {
  if (Record* const record = Find(db, key)) return *record;
  if (records_.size() >= kRecordsMax) DropOldest();
  order_.push_back(NameOf(db, key));
  return records_[order_.back()] = {.clear_count = clear_counts_[key.partition.value()]};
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

FillLeases::Miss FillLeases::NoteMiss(DbIndex db, const KeyRef& key, const PoolRule& rule) {
  const int64_t now = keyspace_->now().value();
  Record& record = FindOrAdd(db, key);
  const auto lease = [&] {
    return (NameOf(db, key) + 2 * static_cast<uint64_t>(record.lease_until)) | 1;
  };
  const bool is_leased = now < record.lease_until;
  record.is_contested |= is_leased;
  const Entry* const expired = record.expired;
  if (is_leased && expired != nullptr && expired->key() == key.text &&
      now - expired->expiry_ms() <= rule.grace_s * 1000) {
    return {Verdict::kInGrace, lease(), expired};
  }
  // Also a reader without the lease may fill the key, if it cannot wait.
  record.fills_until = now + kLeasesPerFillMax * rule.lease_ms();
  record.kept_until = std::max(record.kept_until, record.fills_until);
  if (is_leased) {
    const bool is_awaited = rule.fill_wait_ms != 0 && record.lapse_count < kLapsesMax;
    return {is_awaited ? Verdict::kFilling : Verdict::kUnfilled, lease()};
  }
  if (record.lease_until != 0 && record.lapse_count < kLapsesMax) ++record.lapse_count;
  record.lease_until = now + rule.lease_ms();
  return {Verdict::kLeased, lease()};
}

void FillLeases::NoteFilled(DbIndex db, const KeyRef& key) {
  Record* const record = Find(db, key);
  if (record == nullptr) return;
  record->lease_until = 0;
  record->lapse_count = 0;
  DropExpired(record);
}

void FillLeases::NoteDeleted(DbIndex db, const KeyRef& key) {
  if (Record* const record = Find(db, key)) Invalidate(record);
}

int64_t FillLeases::DeadlineOfFill(DbIndex db, const KeyRef& key, const PoolRule& rule,
                                   int64_t expiry_ms) {
  const int64_t now = keyspace_->now().value();
  Record* const record = Find(db, key);
  if (record == nullptr) return expiry_ms;
  if (now <= record->fills_until && expiry_ms > now)
    expiry_ms -= std::min(kHeadStartMsMax, (expiry_ms - now) / kHeadStartPart);
  if (now > record->suspect_until) return expiry_ms;
  record->stale_until = now + rule.lease_ms();
  record->kept_until = std::max(record->kept_until, record->stale_until + rule.grace_s * 1000);
  return expiry_ms == Entry::kNoExpiry ? record->stale_until
                                       : std::min(expiry_ms, record->stale_until);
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

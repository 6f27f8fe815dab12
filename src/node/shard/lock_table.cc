#include "node/shard/lock_table.h"

#include <algorithm>
#include <utility>

namespace torc::cluster {

void LockSet::Add(uint64_t hash, LockMode mode) {
  LockMode& held = keys_[hash];
  held = std::max(held, mode);
  has_exclusive_ |= mode == LockMode::kExclusive;
}

void LockSet::AddWhole(LockMode mode) {
  whole_ = std::max(whole_, mode);
  has_exclusive_ |= mode == LockMode::kExclusive;
}

void LockSet::Merge(const LockSet& other) {
  for (const auto& [hash, mode] : other.keys_) Add(hash, mode);
  AddWhole(other.whole_);
}

bool LockSet::WholeConflicts(const LockSet& other) const {
  return (whole_ == LockMode::kExclusive && !other.empty()) ||
         (whole_ == LockMode::kShared && other.has_exclusive_);
}

bool LockSet::Conflicts(const LockSet& other) const {
  if (!has_exclusive_ && !other.has_exclusive_) return false;
  if (WholeConflicts(other) || other.WholeConflicts(*this)) return true;
  const bool is_smaller = keys_.size() < other.keys_.size();
  const auto& larger = is_smaller ? other.keys_ : keys_;
  return std::ranges::any_of(is_smaller ? keys_ : other.keys_, [&](const auto& key) {
    const auto found = larger.find(key.first);
    return found != larger.end() && std::max(found->second, key.second) == LockMode::kExclusive;
  });
}

bool LockSet::IsExclusive(uint64_t hash) const {
  const auto found = keys_.find(hash);
  return whole_ == LockMode::kExclusive ||
         (found != keys_.end() && found->second == LockMode::kExclusive);
}

std::vector<PartitionId> LockTable::Partitions() const {
  std::vector<PartitionId> all;
  all.reserve(partitions_.size());
  for (const auto& [partition, locks] : partitions_) all.push_back(partition);
  return all;
}

bool LockTable::Conflicts(PartitionId partition, TxnId id, const LockSet& wanted) {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return false;
  Locks& locks = found->second;
  bool conflicts = !locks.holders.contains(id) &&
                   (wanted.Conflicts(locks.waiting) || wanted.Conflicts(locks.courtesy));
  for (auto& [other, holder] : locks.holders)
    conflicts |= other != id && Blocks(other, &holder, wanted);
  return conflicts;
}

bool LockTable::Blocks(TxnId id, Holder* holder, const LockSet& needed) {
  if (!needed.Conflicts(holder->locks)) return false;
  if (holder->is_lease && !std::exchange(holder->is_recalled, true)) recalled_.push_back(id);
  return true;
}

bool LockTable::IsWanted(PartitionId partition, uint64_t hash) const {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return false;
  const Locks& locks = found->second;
  return locks.waiting.IsExclusive(hash) || locks.courtesy.IsExclusive(hash) ||
         std::ranges::any_of(locks.holders, [=](const auto& holder) {
           return holder.second.locks.IsExclusive(hash);
         });
}

void LockTable::Lease(PartitionId partition, TxnId id, uint64_t hash) {
  // A lease lapses by itself, so it never counts as held for long.
  Holder holder{.locks = {}, .since = MonoUs(INT64_MAX / 2), .is_lease = true};
  holder.locks.Add(hash, LockMode::kShared);
  pins_->Pin(hash);
  has_[partition.value()] = true;
  partitions_[partition].holders.emplace(id, std::move(holder));
}

const LockSet& LockTable::Grant(PartitionId partition, TxnId id, const LockSet& wanted,
                                MonoUs now) {
  has_[partition.value()] = true;
  const auto [holder, is_new] = partitions_[partition].holders.try_emplace(id, Holder{{}, now});
  transaction_count_ += is_new ? 1 : 0;
  LockSet& held = holder->second.locks;
  for (const auto& [hash, mode] : wanted.keys()) {
    if (!held.keys().contains(hash)) pins_->Pin(hash);
  }
  held.Merge(wanted);
  return held;
}

void LockTable::NotePrepared(PartitionId partition, TxnId id, MonoUs now) {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return;
  const auto holder = found->second.holders.find(id);
  if (holder != found->second.holders.end()) holder->second.prepared_at = now;
}

bool LockTable::HasPrepared(MonoUs first, MonoUs last) const {
  for (const auto& [partition, locks] : partitions_) {
    for (const auto& [id, holder] : locks.holders) {
      if (holder.prepared_at >= first && holder.prepared_at <= last) return true;
    }
  }
  return false;
}

void LockTable::Release(PartitionId partition, TxnId id) {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return;
  const auto holder = found->second.holders.extract(id);
  if (holder.empty()) return;
  transaction_count_ -= holder.mapped().is_lease ? 0 : 1;
  for (const auto& [hash, mode] : holder.mapped().locks.keys()) pins_->Unpin(hash);
  Resume(partition, &found->second);
  EraseIfUnused(partition);
}

void LockTable::Resume(PartitionId partition, Locks* locks) {
  if (locks->waiting.empty()) return;
  locks->courtesy.Merge(std::exchange(locks->waiting, {}));
  resumed_.push_back(partition);
  is_resumed_ = true;
}

void LockTable::EraseIfUnused(PartitionId partition) {
  const Locks& locks = partitions_.at(partition);
  if (!locks.holders.empty() || !locks.courtesy.empty()) return;
  partitions_.erase(partition);
  has_[partition.value()] = false;
}

std::optional<MonoUs> LockTable::BlockedSince(PartitionId partition, const LockSet& needed) {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return std::nullopt;
  std::optional<MonoUs> since;
  for (auto& [id, holder] : found->second.holders) {
    if (Blocks(id, &holder, needed)) since = std::min(since.value_or(holder.since), holder.since);
  }
  if (since.has_value()) found->second.waiting.Merge(needed);
  return since;
}

void LockTable::RemindWaiting() {
  for (auto& [partition, locks] : partitions_) Resume(partition, &locks);
}

bool LockTable::TakeResumed() {
  served_.insert(served_.end(), resumed_.begin(), resumed_.end());
  resumed_.clear();
  return std::exchange(is_resumed_, false);
}

std::vector<PartitionId> LockTable::EndCourtesy() {
  for (const PartitionId partition : served_) {
    const auto found = partitions_.find(partition);
    if (found == partitions_.end()) continue;
    found->second.courtesy = {};
    EraseIfUnused(partition);
  }
  return std::exchange(served_, {});
}

}  // namespace torc::cluster

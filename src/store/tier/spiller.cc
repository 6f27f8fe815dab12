#include "store/tier/spiller.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/memory.h"
#include "store/eviction.h"
#include "store/keyspace.h"
#include "store/tier/keyspace_tier.h"

namespace torc {

Spiller::Freed Spiller::SpillOwn() {
  // Some keys cannot leave, and where the disk fails only backed ones can.
  constexpr int kTriesMax = 16;
  using Spilled = KeyspaceTier::Spilled;
  for (int i = 0; i < kTriesMax; ++i) {
    Spilled spilled = Spilled::kStays;
    const bool has_any = eviction_->ShowVictim(
        [&](const SampledKey& key, uint64_t hash) { spilled = tier_->Spill(key, hash); });
    if (!has_any) break;
    if (spilled == Spilled::kDone) return Freed::kOne;
    if (spilled == Spilled::kStalled) return Freed::kStalled;
  }
  return Freed::kNone;
}

// The served keys and the copies get half of the memory each. So a partition that is read has more
// than a copy, and a copy keeps what was written last.
Spiller::Freed Spiller::SpillOne() {
  if (tier_->reads().awaits_room()) return Freed::kStalled;
  Spiller* first = this;
  Spiller* second = nullptr;
  if (const Keyspace* const twin = tier_->keyspace().partitions().twin()) {
    second = &twin->tier()->spiller();
    if (twin->usage().data_bytes() > tier_->keyspace().usage().data_bytes()) {
      std::swap(first, second);
    }
  }
  Freed freed = first->SpillOwn();
  if (freed == Freed::kNone && second != nullptr) freed = second->SpillOwn();
  if (freed == Freed::kStalled) tier_->reads().AwaitRoom();
  // Nobody else frees a large value of the twin's in time.
  if (second != nullptr) tier_->keyspace().partitions().twin()->graveyard().Reclaim(64);
  return freed;
}

bool Spiller::RefusesWrites() {
  constexpr int kEvictionsMax = 16;
  const int64_t excess_bytes = tier_->shared().excess_bytes();
  if (excess_bytes <= 0) return false;
  if (tier_->reads().StartEvicting()) return false;
  // Where any key may go and none of this shard's should, another shard or node makes room.
  if (eviction_->may_evict() && ScopeOf(eviction_->options().policy) == KeyScope::kAll)
    return false;
  const MemoryBudget& budget = eviction_->budget();
  const auto is_full = [&] {
    return budget.used_bytes() + static_cast<size_t>(excess_bytes) >
           budget.limit_bytes() + budget.uncounted_bytes();
  };
  int evictions = 0;
  for (; evictions < kEvictionsMax && is_full(); ++evictions) {
    if (!eviction_->may_evict() || !eviction_->EvictOne()) return evictions == 0;
  }
  return false;
}

// A short stall costs memory, not time.
bool Spiller::HoldsWriters() const {
  const ColdReads& reads = tier_->reads();
  const MemoryBudget& budget = eviction_->budget();
  if (reads.awaits_room() && budget.ExcessBytes() > budget.limit_bytes() / 32) return true;
  const Tier& shared = tier_->shared();
  return reads.evicts() && shared.excess_bytes() > shared.options().disk_bytes_max / 64;
}

void Spiller::Relieve(const SampledKey& newest) {
  constexpr size_t kStepBytes = size_t{128} << 10;
  constexpr size_t kCallsMax = 1024;
  constexpr size_t kReclaimItems = 64;
  Keyspace& keyspace = tier_->keyspace();
  if (is_pressed_ && newest.entry != nullptr) {
    tier_->Spill(newest, keyspace.HashOf(newest.entry->key()));
  }
  const size_t bytes = keyspace.usage().data_bytes();
  least_bytes_ = std::min(least_bytes_, bytes);
  if (bytes < least_bytes_ + kStepBytes && ++call_count_ < kCallsMax) return;
  const MemoryBudget& budget = eviction_->budget();
  const size_t limit = budget.limit_bytes() + budget.uncounted_bytes();
  const size_t used = budget.limited() ? AllocatedBytes() : 0;
  is_pressed_ = used > limit - limit / 64;
  // Other keyspaces do their share of what is too much.
  const size_t wanted =
      std::min(used - std::min(used, limit), 4 * (bytes - least_bytes_) + kStepBytes);
  while (keyspace.usage().data_bytes() + wanted > bytes) {
    keyspace.graveyard().Reclaim(kReclaimItems);
    const Freed freed = SpillOwn();
    if (freed == Freed::kOne) continue;
    if (freed == Freed::kNone || used < limit + limit / 16) break;
    tier_->shared().store().AwaitRoom();
  }
  least_bytes_ = keyspace.usage().data_bytes();
  call_count_ = 0;
}

void Spiller::SpillByForce() {
  if (!std::exchange(has_run_, false)) return;
  Keyspace& keyspace = tier_->keyspace();
  const bool takes_all = tier_->shared().options().forced == TierOptions::Forced::kAll;
  std::vector<SampledKey> keys;
  for (const DbIndex db : keyspace.NonEmptyDatabases()) {
    for (int i = 0; i < keyspace.options().partition_count; ++i) {
      const PartitionId partition(static_cast<uint16_t>(i));
      const PartitionTable& table = *keyspace.TableOf(db, partition);
      if (table.empty()) continue;
      table.ForEach([&](Entry* entry) {
        if (keyspace.locks().IsLocked(*entry)) return;
        if (takes_all || keyspace.rng().Below(3) == 0) keys.push_back({db, partition, entry});
      });
    }
  }
  for (const SampledKey& key : keys) tier_->Spill(key, keyspace.HashOf(key.entry->key()));
  if (!tier_->is_twin()) tier_->reads().ForgetFetched();
}

}  // namespace torc

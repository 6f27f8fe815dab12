#include "store/tier/spiller.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/memory.h"
#include "base/text.h"
#include "base/user_data.h"
#include "store/eviction.h"
#include "store/keyspace.h"
#include "store/tier/keyspace_tier.h"

namespace torc {

bool Spiller::AwaitsSnapshot(const SampledKey& key) const {
  const PartitionTable& table = *tier_->keyspace().TableOf(key.db, key.partition);
  return table.owed_to != nullptr && key.entry->mark() != table.mark && !key.entry->is_backed() &&
         table.owed_to->snapshot().is_behind() && !is_waiting_;
}

void Spiller::NoteStays(const Entry& entry) {
  constexpr int64_t kQuietMs = 600'000;
  Keyspace& keyspace = tier_->keyspace();
  if (keyspace.now() < warn_at_) return;
  warn_at_ = keyspace.now() + kQuietMs;
  Log(LogLevel::kWarning,
      "Memory is full of keys that cannot go to the disk tier, such as '%s' with %s, so "
      "maxmemory-policy applies. Split them, or raise maxmemory or tier-max-value-size",
      ShownData(entry.key()).c_str(), HumanBytes(keyspace.usage().EntryBytes(entry)).c_str());
}

Spiller::Freed Spiller::SpillOwn(std::optional<PoolId> pool) {
  // Some keys cannot leave, and where the disk fails only backed ones can.
  constexpr int kTriesMax = 16;
  using Spilled = KeyspaceTier::Spilled;
  for (int i = 0; i < kTriesMax; ++i) {
    Spilled spilled = Spilled::kStays;
    const auto spill = [&](const SampledKey& key, uint64_t hash) {
      // A key that has just come has its old age, until the command that wants it has run.
      if (i < kTriesMax / 4 && key.entry->is_backed() &&
          tier_->reads().WasFetched(key.db, {{}, hash, key.partition}))
        return;
      spilled = AwaitsSnapshot(key) ? Spilled::kStalled : tier_->Spill(key, hash);
      if (spilled == Spilled::kStays && i + 1 == kTriesMax) NoteStays(*key.entry);
    };
    if (!eviction_->ShowVictim(spill, pool)) break;
    if (spilled == Spilled::kDone) return Freed::kOne;
    if (spilled == Spilled::kStalled) return Freed::kStalled;
  }
  return Freed::kNone;
}

Spiller::Freed Spiller::SpillOneOf(PoolId pool, int64_t kept_bytes) {
  const KeyspacePools& pools = tier_->keyspace().pools();
  const Keyspace* const twin = tier_->keyspace().partitions().twin();
  const bool is_alike =
      twin != nullptr && twin->pools().active() && &twin->pools().table() == &pools.table();
  const int64_t own_bytes = pools.all()[pool].own.bytes;
  const int64_t copy_bytes = is_alike ? twin->pools().all()[pool].own.bytes : 0;
  if (own_bytes + copy_bytes <= kept_bytes || tier_->reads().awaits_room()) return Freed::kNone;
  Spiller& larger = is_alike && copy_bytes > own_bytes ? twin->tier()->spiller() : *this;
  const Freed freed = larger.SpillOwn(pool);
  if (freed == Freed::kStalled) tier_->reads().AwaitRoom();
  return freed;
}

// The served keys, the copies and the available keys get equal shares of the memory. So a partition
// that is read has more than a copy.
Spiller::Freed Spiller::SpillOne() {
  if (IsCrowdedOut()) tier_->reads().StartEvicting();
  if (tier_->reads().awaits_room()) return Freed::kStalled;
  Spiller* first = this;
  Spiller* second = nullptr;
  if (const Keyspace* const twin = tier_->keyspace().partitions().twin()) {
    second = &twin->tier()->spiller();
    if (twin->usage().data_bytes() > tier_->keyspace().usage().data_bytes()) {
      std::swap(first, second);
    }
  }
  OtherKeys* const others = eviction_->others();
  const bool others_first =
      others != nullptr && others->ResidentBytes() > first->tier_->keyspace().usage().data_bytes();
  Freed freed = others_first ? others->Spill() : Freed::kNone;
  if (freed == Freed::kNone) freed = first->SpillOwn();
  if (freed == Freed::kNone && second != nullptr) freed = second->SpillOwn();
  if (freed == Freed::kNone && others != nullptr && !others_first) freed = others->Spill();
  if (freed == Freed::kStalled) tier_->reads().AwaitRoom();
  // Nobody else frees a large value of the twin's in time.
  if (second != nullptr) tier_->keyspace().partitions().twin()->graveyard().Reclaim(64);
  return freed;
}

bool Spiller::RefusesWrites() {
  constexpr int kEvictionsMax = 16;
  if (!tier_->shared().needs_eviction() || tier_->reads().StartEvicting()) return false;
  const int64_t excess_bytes = tier_->shared().excess_bytes();
  if (excess_bytes <= 0) return false;
  // Where any key may go and none of this shard's should, another shard or node makes room.
  if (eviction_->MayEvictAny()) return false;
  // Their owner is at it, unless the excess grows.
  if (eviction_->may_evict() && tier_->shared().is_mostly_available() &&
      excess_bytes < tier_->shared().limit_bytes() / 8)
    return false;
  const MemoryBudget& budget = eviction_->budget();
  const auto is_full = [&] {
    return budget.used_bytes() + static_cast<size_t>(excess_bytes) > budget.limit_bytes();
  };
  int evictions = 0;
  for (; evictions < kEvictionsMax && is_full(); ++evictions) {
    if (!eviction_->may_evict() || !eviction_->EvictOne()) return evictions == 0;
  }
  return false;
}

bool Spiller::IsCrowdedOut() const {
  constexpr size_t kKeysShare = 16;
  const MemoryBudget& budget = eviction_->budget();
  const size_t limit = budget.limit_bytes();
  return eviction_->may_evict() &&
         eviction_->Weigh() * tier_->shared().shard_count() < limit / kKeysShare &&
         budget.used_bytes() + limit / 128 > limit;
}

// A short stall costs memory, not time.
bool Spiller::HoldsWriters() const {
  const ColdReads& reads = tier_->reads();
  const bool will_have_room = reads.awaits_room() || (reads.evicts() && IsCrowdedOut());
  if (will_have_room && eviction_->budget().IsFarExceeded()) return true;
  const Tier& shared = tier_->shared();
  return reads.evicts() && shared.excess_bytes() > shared.limit_bytes() / 64;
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
  if (bytes < least_bytes_ + kStepBytes && ++call_count_ < kCallsMax && !is_overwhelmed_) return;
  const MemoryBudget& budget = eviction_->budget();
  const size_t limit = budget.limited() ? budget.limit_bytes() : memory_limit_bytes_;
  const size_t used = limit == 0 ? 0 : CountedBytes();
  is_overwhelmed_ = false;
  is_pressed_ = used > limit - limit / 64;
  // Other keyspaces do their share of what is too much.
  const size_t wanted =
      std::min(used - std::min(used, limit), 4 * (bytes - least_bytes_) + kStepBytes);
  while (keyspace.usage().data_bytes() + wanted > bytes) {
    keyspace.graveyard().Reclaim(kReclaimItems);
    const Freed freed = SpillOwn();
    if (freed == Freed::kOne) continue;
    is_overwhelmed_ = freed == Freed::kStalled && used >= limit + limit / 16;
    break;
  }
  if (!is_overwhelmed_) least_bytes_ = keyspace.usage().data_bytes();
  call_count_ = 0;
}

void Spiller::WaitForDisk() {
  is_waiting_ = true;
  for (; is_overwhelmed_; Relieve()) tier_->shared().store().AwaitRoom();
  is_waiting_ = false;
}

bool Spiller::MustPause() {
  if (is_overwhelmed_ && !tier_->reads().awaits_room()) Relieve();
  if (is_overwhelmed_) tier_->reads().AwaitRoom();
  return is_overwhelmed_;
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

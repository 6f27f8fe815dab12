#pragma once

// Spiller: makes room in memory by moving keys to disk, and says what happens when the disk is behind
// or its share is full.
//
// The victims are those that the eviction policy would choose if it could take any key. Spilling
// changes no data, so it goes on where eviction may not: on a replica, during a pause, while a file is
// loaded. Nor does maxdisk stop it, since a read of a cold key needs room whatever else is refused.
// That limit acts on writes: keys on disk are evicted, or the write gets OOM.

#include <cstddef>
#include <cstdint>
#include <optional>

#include "store/pool/pool_rule.h"
#include "store/sampled_key.h"

namespace torc {

class Eviction;
class KeyspaceTier;

class Spiller {
 public:
  enum class Freed : uint8_t { kOne, kNone, kStalled };

  // Both must outlive it.
  Spiller(KeyspaceTier* tier, Eviction* eviction) : tier_(tier), eviction_(eviction) {}

  // Spills a key of this keyspace, of its twin, or an available one.
  Freed SpillOne();
  // Only of this keyspace. `pool`: only of that one.
  Freed SpillOwn(std::optional<PoolId> pool = std::nullopt);
  // A key of the pool, of this keyspace or its twin, unless they have no more than `kept_bytes` of it.
  Freed SpillOneOf(PoolId pool, int64_t kept_bytes);
  // Whether writes are refused, because the disk's share is full and nothing may be evicted.
  bool RefusesWrites();
  // Whether memory is full, and keys have little of it. Then cold keys that are indexed are evicted.
  bool IsCrowdedOut() const;
  // Whether writes wait until a job of ColdReads has ended.
  bool HoldsWriters() const;

  // For who adds keys without being admitted as a client is, between two of them: keeps the process
  // within maxmemory. `newest`, if given, goes before all others.
  void Relieve(const SampledKey& newest = {});
  // The disk may be too far behind for that. Then the caller blocks here, or else adds no keys until
  // the next job of ColdReads has ended, and asks again.
  void WaitForDisk();
  bool MustPause();
  // In place of the budget's limit, for a keyspace that belongs to no shard.
  void set_memory_limit_bytes(size_t bytes) { memory_limit_bytes_ = bytes; }
  // For TierOptions::Forced.
  void SpillByForce();
  void NoteCommandRuns() { has_run_ = true; }

 private:
  // A key that a snapshot has yet to save would only move into its buffer.
  bool AwaitsSnapshot(const SampledKey& key) const;
  void NoteStays(const Entry& entry);

  KeyspaceTier* tier_;
  Eviction* eviction_;
  // Since Relieve last asked the allocator.
  size_t least_bytes_ = 0;
  size_t call_count_ = 0;
  bool is_pressed_ = false;
  bool is_overwhelmed_ = false;
  bool is_waiting_ = false;  // in WaitForDisk, so no snapshot can go on
  size_t memory_limit_bytes_ = 0;
  UnixMs warn_at_{};
  bool has_run_ = true;  // a command, since SpillByForce
};

}  // namespace torc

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

#include "store/sampled_key.h"

namespace torc {

class Eviction;
class KeyspaceTier;

class Spiller {
 public:
  enum class Freed : uint8_t { kOne, kNone, kStalled };

  // Both must outlive it.
  Spiller(KeyspaceTier* tier, Eviction* eviction) : tier_(tier), eviction_(eviction) {}

  // Spills a key of this keyspace or of its twin.
  Freed SpillOne();
  // Whether writes are refused, because the disk's share is full and nothing may be evicted.
  bool RefusesWrites();
  // Whether writes wait until a job of ColdReads has ended.
  bool HoldsWriters() const;

  // For who adds keys without being admitted as a client is, between two of them: keeps the process
  // within maxmemory, and blocks if the disk is far behind. `newest`, if given, goes before all others.
  void Relieve(const SampledKey& newest = {});
  // For TierOptions::Forced.
  void SpillByForce();
  void NoteCommandRuns() { has_run_ = true; }

 private:
  Freed SpillOwn();

  KeyspaceTier* tier_;
  Eviction* eviction_;
  // Since Relieve last asked the allocator.
  size_t least_bytes_ = 0;
  size_t call_count_ = 0;
  bool is_pressed_ = false;
  bool has_run_ = true;  // a command, since SpillByForce
};

}  // namespace torc

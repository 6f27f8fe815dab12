#pragma once

// KeyExpiry: removes a keyspace's expired keys and hash fields, on access and by a sweep.
//
// Each table indexes deadlines in a heap of its segments, ranked by their earliest deadline. When
// that deadline passes, the sweep visits the segment, removes its expired entries, and ranks it
// again by the remaining ones.

#include <functional>
#include <string_view>
#include <utility>

#include "store/database.h"

namespace torc {

class KeyExpiry {
 public:
  explicit KeyExpiry(Keyspace* keyspace) : keyspace_(keyspace) {}

  // Removes due keys, looking at no more than about `entries_max`; returns how many it removed.
  size_t SweepExpired(UnixMs now, size_t entries_max);
  // Milliseconds by which the oldest known deadline is overdue, or 0. Spared partitions do not count.
  int64_t SweepLagMs(UnixMs now) const;
  // While suspended (CLIENT PAUSE), expired keys are hidden but not removed.
  void SuspendExpiry(bool suspended) { expiry_suspended_ = suspended; }
  bool is_suspended() const { return expiry_suspended_; }
  // Sweeps, also those of the tier, pass over partitions for which `spares` is true at the moment.
  void set_spared(std::function<bool(PartitionId)> spares) { spares_ = std::move(spares); }
  bool Spares(PartitionId partition) const { return spares_ != nullptr && spares_(partition); }

  // For Keyspace. FindDue is the slow path of Find, for a key that has expired or has expired
  // parts.
  FoundEntry FindDue(DbIndex db, const KeyRef& key, UnixMs now);
  // Emits the DEL and the "expired" event for a key, and counts it. Does not remove the entry.
  void EmitExpired(DbIndex db, std::string_view key);

 private:
  // Removes expired parts of the entry's value and emits their effect. Returns how many.
  size_t ExpireParts(DbIndex db, PartitionId partition, Entry* entry, UnixMs now, size_t parts_max);
  size_t SweepTable(DbIndex db, PartitionId partition, UnixMs now, size_t* budget);

  Keyspace* keyspace_;
  size_t sweep_next_ = 0;  // where the last sweep stopped: database × partition
  bool expiry_suspended_ = false;
  std::function<bool(PartitionId)> spares_;
};

}  // namespace torc

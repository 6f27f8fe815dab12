#pragma once

// KeyExpiry: removes a keyspace's keys and fields when they are due: on access, and by a sweep.
//
// Deadlines are indexed per table by a heap of segments (the table's ranks): a segment is visited
// when its earliest deadline is due, its due entries are removed and the rest give the segment its
// next deadline.

#include <string_view>

#include "store/database.h"

namespace torc {

class KeyExpiry {
 public:
  explicit KeyExpiry(Keyspace* keyspace) : keyspace_(keyspace) {}

  // Removes due keys, looking at no more than about `entries_max`; returns how many it removed.
  size_t SweepExpired(UnixMs now, size_t entries_max);
  // Milliseconds by which the oldest known deadline is overdue, or 0.
  int64_t SweepLagMs(UnixMs now) const;
  // While suspended (CLIENT PAUSE), expired keys are hidden but not removed.
  void SuspendExpiry(bool suspended) { expiry_suspended_ = suspended; }
  bool is_suspended() const { return expiry_suspended_; }

  // For Keyspace. FindDue is Find for a key of which something is due.
  FoundEntry FindDue(DbIndex db, const KeyRef& key, UnixMs now);
  // Emits the DEL and the event of an expiry and counts it; the entry still exists.
  void EmitExpired(DbIndex db, std::string_view key);

 private:
  // Removes due parts of the entry's value, with their effect; returns how many.
  size_t ExpireParts(DbIndex db, PartitionId partition, Entry* entry, UnixMs now, size_t parts_max);
  size_t SweepTable(DbIndex db, PartitionId partition, UnixMs now, size_t* budget);

  Keyspace* keyspace_;
  size_t sweep_next_ = 0;  // where the last sweep stopped: database × partition
  bool expiry_suspended_ = false;
};

}  // namespace torc

#pragma once

// ChangeHistory: the latest units that the groups of this node have agreed on, for CHANGES. A unit has
// the same index in the log at every copy, so a client's place, an index for each partition, is good
// at any node that has kept enough: behind a failover, a move or a restart.
//
// A transaction over several partitions is told whole with its primary's unit, which then has the
// secondaries' effects too. That unit waits until the place has passed their intents, and their own
// units, which tell nothing, until it has passed the decision: so each slot's changes stay in order.
// These waits follow real time, and cannot go round in a circle.
//
// The consensus thread adds, and any shard reads. The oldest units of all partitions go first.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/raft/replica.h"
#include "command/cluster/cluster_interface.h"
#include "node/shard/unit_codec.h"

namespace torc::cluster {

class ChangeHistory {
 public:
  explicit ChangeHistory(size_t partition_count) : partition_count_(partition_count) {}

  // --- The consensus thread's
  // With `bytes_max` 0 nothing is kept, and the other calls cost nothing.
  void Configure(uint64_t cluster_id, size_t bytes_max);
  // Takes what the replica has committed since the last call; null: this node has no copy.
  void Follow(PartitionId partition, const Replica* replica);
  // Whether this node has a whole copy, and so will get what follows.
  void Hold(PartitionId partition, bool is_held);
  // A committed entry, as the log on disk has it at the start.
  void Recover(PartitionId partition, LogIndex index, const LogEntry& entry);

  // --- Any thread
  bool is_on() const { return bytes_max_ > 0; }
  // As ClusterInterface::ReadChanges.
  ChangesRead Read(std::string* place, const ChangeVisitor& visit) const;
  size_t size_bytes() const;

 private:
  struct Mark {
    LogIndex index;
    Term term;
  };
  struct Unit {
    Mark mark;          // the place of its last entry
    SharedBytes bytes;  // none: it only says where a term begins
  };
  struct Partition {
    // All units after this mark are kept; nothing: the partition was never on this node.
    std::optional<Mark> from;
    LogIndex seen;
    bool is_held = false;
    bool is_in_unit = false;
    UnitAssembly parts;
    std::deque<Unit> units;
    size_t forgotten = 0;  // dropped units that order_ still lists

    const Mark& last() const { return units.empty() ? *from : units.back().mark; }
    // Also behind the entries that change no key: a new copy begins behind those that admit it.
    Mark end() const { return is_in_unit ? last() : Mark{seen, last().term}; }
  };
  struct Place {
    size_t first = 0;  // the partition that the next call begins with
    std::vector<std::optional<Mark>> marks{};
  };

  class Reading;

  void Add(PartitionId id, LogIndex index, const LogEntry& entry);
  void Restart(Partition* partition, Mark from);
  void Trim();
  // Appends some of the units behind `*mark`, which it sets if it is not. False at a gap.
  static bool Collect(const Partition& partition, std::optional<Mark>* mark,
                      std::vector<Unit>* units);
  std::string Encode(const Place& place) const;
  std::optional<Place> Decode(std::string_view text) const;

  const size_t partition_count_;
  mutable std::mutex mutex_;
  // Guarded by the lock. The consensus thread, their only writer, reads them without it.
  uint64_t cluster_id_ = 0;
  std::atomic<size_t> bytes_max_ = 0;
  size_t size_bytes_ = 0;
  std::vector<Partition> partitions_;  // none while nothing is kept
  std::deque<PartitionId> order_;      // of all units
};

}  // namespace torc::cluster

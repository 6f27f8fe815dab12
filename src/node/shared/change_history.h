#pragma once

// ChangeHistory: the latest units committed by this node's groups, for CHANGES. A unit has the same
// log index on every copy, so a client's place (one index per partition) stays valid after a
// failover, a move or a restart, on any node that has kept enough history.
//
// A transaction over several partitions is reported whole with its primary's unit, which includes
// the secondaries' effects. That unit waits until the place has passed the secondaries' intents.
// Their own units report nothing, and wait until the place has passed the decision. So each slot's
// changes stay in order. These waits follow real time, so they are deadlock-free.
//
// Changes of available keys have no common order. Each process numbers its own, and a place has a mark
// for each node that it has been at. Libraries and indexes belong to no partition either: see
// definition_history.h.
//
// Whoever drives a group adds its units, and any shard reads them. The oldest unit is dropped first,
// whatever its partition.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/raft/replica.h"
#include "command/cluster/cluster_interface.h"
#include "node/shared/definition_history.h"
#include "node/wire/unit_codec.h"

namespace torc::cluster {

class ChangeHistory {
 public:
  explicit ChangeHistory(size_t partition_count) : partition_count_(partition_count) {}

  // --- The thread that drives the partition's group; for Configure, all groups
  // With `bytes_max` 0 nothing is kept, and the other calls cost nothing.
  void Configure(uint64_t cluster_id, size_t bytes_max);
  // Takes what the replica has committed since the last call; null: this node has no copy.
  void Follow(PartitionId partition, const Replica* replica);
  // Sets whether this node has a complete copy, and so will receive the units that follow.
  void Hold(PartitionId partition, bool is_held);
  // Adds a committed entry that was read from the log on disk at startup.
  void Recover(PartitionId partition, LogIndex index, const LogEntry& entry);

  // --- The consensus thread
  void FollowDefinitions(const TopologyState& topology) {
    is_on() ? definitions_.Follow(topology) : definitions_.Clear();
  }

  // --- Any thread
  // Before the first Read. `life` is random.
  void NameProcess(NodeId node, uint64_t life);
  void AddAvailable(std::span<const SharedBytes> units);
  bool is_on() const { return bytes_max_ > 0; }
  // As ClusterInterface::ReadChanges.
  ChangesRead Read(std::string* place, const ChangeVisitor& visit,
                   bool with_available = false) const;
  size_t size_bytes() const;

 private:
  struct Mark {
    LogIndex index;
    Term term;
  };
  struct Unit {
    Mark mark;          // the place of its last entry
    SharedBytes bytes;  // empty: the unit only marks the start of a term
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
    // Includes trailing entries that change no key: a new copy starts after the membership entries
    // that add it.
    Mark end() const { return is_in_unit ? last() : Mark{seen, last().term}; }
  };
  struct Place {
    size_t first = 0;  // the partition that the next call begins with
    std::vector<std::optional<Mark>> marks{};
    std::map<NodeId, Mark> nodes{};  // of available keys; the term names the process
    std::optional<DefinitionHistory::Seen> definitions{};
  };

  class Reading;

  void Add(PartitionId id, LogIndex index, const LogEntry& entry);
  void Restart(Partition* partition, Mark from);
  void Trim();
  // Appends some of the units after `*mark`; initializes an unset mark. Returns false at a gap.
  static bool Collect(const Partition& partition, std::optional<Mark>* mark,
                      std::vector<Unit>* units);
  bool CollectAvailable(Place* place, std::vector<Unit>* units) const;
  std::string Encode(const Place& place) const;
  std::optional<Place> Decode(std::string_view text) const;

  const size_t partition_count_;
  DefinitionHistory definitions_;
  mutable std::mutex mutex_;
  // Guarded by the lock. A partition's driver reads is_held without it, as its only writer.
  uint64_t cluster_id_ = 0;
  std::atomic<size_t> bytes_max_ = 0;
  size_t size_bytes_ = 0;
  NodeId node_;
  Term life_;
  std::vector<Partition> partitions_;  // and one for available keys; empty while it is off
  std::deque<PartitionId> order_;      // the partition of each unit, oldest first
};

}  // namespace torc::cluster

#pragma once

// MetadataLock: lets one node at a time change users, libraries and indexes, so that each command sees
// what all earlier ones have left.
//
// The lock is a record of the topology with a queue of nodes, which changes only from one version to the
// next. The first node holds it. A topology that says so has all that its predecessors have changed,
// since a node leaves the queue only when its changes are committed. A first node that is dead or stuck is
// struck off by one that waits; it then acknowledges none of its open changes (cluster_metadata.h).
//
// Pure. Runs on the consensus thread; the shards' side is shard/metadata_hold.h.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "cluster/topology/metadata_record.h"

namespace torc::cluster {

class MetadataLock {
 public:
  // So long an unused lock is kept for the next command, unless another node waits.
  static constexpr int64_t kLingerUs = 100'000;
  // So long a node waits for the first one: if that is not known to be alive, and in any case.
  static constexpr int64_t kDeadUs = 1'000'000;
  static constexpr int64_t kStuckUs = 15'000'000;

  struct Seen {
    const TopologyState* topology = nullptr;
    NodeId self;
    std::function<bool(NodeId)> is_alive{};
    bool has_changes = false;  // that were made under the lock, and are not committed
    MonoUs now;
  };
  struct Output {
    std::optional<TopologyCommand> proposal{};
    std::optional<size_t> granted{};  // to this shard
  };

  // A shard asks once, and gives the lock back before it asks again. One has it at a time, since the
  // changes of two would reach this thread in any order.
  void Ask(size_t shard) { asking_.push_back(shard); }
  void GiveBack() { is_granted_ = false; }
  // Names this node's present hold of the lock; 0 if it has none.
  uint64_t TicketIn(const TopologyState& topology, NodeId self) const;
  Output Look(const Seen& seen);
  // Whether Look may have work even if the topology has not changed.
  bool busy() const { return ticket_ != 0 || !asking_.empty(); }

 private:
  struct Place {
    NodeId node;
    uint64_t ticket = 0;
    bool operator==(const Place&) const = default;
  };
  using Queue = std::vector<Place>;

  static Queue QueueOf(const MetadataRecord& record);
  static MetadataRecord RecordOf(uint64_t version, const Queue& queue);
  // These return true if the first node is to leave the queue.
  bool LookAsFirst(const Seen& seen, bool others_wait, Output* output);
  bool LookAtFirst(const Seen& seen, const Place& first);

  std::deque<size_t> asking_;
  bool is_granted_ = false;
  uint64_t ticket_ = 0;  // of this node's place, proposed or taken; 0: it has none
  uint64_t last_ticket_ = 0;
  // Of that place.
  struct Stay {
    bool is_queued = false;
    bool has_granted = false;
    bool is_leaving = false;
    std::optional<MonoUs> idle_since{};
    std::optional<Place> awaited{};
    MonoUs awaited_since{};
  };
  Stay stay_;
  uint64_t proposed_version_ = 0;
  MonoUs proposed_at_;
};

}  // namespace torc::cluster

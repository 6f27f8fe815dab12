#pragma once

// RemoteEvents: keyspace events for subscribers on the standalone ports of other nodes. An event leaves when
// the unit that it tells of is committed.

#include <cstdint>
#include <deque>
#include <map>
#include <string_view>
#include <utility>

#include "node/calls/call_link.h"

namespace torc::cluster {

// Whether the node is another one, and has a standalone port.
inline bool HearsEvents(const ClusterNodeView& node) {
  return !node.myself && !node.failed &&
         (node.standalone_port != 0 || node.standalone_tls_port != 0);
}

class RemoteEvents {
 public:
  // `link` must outlive it.
  explicit RemoteEvents(CallLink* link);
  RemoteEvents(const RemoteEvents&) = delete;
  RemoteEvents& operator=(const RemoteEvents&) = delete;
  Peers<RemoteEvents>& peers() { return peers_; }

  // --- At the shard that executes: the events of the unit under way
  void Add(std::string_view channel, std::string_view message);
  // The unit is proposed under this number.
  void Hold(PartitionId partition, uint64_t unit) {
    if (!new_.empty())
      peers_.Of(partition).held_[partition].emplace_back(unit, std::exchange(new_, {}));
  }
  // The unit changes nothing, so they leave at once.
  void SendNew() { Send(std::exchange(new_, {})); }

  // --- At the shard that has the partition
  void Commit(PartitionId partition, uint64_t unit) {
    if (!held_.empty()) SendHeld(partition, unit);
  }
  // The term is over, and nobody here will know what became of its units.
  void Drop(PartitionId partition) { held_.erase(partition); }

 private:
  void SendHeld(PartitionId partition, uint64_t unit);
  void Send(const Words& events);

  ShardState* state_;
  Peers<RemoteEvents> peers_{state_, this};
  Words new_;  // as RelayedEvents has them
  std::map<PartitionId, std::deque<std::pair<uint64_t, Words>>> held_;
};

}  // namespace torc::cluster

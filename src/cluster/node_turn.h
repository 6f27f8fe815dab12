#pragma once

// NodeTurn: what the parts of a Node share during a turn: the time, the output so far, and when the
// node next polls for work that no event triggers (Node::Look).

#include <algorithm>
#include <set>
#include <string>

#include "cluster/cluster_view.h"
#include "cluster/node_types.h"

namespace torc::cluster {

class NodeTurn {
 public:
  NodeTurn(const ClusterView* view, GossipNow now) : view_(view), now_(now) {}

  GossipNow now() const { return now_; }
  MonoUs mono() const { return now_.mono; }
  void set_now(GossipNow now) { now_ = now; }
  NodeOutput& output() { return output_; }

  // Queues a replication frame. SendTo drops it if the address is unknown, or this node's own.
  void Send(NodeId to, const NodeAddress& address, std::string payload);
  void SendTo(NodeId to, std::string payload);
  // Queues a line for the operator's log. Attempts are retried, so each text is reported only once.
  void Complain(std::string complaint);

  MonoUs look_at() const { return look_at_; }
  // Makes the node poll in this turn, or once more if it is polling now.
  void Hurry() { look_at_ = now_.mono; }
  // LookAgain schedules the next poll within `in_us`; SetLook, exactly then.
  void LookAgain(int64_t in_us) { look_at_ = std::min(look_at_, now_.mono + in_us); }
  void SetLook(int64_t in_us) { look_at_ = now_.mono + in_us; }

 private:
  const ClusterView* view_;
  GossipNow now_;
  NodeOutput output_;
  MonoUs look_at_{INT64_MAX};
  std::set<std::string> complained_;
};

}  // namespace torc::cluster

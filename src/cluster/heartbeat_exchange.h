#pragma once

// HeartbeatExchange: sends and answers a node's coalesced heartbeats (raft/coalesced_heartbeat.h).

#include "cluster/node_turn.h"
#include "cluster/raft/coalesced_heartbeat.h"
#include "cluster/raft/group_table.h"

namespace torc::cluster {

class HeartbeatExchange {
 public:
  HeartbeatExchange(GroupTable* groups, NodeTurn* turn) : groups_(groups), turn_(turn) {}

  // Sends one heartbeat to each node that has a member of a non-quiescent group led here.
  void SendAll(const Gossip& gossip);
  void Receive(NodeId from, const NodeAddress& source, const CoalescedHeartbeat& heartbeat) {
    heartbeat.is_answer ? OnAnswer(from, heartbeat) : Answer(from, source, heartbeat);
  }

 private:
  void Answer(NodeId from, const NodeAddress& source, const CoalescedHeartbeat& heartbeat);
  void OnAnswer(NodeId from, const CoalescedHeartbeat& answer);

  GroupTable* groups_;
  NodeTurn* turn_;
  SentCoalescedHeartbeats sent_;
};

}  // namespace torc::cluster

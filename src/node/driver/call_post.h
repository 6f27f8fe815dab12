#pragma once

// CallPost: carries calls (calls/call_link.h) between the shards of all nodes. Those of
// a turn for one node share a frame. A long one travels in pieces, no faster than the link takes them,
// so that it does not push Raft's frames out. Messages arrive in order, or not at all.
//
// While the link to a node is cut, the messages that may be overtaken (MayStream) go by a third node. Two
// leaders that cannot reach each other can then still end a transaction, and free its keys.

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "node/driver/driver_context.h"

namespace torc::cluster {

class CallPost {
 public:
  // `context` must outlive it.
  explicit CallPost(DriverContext* context) : context_(context) {}

  // Takes a shard's kCall message.
  void Take(ToConsensus* message);
  // Sends the queued messages, at the end of a turn.
  void Flush(MonoUs now);
  // False if the payload of the forward frame is of another kind.
  bool Receive(NodeId from, std::string_view payload);
  void PeerReset(NodeId peer) { partial_.erase(peer); }

 private:
  struct Carried {
    uint64_t shard = 0;
    uint64_t serial = 0;
    std::string bytes{};
    size_t size_bytes = 0;  // incoming: the whole size; outgoing: the bytes sent so far
    MonoUs taken_at{};
  };
  using Queues = std::map<NodeId, std::deque<Carried>>;  // by receiver
  // A node that this one is connected to. Where there are several they take turns, since their links
  // may be cut too.
  std::optional<NodeId> ThirdNode(NodeId to, MonoUs now) const;
  // `via`: the receiver, or a third node.
  void FlushTo(NodeId to, NodeId via, std::deque<Carried>* queue, MonoUs now);
  void ReceiveMessages(NodeId from, std::string_view messages);
  void Deliver(NodeId from, uint64_t shard, std::string bytes);

  DriverContext* context_;
  uint64_t last_serial_ = 0;
  Queues leaving_;
  Queues detouring_;
  std::map<NodeId, Carried> partial_;
};

}  // namespace torc::cluster

#pragma once

// NodeCalls: what a node does for a client of the standalone port, on this node or another, that concerns
// no partition: the steps of node_plans.cc.

#include <utility>
#include <vector>

#include "node/calls/call_link.h"
#include "node/listeners/remote_listeners.h"

namespace torc::cluster {

class NodeCalls {
 public:
  // Both must outlive it.
  NodeCalls(CallLink* link, RemoteListeners* listeners);
  NodeCalls(const NodeCalls&) = delete;
  NodeCalls& operator=(const NodeCalls&) = delete;

  // Tries the calls again that wait for intents, if all shards are at hand.
  void ServeDeferred();
  bool is_idle() const { return deferred_.empty(); }
  MonoUs due() const { return due_; }

 private:
  void ServeOrDefer(CallMessage&& call, MonoUs arrived);
  void Serve(const CallMessage& call);

  CallLink* link_;
  RemoteListeners* listeners_;
  std::vector<std::pair<CallMessage, MonoUs>> deferred_;  // and when they arrived
  MonoUs due_{INT64_MAX};
};

}  // namespace torc::cluster

#pragma once

// ShardStreams: a shard's own connections to the shards of other nodes, for the Raft messages of its
// groups. They go to the same port as the node's bus, and have the same protection and the same losses.
// A stream to a peer is used only while the node's bus is connected to it, and ends with that
// connection; so liveness is judged in one place.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "bus/bus.h"
#include "cluster/topology/moved_partitions.h"

namespace torc::cluster {

// A node of this cluster whose shards take streams.
struct StreamPeer {
  NodeId node;
  uint64_t link = 0;  // as in ConnectedPeer
  uint16_t shard_count = 0;
  NodeAddress address{};
  LinkTuning tuning{};
  MovedPartitions moved{};
  bool operator==(const StreamPeer&) const = default;
};

class ShardStreamsHandler {
 public:
  // The payload dies when the call returns.
  virtual void OnBatch(NodeId from, std::string_view payload) = 0;

 protected:
  ~ShardStreamsHandler() = default;
};

class ShardStreams {
 public:
  virtual ~ShardStreams() = default;

  // --- On any thread, but one at a time
  // Closes the streams to nodes that are not listed with the same link as before.
  virtual void SetPeers(uint64_t cluster_id, std::span<const StreamPeer> peers) = 0;
  // Whether that shard of a listed peer is connected. If not, it is dialled.
  virtual bool Reach(NodeId node, size_t shard) = 0;
  // Copies the payload, and sends it with the next Flush.
  virtual void Send(NodeId node, size_t shard, std::string_view payload) = 0;
  // Returns whether Poll has work that no wake-up will announce.
  virtual bool Flush() = 0;
  // Passes what has arrived to the handler, and never waits.
  virtual void Poll() = 0;
  virtual void ReleaseRoom() = 0;
  virtual const BusCounters& counters() const = 0;

  // --- On the shard's thread, at any time
  // Whether input wakes the thread. It does at first.
  virtual void WakeShardOnInput(bool wakes) = 0;
  // Whether it has done so since the last call.
  virtual bool TakeInputNotice() = 0;

  // --- On the node's thread, at any time
  virtual void WakeNodeOnInput(bool wakes) = 0;
};

struct ShardStreamsParts {
  size_t shard = 0;
  FrameIdentity identity{};  // the node's, with an authenticator that no other thread uses
  ShardStreamsHandler* handler = nullptr;
  EventLoop* shard_loop = nullptr;
};

// `bus` is the node's, on `node_loop`; it passes on the connections that are meant for the shard. Call
// it before the loops run. All parts must outlive the result, which `bus` must not be used without.
StatusOr<std::unique_ptr<ShardStreams>> OpenShardStreams(const ShardStreamsParts& parts, Bus* bus,
                                                         EventLoop* node_loop);

}  // namespace torc::cluster

// The streams of a shard are a Bus of their own, on a loop that belongs to no thread. On it each shard
// of each node is a peer, with an id that is derived from the node's (cluster/FORMAT.md, section 6).

#include "bus/shard_streams.h"

#include <algorithm>
#include <unordered_map>
#include <utility>
#include <vector>

#include "net/event_loop.h"
#include "net/loop_watch.h"

namespace torc::cluster {
namespace {

NodeId IdOfShard(NodeId node, size_t shard) {
  return NodeId(node.value() + (shard + 1) * 0x9e3779b97f4a7c15);
}

FrameIdentity IdentityOfShard(const ShardStreamsParts& parts) {
  FrameIdentity identity = parts.identity;
  identity.self = IdOfShard(identity.self, parts.shard);
  return identity;
}

class ShardBus final : public ShardStreams, private BusHandler {
 public:
  ShardBus(const ShardStreamsParts& parts, std::unique_ptr<EventLoop> loop, Bus* node_bus,
           EventLoop* node_loop)
      : handler_(parts.handler),
        loop_(std::move(loop)),
        bus_(loop_.get(), {}, IdentityOfShard(parts), this),
        shard_watch_(parts.shard_loop, loop_.get()),
        node_watch_(node_loop, loop_.get()) {
    node_bus->ShareListeners(&bus_);
    shard_watch_.Switch(true);
    loop_->RunOnce(EventLoop::Wait::kDontWait);  // libuv registers descriptors only then
  }

  void SetPeers(uint64_t cluster_id, std::span<const StreamPeer> peers) override {
    bus_.SetClusterId(cluster_id);
    const auto former = std::exchange(shards_, {});
    peers_.assign(peers.begin(), peers.end());
    for (const StreamPeer& peer : peers_) {
      for (size_t shard = 0; shard < peer.shard_count; ++shard)
        shards_[IdOfShard(peer.node, shard)] = {peer.node, peer.link, peer.tuning};
    }
    for (const auto& [id, owner] : former) {
      const auto kept = shards_.find(id);
      if (kept == shards_.end() || kept->second.link != owner.link) bus_.Forget(id);
    }
    for (const auto& [id, owner] : shards_) bus_.Tune(id, owner.tuning);
  }
  bool Reach(NodeId node, size_t shard) override {
    const NodeId id = IdOfShard(node, shard);
    if (bus_.Connected(id)) return true;
    // A bus dials when it has a frame to send.
    if (bus_.WaitingBytes(id) == 0) Send(node, shard, {});
    return false;
  }
  void Send(NodeId node, size_t shard, std::string_view payload) override {
    const auto peer = std::ranges::find(peers_, node, &StreamPeer::node);
    if (peer != peers_.end())
      bus_.Send(IdOfShard(node, shard), peer->address, FrameKind::kReplication, payload);
  }
  bool Flush() override {
    bus_.Flush();
    return loop_->HasDueWork();
  }
  void Poll() override {
    loop_->RunOnce(EventLoop::Wait::kDontWait);
    loop_->EndTurn();
  }
  void ReleaseRoom() override { bus_.ReleaseRoom(); }
  const BusCounters& counters() const override { return bus_.counters(); }

  void WakeShardOnInput(bool wakes) override { shard_watch_.Switch(wakes); }
  bool TakeInputNotice() override { return shard_watch_.TakeEvents(); }
  void WakeNodeOnInput(bool wakes) override { node_watch_.Switch(wakes); }

 private:
  struct Owner {
    NodeId node;
    uint64_t link = 0;
    LinkTuning tuning;
  };

  void OnFrame(NodeId from, const NodeAddress& /*source*/, FrameKind kind,
               std::string_view payload) override {
    const auto owner = shards_.find(from);
    if (owner != shards_.end() && kind == FrameKind::kReplication && !payload.empty())
      handler_->OnBatch(owner->second.node, payload);
  }
  void OnPeerReset(NodeId /*peer*/) override {}
  void OnSelf(const NodeAddress& /*address*/) override {}

  ShardStreamsHandler* handler_;
  std::vector<StreamPeer> peers_;
  std::unordered_map<NodeId, Owner> shards_;  // all shards of peers_, by their ids
  std::unique_ptr<EventLoop> loop_;
  Bus bus_;
  LoopWatch shard_watch_;
  LoopWatch node_watch_;
};

}  // namespace

StatusOr<std::unique_ptr<ShardStreams>> OpenShardStreams(const ShardStreamsParts& parts, Bus* bus,
                                                         EventLoop* node_loop) {
  auto loop = EventLoop::Create();
  if (!loop.ok()) return loop.status();
  return std::unique_ptr<ShardStreams>(
      std::make_unique<ShardBus>(parts, std::move(loop).value(), bus, node_loop));
}

}  // namespace torc::cluster

#include "sim/driver/sim_host.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "net/event_loop.h"
#include "node/replicas/call_streams.h"
#include "node/wire/messages.h"
#include "sim/driver/driver_process.h"

namespace torc::cluster::sim {

// Work is done in order, each piece at one instant some time after it was given.
class SimQueue final : public WorkQueue {
 public:
  explicit SimQueue(SimHost* host) : host_(host) {}

  void Run(std::function<void()> work, std::function<void()> then) override {
    waiting_.emplace_back(std::move(work), std::move(then));
    DriverWorld& world = *host_->world_;
    busy_until_ =
        std::max(busy_until_, world.now()) + world.Delay(world.machines[host_->machine_].disk_us);
    world.AfterInLife(host_->machine_, busy_until_ - world.now(), [this] {
      if (waiting_.empty()) return;  // Wait has done it
      Work();
      host_->Post([this] { Finish(); });
    });
  }
  void Wait() override {
    if (done_.empty()) Work();
    Finish();
  }

 private:
  void Work() {
    TORC_CHECK(!waiting_.empty(), "Wait is for work that is outstanding");
    auto [work, then] = std::move(waiting_.front());
    waiting_.pop_front();
    work();
    done_.push_back(std::move(then));
  }
  void Finish() {
    for (const auto& then : std::exchange(done_, {})) then();
  }

  SimHost* host_;
  SimTime busy_until_{0};
  std::deque<std::pair<std::function<void()>, std::function<void()>>> waiting_;
  std::vector<std::function<void()>> done_;
};

// Keeps the promises of bus.h: frames to a peer arrive in order or not at all, but transfers and
// urgent frames may pass the others. A storm is worse than any bus; the protocol has to bear it.
class SimTransport final : public Transport {
 public:
  SimTransport(SimHost* host, uint16_t port, const FrameIdentity& identity, BusHandler* handler)
      : host_(host),
        world_(host->world_),
        port_(port),
        self_(identity.self),
        cluster_id_(identity.cluster_id),
        handler_(handler) {}

  void Send(NodeId to, const NodeAddress& address, FrameKind kind, std::string_view payload,
            Lane lane) override {
    const auto known = peers_.find(to);
    if (address.host.empty() && known == peers_.end()) return;
    const size_t from = host_->machine_;
    const size_t target = address.host.empty() ? known->second.machine : MachineAt(address.host);
    if (target == from) {
      if (to == NodeId()) host_->Post([this, address] { handler_->OnSelf(address); });
      return;
    }
    const int way = kind == FrameKind::kTransfer ? -1 : static_cast<int>(lane);
    Carry(target, to, way, kind, payload,
          [from, kind, sender = self_, id = cluster_id_](SimTransport* peer, std::string bytes) {
            peer->host_->Post([=, bytes = std::move(bytes)] {
              peer->Receive(sender, {from, id, true}, kind, bytes);
            });
          });
  }
  // Frames on the same `way` to a machine keep their order.
  using Arrive = std::function<void(SimTransport* at, std::string bytes)>;
  void Carry(size_t target, NodeId to, int way, FrameKind kind, std::string_view payload,
             const Arrive& arrive) {
    ++counters_.frames_out;
    world_->Trace(payload);
    if (kind != FrameKind::kGossip) ++world_->frame_count;
    if (world_->IsCut(host_->machine_, target)) return;
    if (kind == FrameKind::kGossip &&
        (world_->without_gossip == target || world_->without_gossip == host_->machine_))
      return;
    if (kind == FrameKind::kReplication &&
        (world_->without_raft == host_->machine_ || world_->deaf_to_raft == target))
      return;
    if (world_->frame_loss > 0 && world_->rng.Chance(world_->frame_loss)) return;
    SimTime& last = last_arrival_[{target, way}];
    const int64_t stall_us = kind == FrameKind::kForward ? TellOfTransactions(payload, target) : 0;
    last = std::max(last, world_->now() + stall_us + world_->DelayBetween(host_->machine_, target));
    Rng& rng = world_->rng;
    const bool storms = kind == FrameKind::kReplication && world_->now() < world_->storm_until;
    if (storms && rng.Chance(0.15))
      Deliver(target, to, payload, world_->now() + rng.Between(0, kLateUsMax), arrive);
    if (!storms || !rng.Chance(world_->storm_loss)) Deliver(target, to, payload, last, arrive);
  }
  size_t MachineOf(NodeId peer) const { return peers_.at(peer).machine; }
  NodeId self() const { return self_; }
  SimHost* host() const { return host_; }
  void ResetPeers() {
    for (size_t target = 0; target < world_->machines.size(); ++target) {
      if (target == host_->machine_ || world_->IsCut(host_->machine_, target)) continue;
      SimTime last = world_->now() + world_->DelayBetween(host_->machine_, target);
      for (const auto& [link, at] : last_arrival_) {
        if (link.first == target) last = std::max(last, at);
      }
      world_->AfterInLife(target, last - world_->now(), [world = world_, target, gone = self_] {
        if (SimTransport* const peer = At(*world, target))
          peer->host_->Post([=] { peer->Reset(gone); });
      });
    }
  }

  uint16_t port() const override { return port_; }
  void Flush() override {}
  void ReleaseRoom() override {}
  size_t WaitingBytes(NodeId /*peer*/) const override { return 0; }
  bool Connected(NodeId peer) const override {
    return peers_.contains(peer) && peers_.at(peer).is_connected;
  }
  std::vector<ConnectedPeer> ConnectedPeers() const override {
    std::vector<ConnectedPeer> connected;
    for (const auto& [id, peer] : peers_) {
      const DriverMachine& machine = world_->machines[peer.machine];
      const bool has_streams =
          machine.has_shard_streams && world_->machines[host_->machine_].has_shard_streams;
      const auto shard_count = static_cast<uint16_t>(has_streams ? machine.shard_count : 0);
      if (peer.is_connected) connected.push_back({id, peer.link, peer.cluster_id, shard_count});
    }
    return connected;
  }
  uint64_t link_changes() const override { return link_changes_; }
  bool FailsToReach(NodeId /*peer*/) const override { return false; }
  std::optional<NodeId> NodeAt(const NodeAddress& address) const override {
    const SimTransport* const peer = At(*world_, MachineAt(address.host));
    return peer == nullptr ? std::nullopt : std::optional(peer->self_);
  }
  std::optional<uint64_t> PeerClusterId(NodeId peer) const override {
    return peers_.contains(peer) ? std::optional(peers_.at(peer).cluster_id) : std::nullopt;
  }
  void SetClusterId(uint64_t cluster_id) override { cluster_id_ = cluster_id; }
  std::string OwnHost() const override { return peers_.empty() ? "" : HostOf(host_->machine_); }
  const BusCounters& counters() const override { return counters_; }
  std::vector<BusLink> Links() const override { return {}; }

 private:
  static constexpr int64_t kLateUsMax = 6'000'000;
  struct Peer {
    size_t machine = 0;
    uint64_t cluster_id = 0;
    bool is_connected = false;
    uint64_t link = 0;
  };

  static SimTransport* At(const DriverWorld& world, size_t machine) {
    DriverProcess* const process = world.machines[machine].process;
    return process == nullptr ? nullptr : process->host().transport_;
  }
  void Deliver(size_t target, NodeId to, std::string_view payload, SimTime at,
               const Arrive& arrive) {
    world_->AfterInLife(
        target, at - world_->now(),
        [world = world_, from = host_->machine_, target, to, arrive, bytes = std::string(payload)] {
          SimTransport* const peer = At(*world, target);
          if (peer == nullptr || (to != NodeId() && to != peer->self_)) return;
          if (!world->severed.contains({from, target})) arrive(peer, bytes);
        });
  }
  // The frame is one of call_post.h or call_streams.h, if it is any.
  int64_t TellOfTransactions(std::string_view payload, size_t target) {
    const bool is_streamed = payload.starts_with(CallStreams::kStreamMark);
    if (!world_->on_call_message || !(is_streamed || payload.starts_with(kTxnFrameKind))) return 0;
    payload.remove_prefix(is_streamed ? CallStreams::kStreamMark.size() : 1);
    int64_t stall_us = 0;
    for (ByteReader reader(payload); reader.remaining() > 0;) {
      for (int numbers = 0; numbers < 4 && !is_streamed; ++numbers) reader.Varint();
      if (const auto message = DecodeCallMessage(reader.Blob(SIZE_MAX))) {
        stall_us = world_->on_call_message(message->kind, host_->machine_, target);
      }
    }
    return stall_us;
  }
  void Receive(NodeId from, const Peer& peer, FrameKind kind, std::string_view payload) {
    Peer& known = peers_[from];
    if (!known.is_connected || known.cluster_id != peer.cluster_id) ++link_changes_;
    const uint64_t link = known.is_connected ? known.link : link_changes_;
    known = peer;
    known.link = link;
    ++counters_.frames_in;
    handler_->OnFrame(from, {.host = HostOf(peer.machine), .bus_port = port_}, kind, payload);
  }
  void Reset(NodeId peer) {
    if (!Connected(peer)) return;
    peers_[peer].is_connected = false;
    ++link_changes_;
    handler_->OnPeerReset(peer);
  }

  SimHost* host_;
  DriverWorld* world_;
  uint16_t port_;
  NodeId self_;
  uint64_t cluster_id_;
  BusHandler* handler_;
  std::map<NodeId, Peer> peers_;
  std::map<std::pair<size_t, int>, SimTime> last_arrival_;  // by machine and way
  uint64_t link_changes_ = 0;
  BusCounters counters_;
};

// Keeps the promises of shard_streams.h. A stream is there a round trip after it was first asked for.
class SimStreams final : public ShardStreams {
 public:
  SimStreams(SimHost* host, const ShardStreamsParts& parts) : host_(host), parts_(parts) {}

  void SetPeers(uint64_t /*cluster_id*/, std::span<const StreamPeer> peers) override {
    const auto former = std::exchange(links_, {});
    for (const StreamPeer& peer : peers) links_[peer.node] = peer.link;
    const auto is_gone = [&](NodeId node) {
      return !links_.contains(node) || links_.at(node) != former.at(node);
    };
    std::erase_if(open_from_, [&](const auto& stream) { return is_gone(stream.first.first); });
    std::erase_if(inbox_, [&](const auto& frame) {
      return former.contains(frame.first) && is_gone(frame.first);
    });
  }
  bool Reach(NodeId node, size_t shard) override {
    DriverWorld& world = *host_->world_;
    return open_from_.try_emplace({node, shard}, world.now() + 2 * world.network_us)
               .first->second <= world.now();
  }
  void Send(NodeId node, size_t shard, std::string_view payload) override {
    constexpr size_t kWaysOfShard = 16;
    SimTransport& bus = *host_->transport_;
    // An ambush stalls transactions and not Raft, and no storm doubles their messages.
    const bool is_txn = payload.starts_with(CallStreams::kStreamMark);
    const auto way = static_cast<int>((parts_.shard + 1) * kWaysOfShard + shard);
    bus.Carry(bus.MachineOf(node), node, is_txn ? -way : way,
              is_txn ? FrameKind::kForward : FrameKind::kReplication, payload,
              [from = bus.self(), shard](SimTransport* at, std::string bytes) {
                at->host()->streams_[shard]->Arrive(from, std::move(bytes));
              });
  }
  bool Flush() override {
    host_->has_streamed_ = true;
    return false;
  }
  void Poll() override {
    for (const auto& [from, payload] : std::exchange(inbox_, {})) {
      if (links_.contains(from)) parts_.handler->OnBatch(from, payload);
    }
  }
  void ReleaseRoom() override {}
  const BusCounters& counters() const override { return counters_; }
  void WakeShardOnInput(bool wakes) override {
    if (std::exchange(wakes_shard_, wakes) != wakes) Announce();
  }
  bool TakeInputNotice() override { return wakes_shard_ && !inbox_.empty(); }
  void WakeNodeOnInput(bool wakes) override { wakes_node_ = wakes; }

 private:
  void Arrive(NodeId from, std::string payload) {
    inbox_.emplace_back(from, std::move(payload));
    Announce();
  }
  void Announce() {
    if (inbox_.empty()) return;
    if (wakes_shard_) parts_.shard_loop->Wake();
    if (wakes_node_) host_->Wake();
  }

  SimHost* host_;
  ShardStreamsParts parts_;
  std::map<NodeId, uint64_t> links_;
  std::map<std::pair<NodeId, size_t>, SimTime> open_from_;
  std::vector<std::pair<NodeId, std::string>> inbox_;
  bool wakes_shard_ = true;
  bool wakes_node_ = false;
  BusCounters counters_;  // the node's bus counts for it
};

void SimHost::Deliver() {
  for (const auto& event : std::exchange(inbox_, {})) event();
}

void SimHost::ResetPeers() {
  if (transport_ != nullptr) transport_->ResetPeers();
}

std::unique_ptr<WorkQueue> SimHost::NewQueue(bool /*is_awaited*/) {
  return std::make_unique<SimQueue>(this);
}

StatusOr<std::unique_ptr<NodeFolder>> SimHost::OpenFolder(Disk* disk, const std::string& path) {
  return NodeFolder::Open(disk, path, [](const std::string&) { return uint64_t{0}; });
}

StatusOr<std::unique_ptr<Transport>> SimHost::Listen(const BusOptions& options,
                                                     const FrameIdentity& identity,
                                                     BusHandler* handler) {
  auto transport = std::make_unique<SimTransport>(this, options.port, identity, handler);
  transport_ = transport.get();
  return std::unique_ptr<Transport>(std::move(transport));
}

StatusOr<std::unique_ptr<ShardStreams>> SimHost::OpenStreams(const ShardStreamsParts& parts) {
  auto streams = std::make_unique<SimStreams>(this, parts);
  streams_.push_back(streams.get());
  return std::unique_ptr<ShardStreams>(std::move(streams));
}

}  // namespace torc::cluster::sim

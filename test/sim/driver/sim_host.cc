#include "sim/driver/sim_host.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/check.h"
#include "node/driver/messages.h"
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
    ++counters_.frames_out;
    world_->Trace(payload);
    if (kind != FrameKind::kGossip) ++world_->frame_count;
    if (world_->IsCut(from, target)) return;
    if (world_->frame_loss > 0 && world_->rng.Chance(world_->frame_loss)) return;
    SimTime& last =
        last_arrival_[{target, kind == FrameKind::kTransfer ? -1 : static_cast<int>(lane)}];
    const int64_t stall_us = kind == FrameKind::kForward ? TellOfTransactions(payload, target) : 0;
    last = std::max(last, world_->now() + stall_us + world_->Delay(world_->network_us));
    Rng& rng = world_->rng;
    const bool storms = kind == FrameKind::kReplication && world_->now() < world_->storm_until;
    if (storms && rng.Chance(0.15))
      Deliver(target, to, kind, payload, world_->now() + rng.Between(0, kLateUsMax));
    if (!storms || !rng.Chance(world_->storm_loss)) Deliver(target, to, kind, payload, last);
  }
  void ResetPeers() {
    for (size_t target = 0; target < world_->machines.size(); ++target) {
      if (target == host_->machine_ || world_->IsCut(host_->machine_, target)) continue;
      SimTime last = world_->now() + world_->Delay(world_->network_us);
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
  };

  static SimTransport* At(const DriverWorld& world, size_t machine) {
    DriverProcess* const process = world.machines[machine].process;
    return process == nullptr ? nullptr : process->host().transport_;
  }
  void Deliver(size_t target, NodeId to, FrameKind kind, std::string_view payload, SimTime at) {
    world_->AfterInLife(
        target, at - world_->now(),
        [world = world_, from = host_->machine_, target, to, kind, sender = self_, id = cluster_id_,
         bytes = std::string(payload)] {
          SimTransport* const peer = At(*world, target);
          if (peer == nullptr || (to != NodeId() && to != peer->self_)) return;
          if (world->severed.contains({from, target})) return;
          peer->host_->Post([=] { peer->Receive(sender, {from, id, true}, kind, bytes); });
        });
  }
  // The frame is one of txn_post.h, if it is any.
  int64_t TellOfTransactions(std::string_view payload, size_t target) {
    if (!world_->on_txn_message || !payload.starts_with(kTxnFrameKind)) return 0;
    int64_t stall_us = 0;
    for (ByteReader reader(payload.substr(1)); reader.remaining() > 0;) {
      for (int numbers = 0; numbers < 4; ++numbers) reader.Varint();
      if (const auto message = DecodeTxnMessage(reader.Blob(SIZE_MAX))) {
        stall_us = world_->on_txn_message(message->kind, host_->machine_, target);
      }
    }
    return stall_us;
  }
  void Receive(NodeId from, const Peer& peer, FrameKind kind, std::string_view payload) {
    peers_[from] = peer;
    ++counters_.frames_in;
    handler_->OnFrame(from, {.host = HostOf(peer.machine), .bus_port = port_}, kind, payload);
  }
  void Reset(NodeId peer) {
    if (!Connected(peer)) return;
    peers_[peer].is_connected = false;
    handler_->OnPeerReset(peer);
  }

  SimHost* host_;
  DriverWorld* world_;
  uint16_t port_;
  NodeId self_;
  uint64_t cluster_id_;
  BusHandler* handler_;
  std::map<NodeId, Peer> peers_;
  std::map<std::pair<size_t, int>, SimTime> last_arrival_;  // by machine and lane
  BusCounters counters_;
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

}  // namespace torc::cluster::sim

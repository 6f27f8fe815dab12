#include "node/driver/pre_join_check.h"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "cluster/topology/topology_codec.h"
#include "cluster/wire/address_text.h"
#include "net/event_loop.h"
#include "net/timer.h"
#include "node/driver/cluster_gate.h"

namespace torc::cluster {
namespace {

constexpr uint64_t kPreJoinTimeoutMs = 500;
// Nodes that are about to found a cluster do not answer one another.
constexpr uint64_t kNewcomerPatienceMs = 100;

struct PreJoinListener final : BusHandler {
  void OnFrame(NodeId from, const NodeAddress& /*source*/, FrameKind kind,
               std::string_view payload) override {
    auto topology = kind == FrameKind::kReplication ? DecodeTopologyAnswer(payload) : std::nullopt;
    if (!topology.has_value()) return;
    const uint64_t theirs = topology->cluster_id();
    ++answer_count;
    poll.Add(from, theirs);
    topologies[theirs] = std::move(*topology);
  }
  void OnPeerReset(NodeId /*peer*/) override {}
  void OnSelf(const NodeAddress& /*address*/) override {}

  size_t answer_count = 0;
  ClusterPoll poll;
  std::map<uint64_t, TopologyState> topologies;  // by cluster id
};

void TalkUntil(EventLoop* loop, Bus* bus, uint64_t patience_ms,
               const std::function<bool()>& is_done) {
  bool is_late = false;
  Timer patience(loop, [&] { is_late = true; });
  patience.StartOnce(patience_ms);
  for (bus->Flush(); !is_late && !is_done(); loop->EndTurn()) {
    loop->RunOnce(EventLoop::Wait::kForEvent);
    bus->Flush();
  }
}

}  // namespace

StatusOr<TopologyState> PreJoinCheck(const PreJoinQuery& query) {
  const auto loop = EventLoop::Create();
  if (!loop.ok()) return loop.status();
  PreJoinListener ears;
  const uint64_t own_id = query.identity.cluster_id;
  size_t refused_count = 0;
  std::string question;
  EncodeTopologyQuestion(Epoch(0), &question);
  {
    Bus bus(loop->get(), {.tls = query.tls}, query.identity, &ears);
    for (const NodeAddress& seed : query.seeds)
      bus.Send(NodeId(), seed, FrameKind::kReplication, question);
    const uint64_t patience_ms = own_id == 0 ? kNewcomerPatienceMs : kPreJoinTimeoutMs;
    TalkUntil(loop->get(), &bus, patience_ms, [&] {
      const size_t asked_count = query.seeds.size();
      return ears.topologies.contains(own_id != 0 ? own_id : ears.poll.Majority(asked_count)) ||
             ears.answer_count + bus.counters().frames_dropped >= asked_count;
    });
    refused_count = bus.counters().refusals(BusRefusal::kOtherClusterId);
  }
  TopologyState heard = std::move(ears.topologies[own_id != 0 ? own_id : ears.poll.Plurality()]);
  const size_t foreign_count = own_id != 0 ? ears.answer_count + refused_count : 0;
  if (!heard.founded() && foreign_count * 2 > query.seeds.size()) {
    return Status::InvalidArgument(
        "this node's clusterdir belongs to another cluster than the nodes in its configuration: "
        "correct cluster-nodes or cluster-join, or remove the folder to join them empty");
  }
  const TopologyNode* const known = (heard.founded() ? heard : *query.topology).Find(query.node);
  const auto address = known == nullptr ? std::nullopt : ParseAddress(known->address);
  if (!address.has_value()) return heard;
  Bus bus(loop->get(), {.tls = query.tls}, query.identity, &ears);
  bus.Send(query.node, *address, FrameKind::kReplication, question);
  TalkUntil(loop->get(), &bus, kPreJoinTimeoutMs,
            [&] { return bus.Connected(query.node) || bus.counters().frames_dropped > 0; });
  if (!bus.Connected(query.node)) return heard;
  return Status::AlreadyExists(
      "this node runs already, at " + address->host + ":" + std::to_string(address->port) +
      ": was its folder copied? To make this a new node, remove its clusterdir");
}

}  // namespace torc::cluster

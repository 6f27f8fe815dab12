// SimNode: the driver of the machine that a node of a whole cluster runs.

#include <algorithm>

#include "base/check.h"
#include "cluster/topology/topology_codec.h"
#include "sim/sim_node.h"

namespace torc::cluster::sim {
namespace {

constexpr uint32_t kZones = 3;

}  // namespace

NodeAddress AddressOfNode(uint32_t index) {
  return {.host = "10.0.0." + std::to_string(index), .bus_port = 16379, .port = 6379};
}

GossipNow SimNode::NowOfMachine() const {
  return {Now(), clock_.Wall(world_->now)};
}

void SimNode::StartMachine() {
  const SimOptions& options = world_->options;
  NodeSettings settings;
  settings.replica = options.replica;
  settings.keeper.replace_after_us = options.replace_after_us;
  settings.partition_count = options.data_groups();
  settings.copies = options.copies;
  settings.section = {{"cluster-copies", std::to_string(options.copies)}};
  for (uint32_t i = 0; i < options.founders; ++i) settings.initial.push_back(AddressOfNode(i));
  if (index_ < options.founders) settings.place = index_;
  settings.address = AddressOfNode(index_);
  settings.zone = "zone " + std::to_string(index_ % kZones);
  settings.seed = world_->rng.Next();

  if (options.is_diskless) id_ = NodeId(index_ + 1 + life_ * kNodeIdStride);
  NodeRecovered recovered;
  recovered.id = id();
  recovered.incarnation = incarnation_;
  if (!bootstrap_.empty()) recovered.bootstrap = *DecodeBootstrapState(bootstrap_);
  for (const auto& [group, image] : disk_.Images()) {
    recovered.groups[group] = image.state;
    if (group == kTopologyGroup) recovered.topology = image.store;
  }
  machine_ = std::make_unique<Node>(std::move(settings), std::move(recovered), NowOfMachine());
  machine_->SetCondition(
      {.is_diskless = options.is_diskless, .on_quorum_loss = options.on_quorum_loss});
  if (options.paces_moves && index_ % 2 == 1) machine_->LimitLearners(index_);
  table_ = &machine_->groups();
  Drain();
}

// As on the bus, nothing arrives that is meant for a predecessor, or comes from another cluster.
void SimNode::DeliverFrame(const SimFrame& frame) {
  const bool is_meant = frame.to == NodeId() || frame.to == id();
  if (!is_meant || frame.bootstrap_count != world_->bootstrap_count) return;
  machine_->Receive(frame.from, AddressOfNode(IndexOf(frame.from)), frame.kind, frame.payload,
                    NowOfMachine());
  Drain();
}

void SimNode::OnPeerReset(uint32_t peer) {
  machine_->PeerReset(world_->nodes[peer]->id(), NowOfMachine());
  Drain();
}

void SimNode::Ask(const TopologyCommand& proposal) {
  machine_->Request(proposal, NowOfMachine());
  Drain();
}

void SimNode::ConfirmRecovery(const RecoveryPlan& plan) {
  machine_->Recover(plan, NowOfMachine());
  Drain();
}

std::map<uint32_t, std::set<uint32_t>> SimNode::CommittedElements(uint32_t group) const {
  std::map<uint32_t, std::set<uint32_t>> elements;
  const Replica* const copy = Find(group);
  if (copy == nullptr || IsWitness(*copy) || stores_[group].applied > copy->committed()) {
    return elements;
  }
  SimStore store = stores_[group];
  for (uint32_t i = kRegistersPerGroup; i < kKeysPerGroup; ++i) {
    std::vector<Access> read = {{Access::Kind::kReadList, group * kKeysPerGroup + i, 0, {}}};
    store.Execute(&read);
    elements[read[0].key].insert(read[0].list.begin(), read[0].list.end());
  }
  return elements;
}

void SimNode::TickMachine() {
  alarm_ = kNever;
  machine_->Tick(NowOfMachine());
}

void SimNode::SetAlarm(MonoUs at) {
  if (at.value() == INT64_MAX) return;
  const SimTime due = std::max(clock_.TrueTime(at) + 2, world_->now + 1);
  if (due >= alarm_) return;
  alarm_ = due;
  world_->queue.Push(due, EventKind::kTick, index_, ++timer_generation_, life_);
}

void SimNode::TakeMachineOutput() {
  machine_->TakeOutput(NowOfMachine(), &machine_output_);
  if (machine_output_.save_bootstrap) bootstrap_ = EncodeBootstrapState(machine_->bootstrap());
  if (machine_output_.identity_conflict) {
    world_->Violate("two processes of node " + std::to_string(index_));
  }
  has_left_ |= machine_output_.left;
  std::swap(taken_, machine_output_.groups);
  WatchTopology();
  SetAlarm(machine_output_.next_tick);
}

// The machine keeps to itself what the topology group does; the rules hold for it all the same.
void SimNode::WatchTopology() {
  const Replica* replica = table_->Find(kTopologyGroup);
  if (replica == nullptr) return;
  if (replica->role() == Role::kPrimary && replica->term() != topology_term_led_) {
    topology_term_led_ = replica->term();
    watch_->Elected(index_, *replica);
  }
  watch_->Committed(index_, *replica);
}

void SimNode::SendFrames() {
  for (NodeFrame& frame : machine_output_.frames) {
    uint32_t to = 0;
    while (to < world_->options.nodes && AddressOfNode(to).host != frame.address.host) ++to;
    TORC_CHECK(to < world_->options.nodes, "frames go to nodes");
    if (frame.kind == FrameKind::kReplication) ++world_->messages;
    const Deliveries deliveries = world_->network.Send(index_, to, &world_->rng);
    for (int i = 0; i < deliveries.count; ++i) {
      const uint32_t slot =
          world_->frames.Put({id(), frame.to, world_->bootstrap_count, frame.kind, frame.payload});
      world_->After(deliveries.delay_us[static_cast<size_t>(i)], EventKind::kFrame, to, slot, 0);
    }
  }
  machine_output_.frames.clear();
}

// The data of a group that has moved away goes.
void SimNode::DropRetired(const std::vector<Write>& writes) {
  for (const Write& write : writes) {
    const bool is_over = write.kind == Write::Kind::kRetire && write.group != kTopologyGroup &&
                         table_->Find(write.group) == nullptr;
    if (!is_over) continue;
    const uint32_t group = write.group.value();
    stores_[group] = SimStore();
    checkpoints_[group].clear();
    pending_checkpoints_.erase(group);
  }
}

}  // namespace torc::cluster::sim

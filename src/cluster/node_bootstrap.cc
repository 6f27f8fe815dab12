#include "cluster/node_bootstrap.h"

#include <algorithm>

#include "cluster/placement/placement_codec.h"
#include "cluster/placement/placement_witnesses.h"
#include "cluster/topology/topology_codec.h"
#include "cluster/topology_proposer.h"

namespace torc::cluster {
namespace {

// The wait before a node that has not found itself in cluster-nodes dials the list again.
constexpr int64_t kDialUs = 200'000;
// Random bits of a cluster's id; the others are the milliseconds since 1970.
constexpr int kDrawBits = 20;

}  // namespace

void NodeBootstrap::SetUp(BootstrapState state) {
  Bootstrap::Options options;
  options.section = settings_->section;
  options.partition_count = settings_->partition_count;
  options.copies = settings_->copies;
  options.founders = FounderCount(settings_->initial.size());
  options.place = settings_->place.value_or(SIZE_MAX);
  options.self = OwnTopologyNode(*settings_, *view_, groups_->incarnation());
  options.draw =
      (static_cast<uint64_t>(turn_->now().wall.value()) << kDrawBits) + rng_->Below(1 << kDrawBits);
  protocol_ = Bootstrap(std::move(options), std::move(state));
  if (const std::optional<BootstrapRecord>& record = protocol_.state().founded) {
    BeginGroups(*record, false);
  }
}

void NodeBootstrap::Tick() {
  protocol_.set_promises_lapse(health_->condition().is_diskless);
  if (turn_->mono() >= settings_->founds_from) Take(protocol_.Tick(turn_->mono()));
  if (protocol_.IsUnderWay()) turn_->LookAgain(Bootstrap::Options().retry_us);
}

void NodeBootstrap::Join(const TopologyState& topology) {
  Take(protocol_.Join(topology.cluster_id()));
  protocol_.GiveUpOn(topology);
}

void NodeBootstrap::Take(BootstrapOutput output) {
  turn_->output().save_bootstrap |= output.save;
  for (const BootstrapMessage& message : output.messages) {
    if (message.to >= settings_->initial.size()) continue;
    std::string payload;
    EncodeBootstrap(message, &payload);
    turn_->Send(NodeId(), settings_->initial[message.to], std::move(payload));
  }
  for (std::string& complaint : output.complaints) turn_->Complain(std::move(complaint));
  if (!output.founded.has_value()) return;
  BeginGroups(*output.founded, true);
  if (!health_->condition().is_diskless) return;
  turn_->Complain(
      "created anew, EMPTY: no node of an earlier cluster runs, and with cluster-durability none "
      "no key outlives the nodes");
}

// Creates the replicas that the record puts on this node, unless they exist. `afresh`: the node has
// just learnt of the bootstrap; otherwise an earlier process may have voted in these groups.
void NodeBootstrap::BeginGroups(const BootstrapRecord& record, bool afresh) {
  const TopologyCommand& command = record.command;
  const auto names_us = [&](const TopologyNode& node) {
    return node.id == groups_->node() && node.incarnation == groups_->incarnation();
  };
  if (std::ranges::none_of(command.nodes, names_us)) return;
  TopologyState founded;
  founded.Apply(command);
  take_topology_(founded);
  BeginGroup(kTopologyGroup, record.voters, afresh);
  const std::optional<PlacementTable> table = DecodePlacement(command.bytes);
  if (!table.has_value()) return;
  for (int i = 0; i < table->partition_count(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    Membership membership;
    for (const WantedOwner& owner : WantedOwners(*table, partition, founded)) {
      membership.voters.push_back({owner.node, owner.incarnation, 0});
    }
    BeginGroup(GroupId(partition.value()), membership, afresh);
  }
}

void NodeBootstrap::BeginGroup(GroupId group, const Membership& membership, bool afresh) {
  if (!membership.OnNode(groups_->node()).has_value() || groups_->Knows(group)) return;
  groups_->output()->store_steps.push_back({StoreStep::Kind::kClear, group, {}, {}, {}});
  groups_->Found(group, membership, turn_->mono());
  if (!afresh) return;
  const bool stands = membership.voters.front().node == groups_->node();
  groups_->Find(group)->BeginAfresh(stands, turn_->mono(), groups_->output());
}

// A node finds its index in the list by dialling the entries until it reaches itself. Gossip is not
// enough for that: it dials only some of the list, and stops at the first answer.
void NodeBootstrap::LookForPlace() {
  if (view_->topology().founded() || settings_->place.has_value() || settings_->initial.empty())
    return;
  turn_->LookAgain(kDialUs);
  if (turn_->mono() < place_at_) return;
  place_at_ = turn_->mono() + kDialUs;
  std::string question;
  EncodeTopologyQuestion(view_->topology().epoch(), &question);
  for (size_t i = 0; i < FounderCount(settings_->initial.size()); ++i) {
    turn_->Send(NodeId(), settings_->initial[i], question);
  }
}

}  // namespace torc::cluster

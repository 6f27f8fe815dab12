// Consensus: what owners of available keys tell one another, and what the topology says of them.

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "node/available/absent_nodes.h"
#include "node/driver/consensus.h"
#include "node/driver/messages.h"

namespace torc::cluster {
namespace {

// Between two proposals for the same, which the node repeats by itself.
constexpr int64_t kProposeAgainUs = 1'000'000;
// From the failure of a node until it may count as gone, beside cluster-replace-after.
constexpr int64_t kNoticeMs = 5'000;

}  // namespace

void Consensus::LookAtAvailable() {
  AvailableNode& available = *parts_.available;
  if (available.policy() == nullptr) return;
  std::vector<NodeView> nodes;
  const UnixMs now(parts_.clock->WallMs());
  const bool has_grown = available.Turn(now, [&](const available::Frame& frame) {
    if (nodes.empty()) nodes = node_->Nodes();
    const auto to = std::ranges::find(nodes, frame.to, &NodeView::id);
    if (to == nodes.end() || to->state >= MemberState::kDead) return;
    bus_->Send(frame.to, to->address, FrameKind::kForward, EncodeAvailable(frame.payload),
               Lane::kBulk);
  });
  tick_at_ = std::min(tick_at_, available.next_tick());
  if (!has_grown) return;
  for (std::vector<ToShard>& messages : messages_) messages.push_back({ToShard::Kind::kKeysKept});
}

void Consensus::AdoptPolicy() {
  AvailableNode& available = *parts_.available;
  const std::optional<AvailablePolicy> policy = AvailablePolicyOf(node_->topology());
  if (!policy ||
      (available.policy() != nullptr && available.policy()->version >= policy->version)) {
    return;
  }
  const Status adopted = available.Adopt(*policy);
  routes_changed_ |= adopted.ok();
  if (std::exchange(policy_said_, policy->version) == policy->version) return;
  if (!adopted.ok()) {
    Log(LogLevel::kWarning,
        "Cluster: the policy of available keys cannot be written down: %s. Check space and "
        "permissions in dir",
        adopted.message().c_str());
  } else if (!policy->next && policy->objection.empty()) {
    Log(LogLevel::kNotice, "Cluster: the policy of available keys has changed: see CLUSTER POLICY");
  }
}

bool Consensus::LookAtPolicy(GossipNow now) {
  AdoptPolicy();
  AvailableNode& available = *parts_.available;
  if (available.policy() == nullptr) return false;
  const AvailablePolicy& policy = *available.policy();
  std::vector<TopologyCommand> proposals = LookAtAbsentNodes();
  if (policy.next) {
    if (auto objection = available.Survey()) {
      policy_change_.OnSurveyed(policy.version, std::move(*objection));
    }
    PolicyChange::Seen seen{.self = node_->id(),
                            .lacks_copies = !parts_.shared_state->move.Get().sources.empty(),
                            .now = now.mono};
    for (const NodeView& view : node_->Nodes()) {
      if (view.state >= MemberState::kDead) seen.failed.insert(view.id);
    }
    std::ranges::move(policy_change_.Look(node_->topology(), policy, seen),
                      std::back_inserter(proposals));
  }
  std::erase_if(proposed_until_, [&](const auto& proposed) { return proposed.second <= now.mono; });
  bool has_proposed = false;
  for (const TopologyCommand& proposal : proposals) {
    if (!proposed_until_.try_emplace(proposal.name, now.mono + kProposeAgainUs).second) continue;
    node_->Request(proposal, now);
    has_proposed = true;
  }
  return has_proposed;
}

std::vector<TopologyCommand> Consensus::LookAtAbsentNodes() {
  const LiveOptions& live = settings_.cluster;
  Absences absences = LookAtAbsences(node_->topology(), node_->id(), UnixMs(parts_.clock->WallMs()),
                                     live.tombstone_grace_s * 1000);
  routes_changed_ |= std::exchange(keeps_deletions_, absences.keeps_deletions) != keeps_deletions_;
  parts_.available->Configure({.hint_us = live.hint_age_s * 1'000'000,
                               .hint_bytes_max = static_cast<size_t>(live.hint_memory_bytes)},
                              std::move(absences.given_up));
  if (!absences.own) return absences.proposals;
  const UnixMs dead_since = absences.own->dead_since;
  if (std::exchange(dropped_for_, dead_since) != dead_since) {
    const size_t count = parts_.available->DropBefore(
        dead_since - (parts_.options->replace_after_s * 1000 + kNoticeMs));
    Log(LogLevel::kWarning,
        "Cluster: this node was away for longer than cluster-tombstone-grace, and has missed "
        "deletions that the others have forgotten. It has dropped %zu items of available keys, and "
        "gets what still exists from the others",
        count);
  } else if (!parts_.available->is_broken()) {
    // The log has had a turn to take the drops.
    absences.proposals.push_back(std::move(absences.own->proposal));
  }
  return absences.proposals;
}

Status Consensus::RecoverAvailable(const TopologyState& newest) {
  return parts_.available->Recover(
      {.disk = parts_.disk,
       .directory = folder_->directory() + "/available",
       .boot = boot_,
       .queue = log_queue_.get(),
       .syncs_first = DurabilityOf(*parts_.options) == Durability::kDisk,
       .log_bytes_min = available_bytes_min_,
       .policy = AvailablePolicyOf(newest)},
      node_->id(), parts_.entropy->Seed());
}

}  // namespace torc::cluster

#include "node/driver/available_driver.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "node/available/absent_nodes.h"
#include "node/driver/messages.h"

namespace torc::cluster {
namespace {

// Between two proposals for the same, which the node repeats by itself.
constexpr int64_t kProposeAgainUs = 1'000'000;
// From the failure of a node until it may count as gone, beside cluster-replace-after.
constexpr int64_t kNoticeMs = 5'000;

}  // namespace

void AvailableDriver::Turn() {
  AvailableNode& available = *context_->available;
  if (available.policy() == nullptr) return;
  std::vector<NodeView> nodes;
  const UnixMs now(context_->clock->WallMs());
  const bool has_grown = available.Turn(now, [&](const available::Frame& frame) {
    if (nodes.empty()) nodes = context_->node->Nodes();
    const auto to = std::ranges::find(nodes, frame.to, &NodeView::id);
    if (to == nodes.end() || to->state >= MemberState::kDead) return;
    context_->bus->Send(frame.to, to->address, FrameKind::kForward, EncodeAvailable(frame.payload),
                        Lane::kBulk);
  });
  context_->TickBy(available.next_tick());
  if (!has_grown) return;
  for (size_t shard = 0; shard < context_->shards.size(); ++shard)
    context_->Note(shard, {ToShard::Kind::kKeysKept});
}

void AvailableDriver::AdoptPolicy() {
  AvailableNode& available = *context_->available;
  const std::optional<AvailablePolicy> policy = AvailablePolicyOf(context_->node->topology());
  if (!policy ||
      (available.policy() != nullptr && available.policy()->version >= policy->version)) {
    return;
  }
  const Status adopted = available.Adopt(*policy);
  context_->routes_changed |= adopted.ok();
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

bool AvailableDriver::LookAtPolicy(GossipNow now) {
  AdoptPolicy();
  AvailableNode& available = *context_->available;
  if (available.policy() == nullptr) return false;
  const AvailablePolicy& policy = *available.policy();
  std::vector<TopologyCommand> proposals = LookAtAbsentNodes();
  if (policy.next) {
    if (auto objection = available.Survey()) {
      policy_change_.OnSurveyed(policy.version, std::move(*objection));
    }
    PolicyChange::Seen seen{.self = context_->node->id(),
                            .lacks_copies = !context_->shared_state->move.Get().sources.empty(),
                            .now = now.mono};
    for (const NodeView& view : context_->node->Nodes()) {
      if (view.state >= MemberState::kDead) seen.failed.insert(view.id);
    }
    std::ranges::move(policy_change_.Look(context_->node->topology(), policy, seen),
                      std::back_inserter(proposals));
  }
  std::erase_if(proposed_until_, [&](const auto& proposed) { return proposed.second <= now.mono; });
  bool has_proposed = false;
  for (const TopologyCommand& proposal : proposals) {
    if (!proposed_until_.try_emplace(proposal.name, now.mono + kProposeAgainUs).second) continue;
    context_->node->Request(proposal, now);
    has_proposed = true;
  }
  return has_proposed;
}

std::vector<TopologyCommand> AvailableDriver::LookAtAbsentNodes() {
  const LiveOptions& live = context_->settings.cluster;
  Absences absences =
      LookAtAbsences(context_->node->topology(), context_->node->id(),
                     UnixMs(context_->clock->WallMs()), live.tombstone_grace_s * 1000);
  context_->routes_changed |=
      std::exchange(keeps_deletions_, absences.keeps_deletions) != keeps_deletions_;
  context_->available->Configure({.hint_us = live.hint_age_s * 1'000'000,
                                  .hint_bytes_max = static_cast<size_t>(live.hint_memory_bytes)},
                                 std::move(absences.given_up));
  if (!absences.own) return absences.proposals;
  const UnixMs dead_since = absences.own->dead_since;
  if (std::exchange(dropped_for_, dead_since) != dead_since) {
    const size_t count = context_->available->DropBefore(
        dead_since - (context_->options->replace_after_s * 1000 + kNoticeMs));
    Log(LogLevel::kWarning,
        "Cluster: this node was away for longer than cluster-tombstone-grace, and has missed "
        "deletions that the others have forgotten. It has dropped %zu items of available keys, and "
        "gets what still exists from the others",
        count);
  } else if (!context_->available->is_broken()) {
    // The log has had a turn to take the drops.
    absences.proposals.push_back(std::move(absences.own->proposal));
  }
  return absences.proposals;
}

Status AvailableDriver::Recover(const TopologyState& newest, uint64_t log_bytes_min) {
  return context_->available->Recover(
      {.disk = context_->disk,
       .directory = context_->folder->directory() + "/available",
       .boot = context_->boot,
       .queue = context_->log_queue.get(),
       .syncs_first = DurabilityOf(*context_->options) == Durability::kDisk,
       .log_bytes_min = log_bytes_min,
       .policy = AvailablePolicyOf(newest),
       .wake = [host = context_->host] { host->Wake(); }},
      context_->node->id(), context_->entropy->Seed());
}

}  // namespace torc::cluster

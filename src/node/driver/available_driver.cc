#include "node/driver/available_driver.h"

#include <algorithm>
#include <utility>

#include "available/shard_routes.h"
#include "base/log.h"
#include "base/user_data.h"
#include "cluster/topology/version_record.h"
#include "node/available/absent_nodes.h"
#include "node/shared/cluster_map.h"
#include "node/wire/messages.h"

namespace torc::cluster {
namespace {

// Between two proposals for the same, which the node repeats by itself.
constexpr int64_t kProposeAgainUs = 1'000'000;
// From the failure of a node until it may count as gone, beside cluster-replace-after.
constexpr int64_t kNoticeMs = 5'000;

}  // namespace

void AvailableDriver::Turn() {
  if (!context_->available->is_open()) return;
  context_->available->to_bus().Take(&taken_);
  std::ranges::move(taken_, std::back_inserter(unsent_));
  taken_.clear();
  if (unsent_.empty()) return;
  const std::vector<NodeView> nodes = context_->node->Nodes();
  for (size_t bytes = 0; !unsent_.empty(); unsent_.pop_front()) {
    if (bytes >= available::kTurnBytesGoal) return context_->host->Wake();
    available::Frame& frame = unsent_.front();
    bytes += frame.payload.size();
    const auto to = std::ranges::find(nodes, frame.to, &NodeView::id);
    if (to == nodes.end() || to->state >= MemberState::kDead || !JoinAnswer(&frame)) continue;
    context_->bus->Send(frame.to, to->address, FrameKind::kForward, EncodeAvailable(frame.payload),
                        Lane::kBulk);
  }
}

void AvailableDriver::Learn() {
  const ClusterMap& cluster_map = context_->cluster_map;
  if (cluster_map.policy == nullptr) return;
  available::Layout layout{context_->node->id()};
  layout.owners.assign(std::max<size_t>(cluster_map.primaries.size(), 1), {});
  layout.copies = static_cast<size_t>(cluster_map.copies);
  layout.is_whole = !keeps_deletions_;
  std::vector<NodeId>& nodes = layout.nodes;
  for (const ClusterNodeView& node : cluster_map.nodes) {
    nodes.push_back(*IdOf(node.name));
    if (node.failed) layout.failed.push_back(nodes.back());
    layout.is_whole &= node.member && !node.suspect && !node.failed;
  }
  for (size_t i = 0; i < cluster_map.primaries.size(); ++i) {
    if (cluster_map.primaries[i] != ClusterMap::kNobody) {
      layout.owners[i].push_back(nodes[cluster_map.primaries[i]]);
    }
    for (const uint16_t place : cluster_map.replicas[i]) layout.owners[i].push_back(nodes[place]);
  }
  context_->available->Order([&](VnodeOrders& orders) {
    orders.layout = std::make_shared<const available::Layout>(std::move(layout));
  });
}

void AvailableDriver::AdoptPolicy() {
  AvailableNode& available = *context_->available;
  const std::optional<AvailablePolicy> policy = AvailablePolicyOf(context_->node->topology());
  if (!policy || (available.orders().policy != nullptr &&
                  available.orders().policy->version >= policy->version)) {
    return;
  }
  const Status adopted = context_->available_files.Adopt(*policy);
  context_->routes_changed |= adopted.ok();
  if (std::exchange(policy_said_, policy->version) == policy->version) return;
  if (!adopted.ok()) {
    Log(LogLevel::kWarning,
        "Cluster: the policy of available keys cannot be written down: %s. Check space and "
        "permissions in dir",
        adopted.message().c_str());
  } else if (!policy->next && policy->objection.empty()) {
    Log(LogLevel::kNotice, "Cluster: the policy of available keys has changed: see CLUSTER POLICY");
  } else if (!policy->next && checks_from_.has_value() && policy->version == *checks_from_ + 2) {
    Log(LogLevel::kWarning,
        "Cluster: what was added to cluster-available-prefix is not in force, and such keys stay "
        "strong: %s. Use CLUSTER POLICY when there are none",
        ShownData(policy->objection).c_str());
  }
}

std::optional<TopologyCommand> AvailableDriver::LookAtPrefixes() {
  const TopologyState& topology = context_->node->topology();
  if (!topology.founded() || (prefixes_.empty() && !has_added_prefixes_)) return std::nullopt;
  const std::optional<AvailablePolicy> policy = AvailablePolicyOf(topology);
  if (!has_added_prefixes_) {
    if (!policy && !RecordedPrefixes(topology)) return ProposalForPrefixes(prefixes_);
    prefixes_.clear();
    return std::nullopt;
  }
  AvailablePolicy change = policy.value_or(AvailablePolicy{.rules = RulesOfPrefixes(prefixes_)});
  AvailableRules next = change.rules;
  for (const AvailableRule& rule : RulesOfPrefixes(context_->options->available_prefixes)) {
    if (std::ranges::count(next, rule) == 0) next.push_back(rule);
  }
  // Once it has succeeded, the policy counts and the directive does not.
  const bool is_settled = policy && policy->objection.empty();
  if (is_settled || next == change.rules ||
      checks_from_.value_or(change.version) != change.version) {
    has_added_prefixes_ = false;
    return std::nullopt;
  }
  const auto is_away = [](const NodeView& view) { return view.state != MemberState::kAlive; };
  if (std::ranges::any_of(context_->node->Nodes(), is_away) ||
      !context_->shared_state->move.Get().sources.empty())
    return std::nullopt;
  checks_from_ = change.version++;
  change.next = std::move(next);
  change.objection.clear();
  return ProposalFor(change);
}

std::vector<TopologyCommand> AvailableDriver::LookAtChange(const AvailablePolicy& policy,
                                                           MonoUs now) {
  PolicyChange::Seen seen{.self = context_->node->id(),
                          .lacks_copies = !context_->shared_state->move.Get().sources.empty(),
                          .now = now};
  for (const NodeView& view : context_->node->Nodes()) {
    if (view.state >= MemberState::kDead) seen.failed.insert(view.id);
  }
  return policy_change_.Look(context_->node->topology(), policy, seen);
}

bool AvailableDriver::LookAtPolicy(GossipNow now) {
  AdoptPolicy();
  std::vector<TopologyCommand> proposals;
  if (const std::shared_ptr<const AvailablePolicy> policy = context_->available->orders().policy) {
    proposals = LookAtAbsentNodes();
    if (policy->next)
      std::ranges::move(LookAtChange(*policy, now.mono), std::back_inserter(proposals));
  }
  if (std::optional<TopologyCommand> proposal = LookAtPrefixes())
    proposals.push_back(*std::move(proposal));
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
  AvailableNode& available = *context_->available;
  available.Order([&](VnodeOrders& orders) {
    orders.retention = {.hint_us = live.hint_age_s * 1'000'000,
                        .hint_bytes_max = static_cast<size_t>(live.hint_memory_bytes)};
    // Nothing evicts them.
    if (const size_t limit = context_->settings.memory_limit_bytes;
        limit != 0 && !context_->settings.has_tier())
      orders.retention.hint_bytes_max = std::min(orders.retention.hint_bytes_max, limit / 4);
    orders.ignored = std::move(absences.given_up);
  });
  if (!absences.own) return absences.proposals;
  const UnixMs left = absences.own->dead_since - (live.replace_after_s * 1000 + kNoticeMs);
  if (available.orders().drop_before != left) {
    available.Order([&](VnodeOrders& orders) { orders.drop_before = left; });
    Log(LogLevel::kWarning,
        "Cluster: this node was away for longer than cluster-tombstone-grace, and has missed "
        "deletions that the others have forgotten. It drops its older available keys, and "
        "gets what still exists from the others");
  }
  if (available.HasLoggedOrders()) absences.proposals.push_back(std::move(absences.own->proposal));
  return absences.proposals;
}

Status AvailableDriver::Recover(const TopologyState& newest, uint64_t section_hash,
                                uint64_t log_bytes_min) {
  prefixes_ = context_->options->available_prefixes;
  std::erase(prefixes_, "");
  const std::optional<std::vector<std::string>> recorded = RecordedPrefixes(newest);
  const bool was_unrecorded = !recorded && RecordedVersion(newest) < kFeaturePrefixRecord.since;
  if (newest.founded() && newest.section_hash() != section_hash && !was_unrecorded) {
    has_added_prefixes_ = std::erase_if(prefixes_, [&](const std::string& prefix) {
                            return !recorded || std::ranges::count(*recorded, prefix) == 0;
                          }) > 0;
  }
  const uint64_t seed = context_->entropy->Seed();
  context_->shared_state->changes.NameProcess(context_->node->id(), seed);
  return context_->available_files.Start(
      {.disk = context_->disk,
       .directory = context_->folder->directory() + "/available",
       .log = context_->log.get(),
       .boot = context_->damage->exists() ? 0 : context_->boot,
       .former_bytes_min = log_bytes_min,
       .prefixes = prefixes_,
       .policy = AvailablePolicyOf(newest),
       .seed = seed,
       .now = {context_->Mono(), UnixMs(context_->clock->WallMs())}});
}

}  // namespace torc::cluster

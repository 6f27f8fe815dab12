#include "cluster/health/self_healing.h"

#include <algorithm>

#include "base/text.h"
#include "cluster/topology/node_metadata.h"
#include "cluster/topology/topology_voters.h"
#include "cluster/wire/address_text.h"

namespace torc::cluster {
namespace {

// Longer than an election in the topology group, and shorter than a cluster takes to become steady.
constexpr int64_t kFenceAfterUsMin = 2'000'000;
// How long a node stays fenced after regaining contact, for reports and announcements to arrive.
constexpr int64_t kInTouchUs = 500'000;

int64_t FenceAfterUs(int64_t heal_after_us) {
  return std::max(kFenceAfterUsMin, heal_after_us / 2);
}

}  // namespace

// A release that publishes none is fenced by cluster-replace-after.
int64_t SelfHealing::PublishedWaitUs(NodeId node) const {
  const int64_t seconds = NodeMetadataOf(view_->topology(), node).heal_after_s;
  return seconds != 0 ? seconds * 1'000'000 : health_->condition().keeper.replace_after_us;
}

bool SelfHealing::WasSuspended(MonoUs now) const {
  return health_->condition().on_quorum_loss != OnQuorumLoss::kWait && looked_at_.has_value() &&
         now >= *looked_at_ + fence_after_us_;
}

bool SelfHealing::is_fenced() const {
  return out_of_touch_at_.has_value() && health_->condition().on_quorum_loss != OnQuorumLoss::kWait;
}

void SelfHealing::Look(bool was_suspended, MonoUs now) {
  const auto has_entries = [](const auto& item) {
    return item.second->log().last_index() > LogIndex(0);
  };
  const bool has_restarted =
      !looked_at_.has_value() && std::ranges::any_of(groups_->replicas(), has_entries);
  looked_at_ = now;
  fence_after_us_ =
      FenceAfterUs(std::min(health_->condition().heal_after_us, PublishedWaitUs(view_->self())));
  const std::optional<MonoUs> since = health_->out_of_touch_since();
  // A node that misses only the leader is not cut off: the others tell the leader it is alive.
  const bool is_cut_off =
      since.has_value() && (TakeCensus().gone > 0 || health_->UnheardCount(now) > 1);
  const int64_t cut_off_us = is_cut_off ? now - *since : 0;
  const bool heals = health_->condition().on_quorum_loss != OnQuorumLoss::kWait;
  fenced_from_ = heals ? now + (fence_after_us_ - cut_off_us) : MonoUs(INT64_MAX);
  if (has_restarted || was_suspended || cut_off_us >= fence_after_us_) out_of_touch_at_ = now;
  if (!out_of_touch_at_.has_value()) return;
  if (since.has_value()) out_of_touch_at_ = now;
  if (now >= *out_of_touch_at_ + kInTouchUs && !LacksTopology()) out_of_touch_at_.reset();
}

// Whether a report shows a newer topology than ours. Gossip brings it, but perhaps later.
bool SelfHealing::LacksTopology() const {
  return std::ranges::any_of(health_->live(), [&](NodeId id) {
    const NodeReport* const report = health_->ReportOf(id);
    return report != nullptr && report->epoch > view_->topology().epoch();
  });
}

bool SelfHealing::HasSuccessor(const TopologyNode& node) const {
  const std::optional<NodeAddress> former = ParseAddress(node.address);
  if (!former.has_value() || former->host.empty()) return false;
  return std::ranges::any_of(health_->live(), [&](NodeId id) {
    const NodeAddress address = view_->AddressOf(id).value_or(NodeAddress());
    return address.host == former->host && address.bus_port == former->bus_port;
  });
}

SelfHealing::Census SelfHealing::TakeCensus() const {
  Census census;
  for (const NodeId id : health_->live()) {
    const NodeReport* const report = health_->ReportOf(id);
    census.is_complete &= report != nullptr || view_->topology().Find(id) == nullptr;
    if (report == nullptr) continue;
    census.on_quorum_loss = std::min(census.on_quorum_loss, report->on_quorum_loss);
    census.may_return |= !report->is_diskless;
  }
  for (const auto& [id, node] : view_->topology().nodes()) {
    const bool is_gone = health_->Of(id) == NodeHealth::kGone;
    ++(is_gone ? census.gone : census.live);
    census.heal_after_us = std::max(census.heal_after_us, PublishedWaitUs(id));
    census.may_return |= is_gone && node.status != NodeStatus::kDead && !HasSuccessor(node);
  }
  return census;
}

std::vector<RecoveryPlan::Step> SelfHealing::Plan(MonoUs now) const {
  const NodeCondition& own = health_->condition();
  const bool may_heal = own.on_quorum_loss != OnQuorumLoss::kWait || own.is_diskless;
  if (!may_heal || !view_->topology().founded() || !health_->is_steady()) return {};
  const Replica* const topology = groups_->Find(kTopologyGroup);
  // Votes can arrive before gossip does: a new leader may still consider its own voters gone.
  const bool governs =
      topology != nullptr && topology->Established() && !health_->out_of_touch_since().has_value();
  const bool stands_in =
      health_->Of(kTopologyGroup) == GroupHealth::kDown && health_->live().front() == view_->self();
  if (!governs && !stands_in) return {};
  const Census census = TakeCensus();
  // When all members have restarted without disks there is nothing to wait for, or to lose.
  const bool is_allowed = census.on_quorum_loss != OnQuorumLoss::kWait || census.live == 0;
  if (!census.is_complete || !is_allowed) return {};
  if (!governs) return PlanTopology(census, now);
  std::vector<RecoveryPlan::Step> steps = PlanPartitions(census, now);
  for (RecoveryPlan::Step& step : steps) step.waits_for_topology = true;
  return steps;
}

std::vector<RecoveryPlan::Step> SelfHealing::PlanTopology(const Census& census, MonoUs now) const {
  const bool lacks_quorum =
      census.gone >= MajorityOf(TopologyVoterCount(census.live + census.gone)) ||
      (census.gone > 0 && health_->SteadyUs(now) >= census.heal_after_us);
  if (census.may_return || !lacks_quorum) return {};
  const auto step = PlanGroup(kTopologyGroup, *view_, *health_, FailingNodes::kPassedOver);
  if (!step.has_value()) return {};
  std::vector<RecoveryPlan::Step> steps;
  if (census.live == 0) steps = PlanPartitions(census, now);
  steps.push_back(*step);
  return steps;
}

bool SelfHealing::IsDue(GroupId group, const Census& census, MonoUs now) const {
  const auto copies = static_cast<size_t>(std::ranges::count_if(health_->live(), [&](NodeId id) {
    const NodeReport* const report = health_->ReportOf(id);
    const UnservedGroup* const found = report == nullptr ? nullptr : FindUnserved(*report, group);
    return found != nullptr && found->copy != UnservedGroup::Copy::kNone;
  }));
  // This many copies may still elect a leader: they may have been down or fenced until just now.
  if (copies * 2 >= view_->topology().copies())
    return health_->SteadyUs(now) >= census.heal_after_us;
  if (census.gone > 0 && !census.may_return) return true;
  // The old leader may have been in touch with others until this node found it gone.
  const bool is_fenced_there =
      census.gone == 0 || health_->SteadyUs(now) >= FenceAfterUs(census.heal_after_us) * 3 / 2;
  return is_fenced_there && health_->UnservedUs(group, now) >= census.heal_after_us;
}

std::vector<RecoveryPlan::Step> SelfHealing::PlanPartitions(const Census& census,
                                                            MonoUs now) const {
  std::vector<RecoveryPlan::Step> steps;
  for (uint32_t i = 0; i < view_->topology().partition_count(); ++i) {
    const GroupId group(i);
    if (health_->Of(group) != GroupHealth::kDown || !IsDue(group, census, now)) continue;
    auto step = PlanGroup(group, *view_, *health_, FailingNodes::kPassedOver);
    if (!step.has_value()) continue;
    step->order.drops_copy = census.on_quorum_loss == OnQuorumLoss::kEmpty;
    steps.push_back(*step);
  }
  return steps;
}

std::string HealingText(const std::vector<RecoveryPlan::Step>& steps) {
  const bool has_topology = steps.back().order.from.group == kTopologyGroup;
  const size_t count = steps.size() - (has_topology ? 1 : 0);
  if (has_topology) {
    return count == 0 ? "most nodes have restarted without disks, so the topology has lost its "
                        "quorum: it is recovered from the newest copy"
                      : "all nodes have restarted without disks: the cluster begins anew, EMPTY";
  }
  const auto empty = static_cast<size_t>(std::ranges::count_if(
      steps, [](const RecoveryPlan::Step& step) { return BeginsEmpty(step.order); }));
  return Format(
      "%zu partitions have lost their quorum, and go on as cluster-on-quorum-loss says: %zu from "
      "their best copy, which may lack the latest writes, and %zu EMPTY",
      count, count - empty, empty);
}

}  // namespace torc::cluster

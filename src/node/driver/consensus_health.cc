// Consensus: what the node knows of its own disk, what it shows of the cluster's health, and an operator's
// word that lost copies will not come back.

#include <algorithm>
#include <memory>
#include <utility>

#include "base/log.h"
#include "node/driver/consensus.h"

namespace torc::cluster {

namespace {

// Longer than it takes to connect to a node that has come back.
constexpr int64_t kCutLinkUs = 1'500'000;

}  // namespace

Ailment Consensus::OwnAilment(MonoUs now) const {
  if (log_->state() == WriteAheadLog::State::kFailed) return Ailment::kFailedDisk;
  if (log_->state() == WriteAheadLog::State::kFull || parts_.available->is_broken()) {
    return Ailment::kFullDisk;
  }
  if (disk_watch_.IsSlow(now)) return Ailment::kSlowDisk;
  const bool is_cut = cut_since_.has_value() && now >= *cut_since_ + kCutLinkUs;
  return is_cut ? Ailment::kCutLink : Ailment::kNone;
}

NodeCondition Consensus::PresentCondition(MonoUs now) const {
  return {.ailment = OwnAilment(now),
          .may_serve = clock_is_set_,
          .has_applied = !started_at_.has_value(),
          .is_diskless = IsDiskless(*parts_.options),
          .on_quorum_loss = settings_.cluster.on_quorum_loss};
}

void Consensus::LookAtHealth(GossipNow now) {
  // Commands cannot be forwarded over a link that is cut, so a third node is to lead for both its ends.
  const auto is_cut_off = [this](const GossipMember& member) {
    return member.record.state == MemberState::kAlive && bus_->FailsToReach(member.record.id) &&
           node_->topology().Find(member.record.id) != nullptr;
  };
  const bool has_cut_link =
      parts_.options->forwards && std::ranges::any_of(node_->gossip().members().all(), is_cut_off);
  cut_since_ = has_cut_link ? std::optional(cut_since_.value_or(now.mono)) : std::nullopt;
  node_->SetCondition(PresentCondition(now.mono));
  const NodeReport& own = *node_->health().ReportOf(node_->id());
  parts_.shared_state->partitions_lacking =
      own.at_risk.size() - static_cast<size_t>(std::ranges::count(own.at_risk, kTopologyGroup));
  PublishHealth();
  health_log_.Look(*parts_.shared_state->health.Get(), now.mono);
  if (!recovers_unasked_) return;
  const RecoveryPlan plan = node_->PlanRecovery();
  if (!plan.is_complete) return;
  recovers_unasked_ = false;
  if (!plan.steps.empty()) return ConfirmRecovery(TokenText(plan));
  Log(LogLevel::kNotice,
      "Cluster: --unsafe-recover: all partitions have a quorum; nothing is done");
}

void Consensus::PublishHealth() {
  parts_.shared_state->health.Set(
      std::make_shared<ClusterHealth>(DescribeHealth(*node_, cluster_map_)));
}

void Consensus::ConfirmRecovery(const std::string& token) {
  const RecoveryPlan plan = node_->PlanRecovery();
  if (!plan.is_complete || TokenText(plan) != token) {
    Log(LogLevel::kWarning,
        "Cluster: nothing was recovered, because the cluster has changed since the plan was made. "
        "Send CLUSTER RECOVER again");
    return;
  }
  const auto empty = std::ranges::count_if(plan.steps, [](const RecoveryPlan::Step& step) {
    return step.order.from.copy == UnservedGroup::Copy::kNone;
  });
  Log(LogLevel::kWarning,
      "Cluster: recovery was confirmed: %zu groups without a quorum go on ALONE from their best "
      "copy, %zu of them empty, and %zu nodes are given up. Writes that only these had are lost",
      plan.steps.size(), static_cast<size_t>(empty), plan.lost.size());
  node_->Recover(plan, Now());
}

EndMark Consensus::PresentEnd() const {
  return {.log_id = log_->id(),
          .boot = boot_,
          .written = log_->written_position(),
          .synced = log_->synced_position(),
          .available_bytes = parts_.available->log_bytes(),
          .at = Now().wall};
}

void Consensus::CheckLostTails() {
  if (!in_doubt_) return;
  in_doubt_ = std::ranges::any_of(node_->groups().replicas(), [](const auto& item) {
    return item.second->state().lost_tail.has_value();
  });
  if (in_doubt_) return;
  log_->EndLostTail();
  if (!damage_->exists()) return;
  damage_->Remove();
  Log(LogLevel::kNotice, "Cluster: this node has got back what its damaged files had lost");
}

}  // namespace torc::cluster

// Consensus: what the node knows of its own disk, what it shows of the cluster's health, and an operator's
// word that lost copies will not come back.

#include <algorithm>
#include <memory>
#include <utility>

#include "base/log.h"
#include "node/consensus/consensus.h"

namespace torc::cluster {

namespace {

// Longer than it takes to connect to a node that has come back.
constexpr int64_t kCutLinkUs = 1'500'000;

}  // namespace

Ailment Consensus::OwnAilment(MonoUs now) const {
  if (context_.log->state() == WriteAheadLog::State::kFailed) return Ailment::kFailedDisk;
  if (context_.log->state() == WriteAheadLog::State::kFull) return Ailment::kFullDisk;
  if (context_.disk_watch.IsSlow(now)) return Ailment::kSlowDisk;
  const bool is_cut = cut_since_.has_value() && now >= *cut_since_ + kCutLinkUs;
  return is_cut ? Ailment::kCutLink : Ailment::kNone;
}

NodeCondition Consensus::PresentCondition(MonoUs now) const {
  const LiveSettings& settings = context_.settings;
  return {.ailment = OwnAilment(now),
          .may_serve = clocks_.is_set(),
          .has_applied = !started_at_.has_value(),
          .is_diskless = IsDiskless(*context_.options),
          .on_quorum_loss = settings.cluster.on_quorum_loss,
          .heal_after_us = HealAfterS(settings.cluster) * 1'000'000,
          .keeper = {.replace_after_us = settings.cluster.replace_after_s * 1'000'000,
                     .evicts = settings.may_evict && settings.memory_limit_bytes != 0},
          .load = load_.summary(),
          .store_troubles = context_.shared_state->store_troubles,
          .has_available_keys = context_.available->size_bytes() > 0};
}

void Consensus::LookAtHealth(GossipNow now) {
  // Commands cannot be forwarded over a link that is cut, so a third node is to lead for both its ends.
  const auto is_cut_off = [this](const GossipMember& member) {
    return member.record.state == MemberState::kAlive &&
           context_.bus->FailsToReach(member.record.id) &&
           context_.node->topology().Find(member.record.id) != nullptr;
  };
  const bool has_cut_link =
      context_.options->forwards &&
      std::ranges::any_of(context_.node->gossip().members().all(), is_cut_off);
  cut_since_ = has_cut_link ? std::optional(cut_since_.value_or(now.mono)) : std::nullopt;
  context_.node->SetCondition(PresentCondition(now.mono));
  context_.shared_state->partitions_lacking = context_.node->health().incomplete();
  PublishHealth();
  health_log_.Look(*context_.shared_state->health.Get(), now.mono);
  if (!recovers_unasked_) return;
  const RecoveryPlan plan = PlanRecovery(context_.node->view(), context_.node->health());
  if (!plan.is_complete) return;
  recovers_unasked_ = false;
  if (!plan.steps.empty()) return ConfirmRecovery(TokenText(plan));
  Log(LogLevel::kNotice,
      "Cluster: --unsafe-recover: all partitions have a quorum; nothing is done");
}

void Consensus::PublishHealth() {
  const HealthWatch& watch = context_.node->health();
  const MonoUs now = context_.Mono();
  std::vector<std::atomic<bool>>& is_down = context_.shared_state->is_down;
  for (uint32_t i = 0; i < is_down.size(); ++i) {
    const bool is_now =
        watch.Of(GroupId(i)) == GroupHealth::kDown &&
        watch.UnservedUs(GroupId(i), now) >= context_.settings.cluster.failover_wait_ms * 1000;
    if (is_down[i] != is_now) is_down[i] = is_now;
  }
  auto health =
      std::make_shared<ClusterHealth>(DescribeHealth(*context_.node, context_.cluster_map));
  health->load = load_.view();
  context_.shared_state->health.Set(std::move(health));
}

void Consensus::ConfirmRecovery(const std::string& token) {
  const RecoveryPlan plan = PlanRecovery(context_.node->view(), context_.node->health());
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
  context_.node->Recover(plan, context_.Now());
}

EndMark Consensus::PresentEnd() const {
  return {.log_id = context_.log->id(),
          .boot = context_.boot,
          .written = context_.log->written_position(),
          .synced = context_.log->synced_position(),
          .at = context_.Now().wall};
}

void Consensus::CheckLostTails() {
  if (!in_doubt_) return;
  in_doubt_ = std::ranges::any_of(context_.node->groups().replicas(), [](const auto& item) {
    return item.second->state().lost_tail.has_value();
  });
  if (in_doubt_) return;
  context_.log->EndLostTail();
  if (!context_.damage->exists()) return;
  context_.damage->Remove();
  Log(LogLevel::kNotice, "Cluster: this node has got back what its damaged files had lost");
}

}  // namespace torc::cluster

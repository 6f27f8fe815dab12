#include "cluster/health/health_watch.h"

#include <absl/container/inlined_vector.h>

#include <algorithm>

#include "cluster/raft/generation.h"
#include "cluster/topology/topology_keeper.h"

namespace torc::cluster {
namespace {

// How many entries a copy may lag under load and still count as in sync.
constexpr uint64_t kInSyncLagMax = 256;
// How long a new leader assumes that followers are in sync while it awaits their first replies.
constexpr int64_t kFirstRepliesUs = 500'000;
// A group is down when unserved this long: longer than a leader change, excluding report delay.
constexpr int64_t kDownUs = 900'000;
// Time after a failure until all groups that it takes down are known, and the others have a leader.
constexpr int64_t kSteadyUs = 3'000'000;
// A starting node stops waiting for a group that has been unserved this long: at a cold start it
// may be the first node, and the others may be started only when it is ready.
constexpr int64_t kStartAloneUs = 5'000'000;
// Gossip may take many seconds to tell a node that it is cut off, so fencing has its own timeouts.
constexpr int64_t kRemindUs = 400'000;
constexpr int64_t kUnheardUs = 1'000'000;
constexpr int64_t kCalmLookUs = 1'000'000;

void SortOnce(std::vector<NodeId>* nodes) {
  std::ranges::sort(*nodes);
  nodes->erase(std::unique(nodes->begin(), nodes->end()), nodes->end());
}

NodeHealth HealthBy(Ailment ailment) {
  if (ailment == Ailment::kNone) return NodeHealth::kWell;
  return IsFailing(ailment) ? NodeHealth::kFailing : NodeHealth::kSlow;
}

bool HasKnownLoss(const Replica& replica) {
  const ReplicaState& state = replica.state();
  return !state.has_caught_up && state.lost_tail.has_value() && state.lost_tail->is_known_loss();
}

bool LeadsTopology(const NodeReport& report) {
  return std::ranges::count(report.safe, kTopologyGroup) > 0 ||
         std::ranges::count(report.at_risk, kTopologyGroup) > 0;
}

}  // namespace

HealthWatch::HealthWatch(const ClusterView* view, const Gossip* gossip, const GroupTable* groups,
                         uint32_t partition_count, uint64_t run)
    : view_(view), gossip_(gossip), groups_(groups), reports_(run), watched_(partition_count + 1) {}

size_t HealthWatch::PlaceOf(GroupId group) const {
  if (group == kTopologyGroup) return watched_.size() - 1;
  return group.value() < watched_.size() - 1 ? group.value() : watched_.size();
}

GroupId HealthWatch::GroupAt(size_t place) const {
  return place + 1 == watched_.size() ? kTopologyGroup : GroupId(static_cast<uint32_t>(place));
}

int64_t HealthWatch::UnservedUs(GroupId group, MonoUs now) const {
  const std::optional<MonoUs>& since = watched_[PlaceOf(group)].unserved_since;
  return since.has_value() ? now - *since : 0;
}

const NodeReport* HealthWatch::ReportOf(NodeId node) const {
  if (node == view_->self()) return &reports_.own();
  return view_->IsAlive(node) ? reports_.Of(node) : nullptr;
}

NodeHealth HealthWatch::Of(NodeId node) const {
  const auto found = std::lower_bound(live_.begin(), live_.end(), node);
  if (found == live_.end() || *found != node) return NodeHealth::kGone;
  return live_health_[static_cast<size_t>(found - live_.begin())];
}

std::optional<NodeId> HealthWatch::TakeUnannounced(MonoUs now) {
  if (now < search_at_) return std::nullopt;
  // The interval is longer than a report takes to reflect a leadership transfer.
  search_at_ = now + 2 * (kLookUs + ReportExchange::IntervalUs(live_.size()));
  const auto before = std::exchange(unannounced_, std::nullopt);
  for (const NodeId id : live_) {
    const NodeReport* const report = id == view_->self() ? nullptr : ReportOf(id);
    if (report == nullptr) continue;
    for (const std::vector<GroupId>* led : {&report->safe, &report->at_risk}) {
      for (const GroupId group : *led) {
        const bool is_partition = PlaceOf(group) + 1 < watched_.size();
        if (!is_partition || view_->PrimaryOf(PartitionOfGroup(group)) == id) continue;
        unannounced_ = {id, group};
        if (unannounced_ != before) return std::nullopt;
        unannounced_.reset();
        return id;
      }
    }
  }
  return std::nullopt;
}

bool HealthWatch::IsFaulty(const Replica& replica, const Member& member) const {
  if (member == replica.self()) return replica.state().fault != CopyFault::kNone;
  const NodeReport* const report =
      member.node == view_->self() ? nullptr : reports_.Of(member.node);
  return report != nullptr &&
         std::ranges::binary_search(report->faulty, FaultyCopy{replica.group(), member.birth});
}

bool HealthWatch::MayBeVoter(NodeId node) const {
  const auto is_unserved = [](const Watched& group) {
    return group.unserved_since.has_value() || group.health == GroupHealth::kDown;
  };
  return std::ranges::any_of(watched_, is_unserved) || std::ranges::any_of(live_, [&](NodeId id) {
           const NodeReport* const report = ReportOf(id);
           return report != nullptr && std::ranges::count(report->voters, node) > 0;
         });
}

HealthWatch::Unready HealthWatch::unready() const {
  return IsFailing(condition_.ailment) ? Unready::kFailing : unready_;
}

bool HealthWatch::MayBeFenced(NodeId node) const {
  if (const NodeReport* const report = ReportOf(node)) return report->is_fenced;
  return condition_.on_quorum_loss != OnQuorumLoss::kWait;
}

void HealthWatch::Look(const Known& known, MonoUs now) {
  if (!began_empty_.has_value()) began_empty_ = groups_->replicas().empty();
  if (LookAtNodes(now)) Stir();
  if (reports_.TakeChanged() || !IsCalm(now)) return LookAtGroups(known, now);
  NodeReport report = reports_.own();
  ReportCondition(&report);
  KeepInTouch(report, now);
  reports_.SetOwn(std::move(report));
  silent_since_ = now;
}

bool HealthWatch::LookAtNodes(MonoUs now) {
  const std::vector<NodeId> before = std::exchange(live_, {view_->self()});
  for (const GossipMember& member : gossip_->members().all()) {
    if (member.record.state < MemberState::kDead) live_.push_back(member.record.id);
  }
  SortOnce(&live_);
  if (live_ != before) changed_at_ = now;
  const std::vector<NodeHealth> health_before = std::exchange(live_health_, {});
  for (const NodeId id : live_) {
    const NodeReport* const told = ReportOf(id);
    const Ailment ailment = told == nullptr ? Ailment::kNone : told->ailment;
    live_health_.push_back(HealthBy(id == view_->self() ? condition_.ailment : ailment));
  }
  return live_ != before || live_health_ != health_before;
}

void HealthWatch::ReportCondition(NodeReport* report) const {
  report->ailment = condition_.ailment;
  report->is_diskless = condition_.is_diskless;
  report->is_fenced = reports_.own().is_fenced;
  report->on_quorum_loss = condition_.on_quorum_loss;
  report->load = condition_.load;
  report->store_troubles = condition_.store_troubles;
  report->epoch =
      condition_.on_quorum_loss == OnQuorumLoss::kWait ? Epoch() : view_->topology().epoch();
}

void HealthWatch::LookAtGroups(const Known& known, MonoUs now) {
  NodeReport report;
  ReportCondition(&report);
  incomplete_ = 0;
  for (const auto& [group, replica] : groups_->replicas()) {
    report.is_damaged |= HasKnownLoss(*replica);
    if (replica->state().fault != CopyFault::kNone)
      report.faulty.push_back({group, replica->self().birth});
    const bool serves = condition_.may_serve || group == kTopologyGroup;
    if (serves && replica->Established() && !IsWitness(*replica)) ReportLed(*replica, now, &report);
  }
  SortOnce(&report.voters);
  SortOnce(&report.needed);
  JudgeGroups(report, now);
  KeepInTouch(report, now);
  is_steady_ = now >= changed_at_ + kSteadyUs;
  for (size_t i = 0; i < watched_.size(); ++i) {
    if (UnservedUs(GroupAt(i), now) < kDownUs || IsLedUnseen(GroupAt(i))) continue;
    report.unserved.push_back(ReportUnserved(GroupAt(i), known));
  }
  if (unready_ != Unready::kNone || report.is_damaged) unready_ = JudgeReadiness(known, now);
  report.is_whole = unready_ == Unready::kNone;
  reports_.SetOwn(std::move(report));
  indispensable_ = JudgeStop();
  const auto is_safe = [](const Watched& group) {
    return group.health == GroupHealth::kSafe && !group.unserved_since.has_value();
  };
  const bool is_calm = is_steady_ && unready_ == Unready::kNone && silent_since_ == now &&
                       std::ranges::all_of(watched_, is_safe);
  calm_until_ = now + (is_calm ? kCalmLookUs : 0);
  calm_epoch_ = view_->topology().epoch();
}

std::vector<std::pair<NodeId, ReportMessage>> HealthWatch::DueReports(MonoUs now) {
  reports_.SetFenced(groups_->is_fenced());
  std::vector<NodeId> peers = live_;
  std::erase(peers, view_->self());
  return reports_.Due(peers, now);
}

void HealthWatch::Wake() {
  reports_.ForgetAll();
  awake_number_ = reports_.Renew();
}

bool HealthWatch::ConfirmReports(MonoUs now) {
  if (now >= asked_at_ + 4 * kLookUs + 2 * ReportExchange::IntervalUs(live_.size())) {
    asked_at_ = now;
    asked_number_ = reports_.Renew();
  }
  return std::ranges::all_of(live_, [&](NodeId id) {
    const NodeReport* const report = id == view_->self() ? nullptr : ReportOf(id);
    return report == nullptr ||
           (reports_.HasAnswered(id, asked_number_) && !LeadsTopology(*report));
  });
}

// --- This node's report

bool HealthWatch::IsInSync(const Replica& primary, const Member& voter, MonoUs now) const {
  if (Of(voter.node) >= NodeHealth::kFailing || IsFaulty(primary, voter)) return false;
  if (voter == primary.self()) return true;
  const LeaderState& leader_state = primary.leader_state();
  if (!leader_state.Reachable(voter, now)) return false;
  const LogIndex match = leader_state.MatchOf(voter).value_or(LogIndex(0));
  if (match < leader_state.start()) return now < leader_state.began_at() + kFirstRepliesUs;
  if (match < primary.log().base_index()) return false;  // it needs a snapshot
  // With two copies and a witness, a lagging copy does not count, because the witness may lack the
  // entries that it needs.
  return primary.membership().witnesses.empty() || match + kInSyncLagMax >= primary.committed();
}

void HealthWatch::ReportLed(const Replica& primary, MonoUs now, NodeReport* report) {
  const Membership& members = primary.membership();
  size_t alive = 0;
  size_t copies = 0;
  absl::InlinedVector<Member, 8> in_sync;
  for (const Member& voter : members.voters) {
    alive += Of(voter.node) < NodeHealth::kFailing ? 1 : 0;
    if (std::ranges::count(report->voters, voter.node) == 0) report->voters.push_back(voter.node);
    if (!IsInSync(primary, voter, now)) continue;
    in_sync.push_back(voter);
    copies += members.IsWitness(voter) ? 0 : 1;
  }
  const size_t quorum = MajorityOf(members.voters.size());
  if (alive < quorum) return;
  const TopologyState& topology = view_->topology();
  const size_t wanted = primary.group() == kTopologyGroup
                            ? WantedTopologyVoters(topology, members).size()
                            : topology.copies();
  // With two copies and a witness, losing the witness makes both copies indispensable.
  const bool is_complete =
      copies >= wanted && (in_sync.size() == members.voters.size() ||
                           (in_sync.size() > quorum && members.witnesses.empty()));
  incomplete_ += is_complete || primary.group() == kTopologyGroup ? 0 : 1;
  // Two voters need each other. A group that is meant to have one copy is as safe as it can be.
  const bool is_safe = is_complete && (in_sync.size() > quorum || wanted <= 1);
  (is_safe ? report->safe : report->at_risk).push_back(primary.group());
  // Waiting does not make it safer to stop a member of a safe group, or a cluster's only node.
  if (is_safe || topology.nodes().size() <= 1) return;
  for (const Member& voter : in_sync) {
    const bool is_last_copy = copies == 1 && !members.IsWitness(voter);
    if (in_sync.size() <= quorum || is_last_copy) report->needed.push_back(voter.node);
  }
}

// After a cut, voters may elect a leader long before gossip finds them alive. It reports no group then,
// but it commits, so no recovery may begin beside it.
bool HealthWatch::IsLedUnseen(GroupId group) const {
  const Replica* const replica = groups_->Find(group);
  return group == kTopologyGroup && replica != nullptr && replica->Established();
}

UnservedGroup HealthWatch::ReportUnserved(GroupId group, const Known& known) const {
  UnservedGroup unserved{.group = group};
  const Replica* const replica = groups_->Find(group);
  if (replica != nullptr) unserved.generation = GenerationOf(replica->term());
  if (group == kTopologyGroup) {
    unserved.generation = std::max(unserved.generation, view_->topology().generation());
    if (known.newest > Epoch(0)) unserved.copy = UnservedGroup::Copy::kSound;
    unserved.last_index = LogIndex(known.newest.value());
    return unserved;
  }
  if (const auto announced = gossip_->board().Of(PartitionOfGroup(group))) {
    unserved.generation = std::max(unserved.generation, GenerationOf(announced->term));
  }
  if (replica == nullptr || !HasCopy(*replica) || replica->log().last_index() == LogIndex(0)) {
    return unserved;
  }
  const bool is_damaged = HasKnownLoss(*replica) || replica->state().fault != CopyFault::kNone;
  unserved.copy = is_damaged ? UnservedGroup::Copy::kDamaged : UnservedGroup::Copy::kSound;
  unserved.last_term = replica->log().last_term();
  unserved.last_index = replica->log().last_index();
  return unserved;
}

// --- Judging the reports

void HealthWatch::JudgeGroups(const NodeReport& own, MonoUs now) {
  std::vector<GroupHealth> reported(watched_.size() + 1, GroupHealth::kDown);
  bool is_any_silent = false;
  for (const NodeId id : live_) {
    const NodeReport* const report = id == view_->self() ? &own : ReportOf(id);
    is_any_silent |= report == nullptr && view_->topology().Find(id) != nullptr;
    if (report == nullptr) continue;
    for (const GroupId group : report->at_risk) reported[PlaceOf(group)] = GroupHealth::kAtRisk;
    for (const GroupId group : report->safe) {
      reported[PlaceOf(group)] = std::min(reported[PlaceOf(group)], GroupHealth::kSafe);
    }
  }
  const bool is_any_gone = std::ranges::any_of(view_->topology().nodes(), [&](const auto& node) {
    return Of(node.first) == NodeHealth::kGone;
  });
  const auto is_led_silently = [&](GroupId group) {
    if (group == kTopologyGroup) return true;
    const std::optional<NodeId> primary = view_->PrimaryOf(PartitionOfGroup(group));
    return primary.has_value() && view_->IsAlive(*primary) && ReportOf(*primary) == nullptr;
  };
  const int64_t down_us = kDownUs + 2 * ReportExchange::IntervalUs(live_.size());
  for (size_t i = 0; i < watched_.size(); ++i) {
    Watched& group = watched_[i];
    const bool was_down = group.health == GroupHealth::kDown;
    // A silent node is trusted only after it had time to report; until then a group stays down.
    const bool trusts = is_any_silent && now >= silent_since_ + down_us;
    if (reported[i] != GroupHealth::kDown) {
      group = {reported[i], std::nullopt};
    } else if (trusts && is_led_silently(GroupAt(i))) {
      group = {is_any_gone ? GroupHealth::kAtRisk : GroupHealth::kSafe, std::nullopt};
    } else if (!group.unserved_since.has_value()) {
      group.unserved_since = now;
    } else if (now >= *group.unserved_since + down_us) {
      group.health = GroupHealth::kDown;
    }
    if (was_down != (group.health == GroupHealth::kDown)) changed_at_ = now;
  }
  if (!is_any_silent) silent_since_ = now;
}

std::optional<MonoUs> HealthWatch::LastTouch(const NodeReport& own, MonoUs now) const {
  const auto has_answered = [this](NodeId id) {
    return id != view_->self() && ReportOf(id) != nullptr &&
           reports_.HasAnswered(id, awake_number_);
  };
  std::optional<MonoUs> last;
  for (const NodeId id : live_) {
    if (!has_answered(id) || !LeadsTopology(*ReportOf(id))) continue;
    last = std::max(last, std::optional(reports_.HeardAt(id)));
  }
  if (!LeadsTopology(own)) return last;
  // A quiescent leader does not notice that it was deposed, so it needs replies from a majority.
  const std::vector<Member>& voters = groups_->Find(kTopologyGroup)->membership().voters;
  std::vector<MonoUs> heard = {now};
  for (const Member& voter : voters) {
    if (has_answered(voter.node)) heard.push_back(reports_.HeardAt(voter.node));
  }
  std::ranges::sort(heard, std::greater());
  const size_t quorum = MajorityOf(voters.size());
  return heard.size() < quorum ? last : std::max(last, std::optional(heard[quorum - 1]));
}

void HealthWatch::KeepInTouch(const NodeReport& own, MonoUs now) {
  const bool heals = condition_.on_quorum_loss != OnQuorumLoss::kWait;
  const std::optional<MonoUs> last = LastTouch(own, now);
  if (!touched_at_.has_value() || !heals) touched_at_ = now;
  touched_at_ = std::max(touched_at_, last);
  const bool is_in_touch = last.has_value() && now < *touched_at_ + kUnheardUs;
  out_of_touch_since_ = is_in_touch ? std::nullopt : touched_at_;
  if (!heals) return;
  const Replica* const led = LeadsTopology(own) ? groups_->Find(kTopologyGroup) : nullptr;
  for (const NodeId id : live_) {
    const NodeReport* const report = id == view_->self() ? nullptr : ReportOf(id);
    if (report == nullptr || now < reports_.HeardAt(id) + kRemindUs) continue;
    const bool is_voter = led != nullptr && led->membership().OnNode(id).has_value();
    if (!is_in_touch || is_voter || LeadsTopology(*report)) reports_.Remind(id);
  }
}

size_t HealthWatch::UnheardCount(MonoUs now) const {
  return static_cast<size_t>(std::ranges::count_if(live_, [&](NodeId id) {
    return id != view_->self() && now >= reports_.HeardAt(id) + kUnheardUs;
  }));
}

bool HealthWatch::IsWholeHere(GroupId group, MonoUs now) const {
  const Replica* const replica = groups_->Find(group);
  if (replica == nullptr || HasKnownLoss(*replica)) return false;
  const bool is_reader = view_->roles().Of(view_->self()) == NodeRole::kReader;
  const auto belongs = [&](const Membership& members) {
    return is_reader ? members.Contains(replica->self()) : members.IsVoter(replica->self());
  };
  if (UnservedUs(group, now) >= kStartAloneUs) return belongs(replica->membership());
  return (replica->state().has_caught_up || replica->Established()) &&
         belongs(replica->log().MembershipAt(replica->committed()));
}

HealthWatch::Unready HealthWatch::JudgeReadiness(const Known& known, MonoUs now) {
  lacking_ = 0;
  // Without a topology quorum the placement cannot change: the node's share is what its disk has.
  if (!*began_empty_ && UnservedUs(kTopologyGroup, now) >= kStartAloneUs) {
    for (const auto& [group, replica] : groups_->replicas()) {
      const bool counts = replica->state().IsVoter() || HasKnownLoss(*replica);
      lacking_ += counts && !IsWholeHere(group, now) ? 1 : 0;
    }
    return lacking_ == 0 ? Unready::kNone : Unready::kFilling;
  }
  const TopologyState& topology = view_->topology();
  if (!topology.founded() || view_->placement() == nullptr) return Unready::kNoCluster;
  const TopologyNode* const self = topology.Find(view_->self());
  const bool is_member = self != nullptr && self->incarnation == groups_->incarnation() &&
                         self->status != NodeStatus::kJoining && self->status != NodeStatus::kDead;
  if (!is_member || known.is_behind) return Unready::kNotPlaced;
  for (size_t i = 0; i + 1 < watched_.size(); ++i) {
    lacking_ += view_->IsWantedHere(GroupAt(i)) && !IsWholeHere(GroupAt(i), now) ? 1 : 0;
  }
  if (lacking_ > 0 || !condition_.has_applied) return Unready::kFilling;
  const bool is_any_missed = std::ranges::any_of(topology.nodes(), [&](const auto& node) {
    return node.second.status != NodeStatus::kDead && Of(node.first) >= NodeHealth::kFailing;
  });
  // An empty node may be the replacement of a missing one, and must then get that node's share too.
  const bool is_settled = is_any_missed ? !*began_empty_ && Of(kTopologyGroup) != GroupHealth::kDown
                                        : Of(kTopologyGroup) == GroupHealth::kSafe;
  if (!is_settled || unplaced_ == topology.epoch()) return Unready::kNotPlaced;
  if (!NextPlacement(PolicyOf(topology), topology).has_value()) return Unready::kNone;
  unplaced_ = topology.epoch();
  return Unready::kNotPlaced;
}

HealthWatch::Indispensable HealthWatch::JudgeStop() const {
  bool makes_quorum = false;
  for (const auto& [group, replica] : groups_->replicas()) {
    if (!replica->state().IsVoter() || PlaceOf(group) == watched_.size()) continue;
    if (Of(group) == GroupHealth::kDown) return Indispensable::kHoldsDown;
    // This node may know of a failure before the primary's report comes.
    const std::vector<Member>& voters = replica->membership().voters;
    const auto sound = static_cast<size_t>(std::ranges::count_if(
        voters, [&](const Member& voter) { return Of(voter.node) < NodeHealth::kFailing; }));
    makes_quorum |= sound < voters.size() && sound <= MajorityOf(voters.size());
  }
  if (IsFailing(condition_.ailment)) return Indispensable::kNo;
  bool is_other_filling = false;
  for (const NodeId id : live_) {
    const NodeReport* const report = ReportOf(id);
    if (report == nullptr) continue;
    makes_quorum |= std::ranges::count(report->needed, view_->self()) > 0;
    is_other_filling |= !report->is_whole && view_->topology().Find(id) != nullptr;
  }
  if (makes_quorum) return Indispensable::kMakesQuorum;
  // Nodes that are all catching up must not wait for one another.
  return is_other_filling && unready_ == Unready::kNone ? Indispensable::kOtherFilling
                                                        : Indispensable::kNo;
}

}  // namespace torc::cluster

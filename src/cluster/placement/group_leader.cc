#include "cluster/placement/group_leader.h"

#include <algorithm>
#include <utility>

#include "cluster/topology/node_metadata.h"
#include "cluster/topology/topology_voters.h"

namespace torc::cluster {

std::vector<Announcement> GroupLeader::Lead(bool leaving, MonoUs now) {
  CountLearners();
  for (const auto& [group, awaited] : restless_) {
    if (!awaited.has_value() || HasRoom(*awaited)) noticed_.push_back(group);
  }
  return LeadNoticed(leaving, now);
}

void GroupLeader::NoticeFaulty() {
  for (const NodeId node : health_->live()) {
    const NodeReport* const report = health_->ReportOf(node);
    if (report == nullptr) continue;
    for (const FaultyCopy& copy : report->faulty) {
      const Replica* const replica = groups_->Find(copy.group);
      if (replica != nullptr && replica->Established() && copy.group != kTopologyGroup)
        Notice(copy.group);
    }
  }
}

void GroupLeader::CountLearners() {
  taught_ = 0;
  learners_.clear();
  for (const auto& [group, awaited] : restless_) {
    const Replica* const replica = awaited.has_value() ? nullptr : groups_->Find(group);
    if (replica == nullptr || replica->role() != Role::kPrimary) continue;
    taught_ += Teaches(*replica) ? 1 : 0;
    // Also those on a failed node: it may be back in a moment, and then needs all their logs.
    for (const Member& learner : replica->membership().learners)
      learners_[learner.node] += IsCatchingUp(*replica, learner) ? 1 : 0;
  }
}

bool GroupLeader::HasRoom(NodeId learner) const {
  const auto found = learners_.find(learner);
  return taught_ < kTaughtMax && (found == learners_.end() || found->second < learners_max_);
}

std::vector<Announcement> GroupLeader::LeadNoticed(bool leaving, MonoUs now) {
  leaving |= NodeMetadataOf(view_->topology(), view_->self()).rests;
  if (std::exchange(epoch_, view_->topology().epoch()) != view_->topology().epoch()) {
    epoch_since_ = now;
  }
  std::ranges::sort(noticed_);
  noticed_.erase(std::unique(noticed_.begin(), noticed_.end()), noticed_.end());
  std::vector<Announcement> news;
  for (const GroupId group : noticed_) {
    std::optional<NodeId>& awaited = restless_[group];
    if (awaited.has_value() && !HasRoom(*awaited)) continue;
    awaited.reset();
    if (!LeadGroup(group, leaving, now, &news)) restless_.erase(group);
  }
  noticed_.clear();
  return news;
}

// Returns false if the group matches the placement, or is not led here.
bool GroupLeader::LeadGroup(GroupId group, bool leaving, MonoUs now,
                            std::vector<Announcement>* news) {
  Replica* const replica = groups_->Find(group);
  if (replica == nullptr || IsWitness(*replica)) return false;
  if (replica->role() == Role::kPrimary && replica->state().Has(PlantedBug::kChangeBeforeOwnTerm))
    (void)LeadToPlacement(replica, leaving, now);
  if (!replica->Established()) return false;
  const PartitionId partition = PartitionOfGroup(replica->group());
  const std::optional<Announcement> said = gossip_->board().Of(partition);
  if (said.has_value() && said->term < replica->term()) former_leaders_[group] = said->primary;
  const bool goes_on = LeadToPlacement(replica, leaving, now);
  const Announcement present{partition, replica->term(),
                             ConfigVersion(replica->membership().version), view_->self()};
  // A new leader is announced at once; its membership only when that matches the placement.
  const bool is_known =
      said.has_value() && said->term == present.term && (goes_on || said == present);
  if (!is_known) news->push_back(present);
  return goes_on;
}

bool GroupLeader::LeadToPlacement(Replica* replica, bool leaving, MonoUs now) {
  const PartitionId partition = PartitionOfGroup(replica->group());
  const PlacementTable* const table = view_->placement();
  if (table == nullptr || partition.value() >= table->partition_count()) return false;
  std::vector<WantedOwner> wanted = WantedOwners(*table, partition, view_->topology());
  if (wanted.empty()) return false;
  if (leaving) {
    HandOn(replica, wanted, now);
    return true;
  }
  if (Mend(replica, wanted, now)) return true;
  const std::optional<NodeId> better = BetterLeader(wanted);
  for (const NodeId id : view_->ReadersOf(partition)) {
    wanted.push_back(
        {.node = id, .incarnation = view_->topology().Find(id)->incarnation, .is_reader = true});
  }
  // A failed node may have no room for long, and must not keep another newcomer waiting.
  std::stable_partition(wanted.begin(), wanted.end(),
                        [this](auto& owner) { return view_->IsAlive(owner.node); });
  if (Approach(replica, wanted, now)) return true;
  const auto transfer_target =
      better.has_value() ? replica->membership().OnNode(*better) : std::nullopt;
  if (!transfer_target.has_value() || health_->IsFaulty(*replica, *transfer_target))
    return Teaches(*replica);
  if (HasJustTakenOver(*replica, *better, now)) return true;
  if (HandTo(replica, *transfer_target, now) == Result::kOk) groups_->Flush(replica, now);
  return true;
}

bool GroupLeader::HandOn(Replica* replica, std::span<const WantedOwner> wanted, MonoUs now) {
  bool has_target = false;
  for (const WantedOwner& owner : wanted) {
    const std::optional<Member> transfer_target = replica->membership().OnNode(owner.node);
    const bool may = owner.node != view_->self() && transfer_target.has_value() &&
                     MayLead(owner.node) && !health_->IsFaulty(*replica, *transfer_target);
    const Result result = may ? HandTo(replica, *transfer_target, now) : Result::kNoSuchMember;
    has_target |= result != Result::kNoSuchMember;
    if (result != Result::kOk) continue;
    groups_->Flush(replica, now);
    break;
  }
  return has_target;
}

// Only a sound leader rebuilds, and one copy at a time: the others stay until that one is whole again.
bool GroupLeader::Mend(Replica* replica, std::span<const WantedOwner> wanted, MonoUs now) {
  if (health_->IsFaulty(*replica, replica->self())) return HandOn(replica, wanted, now);
  const Membership& present = replica->membership();
  const auto is_present = [&](const WantedOwner& owner) {
    return present.OnNode(owner.node).has_value() || !view_->IsAlive(owner.node);
  };
  for (const std::vector<Member>* members : {&present.learners, &present.voters}) {
    for (const Member& member : *members) {
      if (!health_->IsFaulty(*replica, member) || !view_->IsAlive(member.node)) continue;
      if (members == &present.voters &&
          (Teaches(*replica) || !std::ranges::all_of(wanted, is_present)))
        return false;
      const MembershipChange removal{MembershipChange::Kind::kRemove, member.node,
                                     member.incarnation, view_->topology().epoch()};
      const bool is_done = HasRoom(removal.node) && replica->Change(removal, now) == Result::kOk;
      if (is_done) ++learners_[removal.node];
      groups_->Flush(replica, now);
      return is_done;
    }
  }
  return false;
}

// Takes the next step from the current members towards `wanted`. Returns false if there is none.
bool GroupLeader::Approach(Replica* replica, std::span<const WantedOwner> wanted, MonoUs now) {
  const auto step = NextStep(replica->membership(), replica->self(), wanted, Gone(*replica, now),
                             view_->topology().epoch());
  if (!step.has_value()) return false;
  if (step->transfer_to.has_value()) {
    (void)HandTo(replica, *step->transfer_to, now);
  } else if (!IsTooEarly(*replica, step->change, now)) {
    // A group that already has a learner is exempt from the limits: it may need several.
    const bool begins = step->change.kind == MembershipChange::Kind::kAddLearner &&
                        replica->group() != kTopologyGroup && !Teaches(*replica);
    if (begins && !HasRoom(step->change.node)) {
      restless_[replica->group()] = step->change.node;
      return true;
    }
    const bool is_done = replica->Change(step->change, now) == Result::kOk;
    if (begins && is_done) {
      ++taught_;
      ++learners_[step->change.node];
    }
  }
  groups_->Flush(replica, now);
  return true;
}

// A new placement may bring in the successor of a node whose failure nobody has detected yet. Two
// voters that include that node would have no quorum, so the third voter is not removed until the
// failed node's last reply has gone stale.
bool GroupLeader::IsTooEarly(const Replica& replica, const MembershipChange& change,
                             MonoUs now) const {
  const Membership& present = replica.membership();
  const auto is_leaving = [&](const Member& voter) {
    return voter.node == change.node && voter.incarnation == change.incarnation;
  };
  return change.kind == MembershipChange::Kind::kRemove && present.voters.size() == 3 &&
         std::ranges::any_of(present.voters, is_leaving) && view_->IsAlive(change.node) &&
         now < epoch_since_ + replica.leader_state().FreshUs();
}

// A fenced node would step down again, and leave the group without a leader for an election timeout.
Result GroupLeader::HandTo(Replica* replica, const Member& target, MonoUs now) const {
  const bool is_early = replica->group() != kTopologyGroup && health_->MayBeFenced(target.node) &&
                        !replica->membership().IsWitness(target);
  return is_early ? Result::kNotCaughtUp : replica->Transfer(target, now);
}

bool GroupLeader::MayLead(NodeId node) const {
  return view_->IsAlive(node) && !NodeMetadataOf(view_->topology(), node).rests;
}

std::optional<NodeId> GroupLeader::BetterLeader(std::span<const WantedOwner> wanted) const {
  const NodeRoles& roles = view_->roles();
  for (const WantedOwner& owner : wanted) {
    if (owner.node == view_->self() || owner.is_witness) break;
    const bool is_better = &owner == &wanted.front() ||
                           roles.LeadPriorityOf(owner.node) > roles.LeadPriorityOf(view_->self());
    if (is_better && MayLead(owner.node)) return owner.node;
  }
  return std::nullopt;
}

// The lead may arrive before the topology that says why it was handed on. It must not go straight back.
bool GroupLeader::HasJustTakenOver(const Replica& replica, NodeId from, MonoUs now) const {
  const auto former = former_leaders_.find(replica.group());
  const LeaderState& state = replica.leader_state();
  return former != former_leaders_.end() && former->second == from &&
         now < state.began_at() + state.FreshUs();
}

// A reader stays a learner, and counts only until it has its data.
bool GroupLeader::IsCatchingUp(const Replica& replica, const Member& learner) const {
  return view_->roles().Of(learner.node) != NodeRole::kReader ||
         replica.leader_state().MatchOf(learner) == LogIndex(0);
}

bool GroupLeader::Teaches(const Replica& replica) const {
  return std::ranges::any_of(replica.membership().learners, [&](const Member& learner) {
    return view_->IsAlive(learner.node) && IsCatchingUp(replica, learner);
  });
}

// A voter that still replies does not count as gone, whatever the topology says.
std::vector<NodeId> GroupLeader::Gone(const Replica& replica, MonoUs now) const {
  std::vector<NodeId> gone = GoneVoters(replica.membership(), view_->topology());
  std::erase_if(gone, [&](NodeId id) {
    const std::optional<Member> member = replica.membership().OnNode(id);
    return member.has_value() && replica.leader_state().Reachable(*member, now);
  });
  return gone;
}

}  // namespace torc::cluster

#include "cluster/raft/membership_plan.h"

#include <algorithm>

namespace torc::cluster {
namespace {

using ChangeKind = MembershipChange::Kind;

bool IsSame(const Member& member, const WantedOwner& owner) {
  return owner.node == member.node && owner.incarnation == member.incarnation;
}

bool IsWanted(const Member& member, const Membership& present,
              std::span<const WantedOwner> wanted) {
  return std::any_of(wanted.begin(), wanted.end(), [&](const WantedOwner& owner) {
    return IsSame(member, owner) && owner.is_witness == present.IsWitness(member) &&
           !(owner.is_reader && present.IsVoter(member));
  });
}

// As what it is wanted, or as the other kind: then it has to go before it can come.
bool IsPresent(const WantedOwner& owner, const Membership& present) {
  const auto is_owner = [&](const Member& member) { return IsSame(member, owner); };
  return std::any_of(present.voters.begin(), present.voters.end(), is_owner) ||
         std::any_of(present.learners.begin(), present.learners.end(), is_owner);
}

bool HasLearner(const Membership& present, NodeId node) {
  return std::any_of(present.learners.begin(), present.learners.end(),
                     [&](const Member& learner) { return learner.node == node; });
}

MembershipStep Step(ChangeKind kind, const Member& member, Epoch epoch) {
  return {{kind, member.node, member.incarnation, epoch}, std::nullopt};
}

bool IsReader(const Member& member, std::span<const WantedOwner> wanted) {
  return std::ranges::any_of(
      wanted, [&](const WantedOwner& owner) { return owner.is_reader && IsSame(member, owner); });
}

enum class Newcomers : bool { kVoters, kReaders };

std::optional<MembershipStep> Admit(Newcomers which, const Membership& present, const Member& self,
                                    std::span<const WantedOwner> wanted, Epoch epoch) {
  for (const WantedOwner& owner : wanted) {
    if (owner.is_reader != (which == Newcomers::kReaders)) continue;
    // On the leader's own node it is an earlier incarnation, of a placement that is out of date.
    if (IsPresent(owner, present) || owner.node == self.node) continue;
    MembershipStep step = Step(ChangeKind::kAddLearner, {owner.node, owner.incarnation, 0}, epoch);
    step.change.is_witness = owner.is_witness;
    return step;
  }
  return std::nullopt;
}

}  // namespace

std::optional<MembershipStep> NextStep(const Membership& present, const Member& self,
                                       std::span<const WantedOwner> wanted,
                                       std::span<const NodeId> gone, Epoch epoch) {
  const auto is_wanted = [&](const Member& member) { return IsWanted(member, present, wanted); };
  for (const Member& learner : present.learners) {
    if (!is_wanted(learner) && learner != self) return Step(ChangeKind::kRemove, learner, epoch);
  }
  if (auto step = Admit(Newcomers::kVoters, present, self, wanted, epoch)) return step;
  for (const Member& voter : present.voters) {
    const bool is_gone = std::find(gone.begin(), gone.end(), voter.node) != gone.end() ||
                         HasLearner(present, voter.node);
    if (is_gone && voter != self && !is_wanted(voter)) {
      return Step(ChangeKind::kRemove, voter, epoch);
    }
  }
  for (const Member& learner : present.learners) {
    if (is_wanted(learner) && !IsReader(learner, wanted))
      return Step(ChangeKind::kPromote, learner, epoch);
  }
  for (const Member& voter : present.voters) {
    const bool is_witness = present.IsWitness(voter) && voter != self;
    if (is_witness && !is_wanted(voter)) return Step(ChangeKind::kRemove, voter, epoch);
  }
  const Member* transfer_target = nullptr;
  bool self_is_surplus = present.IsLearner(self);
  for (const Member& voter : present.voters) {
    if (is_wanted(voter)) {
      if (voter != self && !present.IsWitness(voter)) transfer_target = &voter;
    } else if (voter != self) {
      return Step(ChangeKind::kRemove, voter, epoch);
    } else {
      self_is_surplus = true;
    }
  }
  if (!self_is_surplus) return Admit(Newcomers::kReaders, present, self, wanted, epoch);
  if (transfer_target == nullptr) return std::nullopt;
  return MembershipStep{{}, *transfer_target};
}

}  // namespace torc::cluster

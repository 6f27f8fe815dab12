#include "cluster/membership_check.h"

#include <algorithm>
#include <iterator>
#include <map>

#include "cluster/raft/generation.h"

namespace torc::cluster {
namespace {

// The interval between checks by a replica that the placement does not put on this node.
constexpr int64_t kMembershipCheckUs = 300'000;
// The choice of the topology's voters depends on the current voters, so a replica with a stale
// membership cannot tell that it was removed. It checks at this interval regardless.
constexpr int64_t kRareMembershipCheckUs = 5'000'000;

// Picks the node to ask: the group's leader or, since that may be gone, a last known voter.
NodeId WhoKnows(const Replica& replica, const ClusterView& view, Rng* rng) {
  const bool has_partition = replica.group() != kTopologyGroup;
  const auto primary =
      has_partition ? view.PrimaryOf(PartitionOfGroup(replica.group())) : std::nullopt;
  if (primary.has_value() && *primary != view.self() && !rng->Chance(0.3)) return *primary;
  const std::vector<Member>& voters = replica.membership().voters;
  return voters.empty() ? view.AnyAlive(rng) : voters[rng->Below(voters.size())].node;
}

}  // namespace

void MembershipCheck::Ask() {
  std::erase_if(maybe_removed_, [&](GroupId group) {
    return groups_->Find(group) == nullptr || view_->IsWantedHere(group);
  });
  if (turn_->mono() >= rare_ask_at_) {
    rare_ask_at_ = turn_->mono() + kRareMembershipCheckUs;
    if (groups_->Find(kTopologyGroup) != nullptr) maybe_removed_.insert(kTopologyGroup);
  }
  if (maybe_removed_.empty()) return;
  turn_->LookAgain(kMembershipCheckUs);
  if (turn_->mono() < ask_at_) return;
  ask_at_ = turn_->mono() + kMembershipCheckUs;
  std::map<NodeId, std::vector<GroupMember>> asked;
  for (const GroupId group : maybe_removed_) {
    const Replica& replica = *groups_->Find(group);
    if (replica.role() == Role::kPrimary) continue;
    asked[WhoKnows(replica, *view_, rng_)].push_back({group, replica.self(), replica.term()});
  }
  for (const auto& [node, named] : asked) {
    std::string payload;
    EncodeGroupMembers(PayloadContent::kMembershipCheck, named, &payload);
    turn_->SendTo(node, std::move(payload));
  }
}

void MembershipCheck::Answer(NodeId to, const NodeAddress& address,
                             const std::vector<GroupMember>& named) {
  std::vector<GroupMember> former;
  std::ranges::copy_if(named, std::back_inserter(former),
                       [&](const GroupMember& member) { return view_->IsFormer(member); });
  if (former.empty()) return;
  std::string payload;
  EncodeGroupMembers(PayloadContent::kFormerMembers, former, &payload);
  turn_->Send(to, address, std::move(payload));
}

bool MembershipCheck::IsRemoved(const GroupMember& former) const {
  const Replica* replica = groups_->Find(former.group);
  const bool is_here = replica != nullptr && replica->self() == former.member;
  if (!is_here || replica->role() == Role::kPrimary) return false;
  // The check may have been sent before an operator recovered the group from this replica.
  return GenerationOf(former.term) == GenerationOf(replica->term());
}

}  // namespace torc::cluster

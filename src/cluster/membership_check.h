#pragma once

// MembershipCheck: finds local replicas that their groups have removed. Such a replica gets no more
// messages, and a quiescent one has no timeout to notice that. So replicas that the placement does
// not put on this node ask other nodes whether they are still members.

#include <set>
#include <vector>

#include "base/rng.h"
#include "cluster/cluster_view.h"
#include "cluster/node_turn.h"

namespace torc::cluster {

class MembershipCheck {
 public:
  MembershipCheck(const ClusterView* view, const GroupTable* groups, Rng* rng, NodeTurn* turn)
      : view_(view), groups_(groups), rng_(rng), turn_(turn) {}

  // Schedules a check of the group's replica if the placement does not put it on this node.
  void Review(GroupId group) {
    if (!view_->IsWantedHere(group)) maybe_removed_.insert(group);
  }
  void Forget(GroupId group) { maybe_removed_.erase(group); }
  bool has_unwanted() const { return !maybe_removed_.empty(); }

  // Sends the checks that are due.
  void Ask();
  // Tells another node which of its replicas were removed for good, if any.
  void Answer(NodeId to, const NodeAddress& address, const std::vector<GroupMember>& named);
  // Whether the replica named in a reply is the local one, and must be retired.
  bool IsRemoved(const GroupMember& former) const;

 private:
  const ClusterView* view_;
  const GroupTable* groups_;
  Rng* rng_;
  NodeTurn* turn_;
  std::set<GroupId> maybe_removed_;  // still here, against the placement
  MonoUs ask_at_{INT64_MIN};
  MonoUs rare_ask_at_{INT64_MIN};
};

}  // namespace torc::cluster

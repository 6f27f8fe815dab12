#pragma once

// MembershipCheck: finds replicas that their groups have removed. Such a replica hears no more of its
// group, and a quiescent one would not even wonder. So those that the placement does not want here
// ask other nodes whether they still belong.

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

  // The group's replica is asked about if the placement does not want it here.
  void Review(GroupId group) {
    if (!view_->IsWantedHere(group)) maybe_removed_.insert(group);
  }
  void Forget(GroupId group) { maybe_removed_.erase(group); }
  bool has_unwanted() const { return !maybe_removed_.empty(); }

  // Sends the questions that are due.
  void Ask();
  // Tells another node which of its replicas were removed for good, if any.
  void Answer(NodeId to, const NodeAddress& address, const std::vector<GroupMember>& named);
  // Whether a replica that an answer names is the one here, and has to go.
  bool IsRemoved(const GroupMember& former) const;

 private:
  const ClusterView* view_;
  const GroupTable* groups_;
  Rng* rng_;
  NodeTurn* turn_;
  std::set<GroupId> maybe_removed_;  // not wanted here, and still here
  MonoUs ask_at_{INT64_MIN};
  MonoUs rare_ask_at_{INT64_MIN};
};

}  // namespace torc::cluster

#pragma once

// GroupLeader: brings the groups that this node leads to where the placement wants them, one step at
// a time: a member more, a member less, another primary.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "cluster/cluster_view.h"
#include "cluster/raft/group_table.h"

namespace torc::cluster {

class GroupLeader {
 public:
  // Of the groups led here, so many are sent to newcomers at a time: a node that joins would else be
  // sent all that it is to have at once.
  static constexpr int64_t kTaughtMax = 64;

  // Both must outlive it.
  GroupLeader(const ClusterView* view, const Gossip* gossip, GroupTable* groups)
      : view_(view), gossip_(gossip), groups_(groups) {}

  // The group is led here, and perhaps neither announced nor as it is wanted.
  void Add(GroupId group) { restless_[group].reset(); }
  // The same, and its next step may be possible now.
  void Notice(GroupId group) {
    Add(group);
    noticed_.push_back(group);
  }
  bool has_noticed() const { return !noticed_.empty(); }
  size_t count() const { return restless_.size(); }
  // No more groups than so many have a learner on one node. For each, all members keep the log.
  void LimitLearners(int64_t count) { learners_max_ = count; }
  // The next step of each; returns who leads what, as far as others do not know it. `leaving`: this
  // node hands all of them on.
  std::vector<Announcement> Lead(bool leaving, MonoUs now);
  // The same for those alone that were noticed: each commit of one on its way is a reason.
  std::vector<Announcement> LeadNoticed(bool leaving, MonoUs now);
  // Takes the next step from the members there are to those that are wanted. False if there is
  // none.
  bool Approach(Replica* replica, std::span<const WantedOwner> wanted, MonoUs now);

 private:
  bool LeadGroup(GroupId group, bool leaving, MonoUs now, std::vector<Announcement>* news);
  bool LeadToPlacement(Replica* replica, bool leaving, MonoUs now);
  void HandOn(Replica* replica, std::span<const WantedOwner> wanted, MonoUs now);
  bool IsTooEarly(const Replica& replica, const MembershipChange& change, MonoUs now) const;
  bool MayLead(NodeId node) const;
  bool Teaches(const Replica& replica) const;
  void CountLearners();
  bool HasRoom(NodeId learner) const;
  std::vector<NodeId> Gone(const Replica& replica, MonoUs now) const;

  const ClusterView* view_;
  const Gossip* gossip_;
  GroupTable* groups_;
  // With the node, if any, that it waits to have room for another learner.
  std::map<GroupId, std::optional<NodeId>> restless_;
  std::vector<GroupId> noticed_;
  int64_t taught_ = 0;                  // groups led here that have learners
  std::map<NodeId, int64_t> learners_;  // of these, by where they are
  Epoch epoch_;
  MonoUs epoch_since_{INT64_MIN / 2};
  int64_t learners_max_ = kTaughtMax;
};

}  // namespace torc::cluster

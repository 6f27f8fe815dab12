#pragma once

// GroupLeader: moves the Raft groups that this node leads towards the placement, one step at a
// time: it adds a member, removes a member, or transfers leadership. A member with a CopyFault is
// removed, and so comes back empty.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "cluster/cluster_view.h"
#include "cluster/health/health_watch.h"
#include "cluster/raft/group_table.h"

namespace torc::cluster {

class GroupLeader {
 public:
  // At most this many of the groups led here catch up learners at a time. Otherwise a joining node
  // would be sent all of its partitions at once.
  static constexpr int64_t kTaughtMax = 64;

  // All must outlive the GroupLeader.
  GroupLeader(const ClusterView* view, const Gossip* gossip, const HealthWatch* health,
              GroupTable* groups)
      : view_(view), gossip_(gossip), health_(health), groups_(groups) {}

  // Tracks a group led here whose leader may not be announced yet, or which may not match the
  // placement.
  void Add(GroupId group) { restless_[group].reset(); }
  // Like Add, and queues the group for LeadNoticed because its next step may be possible now.
  void Notice(GroupId group) {
    Add(group);
    noticed_.push_back(group);
  }
  // Notices the groups led here of which a node reports a faulty copy.
  void NoticeFaulty();
  bool has_noticed() const { return !noticed_.empty(); }
  size_t count() const { return restless_.size(); }
  // Limits how many groups may have a learner on the same node. While a group has one, all its
  // members retain the log.
  void LimitLearners(int64_t count) { learners_max_ = count; }
  // Takes the next step in each tracked group. Returns the leader announcements that gossip does
  // not have yet. `leaving`: this node transfers leadership of all its groups.
  std::vector<Announcement> Lead(bool leaving, MonoUs now);
  // Like Lead, but only for the groups passed to Notice, as happens on each commit in a group that
  // is still changing.
  std::vector<Announcement> LeadNoticed(bool leaving, MonoUs now);
  // Takes the next step from the current members towards `wanted`. Returns false if there is none.
  bool Approach(Replica* replica, std::span<const WantedOwner> wanted, MonoUs now);

 private:
  bool LeadGroup(GroupId group, bool leaving, MonoUs now, std::vector<Announcement>* news);
  bool LeadToPlacement(Replica* replica, bool leaving, MonoUs now);
  // Returns false if no member could take the lead.
  bool HandOn(Replica* replica, std::span<const WantedOwner> wanted, MonoUs now);
  // Takes the next step against a faulty copy. Returns false if there is none.
  bool Mend(Replica* replica, std::span<const WantedOwner> wanted, MonoUs now);
  bool IsTooEarly(const Replica& replica, const MembershipChange& change, MonoUs now) const;
  Result HandTo(Replica* replica, const Member& target, MonoUs now) const;
  bool MayLead(NodeId node) const;
  // The node that is to take the lead from this one, if any.
  std::optional<NodeId> BetterLeader(std::span<const WantedOwner> wanted) const;
  bool HasJustTakenOver(const Replica& replica, NodeId from, MonoUs now) const;
  bool IsCatchingUp(const Replica& replica, const Member& learner) const;
  bool Teaches(const Replica& replica) const;
  void CountLearners();
  bool HasRoom(NodeId learner) const;
  std::vector<NodeId> Gone(const Replica& replica, MonoUs now) const;

  const ClusterView* view_;
  const Gossip* gossip_;
  const HealthWatch* health_;
  GroupTable* groups_;
  // The tracked groups. The value, if set, is the node on which the group waits to add a learner.
  std::map<GroupId, std::optional<NodeId>> restless_;
  std::vector<GroupId> noticed_;
  std::map<GroupId, NodeId> former_leaders_;  // who led each group before this node last did
  int64_t taught_ = 0;                        // groups led here with learners on live nodes
  std::map<NodeId, int64_t> learners_;        // of all groups led here, counted by node
  Epoch epoch_;
  MonoUs epoch_since_{INT64_MIN / 2};
  int64_t learners_max_ = kTaughtMax;
};

}  // namespace torc::cluster

#pragma once

// HealthWatch: the single place that judges a cluster's health. Each node reports the groups that
// it leads with a quorum; a group that no live node reports is down. So health is proved, not
// assumed: an announced leader that cannot serve does not count. The one exception is a node that
// has sent no report: it is assumed to lead what it has announced.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/cluster_view.h"
#include "cluster/health/report_exchange.h"
#include "cluster/topology/topology_keeper.h"

namespace torc::cluster {

enum class GroupHealth : uint8_t { kSafe, kAtRisk, kDown };
enum class NodeHealth : uint8_t { kWell, kSlow, kFailing, kGone };

// The facts about a node that only its driver knows.
struct NodeCondition {
  Ailment ailment = Ailment::kNone;
  bool may_serve = true;    // the node may serve the partitions that it leads
  bool has_applied = true;  // its stores have applied the entries that it had missed
  bool is_diskless = false;
  OnQuorumLoss on_quorum_loss = OnQuorumLoss::kWait;
  int64_t heal_after_us = 30'000'000;
  KeeperOptions keeper{};
  std::optional<ReportedLoad> load{};
  uint8_t store_troubles = 0;
  bool has_available_keys = false;
};

class HealthWatch {
 public:
  static constexpr int64_t kLookUs = 100'000;

  // The pointers must outlive this object. `run`: random, not 0.
  HealthWatch(const ClusterView* view, const Gossip* gossip, const GroupTable* groups,
              uint32_t partition_count, uint64_t run);

  void SetCondition(const NodeCondition& condition) { condition_ = condition; }
  const NodeCondition& condition() const { return condition_; }
  ReportExchange& reports() { return reports_; }

  // What the node knows of the topology, for its report.
  struct Known {
    bool is_behind = false;  // another node has a newer one
    Epoch newest;            // the newest local epoch, committed or not
  };
  // Call every kLookUs to reevaluate.
  void Look(const Known& known, MonoUs now);
  // The reports to send after a Look, and after the fence has followed it.
  std::vector<std::pair<NodeId, ReportMessage>> DueReports(MonoUs now);
  // While all is safe and no group is awake, Look visits the groups only once a second, or when a
  // node, a report or the topology has changed. Call Stir when a group may have.
  bool IsCalm(MonoUs now) const {
    return now < calm_until_ && calm_epoch_ == view_->topology().epoch();
  }
  void Stir() { calm_until_ = MonoUs(INT64_MIN); }
  // Call after a suspension of the process: the reports held, or waiting in sockets, are stale.
  void Wake();
  // Asks all live nodes to confirm their reports. Returns true once they have just done so, and
  // none of them leads the topology group.
  bool ConfirmReports(MonoUs now);

  // --- The results of the last Look
  // A change of leader that takes less than a second does not show.
  GroupHealth Of(GroupId group) const { return watched_[PlaceOf(group)].health; }
  bool IsServed(GroupId group) const { return !watched_[PlaceOf(group)].unserved_since; }
  // How many of the partitions that this node leads lack a copy, or the answers of a voter.
  size_t incomplete() const { return incomplete_; }
  // For how long no node has reported the group; 0 while one does.
  int64_t UnservedUs(GroupId group, MonoUs now) const;
  // When this node last had proof of contact with a leader of the topology group; nothing if that
  // was a moment ago. Only a node with self-healing enabled keeps asking for such proof.
  std::optional<MonoUs> out_of_touch_since() const { return out_of_touch_since_; }
  // How many live nodes have not been heard lately. Meaningful only while this node is out of
  // touch, because it then polls all of them.
  size_t UnheardCount(MonoUs now) const;
  // Whether, for some seconds, no node has come or gone and no group has gone down or come up.
  bool is_steady() const { return is_steady_; }
  int64_t SteadyUs(MonoUs now) const { return now - changed_at_; }
  NodeHealth Of(NodeId node) const;
  // Works for this node too. Null if the node is gone, or has sent no report.
  const NodeReport* ReportOf(NodeId node) const;
  // This node and all others that are alive, ascending.
  const std::vector<NodeId>& live() const { return live_; }
  // Whether that member of the replica's group has a CopyFault, as far as is known here.
  bool IsFaulty(const Replica& replica, const Member& member) const;
  // Whether the node is fenced, or has yet to say that it is not.
  bool MayBeFenced(NodeId node) const;
  // Whether a group may still need the node: one has it as a voter, or is down and cannot report.
  bool MayBeVoter(NodeId node) const;

  // Returns, once, a node that has reported leading a group for some time while this node knows a
  // different leader. That means that gossip has lost the announcement.
  std::optional<NodeId> TakeUnannounced(MonoUs now);

  // Why this node is not ready for clients, and for the next step of a rollout.
  enum class Unready : uint8_t {
    kNone,
    kNoCluster,
    kNotPlaced,  // the topology has not given it its share yet
    kFilling,    // lacking() of its replicas have not caught up
    kFailing,
  };
  Unready unready() const;
  size_t lacking() const { return lacking_; }

  // Why this node may not be stopped now.
  enum class Indispensable : uint8_t {
    kNo,
    kHoldsDown,     // it has a copy of a group that is down
    kMakesQuorum,   // a group at risk would be down without it
    kOtherFilling,  // another node is still catching up
  };
  Indispensable indispensable() const { return indispensable_; }

 private:
  struct Watched {
    GroupHealth health = GroupHealth::kDown;
    std::optional<MonoUs> unserved_since;
  };

  // The index in watched_: partitions, then the topology group; its size for an unknown group.
  size_t PlaceOf(GroupId group) const;
  GroupId GroupAt(size_t place) const;
  // Returns whether one has come, gone or changed.
  bool LookAtNodes(MonoUs now);
  void ReportCondition(NodeReport* report) const;
  void LookAtGroups(const Known& known, MonoUs now);
  bool IsInSync(const Replica& primary, const Member& voter, MonoUs now) const;
  void ReportLed(const Replica& primary, MonoUs now, NodeReport* report);
  bool IsLedUnseen(GroupId group) const;
  UnservedGroup ReportUnserved(GroupId group, const Known& known) const;
  void JudgeGroups(const NodeReport& own, MonoUs now);
  // When the topology's leader was last heard; on that leader, when a majority of its voters was.
  std::optional<MonoUs> LastTouch(const NodeReport& own, MonoUs now) const;
  void KeepInTouch(const NodeReport& own, MonoUs now);
  bool IsWholeHere(GroupId group, MonoUs now) const;
  Unready JudgeReadiness(const Known& known, MonoUs now);
  Indispensable JudgeStop() const;

  const ClusterView* view_;
  const Gossip* gossip_;
  const GroupTable* groups_;
  ReportExchange reports_;
  NodeCondition condition_;
  std::vector<NodeId> live_;
  std::vector<NodeHealth> live_health_;                    // parallel to live_
  std::optional<std::pair<NodeId, GroupId>> unannounced_;  // found by the last search
  MonoUs search_at_{INT64_MIN};
  std::vector<Watched> watched_;        // by PlaceOf
  MonoUs silent_since_{INT64_MIN / 2};  // the last look at which all live members had reported
  MonoUs changed_at_{INT64_MIN / 2};    // for is_steady_
  std::optional<MonoUs> touched_at_;
  std::optional<MonoUs> out_of_touch_since_;
  uint64_t awake_number_ = 1;  // of the first report since startup, or since Wake
  uint64_t asked_number_ = 0;  // of the report that ConfirmReports has sent
  MonoUs asked_at_{INT64_MIN / 2};
  bool is_steady_ = false;
  MonoUs calm_until_{INT64_MIN};
  Epoch calm_epoch_;
  std::optional<bool> began_empty_;
  Unready unready_ = Unready::kNoCluster;  // once kNone it stays so, unless damage is found
  size_t lacking_ = 0;
  size_t incomplete_ = 0;
  Epoch unplaced_;  // an epoch whose placement is known to be about to change
  Indispensable indispensable_ = Indispensable::kNo;
};

}  // namespace torc::cluster

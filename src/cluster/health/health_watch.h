#pragma once

// HealthWatch: the one judgement of a cluster's health. Each node reports the groups that it leads with
// a quorum; a group that no live node reports is down. So health is proved, not assumed: a primary that
// was announced and cannot serve counts for nothing. The one exception is a node that has sent no report,
// as an earlier release never does. It is taken to lead what it has announced.

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/cluster_view.h"
#include "cluster/health/report_exchange.h"

namespace torc::cluster {

enum class GroupHealth : uint8_t { kSafe, kAtRisk, kDown };
enum class NodeHealth : uint8_t { kWell, kSlow, kFailing, kGone };

// What only the driver knows of its node.
struct NodeCondition {
  Ailment ailment = Ailment::kNone;
  bool may_serve = true;    // it serves what its replicas lead
  bool has_applied = true;  // its stores have what its replicas had missed
  bool is_diskless = false;
  OnQuorumLoss on_quorum_loss = OnQuorumLoss::kWait;
  bool has_former_peer = false;  // it is connected to a member whose release sends no reports
};

class HealthWatch {
 public:
  static constexpr int64_t kLookUs = 100'000;

  // All must outlive it. `run`: random, not 0.
  HealthWatch(const ClusterView* view, const Gossip* gossip, const GroupTable* groups,
              uint32_t partition_count, uint64_t run);

  void SetCondition(const NodeCondition& condition) { condition_ = condition; }
  const NodeCondition& condition() const { return condition_; }
  ReportExchange& reports() { return reports_; }

  // What the node knows of the topology, for its report.
  struct Known {
    bool is_behind = false;  // another node has a newer one
    Epoch newest;            // here, agreed on or not
  };
  // Every kLookUs: judges anew. Returns the reports to be sent.
  std::vector<std::pair<NodeId, ReportMessage>> Look(const Known& known, MonoUs now);
  // The process has stood still: the reports that it has, or that wait in its sockets, are void.
  void Wake();
  // Asks all live nodes to repeat their reports. True once they have, a moment ago, and none of
  // them leads the topology.
  bool ConfirmReports(MonoUs now);

  // --- The judgement, as of the last look
  // A change of primary that takes less than a second does not show.
  GroupHealth Of(GroupId group) const { return watched_[PlaceOf(group)].health; }
  bool IsServed(GroupId group) const { return !watched_[PlaceOf(group)].unserved_since; }
  // For how long no node has reported the group; 0 while one does.
  int64_t UnservedUs(GroupId group, MonoUs now) const;
  // When this node last had proof that it is in touch with a leader of the topology; nothing if that
  // was a moment ago. Only a node that is set to heal keeps asking for it.
  std::optional<MonoUs> out_of_touch_since() const { return out_of_touch_since_; }
  // Of the live nodes. Meaningful while it is out of touch: it asks all of them then.
  size_t UnheardCount(MonoUs now) const;
  // For some seconds no node has come or gone, and no group has gone down or come up.
  bool is_steady() const { return is_steady_; }
  int64_t SteadyUs(MonoUs now) const { return now - changed_at_; }
  NodeHealth Of(NodeId node) const;
  // This node's too. Null: it is gone, or has sent none.
  const NodeReport* ReportOf(NodeId node) const;
  // This node and all others that are alive, ascending.
  const std::vector<NodeId>& live() const { return live_; }
  // Whether a group may still count on the node: one has it as a voter, or is down and cannot say.
  bool MayBeVoter(NodeId node) const;

  // A node that has reported a group for some time, while this one takes another for its primary: gossip
  // has lost the announcement. Told once.
  std::optional<NodeId> TakeUnannounced(MonoUs now);

  // Why this node is not ready for clients, and for the next step of a rollout.
  enum class Unready : uint8_t {
    kNone,
    kNoCluster,
    kNotPlaced,  // the topology has not given it its share yet
    kFilling,    // lacking() of its copies are not whole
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

  // The topology's group comes behind the partitions; beyond it is no group of this cluster.
  size_t PlaceOf(GroupId group) const;
  GroupId GroupAt(size_t place) const;
  bool IsInSync(const Replica& primary, const Member& voter, MonoUs now) const;
  void ReportLed(const Replica& primary, MonoUs now, NodeReport* report) const;
  UnservedGroup ReportUnserved(GroupId group, const Known& known) const;
  void JudgeGroups(const NodeReport& own, MonoUs now);
  // When the topology's leader was last heard, or here, a majority of its voters.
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
  std::vector<NodeHealth> live_health_;                    // of each of them
  std::optional<std::pair<NodeId, GroupId>> unannounced_;  // at the last search
  MonoUs search_at_{INT64_MIN};
  std::vector<Watched> watched_;        // by PlaceOf
  MonoUs silent_since_{INT64_MIN / 2};  // the last look at which all live members had reported
  MonoUs changed_at_{INT64_MIN / 2};    // for is_steady_
  std::optional<MonoUs> touched_at_;
  std::optional<MonoUs> out_of_touch_since_;
  uint64_t awake_number_ = 1;  // of the first report since the start, or since Wake
  uint64_t asked_number_ = 0;  // of the report that ConfirmReports had sent
  MonoUs asked_at_{INT64_MIN / 2};
  bool is_steady_ = false;
  std::optional<bool> began_empty_;
  Unready unready_ = Unready::kNoCluster;  // once kNone it stays so, unless damage is found
  size_t lacking_ = 0;
  Epoch unplaced_;  // the topology of this epoch is about to get another placement
  Indispensable indispensable_ = Indispensable::kNo;
};

}  // namespace torc::cluster

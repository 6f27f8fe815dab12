#pragma once

// LoadDriver: balancing by load and the advice on scaling, on the consensus thread.
//
// Each node's health report has a summary of its load, from which each node works out how many nodes
// the cluster wants (scale_advisor.h). While the summaries show that there may be something to
// balance, the leader of the topology group asks all nodes for details once a second. It feeds them
// to a LoadBalancer, and proposes the resulting placement. The groups then move as for any other.

#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "cluster/health/scale_advisor.h"
#include "cluster/placement/load_balancer.h"
#include "cluster/placement/thread_balancer.h"
#include "command/cluster/cluster_health.h"
#include "node/driver/load_gauge.h"

namespace torc::cluster {

class LoadDriver {
 public:
  explicit LoadDriver(DriverContext* context) : context_(context) {}

  // Call it several times a second, with the shards held.
  void Look(GossipNow now);
  // Returns false if the forward frame is about something else.
  bool Receive(NodeId from, std::string_view payload);

  const ReportedLoad& summary() const { return gauge_.summary(); }
  const ClusterHealth::Load& view() const { return view_; }

 private:
  // What the members' reports say.
  struct Survey {
    std::vector<ReportedLoad> loads;
    size_t staying_count = 0;   // neither draining nor given up
    size_t not_full_count = 0;  // witnesses and readers, which count for nothing else here
    bool is_degraded = false;   // a node or a copy is missing
    bool is_changing = false;   // a node joins, drains, rests or catches up
    bool has_silent = false;    // a live node reports no load
    bool has_refusal = false;   // a node has cluster-balance no
  };

  Survey TakeSurvey() const;
  void AdviseOnScale(const Survey& survey, MonoUs now);
  void Balance(const Survey& survey, GossipNow now);
  void BalanceThreads();
  bool MayBeUneven(const Survey& survey) const;
  // Nothing unless all active nodes have sent their details.
  std::optional<LoadSample> TakeSample() const;
  void PlanRound(GossipNow now);

  DriverContext* context_;
  LoadGauge gauge_{context_};
  ScaleAdvisor advisor_;
  LoadBalancer balancer_;
  ThreadBalancer thread_balancer_;
  std::map<NodeId, LoadDetail> details_;  // received since the last look
  ClusterHealth::Load view_;
  MonoUs look_at_{INT64_MIN};
  size_t not_full_count_ = 0;
  int off_looks_ = 0;  // in a row, at which some node did not take part
  Epoch placed_;       // an epoch whose placement is known to be up to date
};

}  // namespace torc::cluster

#include "node/driver/load_driver.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <string>
#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "cluster/placement/load_plan.h"
#include "cluster/topology/topology_voters.h"
#include "node/admin/health_text.h"

namespace torc::cluster {
namespace {

constexpr int64_t kLoadLookUs = 1'000'000;
// A node that has just connected may take a moment to send its report.
constexpr int kOffLooksMin = 5;
// By ScaleAdvisor::Reason.
constexpr std::array<std::string_view, 5> kScaleReasons = {"present", "copies", "cpu", "memory",
                                                           "evictions"};

uint64_t PercentOf(double share) {
  return static_cast<uint64_t>(std::llround(std::max(share, 0.0) * 100));
}

double CpuMinOf(const DriverContext& context) {
  return static_cast<double>(context.settings.cluster.balance_cpu_percent_min) / 100;
}

uint64_t BusiestPercent(const std::vector<ReportedLoad>& loads) {
  double busiest = 0;
  double cpu = 0;
  double threads = 0;
  for (const ReportedLoad& load : loads) {
    busiest = std::max(busiest, static_cast<double>(load.cpu_percent) / load.threads);
    cpu += load.cpu_percent;
    threads += load.threads;
  }
  return cpu == 0 ? 100 : PercentOf(busiest * threads / cpu);
}

uint64_t LargestPartitionPercent(const SharedLoad& load) {
  uint64_t largest = 0;
  uint64_t all = 0;
  for (const SharedLoad::Partition& partition : load.partitions) {
    const uint64_t bytes = partition.bytes.load(std::memory_order_relaxed);
    largest = std::max(largest, bytes);
    all += bytes;
  }
  return all == 0 ? 0 : largest * 100 / all;
}

std::string RoundText(const Node& node, const BalanceRound& round) {
  const std::string moves =
      Format("moving %zu leads and %zu copies", round.lead_count, round.copy_count);
  if (round.node == NodeId()) return moves + " to even out the load of threads";
  constexpr std::array<const char*, 3> kWhat = {"CPU use", "busiest thread's CPU use",
                                                "memory use"};
  return Format(
      "%s, because node %s has its %s at %.0f %%, and the mean is %.0f %%. That should "
      "bring it to %.0f %%",
      moves.c_str(), NodeLabel(node, round.node).c_str(), kWhat[static_cast<size_t>(round.cause)],
      round.before * 100, round.mean * 100, round.after * 100);
}

}  // namespace

void LoadDriver::Look(GossipNow now) {
  view_.thread_moves = context_->shared_state->thread_moves;
  view_.hot_key_hits = context_->shared_state->hot_key_hits;
  view_.hot_key_recalls = context_->shared_state->hot_key_recalls;
  if (now.mono < look_at_) return;
  // Looks keep their beat, so that two nodes measure equally often.
  look_at_ = std::max(look_at_ + kLoadLookUs, now.mono + kLoadLookUs / 2);
  gauge_.Measure(now.mono);
  view_.cpu_percent = PercentOf(gauge_.cpu() / static_cast<double>(context_->shards.size()));
  view_.has_busy_core =
      std::cmp_greater_equal(PercentOf(gauge_.cpu()), context_->settings.cluster.scale.cpu_percent);
  view_.largest_partition_percent = LargestPartitionPercent(context_->shared_state->load);
  if (!context_->node->founded()) return;
  const Survey survey = TakeSurvey();
  view_.busiest_percent = BusiestPercent(survey.loads);
  AdviseOnScale(survey, now.mono);
  Balance(survey, now);
  if (!survey.has_silent && !survey.has_refusal) BalanceThreads();
  details_.clear();
}

bool LoadDriver::Receive(NodeId from, std::string_view payload) {
  if (IsLoadQuestion(payload)) {
    context_->ForwardTo(from, EncodeLoadDetail(gauge_.detail()));
    return true;
  }
  std::optional<LoadDetail> detail = DecodeLoadDetail(payload);
  if (!detail.has_value()) return false;
  details_[from] = *std::move(detail);
  return true;
}

LoadDriver::Survey LoadDriver::TakeSurvey() const {
  const Node& node = *context_->node;
  Survey survey;
  for (const auto& [id, member] : node.topology().nodes()) {
    const bool is_full = node.view().roles().IsFull(id);
    survey.not_full_count += is_full ? 0 : 1;
    if (member.status == NodeStatus::kDead || !is_full) continue;
    survey.staying_count += member.status == NodeStatus::kDraining ? 0 : 1;
    survey.is_degraded |= node.health().Of(id) != NodeHealth::kWell;
    survey.is_changing |=
        member.status != NodeStatus::kActive || NodeMetadataOf(node.topology(), id).rests;
    const NodeReport* const report = node.health().ReportOf(id);
    if (report == nullptr || !report->load.has_value()) {
      survey.has_silent |= node.health().Of(id) != NodeHealth::kGone;
      continue;
    }
    survey.loads.push_back(*report->load);
    survey.is_changing |= !report->is_whole;
    survey.has_refusal |= !report->load->balances;
  }
  // Two nodes with two copies are always at risk, so waiting would not help.
  const bool is_pair = node.topology().copies() == 2 && VotingNodes(node.topology()).size() == 2;
  const GroupHealth best = is_pair ? GroupHealth::kAtRisk : GroupHealth::kSafe;
  for (uint32_t i = 0; i < node.topology().partition_count(); ++i) {
    survey.is_degraded |= node.health().Of(GroupId(i)) > best;
  }
  return survey;
}

void LoadDriver::AdviseOnScale(const Survey& survey, MonoUs now) {
  using Phase = ScaleAdvisor::Phase;
  const Node& node = *context_->node;
  if (node.topology().Find(node.id()) == nullptr) {
    advisor_ = {};
    view_.nodes_wanted = 0;
    return;
  }
  // A node counts as full until its role is known, and must not be missed then.
  if (std::exchange(not_full_count_, survey.not_full_count) < survey.not_full_count) advisor_ = {};
  Phase phase = Phase::kSettled;
  if (survey.is_changing || std::ranges::any_of(survey.loads, &ReportedLoad::is_moving))
    phase = Phase::kChanging;
  if (survey.is_degraded || survey.has_silent) phase = Phase::kDegraded;
  advisor_.Look({survey.loads, survey.staying_count, node.topology().copies(), phase},
                context_->settings.cluster.scale, now);
  const ScaleAdvisor::Target& target = advisor_.target();
  view_.wanted_for = kScaleReasons[static_cast<size_t>(target.reason)];
  if (std::exchange(view_.nodes_wanted, target.node_count) == target.node_count) return;
  if (target.reason == ScaleAdvisor::Reason::kPresent) return;
  Log(LogLevel::kNotice, "Cluster: it has %zu nodes and wants %zu, as needed for %s",
      survey.staying_count, target.node_count, std::string(view_.wanted_for).c_str());
}

void LoadDriver::Balance(const Survey& survey, GossipNow now) {
  Node& node = *context_->node;
  const bool is_off = survey.has_silent || survey.has_refusal;
  const bool waits = survey.is_degraded || survey.is_changing;
  view_.balance = is_off ? "off" : waits ? "waiting" : "on";
  off_looks_ = is_off ? std::min(off_looks_ + 1, kOffLooksMin) : 0;
  const Replica* const replica = node.groups().Find(kTopologyGroup);
  if (replica == nullptr || !replica->Established() || node.view().placement() == nullptr) return;
  if (off_looks_ == kOffLooksMin && IsBalancedByLoad(node.topology())) {
    Log(LogLevel::kNotice,
        "Cluster: balancing by load is off, because a node %s: leads are spread "
        "evenly again",
        survey.has_refusal ? "has cluster-balance no" : "reports no load");
    node.Request(EndBalanceByLoad(), now, Node::Delivery::kAsLeader);
  }
  if (is_off || waits || !(balancer_.is_engaged(now.mono) || MayBeUneven(survey))) return;
  details_[node.id()] = gauge_.detail();
  PlanRound(now);
  for (const auto& [id, member] : node.topology().nodes()) {
    if (id != node.id() && member.status == NodeStatus::kActive)
      context_->ForwardTo(id, EncodeLoadQuestion());
  }
}

void LoadDriver::BalanceThreads() {
  if (context_->shards.size() == 1) return;
  std::vector<ThreadBalancer::Partition> partitions;
  partitions.reserve(context_->trackers.size());
  for (const ProposalTracker& tracker : context_->trackers)
    partitions.push_back({tracker.shard(), tracker.leading()});
  for (size_t i = 0; i < gauge_.partition_cpu().size(); ++i)
    partitions[i].cpu = gauge_.partition_cpu()[i];
  const auto round =
      thread_balancer_.Look(partitions, context_->shards.size(), CpuMinOf(*context_));
  if (!round.has_value()) return;
  Log(LogLevel::kNotice,
      "Cluster: balancing by load: moving %zu partitions between this node's threads, because "
      "those of the busiest take %.0f %% of a core, and the mean is %.0f %%. That should bring it "
      "to %.0f %%",
      round->moves.size(), round->before * 100, round->mean * 100, round->after * 100);
  for (const auto& [partition, to] : round->moves)
    context_->Tell({.kind = ToShard::Kind::kMoveToShard, .partition = partition, .number = to});
}

bool LoadDriver::MayBeUneven(const Survey& survey) const {
  double data_bytes = 0;
  double limit_bytes = 0;
  for (const ReportedLoad& load : survey.loads) {
    data_bytes += static_cast<double>(load.data_bytes);
    limit_bytes += static_cast<double>(load.limit_bytes);
  }
  const double full_max =
      std::max(LoadPlan::kFullMin, LoadPlan::kFullRatio * data_bytes / std::max(limit_bytes, 1.0));
  // Summaries lag behind, so details are asked for early.
  const int64_t cpu_percent_min = context_->settings.cluster.balance_cpu_percent_min / 2;
  return survey.loads.size() > 1 &&
         std::ranges::any_of(survey.loads, [&](const ReportedLoad& load) {
           return load.cpu_percent >= cpu_percent_min ||
                  static_cast<double>(load.data_bytes) >
                      full_max * static_cast<double>(load.limit_bytes);
         });
}

std::optional<LoadSample> LoadDriver::TakeSample() const {
  const Node& node = *context_->node;
  LoadSample sample;
  sample.partitions.resize(node.topology().partition_count());
  for (const PlacementNode& member : NodesOfRole(node.topology(), NodeRole::kFull)) {
    const auto detail = details_.find(member.id);
    const NodeReport* const report = node.health().ReportOf(member.id);
    if (detail == details_.end() || report == nullptr || !report->load.has_value())
      return std::nullopt;
    sample.nodes.push_back({.id = member.id,
                            .zone = member.zone,
                            .threads = report->load->threads,
                            .other_cpu = static_cast<double>(detail->second.other_cpu_us) / 1e6,
                            .limit_bytes = report->load->limit_bytes,
                            .lead_priority = member.lead_priority,
                            .moved = MovedPartitionsOf(node.topology(), member.id)});
    // Two nodes report a partition whose lead has moved in that second.
    for (const LoadDetail::Partition& measured : detail->second.partitions) {
      if (measured.id.value() >= sample.partitions.size()) return std::nullopt;
      PartitionLoad& load = sample.partitions[measured.id.value()];
      load.cpu += static_cast<double>(measured.cpu_us) / 1e6;
      load.bytes = std::max(load.bytes, measured.bytes);
    }
  }
  return sample;
}

void LoadDriver::PlanRound(GossipNow now) {
  Node& node = *context_->node;
  const TopologyState& topology = node.topology();
  std::optional<LoadSample> sample = TakeSample();
  if (!sample.has_value() || sample->nodes.empty()) return;
  // Only an up-to-date placement is sure to name none but active nodes.
  if (placed_ != topology.epoch() && NextPlacement(PolicyOf(topology), topology).has_value())
    return;
  placed_ = topology.epoch();
  const LoadBalancer::Conditions conditions{
      .cpu_min = CpuMinOf(*context_),
      .is_settled =
          std::ranges::none_of(details_, [](const auto& item) { return item.second.is_moving; })};
  const auto round =
      balancer_.Look(*node.view().placement(), *std::move(sample), conditions, now.mono);
  if (!round.has_value()) return;
  Log(LogLevel::kNotice, "Cluster: balancing by load: %s", RoundText(node, *round).c_str());
  view_.leads_moved += round->lead_count;
  view_.copies_moved += round->copy_count;
  for (const TopologyCommand& command : BalanceByLoad(topology, round->table)) {
    node.Request(command, now, Node::Delivery::kAsLeader);
  }
}

}  // namespace torc::cluster

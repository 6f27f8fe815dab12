#include "cluster/placement/load_balancer.h"

#include <algorithm>
#include <utility>

#include "cluster/placement/load_plan.h"

namespace torc::cluster {
namespace {

// The weight of a new sample. The first few have more.
constexpr double kSampleWeight = 0.4;
constexpr int kFirstSamples = 3;
// After a longer gap between samples the averages start afresh.
constexpr int64_t kSampleGapUs = 5'000'000;
// Multiples of the mean above which a node's load counts as excess.
constexpr double kOverloadRatio = 1.12;
constexpr double kEngagedRatio = 1.06;
constexpr int64_t kEngagedUs = 15'000'000;
// One second adds at most a step to the sum, so that no spike reaches the threshold.
constexpr double kExcessStep = 0.04;
constexpr double kExcessDue = 0.15;
constexpr int kCopiesAfterS = 10;
// Longer than a partition is pinned.
constexpr int kAcceptedAfterS = 75;
constexpr double kAcceptedMargin = 1.03;

double FairBusy(const LoadModel& model, size_t node) {
  return std::max(model.mean_busy(), model.HottestLead(node) / model.Threads(node));
}

double Measured(BalanceRound::Cause cause, const LoadModel& model, size_t node) {
  if (cause == BalanceRound::Cause::kMemory) return model.Full(node);
  return cause == BalanceRound::Cause::kNodeCpu ? model.Busy(node) : model.BusiestThread(node);
}

// Makes the most loaded of `nodes` that has been relieved the round's cause, unless it has one.
void Explain(BalanceRound::Cause cause, const std::vector<size_t>& nodes, const LoadModel& before,
             const LoadModel& after, BalanceRound* round) {
  if (round->node != NodeId()) return;
  for (const size_t node : nodes) {
    const double was = Measured(cause, before, node);
    if (was <= round->before || Measured(cause, after, node) >= was) continue;
    round->cause = cause;
    round->node = before.node(node).id;
    round->before = was;
    round->after = Measured(cause, after, node);
    round->mean = cause == BalanceRound::Cause::kMemory ? before.mean_full() : before.mean_busy();
  }
}

}  // namespace

bool LoadBalancer::Excess::Add(double load, double fair, double ratio_max) {
  const double ratio = fair > 0 ? load / fair : 0;
  ratio_sum_ += ratio;
  if (++seconds_ == kAcceptedAfterS) {
    // It never rises, or a load that grows slowly would be accepted at any height.
    const double mean = std::exchange(ratio_sum_, 0) / std::exchange(seconds_, 0);
    accepted_ratio_ = std::min(accepted_ratio_.value_or(mean), mean);
  }
  const double allowed = std::max(ratio_max, kAcceptedMargin * accepted_ratio_.value_or(0));
  sum_ = std::max(sum_ + std::min(ratio / allowed - 1, kExcessStep), 0.0);
  if (sum_ < kExcessDue) return false;
  sum_ = 0;
  return true;
}

void LoadBalancer::Excess::Reconsider() {
  ratio_sum_ = 0;
  seconds_ = 0;
  accepted_ratio_.reset();
}

std::optional<BalanceRound> LoadBalancer::Look(const PlacementTable& table, LoadSample sample,
                                               const Conditions& conditions, MonoUs now) {
  Smooth(&sample, now);
  const LoadModel model(table, std::move(sample.nodes), std::move(sample.partitions));
  const Due due = Judge(model, conditions, now);
  if (due.nodes.empty() && due.threads.empty() && due.memory.empty()) return std::nullopt;
  return Plan(model, due, now);
}

void LoadBalancer::Smooth(LoadSample* sample, MonoUs now) {
  const bool has_same_nodes = std::ranges::equal(
      watches_, sample->nodes, {}, [](const auto& item) { return item.first; }, &LoadedNode::id);
  if (now > std::exchange(sampled_at_, now) + kSampleGapUs || !has_same_nodes) {
    sample_count_ = 0;
    watches_.clear();
  }
  cpu_.resize(sample->partitions.size());
  pins_.resize(cpu_.size());
  sample_count_ = std::min(sample_count_ + 1, kFirstSamples);
  const double weight = std::max(kSampleWeight, 1.0 / sample_count_);
  const auto smooth = [weight](Average* average, double* measured) {
    average->first += (*measured - average->first) * weight;
    average->second += (average->first - average->second) * weight;
    *measured = average->second;
  };
  for (size_t i = 0; i < cpu_.size(); ++i) smooth(&cpu_[i], &sample->partitions[i].cpu);
  for (LoadedNode& node : sample->nodes) smooth(&watches_[node.id].other_cpu, &node.other_cpu);
}

LoadBalancer::Due LoadBalancer::Judge(const LoadModel& model, const Conditions& conditions,
                                      MonoUs now) {
  const bool was_engaged = is_engaged(now);
  const double full_max = std::max(LoadPlan::kFullMin, LoadPlan::kFullRatio * model.mean_full());
  Due due;
  for (size_t node = 0; node < model.node_count(); ++node) {
    Watch& watch = watches_[model.node(node).id];
    // Spreading a load may bring it below the minimum, but not by more than this.
    const double cpu_min = was_engaged ? conditions.cpu_min / 4 : conditions.cpu_min;
    const bool is_busy = model.BusiestThread(node) >= cpu_min;
    const double fair = FairBusy(model, node);
    const bool is_overloaded = is_busy && model.Busy(node) > kOverloadRatio * fair;
    watch.overloaded_s = is_overloaded ? std::min(watch.overloaded_s + 1, kCopiesAfterS) : 0;
    // A move takes CPU time itself, and is not yet where the model has it.
    if (!conditions.is_settled) {
      watch.node = watch.thread = watch.memory = {};
      continue;
    }
    const double ratio_max = was_engaged ? kEngagedRatio : kOverloadRatio;
    if (watch.node.Add(is_busy ? model.Busy(node) : 0, fair, ratio_max)) due.nodes.push_back(node);
    const double thread = is_busy && model.node(node).threads > 1 ? model.BusiestThread(node) : 0;
    const double thread_fair = std::max(model.mean_busy(), model.HottestLead(node));
    if (watch.thread.Add(thread, thread_fair, LoadPlan::kThreadRatio)) due.threads.push_back(node);
    if (watch.memory.Add(model.Full(node), full_max, 1)) due.memory.push_back(node);
  }
  return due;
}

std::optional<BalanceRound> LoadBalancer::Plan(const LoadModel& before, const Due& due,
                                               MonoUs now) {
  std::vector<LoadPlan::Pinned> pinned(pins_.size());
  for (size_t i = 0; i < pins_.size(); ++i) {
    if (now < pins_[i].copies_until) pinned[i] = LoadPlan::Pinned::kCopies;
    if (now < pins_[i].lead_until) pinned[i] = LoadPlan::Pinned::kAll;
  }
  LoadModel model = before;
  LoadPlan plan(&model, std::move(pinned));
  for (const size_t node : due.memory) plan.SwapLarge(node);
  plan.RelieveNodes(due.nodes);
  plan.RelieveThreads(due.threads);
  bool was_overloaded = false;
  for (const size_t node : due.nodes) {
    const int overloaded_s = watches_[model.node(node).id].overloaded_s;
    const auto is_overloaded = [&] {
      return model.Busy(node) > kOverloadRatio * FairBusy(model, node);
    };
    if (is_overloaded()) plan.MakeRoom(node);
    if (overloaded_s >= kCopiesAfterS && is_overloaded()) plan.SwapHot(node);
    was_overloaded |= overloaded_s > 0 && model.Busy(node) < before.Busy(node);
  }
  if (plan.leads().empty() && plan.copies().empty()) return std::nullopt;

  for (const size_t partition : plan.leads()) pins_[partition].lead_until = now + kLeadPinnedUs;
  for (const size_t partition : plan.copies())
    pins_[partition] = {now + kLeadPinnedUs, now + kCopyPinnedUs};
  for (auto& [id, watch] : watches_) {
    for (Excess* excess : {&watch.node, &watch.thread, &watch.memory}) excess->Reconsider();
  }
  if (was_overloaded) engaged_until_ = now + kEngagedUs;
  BalanceRound round{.table = model.Table(),
                     .lead_count = plan.leads().size(),
                     .copy_count = plan.copies().size()};
  Explain(BalanceRound::Cause::kMemory, due.memory, before, model, &round);
  Explain(BalanceRound::Cause::kNodeCpu, due.nodes, before, model, &round);
  Explain(BalanceRound::Cause::kThreadCpu, due.threads, before, model, &round);
  return round;
}

}  // namespace torc::cluster

#include "cluster/placement/load_plan.h"

#include <algorithm>
#include <numeric>
#include <utility>

namespace torc::cluster {
namespace {

// Relief ends at these multiples of the mean.
constexpr double kNodeGoal = 1.02;
constexpr double kThreadGoal = 1.15;
constexpr double kFullGoal = 1.05;
// A node that is pushed above this multiple of the mean passes leads on.
constexpr double kPassOnRatio = 1.05;
// A move leaves its target at no more than this share of its source's load. Measurements of single
// threads are noisier than those of nodes.
constexpr double kNodeMargin = 0.97;
constexpr double kThreadMargin = 0.8;
// As shares of the source's load: the least that a round, a lead and a swap must take off it.
constexpr double kRoundWorth = 0.03;
constexpr double kLeadWorth = 0.0002;
constexpr double kSwapWorth = 0.001;
constexpr double kLargeSwapWorth = 0.002;
// MakeRoom moves a partition with at least this share of its node's load, and must gain half of it.
constexpr double kHotShare = 0.15;
// Both nodes of a swap have both partitions for a while, and must stay below this share of memory.
constexpr double kSwapFullMax = 0.9;
// How many of the least loaded nodes are tried for a swap.
constexpr size_t kSwapTargetsMax = 64;

size_t LeadsMax(const LoadModel& model) {
  return model.partition_count() / LoadPlan::kLeadsPart + 1;
}

template <typename Key>
std::vector<size_t> SwapTargets(size_t node_count, const Key& key) {
  std::vector<size_t> nodes(node_count);
  std::iota(nodes.begin(), nodes.end(), size_t{0});
  std::ranges::stable_sort(nodes, {}, key);
  nodes.resize(std::min(node_count, kSwapTargetsMax));
  return nodes;
}

}  // namespace

LoadPlan::LoadPlan(LoadModel* model, std::vector<Pinned> pinned)
    : model_(model), pinned_(std::move(pinned)), spent_(model->node_count()) {}

// --- Leads

double LoadPlan::LeadGain(size_t partition, size_t to, Relief relief) const {
  const LoadModel& model = *model_;
  if (!model.MayLead(partition, to)) return 0;
  const size_t from = model.leader(partition);
  const double cpu = model.load(partition).cpu;
  const double node_after = model.Busy(to) + cpu / model.Threads(to);
  const double thread = model.ThreadBusy(from, partition);
  const double thread_after = model.ThreadBusy(to, partition) + cpu;
  const double thread_gain = cpu * (thread - thread_after);
  const double mean = model.mean_busy();
  if (relief == Relief::kThread) {
    const bool helps = thread > kThreadGoal * mean && thread_after <= kThreadMargin * thread;
    return helps && node_after <= kPassOnRatio * mean ? thread_gain : 0;
  }
  if (node_after > kNodeMargin * model.Busy(from)) return 0;
  if (thread_after > std::max(thread, kThreadRatio * mean)) return 0;
  const double from_after = model.Busy(from) - cpu / model.Threads(from);
  const double node_gain = cpu * (model.Busy(from) + from_after - model.Busy(to) - node_after) / 2;
  return node_gain + std::max(thread_gain, 0.0);
}

std::optional<LoadPlan::Move> LoadPlan::BestLead(size_t from, Relief relief, double worth) const {
  const LoadModel& model = *model_;
  // Clients and tools take a node without slots for one that is joining or leaving.
  if (model.led_count(from) <= 1) return std::nullopt;
  const double source_cpu =
      relief == Relief::kNode ? model.Busy(from) * model.Threads(from) : model.BusiestThread(from);
  Move best;
  double movable_cpu = 0;
  for (const size_t partition : model.held(from)) {
    const double cpu = model.load(partition).cpu;
    if (model.leader(partition) != from || cpu < kLeadWorth * source_cpu) continue;
    if (pinned_[partition] == Pinned::kAll) continue;
    bool is_movable = false;
    for (const size_t to : model.owners(partition).subspan(1)) {
      const double gain = LeadGain(partition, to, relief);
      is_movable |= gain > 0;
      if (gain > best.gain) best = {partition, to, gain};
    }
    if (is_movable) movable_cpu += cpu;
  }
  if (best.gain <= 0 || movable_cpu < worth * source_cpu) return std::nullopt;
  return best;
}

std::optional<LoadPlan::Move> LoadPlan::ShedLead(size_t from, Relief relief, double worth) {
  if (leads_.size() >= LeadsMax(*model_)) return std::nullopt;
  const std::optional<Move> move = BestLead(from, relief, worth);
  if (move.has_value()) MoveLead(move->partition, move->to);
  return move;
}

void LoadPlan::MoveLead(size_t partition, size_t to) {
  model_->MoveLead(partition, to);
  pinned_[partition] = Pinned::kAll;
  leads_.push_back(partition);
}

void LoadPlan::RelieveNodes(std::vector<size_t> sources) {
  std::vector<bool> has_shed(model_->node_count());
  while (!sources.empty()) {
    const size_t from = std::ranges::max(sources, {}, [this](size_t i) { return model_->Busy(i); });
    if (model_->Busy(from) <= kNodeGoal * model_->mean_busy()) return;
    const auto move = ShedLead(from, Relief::kNode, has_shed[from] ? 0 : kRoundWorth);
    if (!move.has_value()) {
      std::erase(sources, from);
      continue;
    }
    has_shed[from] = true;
    const bool passes_on = model_->Busy(move->to) > kPassOnRatio * model_->mean_busy();
    if (passes_on && std::ranges::count(sources, move->to) == 0) sources.push_back(move->to);
  }
}

// The nodes take turns, because each has room for a lead only after it has given one away.
void LoadPlan::RelieveThreads(const std::vector<size_t>& sources) {
  for (bool goes_on = true; goes_on;) {
    goes_on = false;
    for (const size_t from : sources) {
      goes_on |= ShedLead(from, Relief::kThread, kRoundWorth).has_value();
    }
  }
}

void LoadPlan::MakeRoom(size_t source) {
  const double busy = model_->Busy(source);
  const double busy_max = (1 - kHotShare / 2) * busy;
  if (leads_.size() >= LeadsMax(*model_) || model_->led_count(source) <= 1) return;
  const LoadModel before = *model_;
  const LoadPlan planned = *this;
  const auto is_better = [&](size_t node) {
    return model_->Busy(node) <= std::max(before.Busy(node), busy_max);
  };
  for (const size_t partition : before.held(source)) {
    const bool is_hot = before.load(partition).cpu >= kHotShare * busy * before.Threads(source);
    if (before.leader(partition) != source || !is_hot || pinned_[partition] == Pinned::kAll)
      continue;
    for (const size_t to : before.owners(partition).subspan(1)) {
      if (!before.MayLead(partition, to)) continue;
      MoveLead(partition, to);
      RelieveNodes({to});
      bool helps = model_->Busy(source) <= busy_max;
      for (size_t node = 0; node < before.node_count(); ++node) helps &= is_better(node);
      if (helps) return;
      *model_ = before;
      *this = planned;
    }
  }
}

// --- Copies

bool LoadPlan::MayGive(size_t partition, size_t from, size_t to) const {
  const bool is_last_lead = model_->leader(partition) == from && model_->led_count(from) <= 1;
  return pinned_[partition] == Pinned::kNothing && !is_last_lead &&
         model_->MayReplace(partition, from, to);
}

bool LoadPlan::MaySwap(size_t from, size_t out, size_t to, size_t back) const {
  const uint64_t bytes = model_->load(out).bytes + model_->load(back).bytes;
  const auto has_budget = [&](const Spent& spent) {
    return spent.swaps == 0 || (spent.swaps < kSwapsMax && spent.bytes + bytes <= kSwapBytesMax);
  };
  // Until all moves of the round have ended, a node may still have what it gives away.
  const auto has_room = [&](size_t node, size_t partition) {
    const uint64_t more_bytes = model_->load(partition).bytes + spent_[node].bytes;
    return model_->Full(node, static_cast<double>(more_bytes)) <= kSwapFullMax;
  };
  // A node that is nearly full may still take a small partition for a large one.
  const bool shrinks = model_->load(back).bytes * 4 < model_->load(out).bytes;
  return has_budget(spent_[from]) && has_budget(spent_[to]) && has_room(to, out) &&
         (shrinks || has_room(from, back));
}

void LoadPlan::Swap(size_t from, size_t out, size_t to, size_t back) {
  model_->MoveCopy(out, from, to);
  model_->MoveCopy(back, to, from);
  for (const size_t partition : {out, back}) {
    pinned_[partition] = Pinned::kAll;
    copies_.push_back(partition);
  }
  for (const size_t node : {from, to}) {
    ++spent_[node].swaps;
    spent_[node].bytes += model_->load(out).bytes + model_->load(back).bytes;
  }
}

bool LoadPlan::SwapHotWith(size_t from, size_t to) {
  const LoadModel& model = *model_;
  const double cpu_min = kSwapWorth * model.Busy(from) * model.Threads(from);
  Move best;
  for (const size_t out : model.held(from)) {
    if (model.leader(out) != from || model.load(out).cpu < cpu_min || !MayGive(out, from, to))
      continue;
    const double gain = LeadGain(out, to, Relief::kNode);
    if (gain > best.gain) best = {out, to, gain};
  }
  if (best.gain <= 0) return false;
  const PartitionLoad& hot = model.load(best.partition);
  // The swap must not call for another one that balances memory.
  const auto stays_level = [&](size_t node, double more_bytes) {
    return more_bytes <= 0 ||
           model.Full(node, more_bytes) <= std::max(kFullMin, kFullGoal * model.mean_full());
  };
  const auto cost = [&](size_t partition) {
    return std::pair(model.leader(partition) == to, model.load(partition).cpu);
  };
  std::optional<size_t> coldest;
  for (const size_t back : model.held(to)) {
    if (coldest.has_value() && cost(back) >= cost(*coldest)) continue;
    if (model.leader(back) == to && model.load(back).cpu > hot.cpu / 2) continue;
    const double more_bytes =
        static_cast<double>(hot.bytes) - static_cast<double>(model.load(back).bytes);
    if (MayGive(back, to, from) && MaySwap(from, best.partition, to, back) &&
        stays_level(to, more_bytes) && stays_level(from, -more_bytes)) {
      coldest = back;
    }
  }
  if (coldest.has_value()) Swap(from, best.partition, to, *coldest);
  return coldest.has_value();
}

void LoadPlan::SwapHot(size_t source) {
  const double hottest = model_->HottestLead(source) / model_->Threads(source);
  while (model_->Busy(source) > kPassOnRatio * std::max(model_->mean_busy(), hottest)) {
    const auto targets =
        SwapTargets(model_->node_count(), [this](size_t i) { return model_->Busy(i); });
    if (std::ranges::none_of(targets, [&](size_t to) { return SwapHotWith(source, to); })) return;
  }
}

bool LoadPlan::SwapLargeWith(size_t from, size_t to) {
  const LoadModel& model = *model_;
  if (model.node(to).limit_bytes == 0) return false;
  const auto bytes_of = [&](size_t partition) {
    return static_cast<double>(model.load(partition).bytes);
  };
  std::optional<size_t> smallest;
  for (const size_t back : model.held(to)) {
    const bool is_smaller = !smallest.has_value() || bytes_of(back) < bytes_of(*smallest);
    if (is_smaller && MayGive(back, to, from)) smallest = back;
  }
  if (!smallest.has_value()) return false;
  const double full = model.Full(from);
  Move best;
  for (const size_t out : model.held(from)) {
    const double bytes = bytes_of(out) - bytes_of(*smallest);
    const double from_after = model.Full(from, -bytes);
    const double to_after = model.Full(to, bytes);
    if (full - from_after < kLargeSwapWorth * full || to_after > kNodeMargin * full) continue;
    const double gain = bytes * (full + from_after - model.Full(to) - to_after);
    if (gain > best.gain && MayGive(out, from, to) && MaySwap(from, out, to, *smallest))
      best = {out, to, gain};
  }
  if (best.gain > 0) Swap(from, best.partition, to, *smallest);
  return best.gain > 0;
}

void LoadPlan::SwapLarge(size_t source) {
  while (model_->Full(source) > kFullGoal * model_->mean_full()) {
    const auto targets =
        SwapTargets(model_->node_count(), [this](size_t i) { return model_->Full(i); });
    if (std::ranges::none_of(targets, [&](size_t to) { return SwapLargeWith(source, to); })) return;
  }
}

}  // namespace torc::cluster

#include "cluster/placement/load_model.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace torc::cluster {

LoadModel::LoadModel(const PlacementTable& table, std::vector<LoadedNode> nodes,
                     std::vector<PartitionLoad> partitions)
    : nodes_(std::move(nodes)),
      partitions_(std::move(partitions)),
      copies_(static_cast<size_t>(table.copies())),
      witnesses_(table.witnesses()),
      sums_(nodes_.size()) {
  TORC_CHECK(std::ssize(partitions_) == table.partition_count(), "each partition has a load");
  for (size_t i = 0; i < nodes_.size(); ++i) {
    sums_[i].cpu = nodes_[i].other_cpu;
    sums_[i].thread_cpu.assign(nodes_[i].threads, nodes_[i].other_cpu / Threads(i));
  }
  for (size_t partition = 0; partition < partitions_.size(); ++partition) {
    for (const NodeId id : table.owners(PartitionId(static_cast<uint16_t>(partition)))) {
      const size_t owner = IndexOf(id);
      TORC_CHECK(owner < nodes_.size(), "each owner is among the nodes");
      owners_.push_back(owner);
      sums_[owner].held.push_back(partition);
      sums_[owner].bytes += static_cast<double>(partitions_[partition].bytes);
    }
    Charge(partition, 1);
  }
  uint8_t priority = 0;
  for (const LoadedNode& node : nodes_) priority = std::max(priority, node.lead_priority);
  double threads = 0;
  double limit_bytes = 0;
  for (size_t i = 0; i < nodes_.size(); ++i) {
    if (nodes_[i].lead_priority == priority) {
      mean_busy_ += sums_[i].cpu;
      threads += Threads(i);
    }
    if (nodes_[i].limit_bytes != 0) mean_full_ += sums_[i].bytes;
    limit_bytes += static_cast<double>(nodes_[i].limit_bytes);
  }
  mean_busy_ /= std::max(threads, 1.0);
  mean_full_ /= std::max(limit_bytes, 1.0);
}

size_t LoadModel::IndexOf(NodeId id) const {
  const auto found = std::ranges::lower_bound(nodes_, id, {}, &LoadedNode::id);
  return found == nodes_.end() || found->id != id ? nodes_.size()
                                                  : static_cast<size_t>(found - nodes_.begin());
}

void LoadModel::Charge(size_t partition, int sign) {
  Sums& sums = sums_[leader(partition)];
  const double cpu = sign * partitions_[partition].cpu;
  sums.cpu += cpu;
  sums.thread_cpu[ThreadOf(leader(partition), partition)] += cpu;
  sums.led_count = sign > 0 ? sums.led_count + 1 : sums.led_count - 1;
}

double LoadModel::BusiestThread(size_t node) const {
  return std::ranges::max(sums_[node].thread_cpu);
}

double LoadModel::HottestLead(size_t node) const {
  double hottest = 0;
  for (const size_t partition : held(node)) {
    if (leader(partition) == node) hottest = std::max(hottest, partitions_[partition].cpu);
  }
  return hottest;
}

double LoadModel::ThreadBusy(size_t node, size_t partition) const {
  return sums_[node].thread_cpu[ThreadOf(node, partition)];
}

double LoadModel::Full(size_t node, double more_bytes) const {
  const uint64_t limit = nodes_[node].limit_bytes;
  return limit == 0 ? 0 : (sums_[node].bytes + more_bytes) / static_cast<double>(limit);
}

bool LoadModel::MayReplace(size_t partition, size_t from, size_t to) const {
  if (nodes_[from].lead_priority != nodes_[to].lead_priority) return false;
  const auto objects = [&](size_t member) {
    return member == to ||
           (nodes_[member].zone == nodes_[to].zone && nodes_[from].zone != nodes_[to].zone);
  };
  const size_t witness = witnesses_.empty() ? nodes_.size() : IndexOf(witnesses_[partition]);
  if (witness < nodes_.size() && objects(witness)) return false;
  return std::ranges::none_of(owners(partition), objects);
}

void LoadModel::MoveLead(size_t partition, size_t to) {
  const std::span<size_t> members = std::span(owners_).subspan(partition * copies_, copies_);
  const auto next = std::ranges::find(members, to);
  TORC_CHECK(next != members.end(), "only an owner leads");
  Charge(partition, -1);
  std::rotate(members.begin(), next, next + 1);
  Charge(partition, 1);
}

void LoadModel::MoveCopy(size_t partition, size_t from, size_t to) {
  Charge(partition, -1);
  std::ranges::replace(std::span(owners_).subspan(partition * copies_, copies_), from, to);
  Charge(partition, 1);
  const auto bytes = static_cast<double>(partitions_[partition].bytes);
  std::erase(sums_[from].held, partition);
  sums_[from].bytes -= bytes;
  sums_[to].held.push_back(partition);
  sums_[to].bytes += bytes;
}

PlacementTable LoadModel::Table() const {
  std::vector<NodeId> ids;
  ids.reserve(owners_.size());
  for (const size_t owner : owners_) ids.push_back(nodes_[owner].id);
  PlacementTable table(static_cast<int>(partitions_.size()), static_cast<int>(copies_),
                       std::move(ids));
  table.set_witnesses(witnesses_);
  return table;
}

}  // namespace torc::cluster

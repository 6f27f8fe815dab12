#include "node/shared_eviction.h"

#include <vector>

namespace torc::cluster {

std::map<NodeId, uint64_t> ShareOutEviction(const std::map<NodeId, Holding>& holdings,
                                            uint64_t bytes) {
  const auto above = [](const Holding& holding, uint64_t level) {
    return holding.bytes - std::min(holding.bytes, level * holding.partition_count);
  };
  // The highest level that frees enough, bit by bit; no partition has 2^48 bytes.
  uint64_t level = 0;
  for (uint64_t bit = uint64_t{1} << 47; bit > 0; bit >>= 1) {
    uint64_t freed = 0;
    for (const auto& [primary, holding] : holdings) freed += above(holding, level | bit);
    if (freed >= bytes) level |= bit;
  }
  std::map<NodeId, uint64_t> shares;
  for (const auto& [primary, holding] : holdings) {
    if (above(holding, level) > 0) shares[primary] = above(holding, level);
  }
  return shares;
}

void SharedEviction::Step() {
  constexpr size_t kStepBytes = size_t{32} << 10;
  const size_t before = served_->data_bytes();
  eviction_->Shed(std::min(owed_bytes_, kStepBytes));
  const size_t gone = before - served_->data_bytes();
  owed_bytes_ = gone == 0 ? 0 : owed_bytes_ - std::min(owed_bytes_, gone);
}

void SharedEviction::Weigh(size_t shard_count, MonoUs now) {
  constexpr int64_t kWeighUs = 50'000;
  if (now < weigh_at_) return;
  weigh_at_ = now + kWeighUs;
  const std::vector<DbIndex> served = served_->NonEmptyDatabases();
  const std::vector<DbIndex> copied = copies_->NonEmptyDatabases();
  for (size_t i = served_->shard_index(); i < board_->partition_bytes.size(); i += shard_count) {
    const PartitionId partition(static_cast<uint16_t>(i));
    size_t bytes = 0;
    for (const DbIndex db : served) bytes += served_->TableOf(db, partition)->data_bytes();
    for (const DbIndex db : copied) bytes += copies_->TableOf(db, partition)->data_bytes();
    board_->partition_bytes[i].store(bytes, std::memory_order_relaxed);
  }
}

}  // namespace torc::cluster

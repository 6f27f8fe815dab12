#include "node/memory/shared_eviction.h"

#include <algorithm>
#include <utility>

#include "node/shard/shard_available.h"

namespace torc::cluster {
namespace {

uint64_t BytesAbove(const Holding& holding, uint64_t level) {
  return holding.bytes - std::min(holding.bytes, level * holding.partition_count);
}

// Returns the highest cap on partition size that frees `bytes`, found bit by bit. No partition
// reaches 2^48 bytes.
uint64_t LevelThatFrees(std::span<const Holding> holdings, uint64_t bytes) {
  uint64_t level = 0;
  for (uint64_t bit = uint64_t{1} << 47; bit > 0; bit >>= 1) {
    uint64_t freed = 0;
    for (const Holding& holding : holdings) freed += BytesAbove(holding, level | bit);
    if (freed >= bytes) level |= bit;
  }
  return level;
}

}  // namespace

std::vector<int64_t> ShareOutRoom(std::span<const Holding> holdings, int64_t room_bytes) {
  const uint64_t level =
      LevelThatFrees(holdings, static_cast<uint64_t>(std::max<int64_t>(-room_bytes, 1)));
  int64_t partition_count = 0;
  for (const Holding& holding : holdings) {
    partition_count += static_cast<int64_t>(holding.partition_count);
  }
  std::vector<int64_t> shares;
  shares.reserve(holdings.size());
  for (const Holding& holding : holdings) {
    const auto count = static_cast<int64_t>(holding.partition_count);
    const int64_t below = static_cast<int64_t>(level) * count - static_cast<int64_t>(holding.bytes);
    // Allow growth only halfway to the level: the sizes are some milliseconds old.
    if (room_bytes < 0) {
      shares.push_back(below < 0 ? below : below / 2);
    } else {
      const int64_t own = room_bytes * count / std::max<int64_t>(partition_count, 1);
      shares.push_back(own + std::max<int64_t>(below, 0) / 2);
    }
  }
  return shares;
}

void SharedEviction::Allow(NodeId node, int64_t room_bytes, MonoUs now) {
  constexpr int64_t kLapseUs = 500'000;
  // That node cannot have seen the evictions that are not committed, and asks for them again.
  const MemoryBudget& budget = eviction_->budget();
  if (budget.leaving_bytes() > static_cast<int64_t>(budget.limit_bytes() / 32))
    room_bytes = std::max<int64_t>(room_bytes, 0);
  limits_.Set(node, static_cast<int64_t>(eviction_->RationedBytes()) + room_bytes, now + kLapseUs);
  PassOnLimit();
}

void SharedEviction::NoteServed(int64_t bytes) {
  limits_.RaiseAll(bytes);
  PassOnLimit();
}

void SharedEviction::PassOnLimit() {
  const bool rations = shared_state_->rations_keys.load(std::memory_order_relaxed);
  eviction_->Ration(
      {.key_bytes_max = static_cast<size_t>(limits_.LowestBytes()), .replaces_budget = rations});
}

bool SharedEviction::Step(MonoUs now) {
  limits_.DropLapsed(now);
  PassOnLimit();
  return eviction_->MeetRation() == Eviction::Outcome::kBehind;
}

void SharedEviction::Weigh(const Dataset& dataset, MonoUs now) {
  constexpr int64_t kWeighUs = 50'000;
  const size_t strong = served_->usage().data_bytes() + copies_->usage().data_bytes();
  const size_t all = strong + available_->ResidentBytes();
  if (all != published_bytes_)
    shared_state_->data_bytes += all - std::exchange(published_bytes_, all);
  const size_t change = std::max(all, weighed_bytes_) - std::min(all, weighed_bytes_);
  if (now < weigh_at_ && change < std::max<size_t>(all / 128, size_t{256} << 10)) return;
  weigh_at_ = now + kWeighUs;
  weighed_bytes_ = all;
  if (const int64_t jump = available_->Recount(); jump != 0) NoteServed(jump);
  const std::vector<DbIndex> served = served_->NonEmptyDatabases();
  const std::vector<DbIndex> copied = copies_->NonEmptyDatabases();
  size_t garbage = strong;
  for (size_t i = 0; i < shared_state_->partition_bytes.size(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    if (&dataset.Owner(partition) != served_) continue;
    size_t bytes = 0;
    size_t weight = 0;
    const auto add = [&](const PartitionTable& table) {
      bytes += table.data_bytes();
      weight += eviction_->pool_limits().WeightOf(table);
    };
    for (const DbIndex db : served) add(*served_->TableOf(db, partition));
    for (const DbIndex db : copied) add(*copies_->TableOf(db, partition));
    const size_t available_bytes = available_->EvictableBytesOf(partition);
    shared_state_->partition_weights[i].store(weight + available_bytes, std::memory_order_relaxed);
    shared_state_->partition_bytes[i].store(bytes + available_bytes, std::memory_order_relaxed);
    garbage -= std::min(garbage, bytes);
  }
  const auto frees = [this](const Keyspace* keyspace) {
    return keyspace->graveyard().has_garbage() ||
           (keyspace->graveyard().keeps_for_snapshot() && shared_state_->may_cancel_checkpoint);
  };
  if (!frees(served_) && !frees(copies_)) garbage = 0;
  shared_state_->garbage_bytes += garbage - std::exchange(garbage_bytes_, garbage);
}

}  // namespace torc::cluster

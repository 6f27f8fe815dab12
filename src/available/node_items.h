#pragma once

// NodeItems: the slots of a node's available keys, and which shard holds each. A shard works on its own
// through an ItemTable, without a lock. Of the others it reads nothing but the digests, so that the
// node can show one Merkle tree to peers with any number of shards.

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "available/ids.h"
#include "available/item_packer.h"
#include "available/layout.h"
#include "available/packed_map.h"

namespace torc::available {

struct SlotItems {
  static constexpr size_t kLeavesMax = 1024;
  struct Leaf {
    uint64_t digest = 0;
    // For each item the address of its block, and above it the low 16 bits of its name's hash.
    std::vector<uint64_t> places{};
  };

  PackedMap items;
  std::unique_ptr<std::array<Leaf, kLeavesMax>> leaves;  // null: it has been small so far
  std::atomic<uint64_t> digest = 0;
  size_t size_bytes = 0;
  bool has_only_strings = true;  // since it was last empty
};

struct NodeItems {
  struct alignas(64) Partition {
    // Dots have to differ only within an item, so the count of writes moves with the partition.
    Dot last_write;
    uint64_t last_batch = 0;  // of its holder, that has changed it
  };

  explicit NodeItems(size_t partition_count) : holders(partition_count) {}
  // Before the first table. A node without available keys saves the memory.
  void Allocate() {
    slots = std::vector<SlotItems>(kSlotCount);
    partitions.assign(holders.size(), {});
    writers = WriterNumbers(ItemPacker::kNumberedWritersMax);
  }

  int partition_count() const { return static_cast<int>(holders.size()); }
  size_t IndexOf(Slot slot) const { return PartitionOf(slot, partition_count()).value(); }
  size_t HolderOf(Slot slot) const { return holders[IndexOf(slot)]; }
  // While no shard works.
  void Assign(PartitionId partition, size_t shard) {
    holders[partition.value()] = static_cast<uint8_t>(shard);
    ++assignments;
  }

  size_t shard_count = 1;
  std::vector<std::atomic<uint8_t>> holders;  // by partition
  std::atomic<uint64_t> assignments = 0;
  std::vector<SlotItems> slots;
  std::vector<Partition> partitions;
  WriterNumbers writers;
  std::atomic<size_t> hint_bytes = 0;
};

}  // namespace torc::available

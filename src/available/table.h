#pragma once

// Table: all items that a shard holds, by slot, and what it takes to compare them with another node's.
//
// Each slot has a digest: the XOR of its items' hashes, kept up to date with every change. Two nodes
// compare the digests of all slots in three steps (repair.h), and then those of a slot's leaves. A
// small slot computes them when they are asked for: 1024 leaves kept for each slot would take 128 MB
// at every node. A large one, as with a hash tag or a large set, keeps them, so that nothing here has
// to look at all of its items.

#include <absl/functional/function_ref.h>

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "available/item_name.h"
#include "available/item_packer.h"
#include "available/node_items.h"
#include "available/packed_map.h"
#include "base/ids.h"
#include "base/key_slot.h"

namespace torc::available {

// Where clients read what the items amount to. So that no long value is in memory twice, the table
// *lends* it: it keeps the version without its bytes.
class ValueStore {
 public:
  virtual ~ValueStore() = default;
  // Whether it will keep these bytes as they are until the item changes, or the table takes them back.
  virtual bool Borrows(const NameParts& name, std::string_view value) const = 0;
  // Nothing if it has lost them. The item then counts as never received.
  virtual std::optional<std::string> Borrowed(const NameParts& name) const = 0;
  // As ItemTable::Prefetch.
  virtual void Prefetch(std::span<const std::string_view> names) const = 0;
  // The item is empty if it was dropped. It may read the table and call TakeBack, but change no item.
  virtual void OnChanged(const NameParts& name, const Item& item) = 0;
};

class ItemTable {
 public:
  using Entry = TableEntry;
  // Returns whether the walk goes on. It must not change the table.
  using Visit = absl::FunctionRef<bool(const Entry&)>;
  // Returns whether it has changed the item, whose value it must not read: that may be lent. If that
  // turns out to be lost, it is called again with an empty item.
  using Edit = absl::FunctionRef<bool(Item&)>;
  // Where a walk goes on.
  struct Cursor {
    int slot = 0;
    std::string name{};
  };
  static constexpr size_t kLeavesMax = SlotItems::kLeavesMax;

  // `items` must outlive it. Names and slots below must be held here, unless a comment says otherwise.
  ItemTable(NodeItems* items, size_t shard) : items_(*items), shard_(shard) {}
  size_t shard() const { return shard_; }
  size_t shard_count() const { return items_.shard_count; }
  bool Holds(Slot slot) const { return items_.HolderOf(slot) == shard_; }
  // Copies no item.
  void HandOver(PartitionId partition, ItemTable* to);
  // Before there are items. It must outlive the table's last use.
  void set_values(ValueStore* values) { values_ = values; }

  std::optional<Entry> Look(std::string_view name) const;
  // Nothing if the store has lost its value.
  std::optional<Item> Whole(const Entry& entry) const;
  // Both at once.
  std::optional<Item> Find(std::string_view name) const;
  // Brings up to kPrefetchedMax items towards the cache, so that their misses overlap.
  static constexpr size_t kPrefetchedMax = 16;
  void Prefetch(std::span<const std::string_view> names) const;
  void PrefetchValues(std::span<const std::string_view> names) const {
    if (values_ != nullptr) values_->Prefetch(names);
  }
  // Returns the whole item, which lives until the next change; null if `edit` has left it as it was.
  // One that is not there begins empty. `slot` is the name's.
  const Item* Change(Slot slot, std::string_view name, MonoUs now, Edit edit);
  // The bytes of the item that was changed last.
  std::string_view encoded() const { return encoded_.view(); }
  void Erase(std::string_view name);
  // Keeps the key's lent values of that kind itself again.
  void TakeBack(KeyName key, Kind kind);

  // In the order of their names. This and Walk pass over the slots of other shards.
  void ForEach(Slot slot, Visit visit) const;
  // The key, which must fit a name: its items of that kind and of those behind it.
  void ForEachOf(KeyName key, Kind first, Visit visit) const {
    ForEachOfFrom(NamePrefix(key, first), visit);
  }
  // Those of its key from this name on.
  void ForEachOfFrom(std::string_view name, Visit visit) const;
  // The next items, up to `count_max` and of one slot. Moves the cursor behind them; at the end its
  // slot is kSlotCount.
  // With `quiet_at` it may pass over those that have a value then, and are no deadline.
  std::vector<Entry> Walk(Cursor* cursor, size_t count_max,
                          std::optional<UnixMs> quiet_at = {}) const;

  // A slot has `leaf_count` leaves, a power of two; an item's is the beginning of its name's hash.
  static uint16_t LeafOf(uint64_t name_hash, size_t leaf_count);
  std::vector<uint64_t> LeafDigests(Slot slot, size_t leaf_count) const;
  // `leaves` are sorted.
  void ForEachInLeaves(Slot slot, size_t leaf_count, std::span<const uint16_t> leaves,
                       Visit visit) const;
  // Those whose names have one of the hashes.
  std::vector<Entry> FindAll(Slot slot, std::span<const uint64_t> name_hashes) const;

  // These two take any slot.
  uint64_t DigestOf(Slot slot) const {
    return slots_[slot.value()].digest.load(std::memory_order_relaxed);
  }
  size_t CountOf(Slot slot) const { return Holds(slot) ? slots_[slot.value()].items.size() : 0; }
  bool HasOnlyStrings(Slot slot) const { return slots_[slot.value()].has_only_strings; }
  size_t item_count() const { return item_count_; }
  // What the items take in a log. That is about their memory, the store's included.
  size_t BytesOf(Slot slot) const { return slots_[slot.value()].size_bytes; }
  size_t size_bytes() const { return size_bytes_; }

  static uint64_t HashOfName(std::string_view name);
  static Slot SlotOf(std::string_view name);

 private:
  // `wanted` gets a name's hash.
  using Wanted = absl::FunctionRef<bool(uint64_t)>;
  // Returns a PackedMap::Visit that unpacks the wanted records for `visit`.
  auto Unpacking(Wanted wanted, Visit visit, Entry* scratch) const;
  // Returns false if `visit` has.
  bool ForEachAt(std::vector<uint64_t> places, Wanted wanted, Visit visit) const;
  void Put(SlotItems* of_slot, const PackedMap::Place& place, std::string_view name,
           const Entry& entry);
  // Adds the entry to the digests and sizes, or with a sign of -1 takes it out.
  void Count(SlotItems* of_slot, std::string_view name, const Entry& entry, int sign);
  void MakeLeaves(SlotItems* of_slot);

  NodeItems& items_;
  const size_t shard_;
  std::span<SlotItems> slots_{items_.slots};
  ValueStore* values_ = nullptr;
  ItemPacker packer_{&items_.writers};
  size_t item_count_ = 0;
  size_t size_bytes_ = 0;
  Entry changed_;
  Buffer encoded_;
};

}  // namespace torc::available

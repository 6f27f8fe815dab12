#pragma once

// Table: all items that a node holds, by slot, and what it takes to compare them with another node's.
//
// Each slot has a digest: the XOR of its items' hashes, kept up to date with every change. Two nodes
// compare the digests of all slots in three steps (repair.h), and then those of a slot's leaves. A
// small slot computes them when they are asked for, from the hashes that its items carry: 1024 leaves
// kept for each slot would take 128 MB at every node. A large one, as with a hash tag or a large set,
// keeps them, so that nothing here has to look at all of its items.

#include <absl/container/flat_hash_map.h>

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "available/item.h"
#include "available/item_name.h"
#include "base/ids.h"
#include "base/key_slot.h"

namespace torc::available {

class ItemTable {
 public:
  struct Entry {
    Item item{};
    uint64_t name_hash = 0;
    uint64_t digest = 0;      // of name and item
    MonoUs changed{};         // here; not part of the item
    uint32_t size_bytes = 0;  // about what it takes in memory
    // False: no item of its key comes behind it, so that a look at the next, two misses away, is saved.
    bool may_be_followed = false;
  };
  using Items = std::map<std::string, Entry, std::less<>>;
  using Named = Items::value_type;
  // Where a walk goes on.
  struct Cursor {
    int slot = 0;
    std::string name{};
  };
  static constexpr size_t kLeavesMax = 1024;
  static constexpr size_t kPrefetchedMax = 32;

  ItemTable() : slots_(kSlotCount) {}

  // Brings the items of up to kPrefetchedMax names towards the cache. Each is several misses away, one
  // behind the other; here those of all names overlap.
  void Prefetch(std::span<const std::string_view> names) const;
  // Null: there is no such item.
  const Item* Find(std::string_view name) const;
  // Lets `edit` change the item, which returns whether it has; null if not. One that is not there
  // begins empty, and is kept if it was changed. `slot` is the name's.
  template <typename Edit>
  const Item* Change(Slot slot, std::string_view name, MonoUs now, const Edit& edit) {
    const auto at = Open(slot, name);
    if (edit(at->second.item)) return NoteChanged(slot, at, now);
    if (at->second.size_bytes == 0) slots_[slot.value()].items->erase(at);
    return nullptr;
  }
  // The bytes of the item that was changed last.
  std::string_view encoded() const { return encoded_; }
  void Erase(std::string_view name);

  const Items& items(Slot slot) const;
  // The key's first item among those of its slot, or where that would be.
  Items::const_iterator First(Slot slot, KeyName key) const;
  // Calls `visit(name, entry)` for the key's items, until it returns false.
  template <typename Visit>
  void ForEachOf(KeyName key, const Visit& visit) const {
    const Slot slot = KeySlot(key.text);
    const auto end = items(slot).end();
    for (auto at = First(slot, key); at != end && IsOfKey(at->first, key); ++at) {
      if (!visit(at->first, at->second) || !at->second.may_be_followed) return;
    }
  }
  // The next items, up to `count_max` and of one slot. Moves the cursor behind them; at the end its
  // slot is kSlotCount. They live until one is erased.
  std::vector<const Named*> Walk(Cursor* cursor, size_t count_max) const;

  // A slot has `leaf_count` leaves, a power of two; an item's is the beginning of its name's hash.
  static uint16_t LeafOf(uint64_t name_hash, size_t leaf_count);
  std::vector<uint64_t> LeafDigests(Slot slot, size_t leaf_count) const;
  // Calls `visit` for the items of the leaves, which are sorted, until it returns false.
  void ForEachInLeaves(Slot slot, size_t leaf_count, std::span<const uint16_t> leaves,
                       const std::function<bool(const Named&)>& visit) const;
  // Those whose names have one of the hashes.
  std::vector<const Named*> FindAll(Slot slot, const std::vector<uint64_t>& name_hashes) const;

  uint64_t DigestOf(Slot slot) const { return slots_[slot.value()].digest; }
  size_t BytesOf(Slot slot) const { return slots_[slot.value()].size_bytes; }

  size_t item_count() const { return item_count_; }
  size_t size_bytes() const { return size_bytes_; }

  static uint64_t HashOfName(std::string_view name);
  static Slot SlotOf(std::string_view name);

 private:
  struct Leaf {
    uint64_t digest = 0;
    std::vector<const Named*> items{};
  };
  struct SlotItems {
    std::unique_ptr<Items> items{};                          // null: none
    std::unique_ptr<std::array<Leaf, kLeavesMax>> leaves{};  // null: it has been small so far
    // By their names' hashes: a way down the tree is a cache miss or two for each level. Of two with one
    // hash, only the first.
    absl::flat_hash_map<uint64_t, Items::iterator> index{};
    uint64_t digest = 0;
    size_t size_bytes = 0;
  };
  // Null if the index does not have it.
  const Items::iterator* Indexed(Slot slot, std::string_view name) const;
  // A new entry has no bytes.
  Items::iterator Open(Slot slot, std::string_view name);
  void Enter(SlotItems* of_slot, Items::iterator at);
  const Item* NoteChanged(Slot slot, Items::iterator at, MonoUs now);

  std::vector<SlotItems> slots_;
  size_t item_count_ = 0;
  size_t size_bytes_ = 0;
  std::string encoded_;  // used again
};

}  // namespace torc::available

#include "available/table.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>

#include "available/item_codec.h"
#include "base/hash.h"
#include "base/key_slot.h"
#include "base/prefetch.h"

namespace torc::available {
namespace {

constexpr uint64_t kNameSeed = 0x6e616d65;
// A slot with more keeps its leaves.
constexpr size_t kSmallSlotItems = 1024;

size_t MemoryOf(std::string_view name, const Item& item) {
  constexpr size_t kNodeBytes = 190;
  size_t bytes = kNodeBytes + name.size() + item.seen().dots().size() * sizeof(Dot) +
                 item.counter_entries().size() * sizeof(CounterEntry);
  for (const Version& version : item.versions()) bytes += sizeof(Version) + version.bytes.size();
  return bytes;
}

}  // namespace

uint64_t ItemTable::HashOfName(std::string_view name) {
  return HashBytes(name, kNameSeed);
}

Slot ItemTable::SlotOf(std::string_view name) {
  return KeySlot(PartsOf(name).key.text);
}

const ItemTable::Items& ItemTable::items(Slot slot) const {
  static const Items kNone;
  const SlotItems& of_slot = slots_[slot.value()];
  return of_slot.items == nullptr ? kNone : *of_slot.items;
}

const ItemTable::Items::iterator* ItemTable::Indexed(Slot slot, std::string_view name) const {
  const auto& index = slots_[slot.value()].index;
  const auto at = index.find(HashOfName(name));
  return at != index.end() && at->second->first == name ? &at->second : nullptr;
}

void ItemTable::Prefetch(std::span<const std::string_view> names) const {
  absl::InlinedVector<std::pair<const SlotItems*, uint64_t>, kPrefetchedMax> places;
  for (const std::string_view name : names) {
    const auto& [of_slot, hash] =
        places.emplace_back(&slots_[SlotOf(name).value()], HashOfName(name));
    of_slot->index.prefetch(hash);
  }
  absl::InlinedVector<const Named*, kPrefetchedMax> found;
  for (const auto& [of_slot, hash] : places) {
    const auto at = of_slot->index.find(hash);
    if (at != of_slot->index.end())
      PrefetchBytes(found.emplace_back(&*at->second), sizeof(Named) + 63);
  }
  const auto prefetch = [](const auto& range) {
    if (!range.empty()) PrefetchLine(range.data());
  };
  for (const Named* named : found) {
    const auto& [name, entry] = *named;
    prefetch(name);
    prefetch(entry.item.seen().dots());
    prefetch(entry.item.counter_entries());
    // A value that is replaced leaves its block to the next.
    if (entry.item.SiblingCount() == 1) PrefetchBytes(entry.item.versions()[0].bytes.data(), 128);
  }
}

const Item* ItemTable::Find(std::string_view name) const {
  const Slot slot = SlotOf(name);
  if (const auto* const indexed = Indexed(slot, name)) return &(*indexed)->second.item;
  const Items& all = items(slot);
  if (all.size() == slots_[slot.value()].index.size()) return nullptr;
  const auto at = all.find(name);
  return at == all.end() ? nullptr : &at->second.item;
}

ItemTable::Items::const_iterator ItemTable::First(Slot slot, KeyName key) const {
  const std::string name = NamePrefix(key, Kind::kString);
  const auto* const indexed = Indexed(slot, name);
  return indexed != nullptr ? *indexed : items(slot).lower_bound(name);
}

ItemTable::Items::iterator ItemTable::Open(Slot slot, std::string_view name) {
  if (const auto* const indexed = Indexed(slot, name)) return *indexed;
  std::unique_ptr<Items>& items = slots_[slot.value()].items;
  if (items == nullptr) items = std::make_unique<Items>();
  const auto at = items->lower_bound(name);
  return at != items->end() && at->first == name ? at : items->emplace_hint(at, name, Entry());
}

void ItemTable::Enter(SlotItems* of_slot, Items::iterator at) {
  auto& [name, entry] = *at;
  entry.name_hash = HashOfName(name);
  of_slot->index.try_emplace(entry.name_hash, at);
  ++item_count_;
  Items& all = *of_slot->items;
  const KeyName key = PartsOf(name).key;
  const auto next = std::next(at);
  entry.may_be_followed = next != all.end() && IsOfKey(next->first, key);
  if (at != all.begin()) {
    auto& [name_before, before] = *std::prev(at);
    before.may_be_followed = IsOfKey(name_before, key);
  }
  const auto add_to_leaf = [&](const Named& named) {
    Leaf& leaf = (*of_slot->leaves)[LeafOf(named.second.name_hash, kLeavesMax)];
    leaf.items.push_back(&named);
    leaf.digest ^= named.second.digest;
  };
  if (of_slot->leaves != nullptr) {
    add_to_leaf(*at);
  } else if (all.size() > kSmallSlotItems) {
    of_slot->leaves = std::make_unique<std::array<Leaf, kLeavesMax>>();
    std::ranges::for_each(all, add_to_leaf);
  }
}

const Item* ItemTable::NoteChanged(Slot slot, Items::iterator at, MonoUs now) {
  SlotItems& of_slot = slots_[slot.value()];
  auto& [name, entry] = *at;
  if (entry.size_bytes == 0) Enter(&of_slot, at);
  encoded_.clear();
  ByteWriter writer(&encoded_);
  EncodeItem(entry.item, &writer);
  const uint64_t digest = HashBytes(encoded_, entry.name_hash);
  of_slot.digest ^= entry.digest ^ digest;
  if (of_slot.leaves != nullptr) {
    (*of_slot.leaves)[LeafOf(entry.name_hash, kLeavesMax)].digest ^= entry.digest ^ digest;
  }
  entry.digest = digest;
  entry.changed = now;
  const size_t bytes = MemoryOf(name, entry.item);
  of_slot.size_bytes += bytes - entry.size_bytes;
  size_bytes_ += bytes - entry.size_bytes;
  entry.size_bytes = static_cast<uint32_t>(bytes);
  return &entry.item;
}

void ItemTable::Erase(std::string_view name) {
  SlotItems& of_slot = slots_[SlotOf(name).value()];
  if (of_slot.items == nullptr) return;
  const auto at = of_slot.items->find(name);
  if (at == of_slot.items->end()) return;
  of_slot.digest ^= at->second.digest;
  of_slot.size_bytes -= at->second.size_bytes;
  size_bytes_ -= at->second.size_bytes;
  --item_count_;
  if (of_slot.leaves != nullptr) {
    Leaf& leaf = (*of_slot.leaves)[LeafOf(at->second.name_hash, kLeavesMax)];
    leaf.digest ^= at->second.digest;
    std::erase(leaf.items, &*at);
  }
  if (Indexed(SlotOf(name), name) != nullptr) of_slot.index.erase(at->second.name_hash);
  of_slot.items->erase(at);
  if (of_slot.items->empty()) of_slot = {};
}

std::vector<const ItemTable::Named*> ItemTable::Walk(Cursor* cursor, size_t count_max) const {
  std::vector<const Named*> found;
  const Items& all = items(Slot(static_cast<uint16_t>(cursor->slot)));
  auto at = all.lower_bound(cursor->name);
  for (; at != all.end() && found.size() < count_max; ++at) found.push_back(&*at);
  *cursor = at == all.end() ? Cursor{cursor->slot + 1} : Cursor{cursor->slot, at->first};
  return found;
}

// --- Leaves

uint16_t ItemTable::LeafOf(uint64_t name_hash, size_t leaf_count) {
  if (leaf_count == 1) return 0;
  return static_cast<uint16_t>(name_hash >> (64 - std::countr_zero(leaf_count)));
}

std::vector<uint64_t> ItemTable::LeafDigests(Slot slot, size_t leaf_count) const {
  std::vector<uint64_t> digests(leaf_count);
  if (const auto& kept = slots_[slot.value()].leaves) {
    for (size_t i = 0; i < kLeavesMax; ++i)
      digests[i * leaf_count / kLeavesMax] ^= (*kept)[i].digest;
    return digests;
  }
  for (const auto& [name, entry] : items(slot)) {
    digests[LeafOf(entry.name_hash, leaf_count)] ^= entry.digest;
  }
  return digests;
}

void ItemTable::ForEachInLeaves(Slot slot, size_t leaf_count, std::span<const uint16_t> leaves,
                                const std::function<bool(const Named&)>& visit) const {
  const auto& kept = slots_[slot.value()].leaves;
  if (kept == nullptr) {
    for (const Named& named : items(slot)) {
      const uint16_t leaf = LeafOf(named.second.name_hash, leaf_count);
      if (std::ranges::binary_search(leaves, leaf) && !visit(named)) return;
    }
    return;
  }
  const size_t width = kLeavesMax / leaf_count;
  for (const uint16_t leaf : leaves) {
    for (const Leaf& part : std::span(*kept).subspan(leaf * width, width)) {
      for (const Named* named : part.items) {
        if (!visit(*named)) return;
      }
    }
  }
}

std::vector<const ItemTable::Named*> ItemTable::FindAll(
    Slot slot, const std::vector<uint64_t>& name_hashes) const {
  const auto& index = slots_[slot.value()].index;
  std::vector<const Named*> found;
  for (const uint64_t hash : name_hashes) {
    if (const auto at = index.find(hash); at != index.end()) found.push_back(&*at->second);
  }
  return found;
}

}  // namespace torc::available

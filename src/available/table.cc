#include "available/table.h"

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "available/item_codec.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/prefetch.h"

namespace torc::available {
namespace {

constexpr uint64_t kNameSeed = 0x6e616d65;
// A slot with more keeps its leaves.
constexpr size_t kSmallSlotItems = 1024;
constexpr int kAddressBits = 48;

uint64_t PlaceOf(uint64_t name_hash, const PackedMap::Block* block) {
  const auto address = std::bit_cast<uint64_t>(block);
  TORC_CHECK(address >> kAddressBits == 0, "an address has 48 bits");
  return name_hash << kAddressBits | address;
}

void AddPlace(uint64_t place, std::vector<uint64_t>* places) {
  if (places->size() == places->capacity()) places->reserve(places->size() * 9 / 8 + 2);
  places->push_back(place);
}

// A command changes the store before the table. So the table keeps what it may need then: a number,
// on which increments stand, and the value of an item that may refuse the write.
bool MayLend(const Item& item) {
  constexpr size_t kKeptBytesMax = 20;
  return item.SiblingCount() == 1 && item.versions()[0].bytes.size() > kKeptBytesMax &&
         !MayBeNumber(item.versions()[0].bytes) && item.live(kBeforeExpiry) &&
         item.WriterCount() < Item::kWritersGoal;
}

constexpr auto kAnyName = [](uint64_t /*name_hash*/) { return true; };

}  // namespace

uint64_t ItemTable::HashOfName(std::string_view name) {
  return HashBytes(name, kNameSeed);
}

Slot ItemTable::SlotOf(std::string_view name) {
  return KeySlot(PartsOf(name).key.text);
}

std::optional<ItemTable::Entry> ItemTable::Look(std::string_view name) const {
  const PackedMap::Place place = slots_[SlotOf(name).value()].items.Find(name);
  if (!place.is_found) return std::nullopt;
  Entry entry{.name = std::string(name), .name_hash = HashOfName(name)};
  packer_.Unpack(place.value, &entry);
  return entry;
}

std::optional<Item> ItemTable::Whole(const Entry& entry) const {
  Item item = entry.item;
  if (!entry.is_lent) return item;
  std::optional<std::string> bytes = values_->Borrowed(PartsOf(entry.name));
  if (!bytes) return std::nullopt;
  *item.BytesOf(item.versions()[0].dot) = *std::move(bytes);
  return item;
}

std::optional<Item> ItemTable::Find(std::string_view name) const {
  const std::optional<Entry> entry = Look(name);
  return entry ? Whole(*entry) : std::nullopt;
}

void ItemTable::Prefetch(std::span<const std::string_view> names) const {
  std::array<const SlotItems*, kPrefetchedMax> slots{};
  std::array<const PackedMap::Block*, kPrefetchedMax> blocks{};
  for (size_t i = 0; i < names.size(); ++i)
    PrefetchLine(slots[i] = &slots_[SlotOf(names[i]).value()]);
  for (size_t i = 0; i < names.size(); ++i) slots[i]->items.PrefetchFirst();
  for (size_t i = 0; i < names.size(); ++i) {
    PrefetchLine(blocks[i] = slots[i]->items.BlockFor(names[i]));
    if (slots[i]->leaves != nullptr)
      PrefetchLine(&(*slots[i]->leaves)[LeafOf(HashOfName(names[i]), kLeavesMax)]);
  }
  for (const PackedMap::Block* block : blocks) {
    if (block != nullptr) PackedMap::Prefetch(*block);
  }
}

// --- Changes

void ItemTable::Count(SlotItems* of_slot, std::string_view name, const Entry& entry, int sign) {
  constexpr auto kRelaxed = std::memory_order_relaxed;
  of_slot->digest.store(of_slot->digest.load(kRelaxed) ^ entry.digest, kRelaxed);
  if (of_slot->leaves != nullptr)
    (*of_slot->leaves)[LeafOf(entry.name_hash, kLeavesMax)].digest ^= entry.digest;
  const size_t bytes = (name.size() + entry.encoded_bytes) * static_cast<size_t>(sign);
  of_slot->size_bytes += bytes;
  size_bytes_ += bytes;
  item_count_ += static_cast<size_t>(sign);
}

void ItemTable::Put(SlotItems* of_slot, const PackedMap::Place& place, std::string_view name,
                    const Entry& entry) {
  const auto on_moved = [of_slot](std::string_view moved, const PackedMap::Block* from,
                                  const PackedMap::Block* to) {
    if (of_slot->leaves == nullptr) return;
    const uint64_t hash = HashOfName(moved);
    std::vector<uint64_t>& places = (*of_slot->leaves)[LeafOf(hash, kLeavesMax)].places;
    if (from == nullptr) return AddPlace(PlaceOf(hash, to), &places);
    *std::find(places.rbegin(), places.rend(), PlaceOf(hash, from)) = PlaceOf(hash, to);
  };
  of_slot->items.Put(place, name, packer_.Pack(entry), on_moved);
  if (of_slot->leaves == nullptr && of_slot->items.size() > kSmallSlotItems) MakeLeaves(of_slot);
}

void ItemTable::MakeLeaves(SlotItems* of_slot) {
  of_slot->leaves = std::make_unique<std::array<SlotItems::Leaf, kLeavesMax>>();
  Entry entry;
  of_slot->items.ForEachFrom(
      {}, 0, [&](std::string_view name, std::string_view value, const PackedMap::Block& block) {
        entry.name_hash = HashOfName(name);
        packer_.Unpack(value, &entry);
        SlotItems::Leaf& leaf = (*of_slot->leaves)[LeafOf(entry.name_hash, kLeavesMax)];
        leaf.digest ^= entry.digest;
        AddPlace(PlaceOf(entry.name_hash, &block), &leaf.places);
        return true;
      });
}

const Item* ItemTable::Change(Slot slot, std::string_view name, MonoUs now, Edit edit) {
  TORC_DCHECK(Holds(slot), "a shard changes only its own items");
  SlotItems& of_slot = slots_[slot.value()];
  const PackedMap::Place place = of_slot.items.Find(name);
  Item& item = changed_.item;
  changed_.name_hash = HashOfName(name);
  std::optional<Dot> lent;
  if (place.is_found) {
    packer_.Unpack(place.value, &changed_);
    if (changed_.is_lent) lent = item.versions()[0].dot;
  } else {
    static const Item empty;  // g++ 12 takes a moved one for uninitialised
    item = empty;
  }
  if (!edit(item)) return nullptr;
  const NameParts parts = PartsOf(name);
  of_slot.has_only_strings &= parts.kind == Kind::kString;
  if (std::string* const bytes = lent ? item.BytesOf(*lent) : nullptr) {
    std::optional<std::string> borrowed = values_->Borrowed(parts);
    if (!borrowed) {
      Erase(name);
      return Change(slot, name, now, edit);
    }
    *bytes = *std::move(borrowed);
  }
  if (place.is_found) Count(&of_slot, name, changed_, -1);
  encoded_.Clear();
  EncodeItem(item, &encoded_);
  changed_.digest = HashBytes(encoded_.view(), changed_.name_hash);
  changed_.encoded_bytes = encoded_.size();
  changed_.changed = now;
  changed_.is_lent =
      values_ != nullptr && MayLend(item) && values_->Borrows(parts, item.versions()[0].bytes);
  Count(&of_slot, name, changed_, 1);
  std::string value;
  std::string* const left_out = changed_.is_lent ? item.BytesOf(item.versions()[0].dot) : &value;
  value.swap(*left_out);
  Put(&of_slot, place, name, changed_);
  value.swap(*left_out);
  if (values_ != nullptr) values_->OnChanged(parts, item);
  return &item;
}

void ItemTable::Erase(std::string_view name) {
  SlotItems& of_slot = slots_[SlotOf(name).value()];
  const PackedMap::Place place = of_slot.items.Find(name);
  if (!place.is_found) return;
  Entry entry{.name_hash = HashOfName(name)};
  packer_.Unpack(place.value, &entry);
  Count(&of_slot, name, entry, -1);
  if (of_slot.leaves != nullptr) {
    std::vector<uint64_t>& places = (*of_slot.leaves)[LeafOf(entry.name_hash, kLeavesMax)].places;
    *std::ranges::find(places, PlaceOf(entry.name_hash, place.block->block.get())) = places.back();
    places.pop_back();
    if (places.size() < places.capacity() / 4) places.shrink_to_fit();
  }
  of_slot.items.Erase(place, name);
  if (of_slot.items.size() == 0) {
    of_slot.leaves.reset();
    of_slot.has_only_strings = true;
  }
  if (values_ != nullptr && entry.item.live(kBeforeExpiry)) values_->OnChanged(PartsOf(name), {});
}

void ItemTable::TakeBack(KeyName key, Kind kind) {
  std::vector<Entry> lent;
  ForEachOf(key, kind, [&](const Entry& entry) {
    if (PartsOf(entry.name).kind != kind) return false;
    if (entry.is_lent) lent.push_back(entry);
    return true;
  });
  SlotItems& of_slot = slots_[KeySlot(key.text).value()];
  for (; !lent.empty(); lent.pop_back()) {
    Entry& entry = lent.back();
    std::optional<Item> whole = Whole(entry);
    if (!whole) continue;
    entry.item = *std::move(whole);
    entry.is_lent = false;
    Put(&of_slot, of_slot.items.Find(entry.name), entry.name, entry);
  }
}

void ItemTable::HandOver(PartitionId partition, ItemTable* to) {
  const SlotRun run = SlotsOf(partition, items_.partition_count());
  for (int slot = run.first; slot < run.end; ++slot) {
    const SlotItems& moved = slots_[static_cast<size_t>(slot)];
    item_count_ -= moved.items.size();
    size_bytes_ -= moved.size_bytes;
    to->item_count_ += moved.items.size();
    to->size_bytes_ += moved.size_bytes;
  }
  items_.Assign(partition, to->shard_);
}

// --- Walks

auto ItemTable::Unpacking(Wanted wanted, Visit visit, Entry* scratch) const {
  return [=, this](std::string_view name, std::string_view value, const PackedMap::Block&) {
    scratch->name_hash = HashOfName(name);
    if (!wanted(scratch->name_hash)) return true;
    scratch->name = name;
    packer_.Unpack(value, scratch);
    return visit(*scratch);
  };
}

void ItemTable::ForEach(Slot slot, Visit visit) const {
  if (CountOf(slot) == 0) return;
  Entry entry;
  slots_[slot.value()].items.ForEachFrom({}, 0, Unpacking(kAnyName, visit, &entry));
}

void ItemTable::ForEachOfFrom(std::string_view name, Visit visit) const {
  const KeyName key = PartsOf(name).key;
  Entry entry;
  slots_[KeySlot(key.text).value()].items.ForEachFrom(name, kNameFixedBytes - 1 + key.text.size(),
                                                      Unpacking(kAnyName, visit, &entry));
}

std::vector<ItemTable::Entry> ItemTable::Walk(Cursor* cursor, size_t count_max,
                                              std::optional<UnixMs> quiet_at) const {
  const Slot slot(static_cast<uint16_t>(cursor->slot++));
  const PackedMap& items = slots_[slot.value()].items;
  const std::string first = std::exchange(cursor->name, {});
  std::vector<Entry> found;
  if (CountOf(slot) == 0) return found;
  items.ForEachFrom(first, 0,
                    [&](std::string_view name, std::string_view value, const PackedMap::Block&) {
                      if (count_max-- == 0) {
                        *cursor = {cursor->slot - 1, std::string(name)};
                        return false;
                      }
                      if (quiet_at && ItemPacker::IsPlainlyLive(value, *quiet_at) &&
                          PartsOf(name).kind != Kind::kDeadline)
                        return true;
                      found.push_back({.name = std::string(name), .name_hash = HashOfName(name)});
                      packer_.Unpack(value, &found.back());
                      return true;
                    });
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
  ForEach(slot, [&](const Entry& entry) {
    digests[LeafOf(entry.name_hash, leaf_count)] ^= entry.digest;
    return true;
  });
  return digests;
}

bool ItemTable::ForEachAt(std::vector<uint64_t> places, Wanted wanted, Visit visit) const {
  for (uint64_t& place : places) place %= uint64_t{1} << kAddressBits;
  std::ranges::sort(places);
  places.erase(std::unique(places.begin(), places.end()), places.end());
  std::vector<Entry> found;
  Entry entry;
  const auto take = [&](const Entry&) {
    found.push_back(std::move(entry));
    return true;
  };
  for (const uint64_t place : places) {
    PackedMap::ForEachIn(*std::bit_cast<const PackedMap::Block*>(place),
                         Unpacking(wanted, take, &entry));
  }
  // Addresses differ from run to run, and a simulation must not.
  std::vector<const Entry*> ordered(found.size());
  std::ranges::transform(found, ordered.begin(), [](const Entry& each) { return &each; });
  std::ranges::sort(ordered, {}, &Entry::name_hash);
  return std::ranges::all_of(ordered, [&](const Entry* each) { return visit(*each); });
}

void ItemTable::ForEachInLeaves(Slot slot, size_t leaf_count, std::span<const uint16_t> leaves,
                                Visit visit) const {
  // The items of a leaf lie all over the slot: so many are looked for at once.
  constexpr size_t kPlacesGoal = 4096;
  const SlotItems& of_slot = slots_[slot.value()];
  std::array<bool, kLeavesMax> is_chosen{};
  const auto wanted = [&](uint64_t name_hash) { return is_chosen[LeafOf(name_hash, kLeavesMax)]; };
  const size_t width = kLeavesMax / leaf_count;
  if (of_slot.leaves == nullptr) {
    for (const uint16_t leaf : leaves) std::fill_n(&is_chosen[leaf * width], width, true);
    Entry entry;
    return of_slot.items.ForEachFrom({}, 0, Unpacking(wanted, visit, &entry));
  }
  std::vector<uint64_t> places;
  for (const uint16_t leaf : leaves) {
    for (size_t i = leaf * width; i < leaf * width + width; ++i) {
      is_chosen[i] = true;
      std::ranges::copy((*of_slot.leaves)[i].places, std::back_inserter(places));
      if (places.size() < kPlacesGoal) continue;
      if (!ForEachAt(std::exchange(places, {}), wanted, visit)) return;
      is_chosen = {};
    }
  }
  ForEachAt(std::move(places), wanted, visit);
}

std::vector<ItemTable::Entry> ItemTable::FindAll(Slot slot,
                                                 std::span<const uint64_t> name_hashes) const {
  const SlotItems& of_slot = slots_[slot.value()];
  const absl::flat_hash_set<uint64_t> hashes(name_hashes.begin(), name_hashes.end());
  const auto wanted = [&](uint64_t name_hash) { return hashes.contains(name_hash); };
  std::vector<Entry> found;
  found.reserve(std::min(hashes.size(), of_slot.items.size()));
  const auto take = [&](const Entry& entry) {
    found.push_back(entry);
    return true;
  };
  if (of_slot.leaves == nullptr) {
    Entry entry;
    of_slot.items.ForEachFrom({}, 0, Unpacking(wanted, take, &entry));
    return found;
  }
  std::vector<uint64_t> places;
  for (const uint64_t hash : name_hashes) {
    for (const uint64_t place : (*of_slot.leaves)[LeafOf(hash, kLeavesMax)].places) {
      if (place >> kAddressBits == static_cast<uint16_t>(hash)) places.push_back(place);
    }
  }
  ForEachAt(std::move(places), wanted, take);
  return found;
}

}  // namespace torc::available

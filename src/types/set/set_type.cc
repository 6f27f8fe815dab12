// What the rest of Torc knows of sets.

#include "base/hash.h"
#include "store/effects.h"
#include "store/relocate_trie.h"
#include "types/set/set.h"

namespace torc {
namespace {

std::string_view EncodingName(const Entry& entry) {
  switch (SetView(entry).encoding()) {
    case SetEncoding::kIntset:
      return "intset";
    case SetEncoding::kListpack:
      return "listpack";
    case SetEncoding::kHashtable:
      return "hashtable";
  }
  return "hashtable";
}

void FreeValue(Entry* entry) {
  SetValue::TakeFrom(entry);
}

void CopyValue(const Entry& from, Entry* to) {
  SetView(from).Clone().StoreIn(to);
  if (from.has_parts_deadline()) to->set_parts_deadline_ms(from.parts_deadline_ms());
}

bool Relocate(Entry* entry, BlockMover& mover, uint64_t* place, size_t items_max) {
  const bool large = SetView(*entry).encoding() == SetEncoding::kHashtable;
  if (!large) {
    entry->set_value_box(mover.MoveUnshared(entry->value_box()));
    return false;
  }
  return RelocateTrie(entry, mover, place, items_max);
}

size_t OutsideBytes(const Entry& entry) {
  return SetView(entry).allocated_bytes();
}

size_t Length(const Entry& entry) {
  return SetView(entry).size();
}

uint64_t DigestValue(const Entry& entry, uint64_t seed) {
  uint64_t sum = 0;
  SetView(entry).ForEach([&](const CompactElement& member) {
    sum += HashBytes(CompactText(member).view(), seed);
    return true;
  });
  SetView(entry).ForEachDeadline([&](const CompactElement& member, int64_t deadline_ms) {
    sum += HashBytes(CompactText(member).view(), seed ^ static_cast<uint64_t>(deadline_ms));
  });
  return sum ^ seed;
}

void PrefetchMember(const Entry& entry, std::string_view member) {
  const SetView set(entry);
  if (set.encoding() == SetEncoding::kIntset) return PrefetchBytes(entry.value_box(), 256);
  if (set.encoding() == SetEncoding::kListpack)
    return CompactBlock::PrefetchRest(entry.value_box());
  if (member.empty() || member.size() > CompactBlock::kElementBytesMax) return;
  set.trie().Prefetch(CompactNeedle(member));
}

size_t TakeDueMembers(Entry* entry, UnixMs now, size_t members_max,
                      const std::function<void(std::string_view)>& taken) {
  SetValue set = SetValue::TakeFrom(entry);
  const size_t count = set.TakeDue(now.value(), members_max, taken);
  entry->set_parts_deadline_ms(set.view().least_deadline_ms());
  set.StoreIn(entry);
  return count;
}

}  // namespace

const TypeOps kSetType = {.name = "set",
                          .encoding = EncodingName,
                          .free_value = FreeValue,
                          .copy_value = CopyValue,
                          .outside_bytes = OutsideBytes,
                          .length = Length,
                          .digest = DigestValue,
                          .prefetch_part = PrefetchMember,
                          .take_due_parts = TakeDueMembers,
                          .parts_expiry = {"SREM", EventClass::kSet, "sexpired", false},
                          .save_deadlines = SaveSetDeadlines,
                          .relocate = Relocate,
                          .rdb_types = kSetRdbTypes,
                          .rdb_type = SetRdbType,
                          .save = SaveSet,
                          .load = LoadSet,
                          .save_whole = SaveSetWhole,
                          .clone = CloneSet};

}  // namespace torc

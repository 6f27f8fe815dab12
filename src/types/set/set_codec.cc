// Sets on disk: RDB type 2 (members as strings), 11 (an intset), and, read only, 20 (a listpack:
// Redis 7.2). Deadlines of members stand behind them (persist/part_deadlines.h), in DUMP's payload too.

#include <algorithm>

#include "persist/cloned_trie.h"
#include "persist/part_deadlines.h"
#include "persist/rdb_format.h"
#include "persist/rdb_packed.h"
#include "persist/rdb_reader.h"
#include "persist/rdb_writer.h"
#include "types/set/set.h"

namespace torc {
namespace {

static_assert(kSetRdbTypes ==
              RdbTypes({RdbType::kSet, RdbType::kSetIntset, RdbType::kSetListpack}));

// A member from outside; false if it cannot be.
bool AddLoaded(std::string_view member, SetValue* set, RdbReader& reader,
               const ValueLimits& limits) {
  if (member.size() > CompactBlock::kElementBytesMax) {
    reader.Fail("a set's member is too long");
    return false;
  }
  if (set->Add(CompactNeedle(member), limits)) return true;
  reader.Fail("a set has a member twice");
  return false;
}

SetValue LoadStrings(RdbReader& reader, const ValueLimits& limits) {
  SetValue set;
  const uint64_t count = reader.Count();
  if (count >
      static_cast<uint64_t>(std::max(limits.set_intset_entries, limits.set_listpack_entries))) {
    set = SetValue(SetEncoding::kHashtable, limits);
  } else if (limits.stored_form) {
    set = SetValue(SetEncoding::kListpack, limits);  // an intset is not stored as strings
  }
  for (uint64_t i = 0; i < count && reader.ok(); ++i) {
    const std::string_view member = reader.String();
    if (!reader.ok() || !AddLoaded(member, &set, reader, limits)) break;
  }
  return set;
}

template <class Cursor>
void LoadPacked(Cursor cursor, SetValue* set, RdbReader& reader, const ValueLimits& limits) {
  PackedItem item;
  while (cursor.Next(&item)) {
    if (!AddLoaded(item.text(), set, reader, limits)) return;
  }
  if (!cursor.ok()) reader.Fail("a set's packed members are damaged");
}

// They are read with the members, and not by TypeOps::load_deadline: a small set needs the limits to grow.
void LoadDeadlines(SetValue* set, RdbReader& reader, const ValueLimits& limits) {
  while (reader.ok() && TakePartDeadlinesHead(reader)) {
    const std::string_view batch = reader.String();
    if (!reader.ok()) return;
    const char* const wrong = ReadPartDeadlines(batch, [&](std::string_view member, int64_t ms) {
      return member.size() <= CompactBlock::kElementBytesMax &&
             set->SetDeadline(CompactNeedle(member), ms, limits);
    });
    if (wrong != nullptr) reader.Fail(wrong);
  }
}

}  // namespace

uint8_t SetRdbType(const Entry& entry) {
  const bool numbers = SetView(entry).encoding() == SetEncoding::kIntset;
  return static_cast<uint8_t>(numbers ? RdbType::kSetIntset : RdbType::kSet);
}

void SaveSet(const Entry& entry, RdbWriter& writer) {
  const SetView set(entry);
  if (set.encoding() == SetEncoding::kIntset) {
    IntsetBuilder builder(IntsetNumberBytes(set.At(0).integer, set.At(set.size() - 1).integer));
    set.ForEach([&](const CompactElement& member) {
      builder.Add(member.integer);
      return true;
    });
    return writer.RawString(builder.Finish());
  }
  writer.Length(set.size());
  set.ForEach([&](const CompactElement& member) {
    WriteElement(member, writer);
    return true;
  });
}

void SaveSetDeadlines(const Entry& entry, RdbWriter& writer) {
  PartDeadlineWriter deadlines(&writer);
  SetView(entry).ForEachDeadline(
      [&](const CompactElement& member, int64_t ms) { deadlines.Add(member, ms); });
  deadlines.Finish();
}

int SaveSetWhole(const Entry& entry, RdbWriter& writer) {
  if (!SetView(entry).has_deadlines()) return 0;
  writer.U8(SetRdbType(entry));
  SaveSet(entry, writer);
  SaveSetDeadlines(entry, writer);
  return kRdbVersionWritten;
}

LoadedValue LoadSet(uint8_t rdb_type, RdbReader& reader, const ValueLimits& limits) {
  SetValue set;
  switch (static_cast<RdbType>(rdb_type)) {
    case RdbType::kSet:
      set = LoadStrings(reader, limits);
      LoadDeadlines(&set, reader, limits);
      break;
    case RdbType::kSetIntset:
      LoadPacked(IntsetCursor(reader.String()), &set, reader, limits);
      break;
    default:
      set = SetValue(SetEncoding::kListpack, limits);
      LoadPacked(ListpackCursor(reader.String()), &set, reader, limits);
      break;
  }
  LoadedValue value{.type = ValueType::kSet, .empty = set.size() == 0};
  if (!reader.ok() || value.empty) return value;
  value.encoding = static_cast<uint8_t>(set.encoding());
  value.boxed = true;
  value.parts_deadline_ms = set.view().least_deadline_ms();
  value.box = set.Release();
  return value;
}

std::unique_ptr<ClonedValue> CloneSet(const Entry& entry) {
  constexpr size_t kLargeBytes = 64 << 10;
  const SetView set(entry);
  if (set.encoding() != SetEncoding::kHashtable || set.allocated_bytes() < kLargeBytes) {
    return nullptr;
  }
  return CloneTrie(set.trie(), TrieRecords::kKeys);
}

}  // namespace torc

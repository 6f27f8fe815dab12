// Hashes on disk: RDB type 4 (fields and values as strings), 16 (a listpack), and, read only, 9 and
// 13 (a zipmap, a ziplist: older versions). None of them can say a field's deadline: in a file
// these stand behind the hash (persist/part_deadlines.h). DUMP has no place behind it: there a hash
// that has any is of type 24, which came with them in Redis 7.4.
//
//   22  count, then deadline (a length, 0 for none), field, value    release candidates of 7.4
//   24  earliest deadline (8 bytes), the same; deadlines less the earliest, plus 1
//   23  a listpack: field, value, deadline (0 for none)              release candidates of 7.4
//   25  earliest deadline (8 bytes), the same
//   22  of Valkey 9: count, then field, value, deadline (8 bytes, -1 for none)

#include <algorithm>
#include <string>

#include "persist/cloned_trie.h"
#include "persist/part_deadlines.h"
#include "persist/rdb_format.h"
#include "persist/rdb_packed.h"
#include "persist/rdb_reader.h"
#include "persist/rdb_writer.h"
#include "types/hash/hash.h"

namespace torc {
namespace {

static_assert(kHashRdbTypes ==
              RdbTypes({RdbType::kHash, RdbType::kHashZipmap, RdbType::kHashZiplist,
                        RdbType::kHashListpack, RdbType::kHashDeadlinesRc,
                        RdbType::kHashListpackDeadlinesRc, RdbType::kHashDeadlines,
                        RdbType::kHashListpackDeadlines, RdbType::kHashDeadlinesValkey}));

// A field from outside; false if it cannot be.
bool AddLoaded(std::string_view field, std::string_view value, HashValue* hash, RdbReader& reader,
               const ValueLimits& limits) {
  if (std::max(field.size(), value.size()) > CompactBlock::kElementBytesMax) {
    reader.Fail("a hash's field or value is too long");
    return false;
  }
  if (hash->Set(CompactNeedle(field), CompactNeedle(value), limits)) return true;
  reader.Fail("a hash has a field twice");
  return false;
}

// The deadline of a field that is there; 0 for none.
bool SetLoadedDeadline(std::string_view field, uint64_t deadline_ms, HashValue* hash,
                       RdbReader& reader) {
  // Redis's own bound for what it reads.
  constexpr uint64_t kDeadlineMax = (uint64_t{1} << 48) - 1;
  if (deadline_ms == 0) return true;
  if (deadline_ms <= kDeadlineMax) {
    return hash->SetDeadline(CompactNeedle(field), static_cast<int64_t>(deadline_ms));
  }
  reader.Fail("a field's deadline is out of range");
  return false;
}

HashValue LoadStrings(RdbType type, RdbReader& reader, const ValueLimits& limits) {
  HashValue hash;
  std::string field;
  const uint64_t earliest_ms = type == RdbType::kHashDeadlines ? reader.U64() : 1;
  const uint64_t count = reader.Count(2);
  hash.PrepareFor(count, limits);
  for (uint64_t i = 0; i < count && reader.ok(); ++i) {
    uint64_t deadline_ms = 0;
    if (type == RdbType::kHashDeadlines || type == RdbType::kHashDeadlinesRc) {
      const uint64_t told_ms = reader.Length();
      if (told_ms > 0) deadline_ms = earliest_ms + told_ms - 1;
    }
    reader.StringInto(&field);
    const std::string_view value = reader.String();
    if (!reader.ok() || !AddLoaded(field, value, &hash, reader, limits)) break;
    if (type == RdbType::kHashDeadlinesValkey) {
      const uint64_t told_ms = reader.U64();
      if (told_ms != UINT64_MAX) deadline_ms = told_ms;
    }
    if (!SetLoadedDeadline(field, deadline_ms, &hash, reader)) break;
  }
  return hash;
}

enum class Packed : uint8_t { kFieldValue, kFieldValueDeadline };

template <class Cursor>
HashValue LoadPacked(Cursor cursor, RdbReader& reader, const ValueLimits& limits,
                     Packed packed = Packed::kFieldValue) {
  HashValue hash;
  std::string field;
  PackedItem item;
  bool whole = true;
  while (whole && cursor.Next(&item)) {
    field = item.text();
    whole = cursor.Next(&item);
    if (!whole) break;
    if (!AddLoaded(field, item.text(), &hash, reader, limits)) return hash;
    if (packed == Packed::kFieldValue) continue;
    whole = cursor.Next(&item) && item.is_number();
    if (!whole) break;
    const auto deadline_ms = static_cast<uint64_t>(item.number());
    if (!SetLoadedDeadline(field, deadline_ms, &hash, reader)) return hash;
  }
  if (!cursor.ok() || !whole) reader.Fail("a hash's packed fields are damaged");
  return hash;
}

// kNoLeastRank if no field has one.
int64_t EarliestFieldDeadline(const Entry& entry) {
  int64_t earliest_ms = kNoLeastRank;
  if (!entry.has_parts_deadline()) return earliest_ms;
  HashView(entry).ForEach([&](const RecordView& records, RecordView::Place at) {
    const int64_t deadline_ms = records.Rank(at);
    if (deadline_ms != kUnranked) earliest_ms = std::min(earliest_ms, deadline_ms);
    return true;
  });
  return earliest_ms;
}

void SaveFieldsAsRedis(const HashView& hash, int64_t earliest_ms, RdbWriter& writer) {
  writer.MsTime(earliest_ms);
  writer.Length(hash.size());
  hash.ForEach([&](const RecordView& records, RecordView::Place at) {
    const int64_t deadline_ms = records.Rank(at);
    const int64_t told_ms = deadline_ms == kUnranked ? 0 : deadline_ms - earliest_ms + 1;
    writer.Length(static_cast<uint64_t>(told_ms));
    WriteElement(records.Key(at), writer);
    WriteElement(records.Value(at), writer);
    return true;
  });
}

void SaveFieldsAsValkey(const HashView& hash, RdbWriter& writer) {
  writer.Length(hash.size());
  hash.ForEach([&](const RecordView& records, RecordView::Place at) {
    WriteElement(records.Key(at), writer);
    WriteElement(records.Value(at), writer);
    writer.MsTime(records.Rank(at) == kUnranked ? -1 : records.Rank(at));
    return true;
  });
}

}  // namespace

uint8_t HashRdbType(const Entry& entry) {
  const bool is_trie = static_cast<HashEncoding>(entry.encoding()) == HashEncoding::kHashtable;
  return static_cast<uint8_t>(is_trie ? RdbType::kHash : RdbType::kHashListpack);
}

void SaveHash(const Entry& entry, RdbWriter& writer) {
  const HashView hash(entry);
  if (hash.is_trie()) {
    writer.Length(hash.size());
    hash.ForEach([&](const RecordView& records, RecordView::Place at) {
      WriteElement(records.Key(at), writer);
      WriteElement(records.Value(at), writer);
      return true;
    });
    return;
  }
  ListpackBuilder builder;
  const auto add = [&](const CompactElement& element) {
    element.is_integer ? builder.AddNumber(element.integer) : builder.Add(element.text);
  };
  hash.ForEach([&](const RecordView& records, RecordView::Place at) {
    add(records.Key(at));
    add(records.Value(at));
    return true;
  });
  writer.RawString(builder.Finish());
}

void SaveHashDeadlines(const Entry& entry, RdbWriter& writer) {
  PartDeadlineWriter deadlines(&writer);
  HashView(entry).ForEach([&](const RecordView& records, RecordView::Place at) {
    const int64_t deadline_ms = records.Rank(at);
    if (deadline_ms != kUnranked) deadlines.Add(records.Key(at), deadline_ms);
    return true;
  });
  deadlines.Finish();
}

int SaveHashWhole(const Entry& entry, RdbWriter& writer) {
  const int64_t earliest_ms = EarliestFieldDeadline(entry);
  if (earliest_ms == kNoLeastRank) return 0;
  writer.U8(static_cast<uint8_t>(RdbType::kHashDeadlines));
  SaveFieldsAsRedis(HashView(entry), earliest_ms, writer);
  return kRdbVersionOfDeadlines;
}

bool SaveHashInDialect(const Entry& entry, RdbDialect dialect, RdbWriter& writer) {
  constexpr uint8_t kTypeOfValkey = 22;
  const int64_t earliest_ms = EarliestFieldDeadline(entry);
  if (earliest_ms == kNoLeastRank) return false;
  const bool is_valkey = dialect == RdbDialect::kValkey;
  writer.U8(is_valkey ? kTypeOfValkey : static_cast<uint8_t>(RdbType::kHashDeadlines));
  writer.String(entry.key());
  is_valkey ? SaveFieldsAsValkey(HashView(entry), writer)
            : SaveFieldsAsRedis(HashView(entry), earliest_ms, writer);
  return true;
}

bool LoadHashDeadline(Entry* entry, std::string_view field, int64_t deadline_ms) {
  if (field.size() > CompactBlock::kElementBytesMax) return false;
  HashValue hash = HashValue::TakeFrom(entry);
  const bool found = hash.SetDeadline(CompactNeedle(field), deadline_ms);
  hash.StoreIn(entry);
  return found;
}

LoadedValue LoadHash(uint8_t rdb_type, RdbReader& reader, const ValueLimits& limits) {
  HashValue hash;
  const auto type = static_cast<RdbType>(rdb_type);
  switch (type) {
    case RdbType::kHashZipmap:
      hash = LoadPacked(ZipmapCursor(reader.String()), reader, limits);
      break;
    case RdbType::kHashZiplist:
      hash = LoadPacked(ZiplistCursor(reader.String()), reader, limits);
      break;
    case RdbType::kHashListpack:
      hash = LoadPacked(ListpackCursor(reader.String()), reader, limits);
      break;
    case RdbType::kHashListpackDeadlines:
      reader.U64();  // the earliest of them
      [[fallthrough]];
    case RdbType::kHashListpackDeadlinesRc:
      hash =
          LoadPacked(ListpackCursor(reader.String()), reader, limits, Packed::kFieldValueDeadline);
      break;
    default:
      hash = LoadStrings(type, reader, limits);
      break;
  }
  LoadedValue value{.type = ValueType::kHash, .empty = hash.size() == 0};
  if (!reader.ok() || value.empty) return value;
  value.encoding = static_cast<uint8_t>(hash.encoding());
  value.boxed = true;
  value.parts_deadline_ms = hash.view().least_deadline_ms();
  value.box = hash.Release();
  return value;
}

std::unique_ptr<ClonedValue> CloneHash(const Entry& entry) {
  constexpr size_t kLargeBytes = 64 << 10;
  const HashView hash(entry);
  if (!hash.is_trie() || hash.allocated_bytes() < kLargeBytes) return nullptr;
  return CloneTrie(hash.trie(), TrieRecords::kKeysAndValues);
}

}  // namespace torc

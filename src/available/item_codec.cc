#include "available/item_codec.h"

#include <utility>
#include <vector>

#include "base/byte_cursor.h"
#include "base/crc.h"
#include "base/hash.h"

namespace torc::available {
namespace {

constexpr uint8_t kContextFormat = 1;
constexpr uint64_t kContextSeed = 0x636f6e74657874;

void PutDot(const Dot& dot, auto* out) {
  out->U64(dot.writer.value());
  out->Varint(dot.count.value());
}

Dot GetDot(ByteReader* in) {
  const WriterId writer(in->U64());
  return {writer, WriteCount(in->Varint())};
}

// A length that is believed: each element takes at least `element_bytes`.
size_t GetCount(ByteReader* in, size_t count_max, size_t element_bytes) {
  const uint64_t count = in->Varint();
  if (count <= count_max && count * element_bytes <= in->remaining()) {
    return static_cast<size_t>(count);
  }
  in->Invalidate();
  return 0;
}

void PutVector(const VersionVector& seen, auto* out) {
  out->Varint(seen.dots().size());
  for (const Dot& dot : seen.dots()) PutDot(dot, out);
}

VersionVector GetVector(ByteReader* in, size_t writers_max) {
  VersionVector seen;
  const size_t count = GetCount(in, writers_max, 9);
  Dot last;
  for (size_t i = 0; i < count; ++i) {
    const Dot dot = GetDot(in);
    if (i > 0 && dot.writer <= last.writer) in->Invalidate();
    if (!in->ok()) return {};
    seen.Add(last = dot);
  }
  return seen;
}

Version GetVersion(ByteReader* in) {
  Version version;
  version.dot = GetDot(in);
  version.stamp = Stamp(in->U64());
  version.expires = UnixMs(static_cast<int64_t>(in->Varint()));
  version.bytes = in->Blob(kValueBytesMax);
  return version;
}

CounterEntry GetCounterEntry(ByteReader* in) {
  CounterEntry counter_entry;
  counter_entry.begin = GetDot(in);
  counter_entry.count = WriteCount(in->Varint());
  if (counter_entry.count == WriteCount()) {
    RealCount& real = counter_entry.real.emplace();
    real.from = WriteCount(in->Varint());
    real.state = in->U64();
    real.result = in->Blob(kRealBytesMax);
    counter_entry.count = WriteCount(in->Varint());
  }
  counter_entry.sum = in->U64();
  counter_entry.cleared = WriteCount(in->Varint());
  counter_entry.cleared_sum = in->U64();
  return counter_entry;
}

Item GetItem(ByteReader* in, size_t writers_max) {
  VersionVector seen = GetVector(in, writers_max);
  Versions versions(GetCount(in, Item::kVersionsMax, 19));
  for (Version& version : versions) version = GetVersion(in);
  std::vector<CounterEntry> counter_entries(GetCount(in, writers_max, 27));
  for (CounterEntry& counter_entry : counter_entries) counter_entry = GetCounterEntry(in);
  return Item::Of(std::move(seen), std::move(versions), std::move(counter_entries));
}

bool IsSound(const Item& item) {
  const Versions& versions = item.versions();
  for (size_t i = 0; i < versions.size(); ++i) {
    if (i > 0 && versions[i].dot <= versions[i - 1].dot) return false;
    if (!item.seen().Covers(versions[i].dot)) return false;
  }
  const std::vector<CounterEntry>& entries = item.counter_entries();
  for (size_t i = 0; i < entries.size(); ++i) {
    if (i > 0 && entries[i].begin <= entries[i - 1].begin) return false;
    if (entries[i].begin.count > entries[i].count || entries[i].cleared > entries[i].count)
      return false;
  }
  return true;
}

void PutItem(const Item& item, auto* out) {
  PutVector(item.seen(), out);
  out->Varint(item.versions().size());
  for (const Version& version : item.versions()) {
    PutDot(version.dot, out);
    out->U64(version.stamp.value());
    out->Varint(static_cast<uint64_t>(version.expires.value()));
    out->Blob(version.bytes);
  }
  out->Varint(item.counter_entries().size());
  for (const CounterEntry& counter_entry : item.counter_entries()) {
    PutDot(counter_entry.begin, out);
    if (counter_entry.real) {
      out->Varint(0);
      out->Varint(counter_entry.real->from.value());
      out->U64(counter_entry.real->state);
      out->Blob(counter_entry.real->result);
    }
    out->Varint(counter_entry.count.value());
    out->U64(counter_entry.sum);
    out->Varint(counter_entry.cleared.value());
    out->U64(counter_entry.cleared_sum);
  }
}

}  // namespace

void EncodeItem(const Item& item, ByteWriter* out) {
  PutItem(item, out);
}

[[gnu::flatten]] void EncodeItem(const Item& item, Buffer* out) {
  constexpr size_t kPartBytesMax = 100;  // of the numbers of a dot, a version or a counter entry
  size_t bytes_max =
      (1 + item.seen().dots().size() + item.SiblingCount() + item.counter_entries().size()) *
      kPartBytesMax;
  for (const Version& version : item.versions()) bytes_max += version.bytes.size();
  for (const CounterEntry& entry : item.counter_entries())
    bytes_max += entry.real ? entry.real->result.size() : 0;
  ByteCursor cursor(out, bytes_max);
  PutItem(item, &cursor);
}

[[gnu::flatten]] std::optional<Item> DecodeItem(ByteReader* in) {
  Item item = GetItem(in, kWritersMax);
  if (!IsSound(item)) in->Invalidate();
  if (!in->ok()) return std::nullopt;
  return item;
}

Item DecodeOwnItem(ByteReader* in) {
  return GetItem(in, SIZE_MAX);
}

std::string EncodeContext(const VersionVector& seen, std::string_view name, uint64_t cluster) {
  std::string bytes;
  ByteWriter out(&bytes);
  out.U8(kContextFormat);
  out.U64(cluster);
  out.U64(HashBytes(name, kContextSeed));
  PutVector(seen, &out);
  out.U32(Crc32c(0, bytes));
  return bytes;
}

ContextFault DecodeContext(std::string_view bytes, std::string_view name, uint64_t cluster,
                           VersionVector* seen) {
  constexpr size_t kCrcBytes = 4;
  if (bytes.size() < kCrcBytes) return ContextFault::kDamaged;
  const std::string_view body = bytes.substr(0, bytes.size() - kCrcBytes);
  if (LoadLe<uint32_t>(bytes.data() + body.size()) != Crc32c(0, body)) {
    return ContextFault::kDamaged;
  }
  ByteReader in(body);
  const uint8_t format = in.U8();
  const uint64_t of_cluster = in.U64();
  const uint64_t of_name = in.U64();
  VersionVector dots = GetVector(&in, kWritersMax);
  if (!in.done() || format != kContextFormat) return ContextFault::kDamaged;
  if (of_cluster != cluster) return ContextFault::kOtherCluster;
  if (of_name != HashBytes(name, kContextSeed)) return ContextFault::kOtherItem;
  *seen = std::move(dots);
  return ContextFault::kNone;
}

}  // namespace torc::available

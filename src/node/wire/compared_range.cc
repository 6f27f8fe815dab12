#include "node/wire/compared_range.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/hash.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kCompareWord = "compare";

uint64_t LengthDigestOf(const Keyspace& keyspace, const Entry& entry) {
  // The length of these two depends on how the value was built.
  const bool has_length = entry.type() != ValueType::kJson && entry.type() != ValueType::kModule;
  const uint64_t length = has_length ? keyspace.ops(entry).length(entry) : 0;
  const uint64_t facts = length * kValueTypeCount + static_cast<uint64_t>(entry.type());
  return HashBytes(entry.key(), facts ^ static_cast<uint64_t>(entry.expiry_ms()) << 20);
}

uint64_t KeyCountOf(const Keyspace& keyspace, PartitionId partition) {
  uint64_t count = 0;
  for (const DbIndex db : keyspace.NonEmptyDatabases())
    count += keyspace.partitions().KeyCount(db, partition);
  return count;
}

}  // namespace

uint64_t SeedTagOf(const Keyspace& keyspace) {
  return keyspace.HashOf(kCompareWord) & UINT32_MAX;
}

std::array<std::string, 3> EffectOf(const ComparedRange& range) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.U64(range.number);
  for (const uint64_t number : {range.seed_tag, uint64_t{range.db.value()}, range.first, range.end})
    writer.Varint(number);
  for (const uint64_t hash : range.large) writer.U64(hash);
  return {"DEL", std::string(kCompareWord), std::string(kCompareWord) + bytes};
}

std::optional<ComparedRange> RangeComparedBy(std::span<const std::string_view> effect) {
  if (effect.size() != 3 || effect[1] != kCompareWord || effect[0] != "DEL" ||
      !effect[2].starts_with(kCompareWord))
    return std::nullopt;
  ByteReader reader(effect[2].substr(kCompareWord.size()));
  ComparedRange range{.number = reader.U64(), .seed_tag = reader.Varint()};
  const uint64_t db = reader.Varint();
  range.db = DbIndex(static_cast<uint32_t>(db));
  range.first = reader.Varint();
  range.end = reader.Varint();
  while (reader.ok() && reader.remaining() > 0) range.large.push_back(reader.U64());
  const bool fits = db < kSystemDb.value() && range.first <= range.end &&
                    range.end <= kColdEndPosition && std::ranges::is_sorted(range.large);
  return reader.done() && fits ? std::optional(range) : std::nullopt;
}

std::optional<RangeDigest> DigestOfRange(const Keyspace& keyspace, PartitionId partition,
                                         const ComparedRange& range) {
  const uint64_t partition_key_count = KeyCountOf(keyspace, partition);
  RangeDigest sum{.digest = partition_key_count, .partition_key_count = partition_key_count};
  const auto add = [&](const Entry& entry) {
    const uint64_t hash = keyspace.HashOf(entry.key());
    const uint64_t at = hash >> kColdPositionShift;
    if (at < range.first || at >= range.end) return;
    ++sum.key_count;
    if (std::ranges::binary_search(range.large, hash)) {
      sum.digest += LengthDigestOf(keyspace, entry);
      return;
    }
    sum.digest += EntryDigest(keyspace, range.db, entry);
    sum.size_bytes += keyspace.usage().PlainBytes(entry);
  };
  Status failure;
  for (uint64_t position = range.first; position < range.end;) {
    position = keyspace.partitions().ScanPartition(range.db, partition, position, add,
                                                   {.failure = &failure, .needs_all = true});
    if (position == 0) break;
  }
  return failure.ok() ? std::optional(sum) : std::nullopt;
}

}  // namespace torc::cluster

// A small hash as one run of bytes, for packing. Its fields have no deadlines.
//
//   head   2 bytes   the number of fields
//   text   [8 bytes] the seed, if it is a trie
//          fields and values as a block encodes them, in the order of a walk
//
// A trie that is built again in that order is walked in that order, so clients see no change.

#include "base/bytes.h"
#include "types/hash/hash.h"

namespace torc {
namespace {

// Each read of a field unpacks all of them.
constexpr size_t kFlatHashBytesMax = size_t{16} << 10;
constexpr size_t kFlatHashHeadBytes = sizeof(uint16_t);

}  // namespace

std::optional<FlatValue> FlattenHash(const Entry& entry, std::string* scratch) {
  const HashView hash(entry);
  if (hash.allocated_bytes() > kFlatHashBytesMax) return std::nullopt;
  scratch->resize(kFlatHashHeadBytes + (hash.is_trie() ? sizeof(uint64_t) : 0));
  StoreLe(scratch->data(), static_cast<uint16_t>(hash.size()));
  if (hash.is_trie()) StoreLe(scratch->data() + kFlatHashHeadBytes, hash.trie().hash_seed());
  bool has_ranks = false;
  hash.ForEach([&](const RecordView& records, RecordView::Place at) {
    has_ranks = records.parts() != kKeyValue;
    scratch->append(records.block().encoded().substr(at, records.Next(at) - at));
    return !has_ranks;
  });
  if (has_ranks) return std::nullopt;
  const std::string_view bytes = *scratch;
  return FlatValue{bytes.substr(0, kFlatHashHeadBytes), bytes.substr(kFlatHashHeadBytes)};
}

size_t PackedHashSize(const Entry& packed) {
  return LoadLe<uint16_t>(PackedHeadOf(packed).data());
}

Entry* UnflattenHash(const Entry& packed, Entry::Shape shape) {
  const std::string text = UnpackedText(packed);
  const bool is_trie = static_cast<HashEncoding>(shape.encoding) == HashEncoding::kHashtable;
  CompactBlock block = CompactBlock::FromEncoded(
      kKeyValue, std::string_view(text).substr(is_trie ? sizeof(uint64_t) : 0),
      static_cast<uint32_t>(kKeyValue * PackedHashSize(packed)));
  shape.boxed = true;
  shape.inline_bytes = Entry::kBoxBytes;
  Entry* const entry = Entry::New(packed.key(), shape);
  if (!is_trie) {
    entry->set_value_box(block.Release());
    return entry;
  }
  auto* const trie = NewAllocated<RecordTrie>(LoadLe<uint64_t>(text.data()));
  const RecordView records(block.view());
  for (RecordView::Place at = records.Begin(); at < records.End(); at = records.Next(at)) {
    const CompactNeedle value(records.Value(at));
    trie->Add(CompactNeedle(records.Key(at)), &value);
  }
  entry->set_value_box(trie);
  return entry;
}

}  // namespace torc

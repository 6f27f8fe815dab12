#include "types/sketch/cuckoo.h"

#include <absl/container/inlined_vector.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/hash.h"

namespace torc {
namespace {

constexpr uint16_t kCuckooLayersMax = 32;
constexpr size_t kCuckooBucketSizeMax = 255;

struct CuckooItem {
  explicit CuckooItem(std::string_view text)
      : hash(HashBytes(text, 0)), print(static_cast<uint8_t>((hash >> 32) % 255 + 1)) {}
  uint64_t hash;
  uint8_t print;
};

// The hash of the other bucket, from either one. The lowest bit differs, so the buckets do.
uint64_t OtherCuckooHash(uint64_t hash, uint8_t print) {
  return hash ^ (Remix(print, 0) | 1);
}

struct CuckooLayer {
  uint64_t at;
  uint64_t bucket_count;
  size_t bucket_size;

  uint64_t BucketAt(uint64_t hash) const { return at + (hash & (bucket_count - 1)) * bucket_size; }
  // Calls visit(offset) for each slot of the bucket that holds `print`.
  template <typename Visit>
  void ForEachMatch(const PagedBytes& bytes, uint64_t hash, uint8_t print, Visit visit) const {
    std::array<char, kCuckooBucketSizeMax> slots;
    bytes.Read(BucketAt(hash), slots.data(), bucket_size);
    for (size_t i = 0; i < bucket_size; ++i) {
      if (static_cast<uint8_t>(slots[i]) == print) visit(BucketAt(hash) + i);
    }
  }
  std::optional<uint64_t> Find(const PagedBytes& bytes, uint64_t hash, uint8_t print) const {
    std::optional<uint64_t> found;
    ForEachMatch(bytes, hash, print, [&](uint64_t slot) { found = found.value_or(slot); });
    return found;
  }
};

// The newest comes first. An item that looks like another one there does so in all smaller layers,
// so a deletion in this order leaves a fingerprint that serves the other.
absl::InlinedVector<CuckooLayer, 4> CuckooLayersOf(const CuckooHead& head) {
  absl::InlinedVector<CuckooLayer, 4> layers;
  CuckooLayer layer{sizeof(head), head.bucket_count, head.bucket_size};
  for (uint16_t i = 0; i < head.layer_count; ++i) {
    layers.push_back(layer);
    layer.at += layer.bucket_count * layer.bucket_size;
    layer.bucket_count *= head.growth;
  }
  std::ranges::reverse(layers);
  return layers;
}

// A slot that holds `print` in one of the item's buckets.
std::optional<uint64_t> FindCuckooSlot(const PagedBytes& bytes, const CuckooHead& head,
                                       const CuckooItem& item, uint8_t print) {
  for (const CuckooLayer& layer : CuckooLayersOf(head)) {
    for (const uint64_t hash : {item.hash, OtherCuckooHash(item.hash, item.print)}) {
      if (const auto slot = layer.Find(bytes, hash, print)) return slot;
    }
  }
  return std::nullopt;
}

// Makes room in the newest layer by moving fingerprints to their other buckets. False if that comes
// to no end; all are in their former slots then.
bool KickIntoCuckoo(SketchEdit* edit, const CuckooHead& head, const CuckooItem& item) {
  const CuckooLayer layer = CuckooLayersOf(head).front();
  std::vector<std::pair<uint64_t, uint8_t>> kicked;
  uint64_t hash = item.hash;
  uint8_t print = item.print;
  while (kicked.size() < head.kicks_max) {
    const uint64_t slot = layer.BucketAt(hash) + Remix(item.hash, kicked.size()) % head.bucket_size;
    kicked.emplace_back(slot, PlainAt<uint8_t>(edit->bytes(), slot));
    edit->Set(slot, std::exchange(print, kicked.back().second));
    hash = OtherCuckooHash(hash, print);
    if (const auto free = layer.Find(edit->bytes(), hash, 0)) {
      edit->Set(*free, print);
      return true;
    }
  }
  for (; !kicked.empty(); kicked.pop_back()) edit->Set(kicked.back().first, kicked.back().second);
  return false;
}

}  // namespace

std::optional<uint64_t> CuckooSizeOf(const CuckooHead& head) {
  const bool is_sound =
      head.bucket_count >= 2 && std::has_single_bit(head.bucket_count) && head.bucket_size >= 1 &&
      head.bucket_size <= kCuckooBucketSizeMax && head.layer_count >= 1 &&
      head.layer_count <= kCuckooLayersMax &&
      (head.growth == 0 ? head.layer_count == 1 : std::has_single_bit(head.growth));
  if (!is_sound || head.item_count > kSketchCountMax || head.deleted_count > kSketchCountMax)
    return std::nullopt;
  uint64_t size_bytes = sizeof(head);
  uint64_t bucket_count = head.bucket_count;
  for (uint16_t i = 0; i < head.layer_count; ++i, bucket_count *= head.growth) {
    if (bucket_count > kSketchBytesMax) return std::nullopt;
    size_bytes += bucket_count * head.bucket_size;
  }
  return size_bytes <= kSketchBytesMax ? std::optional(size_bytes) : std::nullopt;
}

bool IsSoundCuckoo(const PagedBytes& bytes) {
  return bytes.size() >= sizeof(CuckooHead) &&
         CuckooSizeOf(PlainAt<CuckooHead>(bytes, 0)) == bytes.size();
}

std::optional<PagedBytes> NewCuckoo(const CuckooOptions& options) {
  if (options.capacity > kSketchBytesMax) return std::nullopt;
  const CuckooHead head{
      .bucket_count = std::bit_ceil(options.capacity / options.bucket_size),
      .bucket_size = options.bucket_size,
      .kicks_max = options.kicks_max,
      .growth = options.growth == 0 ? uint16_t{0} : std::bit_ceil(options.growth)};
  const auto size_bytes = CuckooSizeOf(head);
  if (!size_bytes) return std::nullopt;
  return NewSketchBytes(head, *size_bytes);
}

uint64_t CuckooCount(const PagedBytes& bytes, std::string_view text) {
  const CuckooItem item(text);
  uint64_t count = 0;
  for (const CuckooLayer& layer : CuckooLayersOf(PlainAt<CuckooHead>(bytes, 0))) {
    for (const uint64_t hash : {item.hash, OtherCuckooHash(item.hash, item.print)})
      layer.ForEachMatch(bytes, hash, item.print, [&](uint64_t) { ++count; });
  }
  return count;
}

FilterAdd CuckooAdd(SketchEdit* edit, std::string_view text, uint64_t size_bytes_max) {
  const CuckooItem item(text);
  auto head = PlainAt<CuckooHead>(edit->bytes(), 0);
  if (const auto free = FindCuckooSlot(edit->bytes(), head, item, 0)) {
    edit->Set(*free, item.print);
  } else if (!KickIntoCuckoo(edit, head, item)) {
    ++head.layer_count;
    const auto size_bytes = CuckooSizeOf(head);
    if (!size_bytes) return FilterAdd::kFull;
    if (*size_bytes > size_bytes_max) return FilterAdd::kNoRoom;
    edit->GrowTo(*size_bytes);
    edit->Set(CuckooLayersOf(head).front().BucketAt(item.hash), item.print);
  }
  head.item_count = CountedUp(head.item_count);
  edit->Set(0, head);
  return FilterAdd::kAdded;
}

bool CuckooDelete(SketchEdit* edit, std::string_view text) {
  const CuckooItem item(text);
  auto head = PlainAt<CuckooHead>(edit->bytes(), 0);
  const auto slot = FindCuckooSlot(edit->bytes(), head, item, item.print);
  if (!slot) return false;
  edit->Set(*slot, uint8_t{0});
  if (head.item_count > 0) --head.item_count;  // a head from CF.LOADCHUNK may count too few
  head.deleted_count = CountedUp(head.deleted_count);
  edit->Set(0, head);
  return true;
}

}  // namespace torc

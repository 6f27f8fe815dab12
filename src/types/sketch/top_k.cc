#include "types/sketch/top_k.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"

namespace torc {
namespace {

constexpr uint64_t kKeeperSeed = 1;

struct KeeperBucket {
  uint32_t print = 0;
  uint32_t count = 0;
};

struct KeeperSlot {
  uint32_t print = 0;
  uint32_t count = 0;  // 0: the slot is free
  uint32_t text_at = 0;
  uint32_t text_bytes = 0;
};

// Where the parts of a sketch lie.
struct KeeperLayout {
  explicit KeeperLayout(const TopKHead& head_in)
      : head(head_in),
        heap_at(sizeof(head) + uint64_t{head.width} * head.depth * sizeof(KeeperBucket)),
        texts_at(SlotAt(head.k)) {}
  explicit KeeperLayout(const PagedBytes& bytes) : KeeperLayout(PlainAt<TopKHead>(bytes, 0)) {}

  bool IsSound() const {
    return head.k >= 1 && head.k <= kTopKMax && head.width >= 1 && head.depth >= 1 &&
           head.depth <= kSketchDepthMax && head.decay > 0 && head.decay <= 1 &&
           texts_at + head.text_end <= kSketchBytesMax;
  }
  uint64_t BucketAt(uint64_t hash, uint64_t row) const {
    return sizeof(head) + (row * head.width + Remix(hash, row) % head.width) * sizeof(KeeperBucket);
  }
  uint64_t SlotAt(uint64_t place) const { return heap_at + place * sizeof(KeeperSlot); }
  std::vector<KeeperSlot> Heap(const PagedBytes& bytes) const {
    return PlainsAt<KeeperSlot>(bytes, heap_at, head.k);
  }
  std::string TextOf(const PagedBytes& bytes, const KeeperSlot& slot) const {
    return SketchTextAt(bytes, texts_at + slot.text_at, slot.text_bytes);
  }
  // The item's place in the heap.
  std::optional<uint64_t> Find(const PagedBytes& bytes, std::string_view item,
                               uint32_t print) const {
    const std::vector<KeeperSlot> heap = Heap(bytes);
    for (size_t place = 0; place < heap.size(); ++place) {
      const KeeperSlot& slot = heap[place];
      const bool is_alike = slot.print == print && slot.count > 0 && slot.text_bytes == item.size();
      if (is_alike && TextOf(bytes, slot) == item) return place;
    }
    return std::nullopt;
  }

  TopKHead head;
  uint64_t heap_at;
  uint64_t texts_at;
};

// By squaring, since pow may round differently on another machine.
double DecayChance(double decay, uint32_t count) {
  double chance = 1;
  for (; count > 0; count /= 2, decay *= decay) {
    if (count % 2 == 1) chance *= decay;
  }
  return chance;
}

// What `increment` arrivals of an item make of one of its buckets.
KeeperBucket AfterArrivals(KeeperBucket bucket, uint32_t print, uint32_t increment,
                           TopKHead* head) {
  constexpr double kLeastDraw = 0x1p-53;
  const auto draw = [head] {
    return static_cast<double>(Remix(0, head->draw_count++) >> 11) * kLeastDraw;
  };
  if (bucket.print != print) {
    for (double chance = DecayChance(head->decay, bucket.count); bucket.count > 0;
         chance /= head->decay) {
      if (chance < kLeastDraw) return bucket;
      while (increment > 0 && draw() >= chance) --increment;
      if (increment == 0) return bucket;
      // The arrival that empties the bucket is the first that it counts.
      if (--bucket.count > 0) --increment;
    }
  }
  return {print, bucket.count + std::min(increment, UINT32_MAX - bucket.count)};
}

// Moves the texts of the heap to the beginning of their room, if half of it is garbage.
void CompactKeeperTexts(SketchEdit* edit, KeeperLayout* layout) {
  constexpr uint64_t kGarbageBytesMin = 256;
  std::vector<KeeperSlot> heap = layout->Heap(edit->bytes());
  uint64_t live_bytes = 0;
  for (const KeeperSlot& slot : heap) live_bytes += slot.text_bytes;
  if (layout->head.text_end < 2 * live_bytes + kGarbageBytesMin) return;
  std::string texts;
  for (KeeperSlot& slot : heap) {
    const std::string text = layout->TextOf(edit->bytes(), slot);
    slot.text_at = static_cast<uint32_t>(texts.size());
    texts += text;
  }
  edit->Write(layout->heap_at, BytesOfPlains(heap));
  edit->Write(layout->texts_at, texts);
  layout->head.text_end = static_cast<uint32_t>(texts.size());
}

// Puts a slot into the heap in place of the one at `place`. Among equal counts it goes below the
// others, so that the item which has waited longest is expelled first.
void PlaceInKeeperHeap(SketchEdit* edit, const KeeperLayout& layout, uint64_t place,
                       const KeeperSlot& slot) {
  const auto at = [&](uint64_t i) { return PlainAt<KeeperSlot>(edit->bytes(), layout.SlotAt(i)); };
  // An item's count may have decayed since it was last seen.
  for (; place > 0 && at((place - 1) / 2).count > slot.count; place = (place - 1) / 2)
    edit->Set(layout.SlotAt(place), at((place - 1) / 2));
  for (uint64_t child = 2 * place + 1; child < layout.head.k; child = 2 * place + 1) {
    if (child + 1 < layout.head.k && at(child + 1).count < at(child).count) ++child;
    if (at(child).count > slot.count) break;
    edit->Set(layout.SlotAt(std::exchange(place, child)), at(child));
  }
  edit->Set(layout.SlotAt(place), slot);
}

// Gives the item this count in the heap, and returns the item that it expels.
std::optional<std::string> RankInKeeperHeap(SketchEdit* edit, KeeperLayout* layout,
                                            std::string_view item, KeeperBucket counted) {
  const PagedBytes& bytes = edit->bytes();
  const auto least = PlainAt<KeeperSlot>(bytes, layout->heap_at);
  if (counted.count == 0 || counted.count < least.count) return std::nullopt;
  if (const auto place = layout->Find(bytes, item, counted.print)) {
    auto slot = PlainAt<KeeperSlot>(bytes, layout->SlotAt(*place));
    slot.count = counted.count;
    PlaceInKeeperHeap(edit, *layout, *place, slot);
    return std::nullopt;
  }
  std::optional<std::string> expelled;
  if (least.count > 0) expelled = layout->TextOf(bytes, least);
  const KeeperSlot slot{counted.print, counted.count, layout->head.text_end,
                        static_cast<uint32_t>(item.size())};
  layout->head.text_end += slot.text_bytes;
  edit->GrowTo(layout->texts_at + layout->head.text_end);
  edit->Write(layout->texts_at + slot.text_at, item);
  PlaceInKeeperHeap(edit, *layout, 0, slot);
  CompactKeeperTexts(edit, layout);
  return expelled;
}

}  // namespace

std::optional<PagedBytes> NewTopK(const TopKHead& head) {
  const KeeperLayout layout(head);
  if (!layout.IsSound()) return std::nullopt;
  return NewSketchBytes(head, layout.texts_at);
}

bool IsSoundTopK(const PagedBytes& bytes) {
  if (bytes.size() < sizeof(TopKHead)) return false;
  const KeeperLayout layout(bytes);
  if (!layout.IsSound() || layout.texts_at + layout.head.text_end > bytes.size()) return false;
  uint64_t live_bytes = 0;
  for (const KeeperSlot& slot : layout.Heap(bytes)) {
    if (uint64_t{slot.text_at} + slot.text_bytes > layout.head.text_end) return false;
    live_bytes += slot.text_bytes;
  }
  return live_bytes <= layout.head.text_end;
}

bool TopKHasRoom(const PagedBytes& bytes, uint64_t text_bytes) {
  const KeeperLayout layout(bytes);
  return layout.texts_at + layout.head.text_end + text_bytes <= kSketchBytesMax;
}

std::optional<std::string> TopKAdd(SketchEdit* edit, std::string_view item, uint32_t increment) {
  KeeperLayout layout(edit->bytes());
  const uint64_t hash = HashBytes(item, kKeeperSeed);
  KeeperBucket counted{.print = static_cast<uint32_t>(hash)};
  for (uint32_t row = 0; row < layout.head.depth; ++row) {
    const uint64_t at = layout.BucketAt(hash, row);
    const KeeperBucket bucket = AfterArrivals(PlainAt<KeeperBucket>(edit->bytes(), at),
                                              counted.print, increment, &layout.head);
    edit->Set(at, bucket);
    if (bucket.print == counted.print) counted.count = std::max(counted.count, bucket.count);
  }
  std::optional<std::string> expelled = RankInKeeperHeap(edit, &layout, item, counted);
  edit->Set(0, layout.head);
  return expelled;
}

bool IsInTopK(const PagedBytes& bytes, std::string_view item) {
  return KeeperLayout(bytes)
      .Find(bytes, item, static_cast<uint32_t>(HashBytes(item, kKeeperSeed)))
      .has_value();
}

uint32_t TopKCountOf(const PagedBytes& bytes, std::string_view item) {
  const KeeperLayout layout(bytes);
  const uint64_t hash = HashBytes(item, kKeeperSeed);
  uint32_t count = 0;
  for (uint32_t row = 0; row < layout.head.depth; ++row) {
    const auto bucket = PlainAt<KeeperBucket>(bytes, layout.BucketAt(hash, row));
    if (bucket.print == static_cast<uint32_t>(hash)) count = std::max(count, bucket.count);
  }
  return count;
}

std::vector<TopKItem> TopKItems(const PagedBytes& bytes) {
  const KeeperLayout layout(bytes);
  std::vector<TopKItem> items;
  for (const KeeperSlot& slot : layout.Heap(bytes)) {
    if (slot.count > 0) items.push_back({layout.TextOf(bytes, slot), slot.count});
  }
  std::ranges::stable_sort(items, std::greater(), &TopKItem::count);
  return items;
}

}  // namespace torc

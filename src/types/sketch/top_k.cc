#include "types/sketch/top_k.h"

#include <algorithm>
#include <numeric>
#include <unordered_map>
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

// A copy of the heap for one command, which writes each change to the sketch too. For many items it has
// an index by fingerprint, which knows a slot by a handle that stays with it while it moves.
class KeeperHeap {
 public:
  // The bytes and the layout must outlive it.
  KeeperHeap(const PagedBytes* bytes, KeeperLayout* layout, size_t item_count)
      : bytes_(bytes), layout_(layout), slots_(layout->Heap(*bytes)) {
    constexpr size_t kIndexedItemsMin = 32;
    for (const KeeperSlot& slot : slots_) live_bytes_ += slot.text_bytes;
    if (item_count < kIndexedItemsMin) return;
    handles_.resize(slots_.size());
    std::iota(handles_.begin(), handles_.end(), size_t{0});
    places_ = handles_;
    for (const size_t place : places_) {
      if (slots_[place].count > 0) by_print_.emplace(slots_[place].print, place);
    }
  }

  // The item's first place.
  std::optional<size_t> Find(std::string_view item, uint32_t print) const {
    const auto has_item = [&](size_t place) {
      const KeeperSlot& slot = slots_[place];
      return slot.print == print && slot.count > 0 && slot.text_bytes == item.size() &&
             layout_->TextOf(*bytes_, slot) == item;
    };
    for (size_t place = 0; !is_indexed() && place < slots_.size(); ++place) {
      if (has_item(place)) return place;
    }
    std::optional<size_t> first;
    for (auto [at, end] = by_print_.equal_range(print); at != end; ++at) {
      const size_t place = places_[at->second];
      if (has_item(place)) first = std::min(first.value_or(place), place);
    }
    return first;
  }

  // Gives the item this count, and returns the item that it expels.
  std::optional<std::string> Rank(SketchEdit* edit, std::string_view item, KeeperBucket counted) {
    if (const auto place = Find(item, counted.print)) {
      KeeperSlot slot = slots_[*place];
      slot.count = counted.count;
      Place(edit, *place, slot);
      return std::nullopt;
    }
    std::optional<std::string> expelled;
    if (slots_[0].count > 0) expelled = layout_->TextOf(*bytes_, slots_[0]);
    const KeeperSlot slot{counted.print, counted.count, layout_->head.text_end,
                          static_cast<uint32_t>(item.size())};
    layout_->head.text_end += slot.text_bytes;
    edit->GrowTo(layout_->texts_at + layout_->head.text_end);
    edit->Write(layout_->texts_at + slot.text_at, item);
    live_bytes_ = live_bytes_ + slot.text_bytes - slots_[0].text_bytes;
    if (is_indexed()) IndexLeastAs(slot.print);
    Place(edit, 0, slot);
    CompactTexts(edit);
    return expelled;
  }

 private:
  bool is_indexed() const { return !handles_.empty(); }

  void IndexLeastAs(uint32_t print) {
    const auto [begin, end] = by_print_.equal_range(slots_[0].print);
    const auto own = std::find_if(begin, end, [&](auto& one) { return one.second == handles_[0]; });
    if (own != end) by_print_.erase(own);
    by_print_.emplace(print, handles_[0]);
  }

  // Puts a slot in place of the one at `place`. Among equal counts it goes below the others, so that
  // the item which has waited longest is expelled first.
  void Place(SketchEdit* edit, size_t place, const KeeperSlot& slot) {
    const auto move_to = [&](size_t other) {
      edit->Set(layout_->SlotAt(place), slots_[place] = slots_[other]);
      if (is_indexed()) {
        std::swap(handles_[place], handles_[other]);
        std::swap(places_[handles_[place]], places_[handles_[other]]);
      }
      place = other;
    };
    // An item's count may have decayed since it was last seen.
    while (place > 0 && slots_[(place - 1) / 2].count > slot.count) move_to((place - 1) / 2);
    for (size_t child = 2 * place + 1; child < slots_.size(); child = 2 * place + 1) {
      if (child + 1 < slots_.size() && slots_[child + 1].count < slots_[child].count) ++child;
      if (slots_[child].count > slot.count) break;
      move_to(child);
    }
    edit->Set(layout_->SlotAt(place), slots_[place] = slot);
  }

  // Moves the texts to the beginning of their room, if half of it is garbage.
  void CompactTexts(SketchEdit* edit) {
    constexpr uint64_t kGarbageBytesMin = 256;
    if (layout_->head.text_end < 2 * live_bytes_ + kGarbageBytesMin) return;
    std::string texts;
    for (KeeperSlot& slot : slots_) {
      const std::string text = layout_->TextOf(*bytes_, slot);
      slot.text_at = static_cast<uint32_t>(texts.size());
      texts += text;
    }
    edit->Write(layout_->heap_at, BytesOfPlains(slots_));
    edit->Write(layout_->texts_at, texts);
    layout_->head.text_end = static_cast<uint32_t>(texts.size());
  }

  const PagedBytes* bytes_;
  KeeperLayout* layout_;
  std::vector<KeeperSlot> slots_;
  uint64_t live_bytes_ = 0;                             // of their texts
  std::vector<size_t> handles_;                         // by place; empty: there is no index
  std::vector<size_t> places_;                          // by handle
  std::unordered_multimap<uint32_t, size_t> by_print_;  // handles
};

// Returns the item's fingerprint, and the highest count that its buckets have for it.
KeeperBucket CountArrivals(SketchEdit* edit, KeeperLayout* layout, const TopKIncrement& increment) {
  const uint64_t hash = HashBytes(increment.item, kKeeperSeed);
  KeeperBucket counted{.print = static_cast<uint32_t>(hash)};
  for (uint32_t row = 0; row < layout->head.depth; ++row) {
    const uint64_t at = layout->BucketAt(hash, row);
    const KeeperBucket bucket = AfterArrivals(PlainAt<KeeperBucket>(edit->bytes(), at),
                                              counted.print, increment.count, &layout->head);
    edit->Set(at, bucket);
    if (bucket.print == counted.print) counted.count = std::max(counted.count, bucket.count);
  }
  return counted;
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

std::vector<std::optional<std::string>> TopKAdd(SketchEdit* edit,
                                                const std::vector<TopKIncrement>& increments) {
  KeeperLayout layout(edit->bytes());
  std::optional<KeeperHeap> heap;
  std::vector<std::optional<std::string>> expelled(increments.size());
  for (size_t i = 0; i < increments.size(); ++i) {
    const KeeperBucket counted = CountArrivals(edit, &layout, increments[i]);
    const auto least = PlainAt<KeeperSlot>(edit->bytes(), layout.heap_at);
    if (counted.count == 0 || counted.count < least.count) continue;
    if (!heap) heap.emplace(&edit->bytes(), &layout, increments.size() - i);
    expelled[i] = heap->Rank(edit, increments[i].item, counted);
  }
  edit->Set(0, layout.head);
  return expelled;
}

std::vector<bool> AreInTopK(const PagedBytes& bytes, std::span<const std::string_view> items) {
  KeeperLayout layout(bytes);
  const KeeperHeap heap(&bytes, &layout, items.size());
  std::vector<bool> are_in;
  for (const std::string_view item : items)
    are_in.push_back(
        heap.Find(item, static_cast<uint32_t>(HashBytes(item, kKeeperSeed))).has_value());
  return are_in;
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

#include "types/sketch/bloom.h"

#include <cmath>
#include <numbers>

#include "base/bytes.h"
#include "base/hash.h"

namespace torc {
namespace {

using std::numbers::ln2;

// Redis's option bits: sizes that are no powers of two, with 64-bit hashes; and a single layer.
constexpr uint64_t kBloomUsualOptions = 5;
constexpr uint64_t kBloomOptionNoScaling = 8;

// The natural logarithm by basic operations alone, which give the same result on every machine.
double PortableLog(double value) {
  int exponent = 0;
  const double fraction = std::frexp(value, &exponent);
  const double ratio = (fraction - 1) / (fraction + 1);  // within [-1/3, 0)
  double sum = 0;
  for (int odd = 39; odd > 0; odd -= 2) sum = sum * ratio * ratio + 1.0 / odd;
  return exponent * ln2 + 2 * ratio * sum;
}

// Its bit count is 0 if it would be too large.
BloomLayer PlanBloomLayer(uint64_t capacity, double error_rate) {
  // The formula's rate needs a fractional number of hashes. The spare bits make up for rounding it.
  constexpr double kSpare = 1.02;
  BloomLayer layer{.capacity = capacity, .error_rate = error_rate};
  if (error_rate <= 0) return layer;
  layer.bits_per_item = -PortableLog(error_rate) / (ln2 * ln2);
  layer.hash_count = static_cast<uint64_t>(std::ceil(layer.bits_per_item * ln2));
  const double words = std::ceil(static_cast<double>(capacity) * layer.bits_per_item * kSpare / 64);
  if (words * 8 <= kSketchBytesMax) layer.bit_count = static_cast<uint64_t>(words) * 64;
  return layer;
}

// The bits of an item, by double hashing (Kirsch and Mitzenmacher 2006).
class BloomProbe {
 public:
  explicit BloomProbe(std::string_view item)
      : first_(Murmur64(item, 0xc6a4a7935bd1e995ULL)), step_(Murmur64(item, first_)) {}

  bool IsIn(const PagedBytes& bytes, const PlacedBloomLayer& layer) const {
    for (uint64_t i = 0; i < layer.hash_count; ++i) {
      const uint64_t bit = BitOf(layer, i);
      if ((PlainAt<uint8_t>(bytes, layer.bits_at + bit / 8) >> bit % 8 & 1) == 0) return false;
    }
    return true;
  }
  void SetIn(SketchEdit* edit, const PlacedBloomLayer& layer) const {
    for (uint64_t i = 0; i < layer.hash_count; ++i) {
      const uint64_t bit = BitOf(layer, i);
      const auto before = PlainAt<uint8_t>(edit->bytes(), layer.bits_at + bit / 8);
      const auto after = static_cast<uint8_t>(before | 1 << bit % 8);
      if (after != before) edit->Set(layer.bits_at + bit / 8, after);
    }
  }

 private:
  uint64_t BitOf(const BloomLayer& layer, uint64_t round) const {
    return (first_ + round * step_) % layer.bit_count;
  }

  uint64_t first_;
  uint64_t step_;
};

bool IsSoundBloomLayer(const BloomLayer& layer) {
  return layer.bit_count > 0 && layer.bit_count % 8 == 0 && layer.capacity > 0 &&
         layer.capacity <= layer.bit_count && layer.item_count <= layer.capacity &&
         layer.hash_count > 0 && layer.hash_count <= kBloomHashesMax && layer.error_rate > 0 &&
         layer.error_rate < 1;
}

PlacedBloomLayer BloomLayerAt(const PagedBytes& bytes, uint64_t offset) {
  return {PlainAt<BloomLayer>(bytes, offset), offset + sizeof(BloomLayer)};
}

// Whether any layer has the item. If none has, `last` is the last layer.
bool FindInBloom(const PagedBytes& bytes, const BloomProbe& probe, PlacedBloomLayer* last) {
  for (uint64_t at = sizeof(BloomHead); at < bytes.size();
       at = last->bits_at + last->size_bytes()) {
    *last = BloomLayerAt(bytes, at);
    if (probe.IsIn(bytes, *last)) return true;
  }
  return false;
}

}  // namespace

std::optional<PagedBytes> NewBloom(const BloomOptions& options) {
  PagedBytes bytes = NewSketchBytes(BloomHead{.growth = options.growth}, sizeof(BloomHead));
  SketchEdit edit(&bytes);
  const double error_rate = options.growth == 0 ? options.error_rate : options.error_rate / 2;
  if (!AppendBloomLayer(&edit, PlanBloomLayer(options.capacity, error_rate))) return std::nullopt;
  return bytes;
}

bool AppendBloomLayer(SketchEdit* edit, const BloomLayer& layer) {
  auto head = PlainAt<BloomHead>(edit->bytes(), 0);
  const uint64_t at = edit->bytes().size();
  const uint64_t end = at + sizeof(layer) + layer.size_bytes();
  if (!IsSoundBloomLayer(layer) || end > kSketchBytesMax || head.layer_count >= kBloomHashesMax)
    return false;
  edit->GrowTo(end);
  edit->Set(at, layer);
  ++head.layer_count;
  edit->Set(0, head);
  return true;
}

bool IsSoundBloom(const PagedBytes& bytes) {
  if (bytes.size() < sizeof(BloomHead)) return false;
  const auto head = PlainAt<BloomHead>(bytes, 0);
  if (head.item_count > kSketchCountMax || head.growth > kFilterGrowthMax ||
      head.layer_count == 0 || head.layer_count > kBloomHashesMax) {
    return false;
  }
  uint64_t at = sizeof(head);
  for (uint32_t i = 0; i < head.layer_count; ++i) {
    if (at + sizeof(BloomLayer) > bytes.size()) return false;
    const PlacedBloomLayer layer = BloomLayerAt(bytes, at);
    if (!IsSoundBloomLayer(layer)) return false;
    at = layer.bits_at + layer.size_bytes();
  }
  return at == bytes.size();
}

std::vector<PlacedBloomLayer> BloomLayersOf(const PagedBytes& bytes) {
  std::vector<PlacedBloomLayer> layers;
  for (uint64_t at = sizeof(BloomHead); at < bytes.size();) {
    const PlacedBloomLayer& layer = layers.emplace_back(BloomLayerAt(bytes, at));
    at = layer.bits_at + layer.size_bytes();
  }
  return layers;
}

bool BloomHas(const PagedBytes& bytes, std::string_view item) {
  PlacedBloomLayer last;
  return FindInBloom(bytes, BloomProbe(item), &last);
}

FilterAdd BloomAdd(SketchEdit* edit, std::string_view item, uint64_t size_bytes_max) {
  const PagedBytes& bytes = edit->bytes();
  const BloomProbe probe(item);
  PlacedBloomLayer last;
  if (FindInBloom(bytes, probe, &last)) return FilterAdd::kPresent;
  const auto head = PlainAt<BloomHead>(bytes, 0);
  if (last.item_count >= last.capacity) {
    const uint64_t at = bytes.size();
    const BloomLayer next = PlanBloomLayer(last.capacity * head.growth, last.error_rate / 2);
    const uint64_t end = at + sizeof(next) + next.size_bytes();
    if (next.bit_count > 0 && end > size_bytes_max && end <= kSketchBytesMax)
      return FilterAdd::kNoRoom;
    if (!AppendBloomLayer(edit, next)) return FilterAdd::kFull;
    last = BloomLayerAt(bytes, at);
  }
  probe.SetIn(edit, last);
  edit->Set(last.bits_at - sizeof(BloomLayer) + offsetof(BloomLayer, item_count),
            last.item_count + 1);
  edit->Set(offsetof(BloomHead, item_count), CountedUp(head.item_count));
  return FilterAdd::kAdded;
}

BloomScaling ScalingOf(const BloomHead& head) {
  if (head.growth != 0) return {kBloomUsualOptions, head.growth};
  return {kBloomUsualOptions | kBloomOptionNoScaling, BloomOptions().growth};
}

std::optional<PagedBytes> BeginBloom(uint64_t item_count, const BloomScaling& scaling) {
  if ((scaling.options & ~kBloomOptionNoScaling) != kBloomUsualOptions ||
      scaling.growth > kFilterGrowthMax || item_count > kSketchCountMax) {
    return std::nullopt;
  }
  const bool grows = (scaling.options & kBloomOptionNoScaling) == 0;
  const BloomHead head{.item_count = item_count,
                       .growth = grows ? static_cast<uint32_t>(scaling.growth) : 0};
  return NewSketchBytes(head, sizeof(head));
}

std::string BloomDescription(const PagedBytes& bytes) {
  const auto head = PlainAt<BloomHead>(bytes, 0);
  std::string description;
  ByteWriter writer(&description);
  writer.U64(head.item_count);
  writer.U32(head.layer_count);
  writer.U32(static_cast<uint32_t>(ScalingOf(head).options));
  writer.U32(static_cast<uint32_t>(ScalingOf(head).growth));
  for (const BloomLayer& layer : BloomLayersOf(bytes)) {
    writer.U64(layer.size_bytes());
    writer.U64(layer.bit_count);
    writer.U64(layer.item_count);
    writer.U64(std::bit_cast<uint64_t>(layer.error_rate));
    writer.U64(std::bit_cast<uint64_t>(layer.bits_per_item));
    writer.U32(static_cast<uint32_t>(layer.hash_count));
    writer.U64(layer.capacity);
    writer.U8(0);  // else the bit count is two to this power
  }
  return description;
}

std::optional<PagedBytes> BloomFromDescription(std::string_view description) {
  constexpr size_t kHeadBytes = 20;
  constexpr size_t kLayerBytes = 53;
  ByteReader reader(description);
  const uint64_t item_count = reader.U64();
  const uint64_t layer_count = reader.U32();
  auto bytes = BeginBloom(item_count, {.options = reader.U32(), .growth = reader.U32()});
  if (!bytes || layer_count == 0 || description.size() != kHeadBytes + layer_count * kLayerBytes)
    return std::nullopt;
  SketchEdit edit(&*bytes);
  for (uint64_t i = 0; i < layer_count; ++i) {
    const uint64_t size_bytes = reader.U64();
    BloomLayer layer;
    layer.bit_count = reader.U64();
    layer.item_count = reader.U64();
    layer.error_rate = std::bit_cast<double>(reader.U64());
    layer.bits_per_item = std::bit_cast<double>(reader.U64());
    layer.hash_count = reader.U32();
    layer.capacity = reader.U64();
    if (reader.U8() != 0 || size_bytes != layer.size_bytes() || !AppendBloomLayer(&edit, layer))
      return std::nullopt;
  }
  return bytes;
}

}  // namespace torc

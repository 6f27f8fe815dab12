#include "types/sketch/count_min.h"

#include <algorithm>
#include <vector>

#include "base/hash.h"

namespace torc {
namespace {

std::optional<uint64_t> CountMinSizeOf(uint64_t width, uint64_t depth) {
  if (width == 0 || width > kSketchBytesMax || depth == 0 || depth > kSketchDepthMax)
    return std::nullopt;
  const uint64_t size_bytes = sizeof(CountMinHead) + width * depth * sizeof(uint32_t);
  return size_bytes <= kSketchBytesMax ? std::optional(size_bytes) : std::nullopt;
}

uint64_t CountMinCounterAt(const CountMinHead& head, uint64_t hash, uint64_t row) {
  return sizeof(head) + (row * head.width + Remix(hash, row) % head.width) * sizeof(uint32_t);
}

}  // namespace

std::optional<PagedBytes> NewCountMin(uint64_t width, uint64_t depth) {
  const auto size_bytes = CountMinSizeOf(width, depth);
  if (!size_bytes) return std::nullopt;
  return NewSketchBytes(CountMinHead{static_cast<uint32_t>(width), static_cast<uint32_t>(depth)},
                        *size_bytes);
}

bool IsSoundCountMin(const PagedBytes& bytes) {
  if (bytes.size() < sizeof(CountMinHead)) return false;
  const auto head = PlainAt<CountMinHead>(bytes, 0);
  return head.total <= kSketchCountMax && CountMinSizeOf(head.width, head.depth) == bytes.size();
}

uint32_t CountMinOf(const PagedBytes& bytes, std::string_view item) {
  const auto head = PlainAt<CountMinHead>(bytes, 0);
  const uint64_t hash = HashBytes(item, 0);
  uint32_t least = UINT32_MAX;
  for (uint32_t row = 0; row < head.depth; ++row)
    least = std::min(least, PlainAt<uint32_t>(bytes, CountMinCounterAt(head, hash, row)));
  return least;
}

uint32_t CountMinAdd(SketchEdit* edit, std::string_view item, uint32_t increment) {
  const auto head = PlainAt<CountMinHead>(edit->bytes(), 0);
  const uint64_t hash = HashBytes(item, 0);
  uint32_t least = UINT32_MAX;
  for (uint32_t row = 0; row < head.depth; ++row) {
    const uint64_t at = CountMinCounterAt(head, hash, row);
    auto counter = PlainAt<uint32_t>(edit->bytes(), at);
    counter += std::min(increment, UINT32_MAX - counter);
    edit->Set(at, counter);
    least = std::min(least, counter);
  }
  edit->Set(offsetof(CountMinHead, total), CountedUp(head.total, increment));
  return least;
}

std::optional<PagedBytes> SumCountMins(std::span<const WeightedSketch> sources) {
  constexpr uint64_t kStepCounters = 1024;
  auto head = PlainAt<CountMinHead>(sources[0].bytes, 0);
  __int128 total = 0;
  for (const auto& [bytes, weight] : sources) {
    const __int128 part = __int128{PlainAt<CountMinHead>(bytes, 0).total} * weight;
    if (__builtin_add_overflow(total, part, &total)) return std::nullopt;
  }
  if (total < 0 || total > kSketchCountMax) return std::nullopt;
  head.total = static_cast<uint64_t>(total);
  PagedBytes sum = NewSketchBytes(head, sources[0].bytes.size());
  for (uint64_t at = sizeof(head); at < sum.size(); at += kStepCounters * sizeof(uint32_t)) {
    const size_t count = std::min(kStepCounters, (sum.size() - at) / sizeof(uint32_t));
    std::vector<__int128> sums;
    for (const auto& [bytes, weight] : sources) {
      if (bytes.IsZero(at, count * sizeof(uint32_t))) continue;
      sums.resize(count);
      const std::vector<uint32_t> counters = PlainsAt<uint32_t>(bytes, at, count);
      for (size_t i = 0; i < count; ++i) sums[i] += __int128{counters[i]} * weight;
    }
    if (std::ranges::any_of(sums, [](__int128 one) { return one < 0 || one > UINT32_MAX; }))
      return std::nullopt;
    sum.Write(at, BytesOfPlains(std::vector<uint32_t>(sums.begin(), sums.end())));
  }
  return sum;
}

}  // namespace torc

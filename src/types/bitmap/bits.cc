#include "types/bitmap/bits.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <limits>

#include "base/bytes.h"
#include "base/text.h"
#include "ds/vector_lanes.h"

namespace torc {
namespace {

__extension__ using Wide = __int128;

uint8_t ByteAt(std::string_view bytes, uint64_t index) {
  return index < bytes.size() ? static_cast<uint8_t>(bytes[index]) : 0;
}

using BitLanes = Lanes<uint64_t, 32>;

[[gnu::always_inline]] inline uint64_t CountOnesInLanes(const BitLanes& lanes) {
  const int count = std::popcount(lanes[0]) + std::popcount(lanes[1]) + std::popcount(lanes[2]) +
                    std::popcount(lanes[3]);
  return static_cast<uint64_t>(count);
}

// Adds 2^kLevel vectors to `sums`, bit by bit: sums[i] has the digits of weight 2^i. What is carried
// beyond them is left in `carry`.
template <size_t kLevel>
[[gnu::always_inline]] inline void AddLanes(const char* from, BitLanes* sums, BitLanes& carry) {
  if constexpr (kLevel == 0) {
    std::memcpy(&carry, from, sizeof(carry));
  } else {
    BitLanes first;
    BitLanes second;
    AddLanes<kLevel - 1>(from, sums, first);
    AddLanes<kLevel - 1>(from + (sizeof(BitLanes) << (kLevel - 1)), sums, second);
    BitLanes& sum = sums[kLevel - 1];
    carry = (first & second) | ((first ^ second) & sum);
    sum ^= first ^ second;
  }
}

// By carry-save adders, so that only one vector in 32 is counted (Harley and Seal).
TORC_VECTORISED uint64_t CountOnesInBytes(std::string_view bytes) {
  constexpr size_t kLevels = 5;
  constexpr size_t kBlockBytes = sizeof(BitLanes) << kLevels;
  uint64_t count = 0;
  if (bytes.size() >= kBlockBytes) {
    BitLanes sums[kLevels] = {};
    for (; bytes.size() >= kBlockBytes; bytes.remove_prefix(kBlockBytes)) {
      BitLanes carry;
      AddLanes<kLevels>(bytes.data(), sums, carry);
      count += CountOnesInLanes(carry) << kLevels;
    }
    for (size_t level = 0; level < kLevels; ++level)
      count += CountOnesInLanes(sums[level]) << level;
  }
  while (bytes.size() >= 8) {
    count += static_cast<uint64_t>(std::popcount(LoadLe<uint64_t>(bytes.data())));
    bytes.remove_prefix(8);
  }
  for (const char c : bytes) {
    count += static_cast<uint64_t>(std::popcount(static_cast<uint8_t>(c)));
  }
  return count;
}

// How many bytes at the beginning are `skipped`, in whole words.
TORC_VECTORISED size_t SkipEqualWords(std::string_view bytes, uint64_t skipped) {
  size_t at = 0;
  for (BitLanes block[4]; at + sizeof(block) <= bytes.size(); at += sizeof(block)) {
    BitLanes other = {};
    for (size_t i = 0; i < std::size(block); ++i) {
      std::memcpy(&block[i], bytes.data() + at + i * sizeof(BitLanes), sizeof(BitLanes));
      other |= block[i] ^ skipped;
    }
    if ((other[0] | other[1] | other[2] | other[3]) != 0) break;
  }
  while (at + 8 <= bytes.size() && LoadLe<uint64_t>(bytes.data() + at) == skipped) at += 8;
  return at;
}

template <class Word>
[[gnu::always_inline]] inline void Combine(BitOperation operation, Word& target,
                                           const Word& source) {
  switch (operation) {
    case BitOperation::kAnd:
      target &= source;
      return;
    case BitOperation::kOr:
      target |= source;
      return;
    case BitOperation::kXor:
      target ^= source;
      return;
    case BitOperation::kNot:
      target = static_cast<Word>(~source);
      return;
    case BitOperation::kAndNot:
      target &= static_cast<Word>(~source);
      return;
  }
}

// Returns how many bytes it has done: all whole vectors.
TORC_VECTORISED size_t CombineLanes(char* target, BitOperation operation, std::string_view source) {
  size_t at = 0;
  for (; at + sizeof(BitLanes) <= source.size(); at += sizeof(BitLanes)) {
    BitLanes combined;
    BitLanes other;
    std::memcpy(&combined, target + at, sizeof(combined));
    std::memcpy(&other, source.data() + at, sizeof(other));
    Combine(operation, combined, other);
    std::memcpy(target + at, &combined, sizeof(combined));
  }
  return at;
}

Wide LowestOf(FieldType type) {
  return type.is_signed ? -(Wide{1} << (type.bits - 1)) : Wide{0};
}
Wide HighestOf(FieldType type) {
  return (Wide{1} << (type.is_signed ? type.bits - 1 : type.bits)) - 1;
}

// The low `bits` of a number, as the type reads them.
int64_t Truncated(uint64_t word, FieldType type) {
  if (type.bits < 64) word &= (uint64_t{1} << type.bits) - 1;
  const bool negative = type.is_signed && type.bits < 64 && (word >> (type.bits - 1)) != 0;
  if (negative) word |= ~uint64_t{0} << type.bits;
  return static_cast<int64_t>(word);
}

std::optional<int64_t> Fit(Wide value, FieldType type, Overflow overflow) {
  if (value >= LowestOf(type) && value <= HighestOf(type)) return static_cast<int64_t>(value);
  switch (overflow) {
    case Overflow::kFail:
      return std::nullopt;
    case Overflow::kWrap:
      return Truncated(static_cast<uint64_t>(value), type);
    case Overflow::kSaturate:
      return static_cast<int64_t>(value < LowestOf(type) ? LowestOf(type) : HighestOf(type));
  }
  return std::nullopt;
}

}  // namespace

bool BitAt(std::string_view bytes, uint64_t offset) {
  return ((ByteAt(bytes, offset / 8) >> (7 - offset % 8)) & 1) != 0;
}

void SetBitAt(char* bytes, uint64_t offset, bool value) {
  const auto mask = static_cast<uint8_t>(1U << (7 - offset % 8));
  const auto old = static_cast<uint8_t>(bytes[offset / 8]);
  bytes[offset / 8] = static_cast<char>(value ? old | mask : old & ~mask);
}

uint64_t CountOnes(std::string_view bytes, uint64_t first, uint64_t last) {
  uint64_t count = 0;
  for (; first <= last && first % 8 != 0; ++first) count += BitAt(bytes, first) ? 1 : 0;
  if (first > last) return count;
  const uint64_t whole_bytes = (last + 1 - first) / 8;
  count += CountOnesInBytes(bytes.substr(first / 8, whole_bytes));
  for (first += whole_bytes * 8; first <= last; ++first) count += BitAt(bytes, first) ? 1 : 0;
  return count;
}

std::optional<uint64_t> FindBit(std::string_view bytes, bool value, uint64_t first, uint64_t last) {
  const uint64_t skipped_word = value ? 0 : ~uint64_t{0};
  for (; first <= last && first % 8 != 0; ++first) {
    if (BitAt(bytes, first) == value) return first;
  }
  if (first > last) return std::nullopt;
  first += 8 * SkipEqualWords(bytes.substr(first / 8, (last + 1 - first) / 8), skipped_word);
  for (; first <= last; ++first) {
    if (BitAt(bytes, first) == value) return first;
  }
  return std::nullopt;
}

void CombineBits(char* target, size_t target_bytes, BitOperation operation,
                 std::string_view source) {
  size_t at = CombineLanes(target, operation, source.substr(0, target_bytes));
  for (; at < std::min(target_bytes, source.size()); ++at)
    Combine(operation, target[at], source[at]);
  // The source goes on with zeros.
  if (operation == BitOperation::kAnd || operation == BitOperation::kNot)
    std::fill(target + at, target + target_bytes, operation == BitOperation::kAnd ? '\0' : '\xff');
}

std::optional<FieldType> ParseFieldType(std::string_view text) {
  if (text.empty() || (text[0] != 'i' && text[0] != 'u')) return std::nullopt;
  FieldType type{.is_signed = text[0] == 'i'};
  const auto bits = ParseInt64(text.substr(1));
  if (!bits || *bits < 1 || *bits > (type.is_signed ? 64 : 63)) return std::nullopt;
  type.bits = static_cast<unsigned>(*bits);
  return type;
}

int64_t ReadField(std::string_view bytes, uint64_t offset, FieldType type) {
  // The field spans at most nine bytes.
  Wide window = 0;
  const uint64_t first = offset / 8;
  for (uint64_t i = 0; i < 9; ++i) window = (window << 8) | ByteAt(bytes, first + i);
  const unsigned shift = 72 - static_cast<unsigned>(offset % 8) - type.bits;
  return Truncated(static_cast<uint64_t>(window >> shift), type);
}

void WriteField(char* bytes, uint64_t offset, FieldType type, int64_t value) {
  const auto word = static_cast<uint64_t>(value);
  for (unsigned i = 0; i < type.bits; ++i) {
    SetBitAt(bytes, offset + i, ((word >> (type.bits - 1 - i)) & 1) != 0);
  }
}

std::optional<int64_t> AddToField(int64_t value, int64_t increment, FieldType type,
                                  Overflow overflow) {
  return Fit(Wide{value} + increment, type, overflow);
}

std::optional<int64_t> FitToField(int64_t value, FieldType type, Overflow overflow) {
  Wide wide = type.is_signed ? Wide{value} : Wide{static_cast<uint64_t>(value)};
  // Redis asks whether highest - value is negative, in 64 bits: for a value so low that this
  // overflows it saturates upwards. Clients see it, so it is kept.
  constexpr Wide kInt64Max = std::numeric_limits<int64_t>::max();
  const bool taken_for_high =
      type.is_signed && type.bits < 64 && HighestOf(type) - wide > kInt64Max;
  if (taken_for_high && overflow == Overflow::kSaturate) wide = HighestOf(type);
  return Fit(wide, type, overflow);
}

}  // namespace torc

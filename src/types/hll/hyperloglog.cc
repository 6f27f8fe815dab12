#include "types/hll/hyperloglog.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstring>
#include <limits>

#include "base/hash.h"
#include "ds/vector_lanes.h"
#include "types/hll/sparse_runs.h"

namespace torc {
namespace {

constexpr std::string_view kMagic = "HYLL";
constexpr size_t kEncodingAt = 4;
constexpr size_t kCardinalityAt = 8;
constexpr unsigned kIndexBits = 14;
constexpr unsigned kRankBits = 64 - kIndexBits;
constexpr uint64_t kRegisterMask = 63;
constexpr uint64_t kHashSeed = 0xadc83b19;
constexpr uint64_t kOutOfDate = uint64_t{1} << 63;

uint64_t LoadLittle(const char* bytes, size_t count) {
  uint64_t value = 0;
  for (size_t i = 0; i < count; ++i) {
    value |= uint64_t{static_cast<uint8_t>(bytes[i])} << (8 * i);
  }
  return value;
}

void StoreLittle(char* bytes, uint64_t value) {
  for (size_t i = 0; i < sizeof(value); ++i) bytes[i] = static_cast<char>(value >> (8 * i));
}

// A register's six bits lie in one byte or two; the header's end and the string's own terminator
// are never read: the last register ends with the last byte.
uint8_t DenseRegister(const char* registers, uint32_t index) {
  const size_t bit = size_t{index} * 6;
  const size_t count = bit % 8 <= 2 ? 1 : 2;
  return static_cast<uint8_t>((LoadLittle(registers + bit / 8, count) >> (bit % 8)) &
                              kRegisterMask);
}

void SetDenseRegister(char* registers, uint32_t index, uint8_t value) {
  const size_t bit = size_t{index} * 6;
  const unsigned shift = bit % 8;
  char* byte = registers + bit / 8;
  const size_t count = shift <= 2 ? 1 : 2;
  const uint64_t word =
      (LoadLittle(byte, count) & ~(kRegisterMask << shift)) | (uint64_t{value} << shift);
  for (size_t i = 0; i < count; ++i) byte[i] = static_cast<char>(word >> (8 * i));
}

// Raises each of `registers` to the dense one. Four of those fill three bytes.
TORC_VECTORISED void MergeDense(const char* dense, HllRegisters* registers) {
  using Bytes = Lanes<uint8_t, 16>;
  using Fours = Lanes<uint32_t, 16>;
  constexpr size_t kDenseBytes = sizeof(Bytes) / 4 * 3;
  for (size_t at = 0; at < kHllRegisterCount; at += sizeof(Bytes), dense += kDenseBytes) {
    // The vector begins in the bytes before, of which the header has enough: so none is read beyond the end.
    Bytes bytes;
    std::memcpy(&bytes, dense + kDenseBytes - sizeof(bytes), sizeof(bytes));
    const auto four = std::bit_cast<Fours>(__builtin_shufflevector(
        bytes, bytes, 4, 5, 6, 6, 7, 8, 9, 9, 10, 11, 12, 12, 13, 14, 15, 15));
    const auto values = std::bit_cast<Bytes>((four & 0x3f) | (four << 2 & 0x3f00) |
                                             (four << 4 & 0x3f0000) | (four << 6 & 0x3f000000));
    std::memcpy(&bytes, &(*registers)[at], sizeof(bytes));
    bytes = bytes > values ? bytes : values;
    std::memcpy(&(*registers)[at], &bytes, sizeof(bytes));
  }
}

using Histogram = std::array<uint32_t, 64>;

// One pass for each value that occurs: some twenty do, and a pass takes 16 registers a step.
TORC_VECTORISED Histogram CountRegisters(const HllRegisters& registers) {
  using Bytes = Lanes<int8_t, 16>;
  constexpr size_t kStepsMax = 64;  // a lane counts them
  Histogram histogram{};
  size_t left = kHllRegisterCount;
  for (size_t value = 0; left > 0; ++value) {
    for (size_t first = 0; first < kHllRegisterCount; first += kStepsMax * sizeof(Bytes)) {
      Bytes counts = {};
#pragma GCC unroll 8
      for (size_t step = 0; step < kStepsMax; ++step) {
        Bytes some;
        std::memcpy(&some, &registers[first + step * sizeof(Bytes)], sizeof(some));
        counts -= some == static_cast<int8_t>(value);
      }
      for (size_t lane = 0; lane < sizeof(Bytes); ++lane)
        histogram[value] += static_cast<uint8_t>(counts[lane]);
    }
    left -= histogram[value];
  }
  return histogram;
}

// Ertl's sigma and tau: the corrections for registers that are still 0 and for those at the limit.
double Sigma(double x) {
  if (x == 1) return std::numeric_limits<double>::infinity();
  double weight = 1;
  double sum = x;
  double before = -1;
  while (sum != before) {
    before = sum;
    x *= x;
    sum += x * weight;
    weight += weight;
  }
  return sum;
}

double Tau(double x) {
  if (x == 0 || x == 1) return 0;
  double weight = 1;
  double sum = 1 - x;
  double before = -1;
  while (sum != before) {
    before = sum;
    x = std::sqrt(x);
    weight *= 0.5;
    sum -= std::pow(1 - x, 2) * weight;
  }
  return sum / 3;
}

uint64_t Estimate(const Histogram& histogram) {
  constexpr double kAlphaInfinity = 0.721347520444481703680;  // 1 / (2 ln 2)
  constexpr double kCount = kHllRegisterCount;
  double z = kCount * Tau((kCount - histogram[kRankBits + 1]) / kCount);
  for (unsigned rank = kRankBits; rank >= 1; --rank) {
    z += histogram[rank];
    z *= 0.5;
  }
  z += kCount * Sigma(histogram[0] / kCount);
  return static_cast<uint64_t>(std::llround(kAlphaInfinity * kCount * kCount / z));
}

std::optional<Histogram> HistogramOf(std::string_view bytes) {
  Histogram histogram{};
  const std::string_view body = bytes.substr(kHllHeaderBytes);
  if (HllEncodingOf(bytes) == HllEncoding::kSparse) {
    const bool whole =
        EachRun(body, [&](const SparseRun& run) { histogram[run.value] += run.length; });
    if (!whole) return std::nullopt;
    return histogram;
  }
  HllRegisters registers{};
  MergeDense(body.data(), &registers);
  return CountRegisters(registers);
}

}  // namespace

HllObservation ObserveElement(std::string_view element) {
  const uint64_t hash = Murmur64(element, kHashSeed);
  const uint64_t rest = (hash >> kIndexBits) | (uint64_t{1} << kRankBits);
  return {static_cast<uint32_t>(hash % kHllRegisterCount),
          static_cast<uint8_t>(std::countr_zero(rest) + 1)};
}

bool IsHyperLogLog(std::string_view bytes) {
  if (bytes.size() < kHllHeaderBytes || !bytes.starts_with(kMagic)) return false;
  switch (static_cast<uint8_t>(bytes[kEncodingAt])) {
    case static_cast<uint8_t>(HllEncoding::kDense):
      return bytes.size() == kHllDenseBytes;
    case static_cast<uint8_t>(HllEncoding::kSparse):
      return true;
    default:
      return false;
  }
}

HllEncoding HllEncodingOf(std::string_view bytes) {
  return static_cast<HllEncoding>(bytes[kEncodingAt]);
}

std::string NewHyperLogLog() {
  std::string bytes(kMagic);
  bytes.resize(kHllHeaderBytes);
  bytes[kEncodingAt] = static_cast<char>(HllEncoding::kSparse);
  AppendRun({.value = 0, .length = kHllRegisterCount}, &bytes);
  return bytes;
}

HllResult ObserveDense(char* bytes, HllObservation observation) {
  char* registers = bytes + kHllHeaderBytes;
  if (DenseRegister(registers, observation.index) >= observation.count) return HllResult::kSame;
  SetDenseRegister(registers, observation.index, observation.count);
  return HllResult::kChanged;
}

HllResult Observe(std::string* bytes, HllObservation observation, size_t sparse_bytes_max) {
  if (HllEncodingOf(*bytes) == HllEncoding::kDense) {
    return ObserveDense(bytes->data(), observation);
  }
  if (observation.count <= kSparseValueMax) {
    switch (RaiseInRuns(bytes, kHllHeaderBytes, observation, sparse_bytes_max)) {
      case RaiseResult::kSame:
        return HllResult::kSame;
      case RaiseResult::kRaised:
        return HllResult::kChanged;
      case RaiseResult::kCorrupt:
        return HllResult::kCorrupt;
      case RaiseResult::kTooLarge:
        break;
    }
  }
  if (!MakeDense(bytes)) return HllResult::kCorrupt;
  return ObserveDense(bytes->data(), observation);
}

bool MakeDense(std::string* bytes) {
  if (HllEncodingOf(*bytes) == HllEncoding::kDense) return true;
  std::string dense = bytes->substr(0, kHllHeaderBytes);
  dense.resize(kHllDenseBytes);
  dense[kEncodingAt] = static_cast<char>(HllEncoding::kDense);
  uint32_t index = 0;
  const std::string_view body = std::string_view(*bytes).substr(kHllHeaderBytes);
  const bool whole = EachRun(body, [&](const SparseRun& run) {
    const uint32_t end = index + run.length;
    if (run.value == 0) index = end;
    for (; index < end; ++index) {
      SetDenseRegister(dense.data() + kHllHeaderBytes, index, run.value);
    }
  });
  if (whole) *bytes = std::move(dense);
  return whole;
}

bool MergeRegisters(std::string_view bytes, HllRegisters* registers) {
  const std::string_view body = bytes.substr(kHllHeaderBytes);
  if (HllEncodingOf(bytes) == HllEncoding::kDense) {
    MergeDense(body.data(), registers);
    return true;
  }
  uint32_t index = 0;
  return EachRun(body, [&](const SparseRun& run) {
    const uint32_t end = index + run.length;
    if (run.value == 0) index = end;  // most of a small one: nothing to raise
    for (; index < end; ++index) (*registers)[index] = std::max((*registers)[index], run.value);
  });
}

TORC_VECTORISED void SetDenseRegisters(const HllRegisters& registers, char* bytes) {
  using Bytes = Lanes<uint8_t, 16>;
  constexpr size_t kDenseBytes = sizeof(Bytes) / 4 * 3;
  char* dense = bytes + kHllHeaderBytes;
  for (size_t at = 0; at < kHllRegisterCount; at += sizeof(Bytes), dense += kDenseBytes) {
    Lanes<uint32_t, 16> four;
    std::memcpy(&four, &registers[at], sizeof(four));
    const auto joined = std::bit_cast<Bytes>((four & 0x3f) | (four >> 2 & 0xfc0) |
                                             (four >> 4 & 0x3f000) | (four >> 6 & 0xfc0000));
    const Bytes close = __builtin_shufflevector(joined, joined, 0, 1, 2, 4, 5, 6, 8, 9, 10, 12, 13,
                                                14, 15, 15, 15, 15);
    std::memcpy(dense, &close, kDenseBytes);
  }
}

std::optional<uint64_t> CachedCardinality(std::string_view bytes) {
  const uint64_t cached = LoadLittle(bytes.data() + kCardinalityAt, sizeof(cached));
  if ((cached & kOutOfDate) != 0) return std::nullopt;
  return cached;
}

void SetCachedCardinality(char* bytes, uint64_t cardinality) {
  StoreLittle(bytes + kCardinalityAt, cardinality);
}

void InvalidateCardinality(char* bytes) {
  StoreLittle(bytes + kCardinalityAt,
              LoadLittle(bytes + kCardinalityAt, sizeof(uint64_t)) | kOutOfDate);
}

std::optional<uint64_t> EstimateCardinality(std::string_view bytes) {
  const auto histogram = HistogramOf(bytes);
  if (!histogram) return std::nullopt;
  return Estimate(*histogram);
}

uint64_t EstimateCardinality(const HllRegisters& registers) {
  return Estimate(CountRegisters(registers));
}

}  // namespace torc

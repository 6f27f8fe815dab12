#pragma once

// The two 16-bit floating-point formats: FP16 (IEEE 754 binary16) and BF16 (the upper half of a
// float). Narrowing rounds to nearest, ties to even, and overflows to infinity; widening is exact.

#include <bit>
#include <cstdint>

namespace torc {

inline float Fp16ToFloat(uint16_t half) {
  const uint32_t sign = (half & 0x8000U) << 16;
  const uint32_t rest = half & 0x7fffU;
  uint32_t bits = (rest << 13) + (112U << 23);
  if (rest >= 0x7c00) bits = rest << 13 | 0x7f800000;
  if (rest < 0x0400) bits = std::bit_cast<uint32_t>(static_cast<float>(rest) * 0x1p-24F);
  return std::bit_cast<float>(sign | bits);
}

inline uint16_t FloatToFp16(float number) {
  const auto bits = std::bit_cast<uint32_t>(number);
  const uint32_t rest = bits & 0x7fffffff;
  uint32_t half = 0;
  if (rest >= 0x47800000) {
    half = rest > 0x7f800000 ? 0x7e00 : 0x7c00;
  } else if (rest < 0x38800000) {
    // A subnormal result counts units of 2^-24, as does the last place of 0.5: the addition rounds.
    half = std::bit_cast<uint32_t>(std::bit_cast<float>(rest) + 0.5F) - 0x3f000000;
  } else {
    half = (rest - (112U << 23) + 0xfff + (rest >> 13 & 1)) >> 13;
  }
  return static_cast<uint16_t>((bits >> 16 & 0x8000) | half);
}

inline float Bf16ToFloat(uint16_t half) {
  return std::bit_cast<float>(uint32_t{half} << 16);
}

inline uint16_t FloatToBf16(float number) {
  const auto bits = std::bit_cast<uint32_t>(number);
  if ((bits & 0x7fffffff) > 0x7f800000) return static_cast<uint16_t>(bits >> 16 | 0x40);  // NaN
  return static_cast<uint16_t>((bits + 0x7fff + (bits >> 16 & 1)) >> 16);
}

}  // namespace torc

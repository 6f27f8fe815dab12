#include "types/search/vectors/distance_kernels.h"

// One loop, written with the compilers' vector extensions, serves all floating-point types. It is
// inlined into an entry point for each instruction set, together with a loader that widens elements
// to the type they are summed in. Vectors are passed by reference, because passing them by value
// depends on the instruction set.

#include <cstring>
#include <type_traits>

#include "ds/vector_lanes.h"

#if defined(__x86_64__)
#include <immintrin.h>
#define TORC_AVX2_TARGET __attribute__((target("avx2,fma,f16c")))
#define TORC_AVX512_TARGET __attribute__((target("avx512f,avx2,fma,f16c")))
#elif defined(__aarch64__)
#include <arm_neon.h>
#endif

namespace torc {
namespace {

enum class KernelSum : uint8_t { kSquaredDifferences, kProducts };

template <class Scalar, size_t kBytes>
[[gnu::always_inline]] inline Scalar SumOfLanes(const Lanes<Scalar, kBytes>& lanes) {
  if constexpr (kBytes == 2 * sizeof(Scalar)) {
    return lanes[0] + lanes[1];
  } else {
    Lanes<Scalar, kBytes / 2> halves[2];
    std::memcpy(halves, &lanes, kBytes);
    halves[0] += halves[1];
    return SumOfLanes<Scalar, kBytes / 2>(halves[0]);
  }
}

template <class Element, size_t kRegisterBytes>
struct PlainLoader {
  using Scalar = Element;
  static constexpr size_t kBytes = kRegisterBytes;
  static constexpr size_t kElementBytes = sizeof(Element);
  [[gnu::always_inline]] static void Load(const char* from, Lanes<Scalar, kBytes>& to) {
    std::memcpy(&to, from, kBytes);
  }
};

template <size_t kRegisterBytes>
struct HalfLoader {
  using Scalar = float;
  static constexpr size_t kBytes = kRegisterBytes;
  static constexpr size_t kElementBytes = 2;
};

[[gnu::always_inline]] inline Lanes<uint32_t, 16> LoadFourHalves(const char* from) {
  Lanes<uint16_t, 8> halves;
  std::memcpy(&halves, from, sizeof(halves));
  return __builtin_convertvector(halves, Lanes<uint32_t, 16>);
}

struct PortableBfloat16Loader : HalfLoader<16> {
  static void Load(const char* from, Lanes<float, 16>& to) {
    to = reinterpret_cast<Lanes<float, 16>>(LoadFourHalves(from) << 16);
  }
};

struct PortableFloat16Loader : HalfLoader<16> {
  static void Load(const char* from, Lanes<float, 16>& to) {
#if defined(__aarch64__)
    to = vcvt_f32_f16(vreinterpret_f16_u8(vld1_u8(reinterpret_cast<const uint8_t*>(from))));
#else
    // Multiplying by 2^112 corrects the exponent's bias, of subnormal numbers too.
    using Bits = Lanes<uint32_t, 16>;
    const Bits halves = LoadFourHalves(from);
    const auto scaled = reinterpret_cast<Lanes<float, 16>>((halves & 0x7fff) << 13) * 0x1p112f;
    const Bits not_finite = reinterpret_cast<Bits>((halves & 0x7c00) == 0x7c00) & 0x7f800000;
    const Bits sign = (halves & 0x8000) << 16;
    to = reinterpret_cast<Lanes<float, 16>>(reinterpret_cast<Bits>(scaled) | not_finite | sign);
#endif
  }
};

template <class Loader, KernelSum kSum, class Register>
[[gnu::always_inline]] inline void AddTerms(const char* a, const char* b, Register& sum) {
  Register x;
  Register y;
  Loader::Load(a, x);
  Loader::Load(b, y);
  if constexpr (kSum == KernelSum::kProducts) {
    sum += x * y;
  } else {
    x -= y;
    sum += x * x;
  }
}

template <class Loader, KernelSum kSum>
[[gnu::always_inline]] inline double SumFloats(const char* a, const char* b, size_t count) {
  using Scalar = typename Loader::Scalar;
  constexpr size_t kStep = Loader::kBytes / sizeof(Scalar) * Loader::kElementBytes;
  const size_t end = count * Loader::kElementBytes;
  // Four sums hide the latency of an addition.
  Lanes<Scalar, Loader::kBytes> s0{}, s1{}, s2{}, s3{};
  size_t at = 0;
  for (; at + 4 * kStep <= end; at += 4 * kStep) {
    AddTerms<Loader, kSum>(a + at, b + at, s0);
    AddTerms<Loader, kSum>(a + at + kStep, b + at + kStep, s1);
    AddTerms<Loader, kSum>(a + at + 2 * kStep, b + at + 2 * kStep, s2);
    AddTerms<Loader, kSum>(a + at + 3 * kStep, b + at + 3 * kStep, s3);
  }
  for (; at < end; at += kStep) AddTerms<Loader, kSum>(a + at, b + at, s0);
  s0 = (s0 + s1) + (s2 + s3);
  return SumOfLanes<Scalar, Loader::kBytes>(s0);
}

static_assert(int64_t{255} * 255 * VectorOptions::kDimensionsMax <= INT32_MAX);
// Of bytes, vector sets sum only the products of signed ones.
static_assert(int64_t{128} * 128 * VectorOptions::kSetDimensionsMax <= INT32_MAX);

[[gnu::always_inline]] inline double CountDifferentBits(const char* a, const char* b,
                                                        size_t count) {
  int sum = 0;
  for (size_t at = 0; at < count; at += sizeof(uint64_t)) {
    uint64_t x;
    uint64_t y;
    std::memcpy(&x, a + at, sizeof(x));
    std::memcpy(&y, b + at, sizeof(y));
    sum += __builtin_popcountll(x ^ y);
  }
  return sum;
}

struct PortableKernels {
  using Float16 = PortableFloat16Loader;
  using Bfloat16 = PortableBfloat16Loader;
  static constexpr size_t kBytes = 16;

  template <class Loader, KernelSum kSum>
  static double Floats(const char* a, const char* b, size_t count) {
    return SumFloats<Loader, kSum>(a, b, count);
  }
  static double Bits(const char* a, const char* b, size_t count) {
    return CountDifferentBits(a, b, count);
  }
  // Compilers vectorize this loop, as its length is a multiple of a register's.
  template <class Byte, KernelSum kSum>
  static double Bytes(const char* a, const char* b, size_t count) {
    int32_t sum = 0;
    for (size_t i = 0; i < (count & ~(kKernelElements - 1)); ++i) {
      // NOLINTBEGIN(bugprone-signed-char-misuse): the elements of INT8 are signed numbers
      const int16_t x = static_cast<Byte>(a[i]);
      const int16_t y = static_cast<Byte>(b[i]);
      // NOLINTEND(bugprone-signed-char-misuse)
      const auto difference = static_cast<int16_t>(x - y);
      sum += kSum == KernelSum::kProducts ? x * y : difference * difference;
    }
    return sum;
  }
};

#if defined(__x86_64__)

struct Avx2Kernels {
  static constexpr size_t kBytes = 32;

  static __m128i Load16(const char* from) {
    return _mm_loadu_si128(reinterpret_cast<const __m128i*>(from));
  }
  struct Float16 : HalfLoader<32> {
    TORC_AVX2_TARGET static void Load(const char* from, Lanes<float, 32>& to) {
      to = _mm256_cvtph_ps(Load16(from));
    }
  };
  struct Bfloat16 : HalfLoader<32> {
    TORC_AVX2_TARGET static void Load(const char* from, Lanes<float, 32>& to) {
      to = _mm256_castsi256_ps(_mm256_slli_epi32(_mm256_cvtepu16_epi32(Load16(from)), 16));
    }
  };

  template <class Loader, KernelSum kSum>
  TORC_AVX2_TARGET static double Floats(const char* a, const char* b, size_t count) {
    return SumFloats<Loader, kSum>(a, b, count);
  }
  TORC_AVX2_TARGET static double Bits(const char* a, const char* b, size_t count) {
    return CountDifferentBits(a, b, count);
  }
  template <class Byte, KernelSum kSum>
  TORC_AVX2_TARGET static double Bytes(const char* a, const char* b, size_t count) {
    constexpr bool kSigned = std::is_signed_v<Byte>;
    Lanes<int32_t, 32> sum{};
    for (size_t at = 0; at < count; at += 16) {
      __m256i x =
          kSigned ? _mm256_cvtepi8_epi16(Load16(a + at)) : _mm256_cvtepu8_epi16(Load16(a + at));
      __m256i y =
          kSigned ? _mm256_cvtepi8_epi16(Load16(b + at)) : _mm256_cvtepu8_epi16(Load16(b + at));
      if constexpr (kSum == KernelSum::kSquaredDifferences) x = y = _mm256_sub_epi16(x, y);
      sum += reinterpret_cast<Lanes<int32_t, 32>>(_mm256_madd_epi16(x, y));
    }
    return SumOfLanes<int32_t, 32>(sum);
  }
};

// Bytes are summed as with AVX2. The masked conversions keep all lanes: g++ 12 warns of the
// undefined operand in the unmasked ones.
struct Avx512Kernels : Avx2Kernels {
  static constexpr size_t kBytes = 64;

  struct Float16 : HalfLoader<64> {
    TORC_AVX512_TARGET static void Load(const char* from, Lanes<float, 64>& to) {
      to =
          _mm512_maskz_cvtph_ps(0xffff, _mm256_loadu_si256(reinterpret_cast<const __m256i*>(from)));
    }
  };
  struct Bfloat16 : HalfLoader<64> {
    TORC_AVX512_TARGET static void Load(const char* from, Lanes<float, 64>& to) {
      const __m256i halves = _mm256_loadu_si256(reinterpret_cast<const __m256i*>(from));
      const auto bits =
          reinterpret_cast<Lanes<uint32_t, 64>>(_mm512_maskz_cvtepu16_epi32(0xffff, halves));
      to = reinterpret_cast<Lanes<float, 64>>(bits << 16);
    }
  };

  template <class Loader, KernelSum kSum>
  TORC_AVX512_TARGET static double Floats(const char* a, const char* b, size_t count) {
    return SumFloats<Loader, kSum>(a, b, count);
  }
};

#endif

template <class Set, class Loader>
DistanceKernels FloatKernelsOf() {
  return {&Set::template Floats<Loader, KernelSum::kSquaredDifferences>,
          &Set::template Floats<Loader, KernelSum::kProducts>};
}

template <class Set, class Byte>
DistanceKernels ByteKernelsOf() {
  return {&Set::template Bytes<Byte, KernelSum::kSquaredDifferences>,
          &Set::template Bytes<Byte, KernelSum::kProducts>};
}

template <class Set>
DistanceKernels KernelsOfSet(VectorOptions::Element element) {
  using enum VectorOptions::Element;
  if (element == kFloat32) return FloatKernelsOf<Set, PlainLoader<float, Set::kBytes>>();
  if (element == kFloat64) return FloatKernelsOf<Set, PlainLoader<double, Set::kBytes>>();
  if (element == kFloat16) return FloatKernelsOf<Set, typename Set::Float16>();
  if (element == kBfloat16) return FloatKernelsOf<Set, typename Set::Bfloat16>();
  return element == kInt8 ? ByteKernelsOf<Set, int8_t>() : ByteKernelsOf<Set, uint8_t>();
}

}  // namespace

VectorInstructions BestVectorInstructions() {
#if defined(__x86_64__)
  // Every processor with AVX2 and FMA has F16C, which not every compiler can ask for.
  if (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma")) {
    return __builtin_cpu_supports("avx512f") ? VectorInstructions::kAvx512
                                             : VectorInstructions::kAvx2;
  }
#endif
  return VectorInstructions::kPortable;
}

DistanceKernels KernelsFor(VectorOptions::Element element,
                           [[maybe_unused]] VectorInstructions instructions) {
#if defined(__x86_64__)
  if (instructions == VectorInstructions::kAvx512) return KernelsOfSet<Avx512Kernels>(element);
  if (instructions == VectorInstructions::kAvx2) return KernelsOfSet<Avx2Kernels>(element);
#endif
  return KernelsOfSet<PortableKernels>(element);
}

DistanceKernel HammingKernelFor([[maybe_unused]] VectorInstructions instructions) {
#if defined(__x86_64__)
  if (instructions != VectorInstructions::kPortable) return &Avx2Kernels::Bits;
#endif
  return &PortableKernels::Bits;
}

}  // namespace torc

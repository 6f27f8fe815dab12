#include "types/bitmap/bits.h"

#include <doctest/doctest.h>

#include <optional>
#include <string>

#include "base/rng.h"
#include "support/sample_rows.h"

namespace torc {
namespace {

TEST_CASE("ones are counted in any range of a long string, as bit by bit") {
  Rng rng(1);
  for (int round = 0; round < 60; ++round) {
    const size_t size = 1 + rng.Below(5000);
    const std::string bytes =
        round % 4 == 0 ? std::string(size, '\xff') : SampleNoise(rng.Next(), size);
    const uint64_t first = rng.Below(2 * size);
    const uint64_t last = 8 * size - 1 - rng.Below(2 * size);
    uint64_t count = 0;
    for (uint64_t at = first; at <= last; ++at) count += BitAt(bytes, at) ? 1 : 0;
    CHECK(CountOnes(bytes, first, last) == count);
  }
}

TEST_CASE("a lone bit is found wherever it is, unless that is outside the range") {
  Rng rng(2);
  for (int round = 0; round < 2000; ++round) {
    const bool value = round % 2 == 0;
    std::string bytes(1 + rng.Below(600), value ? '\0' : '\xff');
    const uint64_t at = rng.Below(8 * bytes.size());
    SetBitAt(bytes.data(), at, value);
    const uint64_t first = rng.Below(4 * bytes.size());
    const uint64_t last = first + rng.Below(8 * bytes.size() - first);
    const auto expected = at >= first && at <= last ? std::optional(at) : std::nullopt;
    REQUIRE(FindBit(bytes, value, first, last) == expected);
  }
}

TEST_CASE("strings of any two lengths are combined as byte by byte") {
  Rng rng(3);
  for (int round = 0; round < 500; ++round) {
    const auto operation = static_cast<BitOperation>(round % 5);
    std::string target = SampleNoise(rng.Next(), rng.Below(200));
    const std::string source = SampleNoise(rng.Next(), rng.Below(200));
    std::string expected = target;
    for (size_t i = 0; i < target.size(); ++i) {
      const char own = target[i];
      const char other = i < source.size() ? source[i] : '\0';
      const int results[] = {own & other, own | other, own ^ other, ~other, own & ~other};
      expected[i] = static_cast<char>(results[static_cast<size_t>(operation)]);
    }
    CombineBits(target.data(), target.size(), operation, source);
    REQUIRE(target == expected);
  }
}

}  // namespace
}  // namespace torc

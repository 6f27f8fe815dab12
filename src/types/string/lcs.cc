#include "types/string/lcs.h"

#include <algorithm>
#include <array>
#include <bit>
#include <memory>
#include <vector>

namespace torc {

bool LcsFits(size_t a_bytes, size_t b_bytes) {
  constexpr size_t kCellsMax = (512U << 20) / sizeof(uint32_t);
  return (a_bytes + 1) <= kCellsMax / (b_bytes + 1);
}

namespace {

// The table of the lengths for all beginnings of two texts, a bit for each cell and 64 cells at a step
// (Hyyrö, "Bit-parallel LCS-length computation revisited", 2004): along a row the length grows by one
// where the bit is clear.
class LcsTable {
 public:
  LcsTable(std::string_view a, std::string_view b, Pace& pace)
      : words_((b.size() + kBits - 1) / kBits),
        row_count_(a.size() + 1),
        // Not cleared: that would be a long piece of work in itself.
        rows_(std::make_unique_for_overwrite<uint64_t[]>(row_count_ * words_)) {
    std::fill_n(rows_.get(), words_, ~uint64_t{0});
    std::array<std::vector<uint64_t>, 256> places;  // in b, of the bytes that a has
    for (size_t i = 0; i < a.size(); ++i) {
      std::vector<uint64_t>& of_byte = places[static_cast<uint8_t>(a[i])];
      if (of_byte.empty()) of_byte = PlacesOf(a[i], b, pace);
      AddRow(rows_.get() + i * words_, of_byte, pace);
    }
  }
  // Whether the first `i` bytes of a have more in common with the first `j` of b than with j - 1.
  bool Grows(size_t i, size_t j) const {
    return (rows_[i * words_ + (j - 1) / kBits] >> (j - 1) % kBits & 1) == 0;
  }
  // Bits beyond b's end stay set.
  size_t Length() const {
    size_t length = 0;
    for (size_t word = 0; word < words_; ++word) {
      length += static_cast<size_t>(std::popcount(~rows_[(row_count_ - 1) * words_ + word]));
    }
    return length;
  }
  void Discard(Pace& pace) {
    DiscardInSlices(rows_.get(), row_count_ * words_ * sizeof(uint64_t), pace);
  }

 private:
  static constexpr size_t kBits = 64;
  static constexpr size_t kWordsPerStep = 1024;

  std::vector<uint64_t> PlacesOf(char byte, std::string_view b, Pace& pace) const {
    std::vector<uint64_t> places(words_);
    for (size_t j = b.find(byte); j != std::string_view::npos; j = b.find(byte, j + 1)) {
      pace.Step(1);
      places[j / kBits] |= uint64_t{1} << j % kBits;
    }
    return places;
  }
  // Behind `above`.
  void AddRow(uint64_t* above, const std::vector<uint64_t>& places, Pace& pace) const {
    uint64_t carry = 0;
    for (size_t first = 0; first < words_; first += kWordsPerStep) {
      const size_t end = std::min(first + kWordsPerStep, words_);
      pace.Step(end - first);
      for (size_t word = first; word < end; ++word) {
        const uint64_t bits = above[word];
        const uint64_t sum = bits + (bits & places[word]);
        above[words_ + word] = (sum + carry) | (bits & ~places[word]);
        carry = sum < bits || sum + carry < sum ? 1 : 0;
      }
    }
  }

  const size_t words_;  // of a row
  const size_t row_count_;
  const std::unique_ptr<uint64_t[]> rows_;
};

}  // namespace

LcsResult LongestCommonSubsequence(std::string_view a, std::string_view b, Pace& pace) {
  if (b.empty()) return {};
  LcsTable table(a, b, pace);
  LcsResult result;
  result.text.resize(table.Length());
  size_t left = result.text.size();
  size_t i = a.size();
  size_t j = b.size();
  while (i > 0 && j > 0) {
    pace.Step(1);
    if (a[i - 1] == b[j - 1]) {
      result.text[--left] = a[i - 1];
      --i;
      --j;
      const auto a_at = static_cast<int64_t>(i);
      const auto b_at = static_cast<int64_t>(j);
      if (!result.matches.empty() && result.matches.back().a_start == a_at + 1 &&
          result.matches.back().b_start == b_at + 1) {
        LcsMatch& run = result.matches.back();
        --run.a_start;
        --run.b_start;
        ++run.length;
      } else {
        result.matches.push_back({a_at, b_at, 1});
      }
    } else if (table.Grows(i, j)) {
      --i;
    } else {
      --j;
    }
  }
  table.Discard(pace);
  return result;
}

}  // namespace torc

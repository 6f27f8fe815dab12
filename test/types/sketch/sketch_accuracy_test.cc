// The sketches keep the error bounds and sizes of their papers.

#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <string>
#include <vector>

#include "base/rng.h"
#include "types/sketch/bloom.h"
#include "types/sketch/count_min.h"
#include "types/sketch/cuckoo.h"
#include "types/sketch/t_digest.h"
#include "types/sketch/top_k.h"

namespace torc {
namespace {

std::string Nth(size_t number) {
  return "item:" + std::to_string(number);
}

// Items by a heavy-tailed distribution: the n-th comes with a frequency of about 1 / n.
std::map<std::string, uint32_t> PlayZipf(size_t count, const auto& add) {
  Rng rng(3);
  std::map<std::string, uint32_t> truth;
  for (size_t i = 0; i < count; ++i) {
    const std::string item = Nth(static_cast<size_t>(std::exp(rng.Unit() * 9)));
    ++truth[item];
    add(item);
  }
  return truth;
}

TEST_CASE("a Bloom filter misses no item and keeps its error rate, also after it has grown") {
  constexpr size_t kItems = 20'000;
  constexpr size_t kOthers = 50'000;
  for (const BloomOptions options : {BloomOptions{0.01, kItems, 0}, BloomOptions{0.1, kItems, 0},
                                     BloomOptions{0.01, kItems / 7, 2}}) {
    CAPTURE(options.error_rate);
    PagedBytes bytes = *NewBloom(options);
    SketchEdit edit(&bytes);
    for (size_t i = 0; i < kItems; ++i) REQUIRE(BloomAdd(&edit, Nth(i)) != FilterAdd::kFull);
    size_t found = 0;
    for (size_t i = 0; i < kItems; ++i) found += BloomHas(bytes, Nth(i)) ? 1 : 0;
    CHECK(found == kItems);
    double wrong = 0;
    for (size_t i = 0; i < kOthers; ++i) wrong += BloomHas(bytes, Nth(kItems + i)) ? 1 : 0;
    CHECK(wrong / kOthers <= options.error_rate);
    CHECK(wrong / kOthers > options.error_rate / 2);
    if (options.growth != 0) continue;
    const double formula_bytes =
        kItems * -std::log(options.error_rate) / std::pow(std::log(2), 2) / 8;
    CHECK(static_cast<double>(bytes.allocated_bytes()) <= 1.1 * formula_bytes);
  }
}

TEST_CASE("a cuckoo filter misses no item while it grows and others are deleted") {
  constexpr size_t kItems = 6000;
  for (const uint16_t growth : {uint16_t{1}, uint16_t{2}}) {
    PagedBytes bytes = *NewCuckoo({.capacity = 1024, .growth = growth});
    SketchEdit edit(&bytes);
    for (size_t i = 0; i < kItems; ++i) REQUIRE(CuckooAdd(&edit, Nth(i)) == FilterAdd::kAdded);
    for (size_t i = 0; i < kItems; i += 2) REQUIRE(CuckooDelete(&edit, Nth(i)));
    for (size_t i = 1; i < kItems; i += 2) REQUIRE(CuckooDelete(&edit, Nth(i)));
    CHECK(bytes.IsZero(sizeof(CuckooHead), bytes.size() - sizeof(CuckooHead)));
  }
}

TEST_CASE("a full cuckoo filter has lost nothing, and errs by its bucket size") {
  PagedBytes bytes =
      *NewCuckoo({.capacity = 8192, .bucket_size = 4, .kicks_max = 100, .growth = 0});
  SketchEdit edit(&bytes);
  size_t count = 0;
  while (CuckooAdd(&edit, Nth(count)) == FilterAdd::kAdded) ++count;
  CHECK(count > 8192 * 9 / 10);
  for (size_t i = 0; i < count; ++i) REQUIRE(CuckooCount(bytes, Nth(i)) > 0);
  double wrong = 0;
  for (size_t i = 0; i < 20'000; ++i) wrong += CuckooCount(bytes, Nth(count + i)) > 0 ? 1 : 0;
  CHECK(wrong / 20'000 <= 2.0 * 4 / 255);
}

TEST_CASE("a count-min sketch never counts too few, and seldom too many by more than its bound") {
  constexpr size_t kTotal = 30'000;
  PagedBytes bytes = *NewCountMin(200, 7);  // an error of 1 % with a probability of 1 %
  SketchEdit edit(&bytes);
  const auto truth = PlayZipf(kTotal, [&](const auto& item) { CountMinAdd(&edit, item, 1); });
  size_t far_off = 0;
  for (const auto& [item, count] : truth) {
    REQUIRE(CountMinOf(bytes, item) >= count);
    far_off += CountMinOf(bytes, item) > count + kTotal / 100 ? 1 : 0;
  }
  CHECK(far_off <= truth.size() / 100);
}

TEST_CASE("top-k has the same bytes whether items come in one command or each in its own") {
  std::vector<std::string> items;
  PlayZipf(5000, [&](const auto& item) { items.push_back(item); });
  PagedBytes singly = *NewTopK({.k = 50, .width = 40, .depth = 3});
  PagedBytes together = *NewTopK({.k = 50, .width = 40, .depth = 3});
  SketchEdit of_singly(&singly);
  SketchEdit of_together(&together);
  std::vector<TopKIncrement> increments;
  std::vector<std::optional<std::string>> expelled;
  std::vector<bool> are_in;
  for (const std::string& item : items) {
    increments.push_back({item, 1});
    expelled.push_back(TopKAdd(&of_singly, {increments.back()})[0]);
  }
  CHECK((TopKAdd(&of_together, increments) == expelled));
  CHECK(SketchTextAt(together, 0, together.size()) == SketchTextAt(singly, 0, singly.size()));
  const std::vector<std::string_view> views(items.begin(), items.end());
  for (const std::string_view& item : views) are_in.push_back(AreInTopK(singly, {&item, 1})[0]);
  CHECK((AreInTopK(together, views) == are_in));
}

TEST_CASE("top-k finds the most frequent items, and the texts of expelled ones do not pile up") {
  PagedBytes bytes = *NewTopK({.k = 10, .width = 100, .depth = 5});
  const uint64_t empty_bytes = bytes.size();
  SketchEdit edit(&bytes);
  for (size_t i = 0; i < 2000; ++i) TopKAdd(&edit, {{"once:" + std::to_string(i), 1}});
  const auto truth = PlayZipf(30'000, [&](const auto& item) { TopKAdd(&edit, {{item, 1}}); });
  const std::vector<TopKItem> items = TopKItems(bytes);
  REQUIRE(items.size() == 10);
  for (size_t i = 1; i <= 8; ++i) {
    const std::string item = Nth(i);
    CHECK(AreInTopK(bytes, std::vector<std::string_view>{item})[0]);
  }
  for (const auto& [text, count] : items) {
    CHECK(count <= truth.at(text));
    CHECK(count >= truth.at(text) * 95 / 100);
  }
  CHECK(bytes.size() < empty_bytes + 500);
  CHECK(IsSoundTopK(bytes));
}

TEST_CASE("a t-digest is within a small part of a quantile's distance from the nearer end") {
  constexpr size_t kCount = 40'000;
  Rng rng(4);
  std::vector<double> values(kCount);
  for (double& value : values) value = std::exp(rng.Unit() * rng.Unit() * 20);
  std::vector<PagedBytes> parts(4, NewTDigest(100));
  PagedBytes whole = NewTDigest(100);
  SketchEdit edit(&whole);
  TDigestAdd(&edit, values);
  for (size_t i = 0; i < parts.size(); ++i) {
    SketchEdit part(&parts[i]);
    TDigestAdd(&part, std::span(values).subspan(i * kCount / 4, kCount / 4));
  }
  std::ranges::sort(values);
  for (const PagedBytes& digest : {whole, *MergeTDigests(parts, 100)}) {
    CHECK(digest.size() < 10'000);
    const Distribution seen(digest);
    CHECK(seen.min() == values.front());
    CHECK(seen.max() == values.back());
    for (const size_t rank : {40, 400, 10'000, 20'000, 36'000, 39'600, 39'960}) {
      CAPTURE(rank);
      const double slack = 0.05 * static_cast<double>(std::min(rank, kCount - rank)) + 2;
      const auto true_rank = std::ranges::lower_bound(values, seen.ValueAt(rank)) - values.begin();
      CHECK(std::abs(static_cast<double>(true_rank) - static_cast<double>(rank)) <= slack);
      CHECK(std::abs(seen.WeightBelow(values[rank]) - static_cast<double>(rank)) <= slack);
    }
  }
}

}  // namespace
}  // namespace torc

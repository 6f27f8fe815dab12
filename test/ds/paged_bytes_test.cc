#include "ds/paged_bytes.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"

namespace torc {
namespace {

std::string AllOfPaged(const PagedBytes& bytes) {
  std::string all(bytes.size(), 'x');
  bytes.Read(0, all.data(), all.size());
  return all;
}

TEST_CASE("paged bytes and their copies hold what strings would, through writes and resizes") {
  Rng rng(5);
  std::vector<std::pair<PagedBytes, std::string>> versions(1);
  for (int step = 0; step < 1500; ++step) {
    if (rng.Chance(0.05)) {
      auto copy = versions[rng.Below(versions.size())];
      (versions.size() < 4 ? versions.emplace_back() : versions[rng.Below(4)]) = std::move(copy);
    }
    auto& [bytes, model] = versions[rng.Below(versions.size())];
    if (rng.Chance(0.1)) {
      model.resize(rng.Below(rng.Chance(0.5) ? 5000 : 300'000));
      bytes.Resize(model.size());
    }
    const size_t at = rng.Below(model.size() + 1);
    const std::string text(rng.Below(std::min<size_t>(model.size() - at, 9000) + 1),
                           static_cast<char>(rng.Below(3)));
    REQUIRE(bytes.IsZero(at, text.size()) ==
            (model.compare(at, text.size(), std::string(text.size(), '\0')) == 0));
    bytes.Write(at, text);
    model.replace(at, text.size(), text);
    if (step % 20 == 0) REQUIRE(AllOfPaged(bytes) == model);
  }
  for (const auto& [bytes, model] : versions) CHECK(AllOfPaged(bytes) == model);
}

TEST_CASE("paged bytes take memory for the pages that are written") {
  PagedBytes large(uint64_t{512} << 20);
  large.Write(1000, std::string(100'000, '\0'));
  CHECK(large.allocated_bytes() == 0);
  large.Write(large.size() / 2, "x");
  CHECK(large.allocated_bytes() < 6000);
  PagedBytes full(1'000'000);
  full.Write(0, std::string(full.size(), 'x'));
  CHECK(full.allocated_bytes() < 1'010'000);
  PagedBytes small(100);
  small.Write(0, "x");
  CHECK(small.allocated_bytes() <= 128);
}

TEST_CASE("paged bytes are freed in slices, and leave a copy whole") {
  PagedBytes bytes(1'000'000);
  const std::string text(bytes.size(), 'x');
  bytes.Write(0, text);
  PagedBytes copy = bytes;
  bytes.Write(500'000, "y");
  while (bytes.FreeSome(10)) {
  }
  CHECK(AllOfPaged(copy) == text);
  int slices = 0;
  while (copy.FreeSome(10)) ++slices;
  CHECK(slices > 20);
}

}  // namespace
}  // namespace torc

// A search that pauses while other vectors come, go and are linked.

#include <doctest/doctest.h>

#include <algorithm>
#include <deque>
#include <string>
#include <vector>

#include "base/rng.h"
#include "types/search/vectors/vector_index.h"

namespace torc {
namespace {

constexpr uint32_t kLastingCount = 1200;

// The documents below kLastingCount stay. In each pause one of the others is replaced.
class ChurningPace final : public Pace {
 public:
  explicit ChurningPace(const VectorOptions& options) : options_(options), index_(options) {}

  VectorIndex& index() { return index_; }
  std::string RandomVector() {
    return *EncodeVector(std::vector{rng_.Unit(), rng_.Unit(), rng_.Unit()}, options_);
  }

 private:
  int64_t Rest() override {
    passing_.push_back(index_.Add(next_++, RandomVector()));
    if (passing_.size() > 200) {
      index_.Remove(passing_.front());
      passing_.pop_front();
    }
    index_.Work();
    return 40;
  }

  VectorOptions options_;
  VectorIndex index_;
  Rng rng_{1};
  std::deque<VectorIndex::Handle> passing_;
  uint32_t next_ = kLastingCount;
};

TEST_CASE("a search of vectors finds those that stay while others come and go") {
  for (const auto algorithm : {VectorOptions::Algorithm::kFlat, VectorOptions::Algorithm::kHnsw}) {
    ChurningPace pace({.algorithm = algorithm, .dimensions = 3, .links = 8, .ef_construction = 20});
    VectorIndex& index = pace.index();
    std::vector<std::string> vectors;
    for (uint32_t id = 0; id < kLastingCount; ++id) {
      index.Add(id, vectors.emplace_back(pace.RandomVector()));
      while (id == kLastingCount / 2 && index.Work()) {
      }
    }
    const auto lasts = [&](uint32_t id) {
      pace.Step(1);
      return id < kLastingCount;
    };
    for (uint32_t id = kLastingCount - 1; id > 50; id -= 50) {
      const std::string query = index.Prepare(vectors[id]);
      for (const auto& found :
           {index.Nearest(query, 3, 30, lasts, pace), index.Within(query, 0.001, 0, lasts, pace)}) {
        REQUIRE(!found.empty());
        CHECK(found[0].document == id);
        CHECK(std::ranges::all_of(found, [](auto one) { return one.document < kLastingCount; }));
      }
    }
  }
}

}  // namespace
}  // namespace torc

#include "types/search/vectors/vector_index.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <limits>
#include <vector>

#include "base/rng.h"
#include "types/search/vectors/distance_kernels.h"

namespace torc {
namespace {

using VectorElement = VectorOptions::Element;
using VectorMetric = VectorOptions::Metric;
using Neighbours = std::vector<VectorIndex::Neighbour>;

constexpr VectorElement kAllVectorElements[] = {VectorElement::kFloat32, VectorElement::kFloat64,
                                                VectorElement::kFloat16, VectorElement::kBfloat16,
                                                VectorElement::kInt8,    VectorElement::kUint8};
constexpr VectorOptions kSmallGraph{.algorithm = VectorOptions::Algorithm::kHnsw,
                                    .dimensions = 4,
                                    .links = 6,
                                    .ef_construction = 24};

// Small integers, which every element type holds exactly.
std::vector<double> IntegerElements(Rng& rng, size_t count, VectorElement element) {
  std::vector<double> elements(count);
  const int64_t low = element == VectorElement::kUint8 ? 130 : -60;
  for (double& value : elements) value = static_cast<double>(rng.Between(low, low + 120));
  return elements;
}

std::vector<uint32_t> DocumentsOf(const Neighbours& neighbours) {
  std::vector<uint32_t> documents;
  for (const auto& neighbour : neighbours) documents.push_back(neighbour.document);
  return documents;
}

// A graph, and a flat index of the same vectors that knows the right answers.
struct GraphAndTruth {
  std::string RandomVector() {
    std::vector<double> elements(4);
    for (double& value : elements) value = rng.Unit();
    return *EncodeVector(elements, kSmallGraph);
  }
  void Add(uint32_t document, const std::string& bytes) {
    handles.emplace_back(graph.Add(document, bytes), flat.Add(document, bytes));
  }
  void Fill(uint32_t count) {
    for (uint32_t i = 0; i < count; ++i) Add(next_document++, RandomVector());
  }
  void RemoveAny() {
    std::swap(handles[rng.Below(handles.size())], handles.back());
    graph.Remove(handles.back().first);
    flat.Remove(handles.back().second);
    handles.pop_back();
  }
  void Settle() {
    while (graph.Work()) {
    }
  }
  double Recall(const VectorIndex::Filter& filter = {}) {
    double found = 0;
    double wanted = 0;
    for (int i = 0; i < 30; ++i) {
      const std::string query = graph.Prepare(RandomVector());
      const auto truth = DocumentsOf(flat.Nearest(query, 10, 0, filter, pace));
      const auto got = DocumentsOf(graph.Nearest(query, 10, 20, filter, pace));
      REQUIRE(got.size() == truth.size());
      for (const uint32_t document : got)
        found += static_cast<double>(std::ranges::count(truth, document));
      wanted += static_cast<double>(truth.size());
    }
    return found / wanted;
  }

  Rng rng{7};
  SteadyPace pace;
  VectorIndex graph{kSmallGraph};
  VectorIndex flat{{.dimensions = 4}};
  std::vector<std::pair<VectorIndex::Handle, VectorIndex::Handle>> handles;
  uint32_t next_document = 0;
};

TEST_CASE("every kernel that this processor can run agrees with plain arithmetic") {
  Rng rng(1);
  for (const VectorElement element : kAllVectorElements) {
    for (const uint32_t count : {16U, 48U, 208U}) {
      const VectorOptions options{.element = element, .dimensions = count};
      const auto a = IntegerElements(rng, count, element);
      const auto b = IntegerElements(rng, count, element);
      double squares = 0;
      double product = 0;
      for (size_t i = 0; i < count; ++i) {
        squares += (a[i] - b[i]) * (a[i] - b[i]);
        product += a[i] * b[i];
      }
      const std::string x = " " + *EncodeVector(a, options);  // not aligned
      const std::string y = *EncodeVector(b, options);
      for (int set = 0; set <= static_cast<int>(BestVectorInstructions()); ++set) {
        const DistanceKernels kernels = KernelsFor(element, static_cast<VectorInstructions>(set));
        CHECK(kernels.squared_distance(x.data() + 1, y.data(), count) == squares);
        CHECK(kernels.product(x.data() + 1, y.data(), count) == product);
      }
    }
  }
}

TEST_CASE("each metric has its distance, with each element type") {
  const std::pair<VectorMetric, double> cases[] = {
      {VectorMetric::kL2, 2}, {VectorMetric::kInnerProduct, -23}, {VectorMetric::kCosine, 0.04}};
  for (const VectorElement element : kAllVectorElements) {
    for (const auto& [metric, expected] : cases) {
      const VectorOptions options{.element = element, .metric = metric, .dimensions = 3};
      VectorIndex index(options);
      const auto handle = index.Add(1, *EncodeVector({{3, 0, 4}}, options));
      const std::string query = index.Prepare(*EncodeVector({{4, 0, 3}}, options));
      CHECK(index.Distance(query, handle) == doctest::Approx(expected).epsilon(1e-6));
    }
  }
}

TEST_CASE("a vector is not encoded if an element does not fit") {
  const std::pair<VectorElement, double> cases[] = {
      {VectorElement::kFloat32, 1e39},  {VectorElement::kFloat16, 70000},
      {VectorElement::kBfloat16, 1e39}, {VectorElement::kInt8, 128},
      {VectorElement::kInt8, 0.5},      {VectorElement::kUint8, -1}};
  for (const auto& [element, value] : cases) {
    CHECK(!EncodeVector({&value, 1}, {.element = element, .dimensions = 1}));
  }
  CHECK(!EncodeVector({{1, 2}}, {.dimensions = 3}));
}

TEST_CASE("vectors of NaN, infinity or zeros rank behind ordinary ones") {
  for (const VectorMetric metric : {VectorMetric::kL2, VectorMetric::kCosine}) {
    VectorOptions options = kSmallGraph;
    options.metric = metric;
    VectorIndex index(options);
    for (uint32_t i = 0; i < 400; ++i) {
      const float firsts[] = {std::nanf(""), std::numeric_limits<float>::infinity(), 0,
                              static_cast<float>(i)};
      const float elements[4] = {firsts[i % 4], i % 4 == 3 ? 50.F : 0.F};
      index.Add(i, {reinterpret_cast<const char*>(elements), sizeof(elements)});
    }
    while (index.Work()) {
    }
    SteadyPace pace;
    const std::string query = index.Prepare(*EncodeVector({{7, 50, 0, 0}}, options));
    CHECK(index.Nearest(query, 1, 100, {}, pace)[0].document % 4 == 3);
    const Neighbours all = index.Nearest(query, UINT64_MAX, UINT32_MAX, {}, pace);
    CHECK(all.size() == 400);
    CHECK(all[0].document == 7);
    CHECK(std::ranges::is_sorted(all, {}, &VectorIndex::Neighbour::distance));
    CHECK(std::isinf(all.back().distance));
  }
}

TEST_CASE("a graph finds vectors before, while and after it links them") {
  GraphAndTruth both;
  both.Fill(1200);
  CHECK(both.Recall() == 1);
  while (both.graph.unlinked_count() > 600) both.graph.Work();
  CHECK(both.Recall() > 0.95);
  both.Settle();
  CHECK(both.graph.unlinked_count() == 0);
  CHECK(both.Recall() > 0.95);
  CHECK(both.Recall([](uint32_t document) { return document % 2 == 0; }) > 0.95);
  CHECK(both.Recall([](uint32_t document) { return document % 200 == 0; }) == 1);

  const std::string query = both.graph.Prepare(both.RandomVector());
  const auto odd = [](uint32_t document) { return document % 2 == 1; };
  const auto truth = DocumentsOf(both.flat.Within(query, 0.1, 0, odd, both.pace));
  CHECK(truth.size() > 3);
  CHECK(DocumentsOf(both.graph.Within(query, 0.1, 0.5, odd, both.pace)) == truth);

  struct SearchingPace final : Pace {
    int64_t Rest() override {
      ++count;
      both->graph.Nearest(both->graph.Prepare(both->RandomVector()), 5, 0, {}, both->pace);
      return 50;
    }
    GraphAndTruth* both = nullptr;
    int count = 0;
  } interrupting;
  interrupting.both = &both;
  CHECK(DocumentsOf(both.graph.Nearest(query, 10, 0, {}, interrupting)) ==
        DocumentsOf(both.graph.Nearest(query, 10, 0, {}, both.pace)));
  CHECK(interrupting.count > 3);
}

TEST_CASE("recall and memory hold under churn, and an emptied graph frees its pages") {
  GraphAndTruth both;
  both.Fill(700);
  both.Settle();
  const size_t bytes = both.graph.allocated_bytes();
  for (int round = 0; round < 1000; ++round) {
    both.RemoveAny();
    both.Fill(1);
    if (round % 3 == 0) both.graph.Work();
    if (round % 500 == 0) CHECK(both.Recall() > 0.95);
  }
  both.Settle();
  CHECK(both.Recall() > 0.95);
  CHECK(both.graph.allocated_bytes() < bytes * 5 / 4);
  while (both.handles.size() > 300) both.RemoveAny();
  both.Settle();
  CHECK(both.Recall() > 0.95);
  while (!both.handles.empty()) both.RemoveAny();
  both.Settle();
  CHECK(both.graph.allocated_bytes() < bytes / 5);
}

TEST_CASE("a graph stays whole when all its vectors are replaced at once, again and again") {
  GraphAndTruth both;
  for (int round = 0; round < 40; ++round) {
    both.Fill(static_cast<uint32_t>(both.rng.Below(60)));
    for (uint64_t slices = both.rng.Below(6); slices > 0; --slices) both.graph.Work();
    for (const uint64_t left = both.rng.Below(3); both.handles.size() > left;) both.RemoveAny();
    if (both.rng.Chance(0.5)) both.graph.Work();
  }
  both.Fill(500);
  both.Settle();
  CHECK(both.graph.size() == both.handles.size());
  CHECK(both.Recall() > 0.95);
  while (both.graph.FreeSome()) {
  }
}

TEST_CASE("a document with many vectors is found once, and copies of a vector trap no search") {
  GraphAndTruth both;
  const std::string copied = both.RandomVector();
  for (uint32_t i = 0; i < 900; ++i) {
    i % 3 == 0 ? both.Add(1000, copied) : both.Add(i / 30, both.RandomVector());
    both.Settle();
  }
  CHECK(both.Recall() > 0.95);
  const auto found =
      DocumentsOf(both.graph.Nearest(both.graph.Prepare(copied), 5, 0, {}, both.pace));
  CHECK(found.size() == 5);
  CHECK(found[0] == 1000);
  CHECK(std::ranges::count(found, 1000U) == 1);
}

}  // namespace
}  // namespace torc

// Vector search: how fast the graph is built and searched, and with what recall, also after all
// vectors have been replaced one by one. With hnswlib's headers installed, it runs on the same data.
//
//     micro_vectors [vectors [dimensions]]
//
// Times are the thread's CPU time. Compare rates at equal recall, not at equal ef.

#include <time.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <random>
#include <vector>

#include "types/search/vectors/vector_index.h"

#if __has_include(<hnswlib/hnswlib.h>) && defined(__cpp_exceptions)
#include <hnswlib/hnswlib.h>
#define TORC_HAS_HNSWLIB
#endif

namespace torc {
namespace {

constexpr uint32_t kQueries = 500;
constexpr uint32_t kNeighbours = 10;
constexpr uint32_t kClusters = 30;
constexpr uint32_t kClusterDimensions = 24;

using Points = std::vector<std::vector<float>>;
using Documents = std::vector<uint32_t>;
using Search = std::function<Documents(const std::vector<float>& query, uint32_t ef)>;

double CpuSeconds() {
  timespec now{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
  return static_cast<double>(now.tv_sec) + static_cast<double>(now.tv_nsec) / 1e9;
}

// Like embeddings: each cluster spreads over a subspace of its own.
Points ClusteredPoints(size_t count, uint32_t dimensions) {
  std::mt19937 random(1);
  std::normal_distribution<float> normal;
  Points axes(kClusters * (kClusterDimensions + 1), std::vector<float>(dimensions));
  for (auto& axis : axes) std::ranges::generate(axis, [&] { return normal(random); });
  Points points(count);
  for (auto& point : points) {
    const size_t centre = random() % kClusters * (kClusterDimensions + 1);
    point = axes[centre];
    for (size_t axis = centre + 1; axis <= centre + kClusterDimensions; ++axis) {
      const float length = 0.3F * normal(random);
      for (size_t i = 0; i < dimensions; ++i) point[i] += length * axes[axis][i];
    }
  }
  return points;
}

std::string_view BytesOf(const std::vector<float>& point) {
  return {reinterpret_cast<const char*>(point.data()), point.size() * sizeof(float)};
}

Search SearchOf(const VectorIndex& index) {
  return [&index](const std::vector<float>& query, uint32_t ef) {
    SteadyPace pace;
    Documents documents;
    for (const auto& found :
         index.Nearest(index.Prepare(BytesOf(query)), kNeighbours, ef, {}, pace)) {
      documents.push_back(found.document);
    }
    return documents;
  };
}

void Report(const char* name, const Search& search, const Points& queries,
            const std::vector<Documents>& truth) {
  for (const uint32_t ef : {10U, 16U, 24U, 32U, 48U, 100U}) {
    double best_seconds = 1e9;
    std::vector<Documents> found(kQueries);
    for (int round = 0; round < 5; ++round) {
      const double start = CpuSeconds();
      for (size_t i = 0; i < kQueries; ++i) found[i] = search(queries[i], ef);
      best_seconds = std::min(best_seconds, CpuSeconds() - start);
    }
    double right = 0;
    for (size_t i = 0; i < kQueries; ++i) {
      for (const uint32_t document : found[i]) {
        right += static_cast<double>(std::ranges::count(truth[i], document));
      }
    }
    std::printf("%-10s ef %3u  recall %.3f  %6.0f queries/s\n", name, ef,
                right / (kQueries * kNeighbours), kQueries / best_seconds);
  }
  std::fflush(stdout);
}

void RunHnswlib([[maybe_unused]] const Points& points, [[maybe_unused]] const Points& queries,
                [[maybe_unused]] const std::vector<Documents>& truth) {
#ifdef TORC_HAS_HNSWLIB
  hnswlib::L2Space space(points[0].size());
  hnswlib::HierarchicalNSW<float> index(&space, points.size(), 16, 200);
  const double start = CpuSeconds();
  for (size_t i = 0; i < points.size(); ++i) index.addPoint(points[i].data(), i);
  std::printf("hnswlib    built in %.2f s\n", CpuSeconds() - start);
  const auto search = [&](const std::vector<float>& query, uint32_t ef) {
    index.setEf(ef);
    Documents documents;
    for (auto found = index.searchKnn(query.data(), kNeighbours); !found.empty(); found.pop()) {
      documents.push_back(static_cast<uint32_t>(found.top().second));
    }
    return documents;
  };
  Report("hnswlib", search, queries, truth);
#endif
}

void Run(uint32_t count, uint32_t dimensions) {
  Points points = ClusteredPoints(count + kQueries, dimensions);
  const Points queries(points.begin() + count, points.end());
  points.resize(count);
  VectorIndex exact({.dimensions = dimensions});
  for (uint32_t i = 0; i < count; ++i) exact.Add(i, BytesOf(points[i]));
  std::vector<Documents> truth;
  for (const auto& query : queries) truth.push_back(SearchOf(exact)(query, 0));
  RunHnswlib(points, queries, truth);

  VectorIndex index({.algorithm = VectorOptions::Algorithm::kHnsw, .dimensions = dimensions});
  std::vector<VectorIndex::Handle> handles(count);
  for (const bool replaces : {false, true}) {
    const char* name = replaces ? "replaced" : "torc";
    const double start = CpuSeconds();
    double slices = 0;
    for (uint32_t i = 0; i < count; ++i) {
      if (replaces) index.Remove(handles[i]);
      handles[i] = index.Add(i, BytesOf(points[i]));
      for (++slices; index.Work();) ++slices;
    }
    const double seconds = CpuSeconds() - start;
    std::printf("%-10s built in %.2f s, %.0f us a slice, %zu bytes a vector\n", name, seconds,
                seconds * 1e6 / slices, index.allocated_bytes() / count);
    Report(name, SearchOf(index), queries, truth);
  }
}

}  // namespace
}  // namespace torc

int main(int argc, char** argv) {
  const int count = argc > 1 ? std::atoi(argv[1]) : 30'000;
  const int dimensions = argc > 2 ? std::atoi(argv[2]) : 128;
  if (count < 100 || dimensions < 1 || dimensions > 4096) {
    std::fputs("usage: micro_vectors [vectors (100 or more) [dimensions (1 to 4096)]]\n", stderr);
    return 2;
  }
  torc::Run(static_cast<uint32_t>(count), static_cast<uint32_t>(dimensions));
}

#include "cluster/health/scale_advisor.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <vector>

#include "base/rng.h"

namespace torc::cluster {
namespace {

// Nodes with one thread and 1,000 bytes each, which share a load evenly.
struct ScaledFleet {
  // Returns the numbers of nodes that it has had. A change takes 20 seconds, one node at a time.
  std::vector<size_t> Run(int seconds) {
    std::vector<size_t> counts = {node_count};
    for (int i = 0; i < seconds; ++i) {
      const auto count = static_cast<double>(node_count);
      const double noise = 0.9 + 0.2 * rng.Unit();
      const std::vector<ReportedLoad> loads(
          node_count, {.cpu_percent = static_cast<uint32_t>(cpu_percent * noise / count),
                       .evictions_per_s = evictions_per_s,
                       .limit_bytes = 1000,
                       .used_bytes = static_cast<uint64_t>(evicts ? 970 : bytes / count),
                       .evicts = evicts});
      now += 1'000'000;
      advisor.Look({loads, node_count, 3, now < changed ? ScaleAdvisor::Phase::kChanging : phase},
                   {}, now);
      const size_t wanted = std::min<size_t>(advisor.target().node_count, 8);
      if (!follows || now < changed || wanted == node_count) continue;
      counts.push_back(wanted > node_count ? ++node_count : --node_count);
      changed = now + 20'000'000;
    }
    return counts;
  }

  size_t node_count = 3;
  double cpu_percent = 0;
  double bytes = 0;
  bool evicts = false;
  uint32_t evictions_per_s = 0;
  bool follows = true;
  ScaleAdvisor::Phase phase = ScaleAdvisor::Phase::kSettled;
  ScaleAdvisor advisor;
  Rng rng{1};
  MonoUs now;
  MonoUs changed;
};
using NodeCounts = std::vector<size_t>;

TEST_CASE_FIXTURE(ScaledFleet, "a load that rises and falls takes 3 nodes to 6 and back") {
  CHECK(Run(600) == NodeCounts{3});
  CHECK(advisor.target().node_count == 3);
  cpu_percent = 335;
  CHECK(Run(25) == NodeCounts{3});
  CHECK(Run(3600) == NodeCounts{3, 4, 5, 6});
  CHECK(advisor.target().reason == ScaleAdvisor::Reason::kCpu);
  cpu_percent = 20;
  CHECK(Run(290) == NodeCounts{6});
  CHECK(Run(3600) == NodeCounts{6, 5, 4, 3});
}

TEST_CASE("no steady load makes the number of nodes oscillate") {
  for (int percent = 100; percent < 400; percent += 15) {
    for (const size_t first : {3U, 8U}) {
      ScaledFleet fleet;
      fleet.node_count = first;
      fleet.cpu_percent = percent;
      const NodeCounts counts = fleet.Run(2400);
      CAPTURE(percent);
      CHECK((first == 3 ? std::ranges::is_sorted(counts)
                        : std::ranges::is_sorted(counts, std::greater())));
    }
  }
}

TEST_CASE_FIXTURE(ScaledFleet, "a load that flips every second neither adds nor removes a node") {
  node_count = 4;
  for (int i = 0; i < 1000; ++i) {
    cpu_percent = i % 2 == 0 ? 400 : 0;
    Run(1);
  }
  CHECK(node_count == 4);
}

TEST_CASE_FIXTURE(ScaledFleet, "idle nodes stay while the data needs them, with room to lose one") {
  bytes = 2300;
  CHECK(Run(600) == NodeCounts{3});
  bytes = 2500;
  CHECK(Run(3600) == NodeCounts{3, 4, 5});
  CHECK(advisor.target().reason == ScaleAdvisor::Reason::kMemory);
  bytes = 1000;
  CHECK(Run(3600) == NodeCounts{5, 4, 3});
}

TEST_CASE_FIXTURE(ScaledFleet, "a full cache keeps its nodes, and grows while it evicts fast") {
  node_count = 4;
  evicts = true;
  evictions_per_s = 90;
  CHECK(Run(3600) == NodeCounts{4});
  evictions_per_s = 110;
  CHECK(Run(40) == NodeCounts{4, 5});
  CHECK(advisor.target().reason == ScaleAdvisor::Reason::kEvictions);
}

TEST_CASE_FIXTURE(ScaledFleet, "a failure takes back a scale-down, and none begins during it") {
  node_count = 5;
  follows = false;
  Run(3600);
  CHECK(advisor.target().node_count == 4);
  phase = ScaleAdvisor::Phase::kDegraded;
  Run(3600);
  CHECK(advisor.target().node_count == 5);
  // The lost node is given up. That is no reason to want fewer at once.
  node_count = 4;
  phase = ScaleAdvisor::Phase::kSettled;
  Run(290);
  CHECK(advisor.target().node_count == 5);
  Run(20);
  CHECK(advisor.target().node_count == 4);
}

}  // namespace
}  // namespace torc::cluster

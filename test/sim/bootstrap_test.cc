// How whole clusters come about from their config files, and how long that takes in simulated time.
#include <doctest/doctest.h>

#include "sim/sim_cluster.h"

namespace torc::cluster::sim {
namespace {

constexpr int64_t kLookUs = 5'000;

SimOptions MakeBootstrapOptions(uint32_t founders, uint32_t partitions) {
  SimOptions options;
  options.whole = true;
  options.nodes = options.founders = founders;
  options.groups = partitions + 1;
  options.copies = 3;
  options.clients = 0;
  return options;
}

std::vector<uint32_t> All(const SimOptions& options) {
  std::vector<uint32_t> nodes;
  for (uint32_t i = 0; i < options.nodes; ++i) nodes.push_back(i);
  return nodes;
}

// Every partition has a primary that can serve, and every node knows which.
bool IsServing(SimCluster* cluster) {
  const SimOptions& options = cluster->world().options;
  for (uint32_t group = 0; group < options.data_groups(); ++group) {
    const int primary = cluster->PrimaryOf(group);
    if (primary < 0) return false;
    for (uint32_t i = 0; i < options.nodes; ++i) {
      const Node* machine = cluster->node(i).machine();
      if (machine == nullptr) return false;
      const auto known = machine->PrimaryOf(PartitionId(static_cast<uint16_t>(group)));
      if (known != cluster->node(static_cast<uint32_t>(primary)).id()) return false;
    }
  }
  return true;
}

// Milliseconds from now until then; -1 after ten seconds.
int64_t UntilServing(SimCluster* cluster) {
  for (int64_t waited_us = 0; waited_us < 10'000'000; waited_us += kLookUs) {
    if (IsServing(cluster)) return waited_us / 1000;
    cluster->Advance(kLookUs);
  }
  return -1;
}

TEST_CASE("one node alone is a cluster and serves at once") {
  SimCluster cluster(MakeBootstrapOptions(1, 1024), {}, 1);
  const int64_t took_ms = UntilServing(&cluster);
  MESSAGE("one node serves after " << took_ms << " ms");
  CHECK(took_ms >= 0);
  CHECK(took_ms <= 50);
  CHECK(cluster.world().violation.empty());
}

TEST_CASE("nodes that start within a second serve soon after the last, whoever that is") {
  for (const uint32_t founders : {2, 3, 5, 8}) {
    int64_t worst_ms = 0;
    for (uint64_t seed = 1; seed <= 5; ++seed) {
      // The number of partitions changes nothing but how long it takes to simulate.
      SimOptions options = MakeBootstrapOptions(founders, seed == 1 ? 1024 : 64);
      options.late_founders = founders;
      std::vector<Errand> errands;
      Rng rng(seed);
      SimTime last;
      for (uint32_t i = 0; i < founders; ++i) {
        const SimTime at(rng.Between(1'000, 1'000'000));
        errands.push_back({at, Errand::Kind::kJoin, i});
        last = std::max(last, at);
      }
      SimCluster cluster(options, {}, seed, errands);
      cluster.Advance(last.value());
      const int64_t took_ms = UntilServing(&cluster);
      CAPTURE(seed);
      REQUIRE(took_ms >= 0);
      worst_ms = std::max(worst_ms, took_ms);
      cluster.Advance(6'000'000);
      CHECK(cluster.truth()->Unsettled(All(options)) == "");
      CHECK(cluster.world().violation.empty());
    }
    MESSAGE(founders << " nodes serve within " << worst_ms << " ms of the last start");
    CHECK(worst_ms <= 1'500);
  }
}

uint64_t ClusterOf(SimCluster* cluster, uint32_t node) {
  return cluster->node(node).machine()->topology().cluster_id();
}

TEST_CASE("a first founder that has lost its disk joins, it does not found again") {
  const SimOptions options = MakeBootstrapOptions(3, 64);
  SimCluster cluster(options, {}, 3);
  REQUIRE(UntilServing(&cluster) >= 0);
  cluster.Advance(3'000'000);
  const uint64_t id = ClusterOf(&cluster, 1);
  Fault wipe;
  wipe.kind = Fault::Kind::kWipe;
  cluster.Apply(wipe);
  REQUIRE(cluster.node(0).machine() == nullptr);
  cluster.Advance(200'000);
  cluster.End(wipe);
  REQUIRE(cluster.node(0).machine() != nullptr);
  cluster.Advance(10'000'000);
  CHECK(ClusterOf(&cluster, 0) == id);
  CHECK(cluster.truth()->Unsettled(All(options)) == "");
  CHECK(cluster.world().violation.empty());
}

// Whoever is killed while the cluster comes about finds on its disk how far it had come.
TEST_CASE("a founder that is killed in the middle of the bootstrap founds what is its own later") {
  for (int64_t after_us = 100; after_us < 20'000; after_us += 700) {
    CAPTURE(after_us);
    const SimOptions options = MakeBootstrapOptions(3, 16);
    SimCluster cluster(options, {}, 4);
    cluster.Advance(after_us);
    Fault kill;
    kill.kind = Fault::Kind::kKill;
    kill.a = static_cast<uint32_t>(after_us / 100 % 3);
    cluster.Apply(kill);
    cluster.Advance(1'500'000);
    cluster.End(kill);
    CHECK(UntilServing(&cluster) >= 0);
    cluster.Advance(12'000'000);
    CHECK(cluster.truth()->Unsettled(All(options)) == "");
    CHECK(cluster.world().violation.empty());
  }
}

TEST_CASE("an idle cluster of 1024 partitions says nothing but gossip") {
  SimCluster cluster(MakeBootstrapOptions(3, 1024), {}, 5);
  REQUIRE(UntilServing(&cluster) >= 0);
  cluster.Advance(10'000'000);
  const uint64_t before = cluster.world().messages;
  cluster.Advance(60'000'000);
  const uint64_t said = cluster.world().messages - before;
  MESSAGE(said << " frames other than gossip in a minute");
  CHECK(said < 60);
}

}  // namespace
}  // namespace torc::cluster::sim

#include "node/available/policy_change.h"

#include <doctest/doctest.h>

#include <array>

#include "node/founded_topology.h"

namespace torc::cluster {
namespace {

const AvailableRules kCarts = {{.prefix = "cart:"}};

// Three nodes with two surveyors each, which have been asked to make carts available.
struct Changing {
  Changing() { topology.Apply(ProposalFor({.version = 1, .next = kCarts, .change = 9})); }
  void Survey(size_t node, const std::string& objection = "") {
    nodes[node].OnSurveyed(1, "");
    nodes[node].OnSurveyed(1, objection);
  }
  void Look(size_t node, PolicyChange::Seen seen = {}) {
    seen.self = NodeId(node + 1);
    for (int round = 0; round < 2; ++round) {
      for (const auto& proposal : nodes[node].Look(topology, policy(), seen))
        topology.Apply(proposal);
    }
  }
  AvailablePolicy policy() const { return AvailablePolicyOf(topology).value(); }

  TopologyState topology = FoundedTopology(3);
  std::array<PolicyChange, 3> nodes{PolicyChange(2), PolicyChange(2), PolicyChange(2)};
};

}  // namespace

TEST_CASE("a policy changes when every part of every node has found no key, and not before") {
  Changing cluster;
  cluster.Survey(0);
  cluster.Survey(1);
  cluster.nodes[2].OnSurveyed(1, "");
  for (size_t node = 0; node < 3; ++node) cluster.Look(node);
  const RuleTable rules(cluster.policy().Rows());
  CHECK(rules.Find(DbIndex(), "cart:1").mode() == KeyMode::kChanging);
  CHECK(rules.Find(DbIndex(), "user:1").mode() == KeyMode::kStrong);
  cluster.nodes[2].OnSurveyed(1, "");
  cluster.Look(2);
  CHECK(cluster.policy() == AvailablePolicy{.version = 2, .rules = kCarts, .change = 9});
}

TEST_CASE("a policy stays as it was if one node objects, fails, lacks copies or is silent") {
  Changing cluster;
  std::string_view reason;
  SUBCASE("objects") {
    cluster.Survey(1, "has a key");
    cluster.Look(1);
    reason = "has a key";
  }
  SUBCASE("fails") {
    cluster.Look(0, {.self = {}, .failed = {NodeId(3)}});
    reason = "out of reach";
  }
  SUBCASE("lacks copies") {
    cluster.Survey(0);
    cluster.Look(0, {.self = {}, .lacks_copies = true});
    reason = "receiving partitions";
  }
  SUBCASE("is silent") {
    cluster.Survey(0);
    cluster.Look(0);
    cluster.Look(0, {.self = {}, .now = MonoUs(PolicyChange::kPatienceUs)});
    reason = "does not answer";
  }
  CHECK(cluster.policy().rules.empty());
  CHECK_FALSE(cluster.policy().next.has_value());
  CHECK(cluster.policy().objection.find(reason) != std::string::npos);
}

}  // namespace torc::cluster

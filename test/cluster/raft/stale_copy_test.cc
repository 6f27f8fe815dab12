// Replica::DropStaleCopy: a copy that leaves memory before the state that replaces it has come.
#include <doctest/doctest.h>

#include "cluster/raft/tiny_cluster.h"

namespace torc::cluster {
namespace {

// Of three voters the last has restarted, and lacks entries that only `third` still has in memory.
struct StaleCopy {
  explicit StaleCopy(bool has_third_checkpoint = true) {
    Write(3);
    for (uint64_t node = 1; node <= 3; ++node) {
      if (node == third && !has_third_checkpoint) continue;
      Replica& replica = cluster.at(node);
      replica.CheckpointTaken(replica.committed(), cluster.now(), cluster.table(node).output());
    }
    cluster.Settle();
    CHECK(!Drop());
    cluster.stopped = {stale};
    Write(3);
    cluster.at(primary).Forget(cluster.at(primary).committed());
    cluster.hold_states = true;
    cluster.stopped.clear();
    cluster.Restart(stale);
    cluster.Run(2'000'000);
    REQUIRE(!cluster.held_states.empty());
  }
  void Write(int count) {
    for (int i = 0; i < count; ++i) cluster.Propose(primary, "x");
    cluster.Run(200'000);
  }
  bool Drop() { return cluster.at(stale).DropStaleCopy(cluster.table(stale).output()); }

  TinyCluster cluster{3};
  uint64_t primary = cluster.RunUntilAnyPrimary();
  uint64_t stale = primary % 3 + 1;
  uint64_t third = stale % 3 + 1;
};

TEST_CASE_FIXTURE(StaleCopy, "a dropped copy is replaced by the state that was on its way") {
  REQUIRE(Drop());
  CHECK(!Drop());
  cluster.Settle();
  CHECK(cluster.steps[stale].back().kind == StoreStep::Kind::kClear);
  CHECK(!HasCopy(cluster.at(stale)));
  cluster.DeliverStates();
  Write(1);
  CHECK(HasCopy(cluster.at(stale)));
  CHECK(cluster.at(stale).committed() == cluster.at(primary).committed());
  CHECK(!Drop());
}

TEST_CASE_FIXTURE(StaleCopy, "a dropped copy votes, and takes a state where entries would do") {
  REQUIRE(Drop());
  const LogIndex end = cluster.at(stale).log().last_index();
  cluster.at(third).Forget(end);
  cluster.held_states.clear();
  cluster.stopped = {primary};
  cluster.Run(5'000'000);
  REQUIRE(cluster.at(third).role() == Role::kPrimary);
  CHECK(cluster.at(stale).log().last_index() == end);
  REQUIRE(!cluster.held_states.empty());
  cluster.hold_states = false;
  cluster.DeliverStates();
  cluster.Run(1'000'000);
  CHECK(HasCopy(cluster.at(stale)));
  CHECK(cluster.IsCommitted(cluster.Propose(third, "y")));
}

TEST_CASE("a new primary learns from a dropped copy how much is committed") {
  StaleCopy fixture(false);
  TinyCluster& cluster = fixture.cluster;
  REQUIRE(fixture.Drop());
  cluster.stopped = {fixture.primary};
  cluster.Restart(fixture.third);
  const LogIndex base = cluster.at(fixture.stale).log().base_index();
  REQUIRE(cluster.at(fixture.third).committed() < base);
  cluster.Run(5'000'000);
  REQUIRE(cluster.at(fixture.third).role() == Role::kPrimary);
  CHECK(cluster.at(fixture.third).committed() >= base);
}

TEST_CASE_FIXTURE(StaleCopy, "a state that only its receiver would keep is not sent") {
  cluster.stopped = {third};
  const Replica& sender = cluster.at(primary);
  const Member to = cluster.at(stale).self();
  cluster.Propose(primary, "kept");
  REQUIRE(sender.committed() < sender.log().last_index());
  CHECK(MaySendState(sender, to, sender.log().last_index()));
  cluster.slow_disks = {primary};
  cluster.Propose(primary, "in memory only");
  CHECK(!MaySendState(sender, to, sender.log().last_index()));
}

TEST_CASE("a state is sent if its holders then meet every quorum of four or five voters") {
  for (const uint64_t voters : {4u, 5u}) {
    TinyCluster cluster(voters);
    const uint64_t primary = cluster.RunUntilAnyPrimary();
    std::vector<uint64_t> others;
    for (uint64_t node = 1; node <= voters; ++node) {
      if (node != primary) others.push_back(node);
    }
    cluster.stopped = {others.begin() + 1, others.end()};
    cluster.Propose(primary, "at two voters");
    const Replica& sender = cluster.at(primary);
    REQUIRE(sender.committed() < sender.log().last_index());
    CHECK(MaySendState(sender, cluster.at(others[1]).self(), sender.log().last_index()));
    // Two of four voters meet every quorum; two of five don't.
    CHECK(MaySendState(sender, cluster.at(others[0]).self(), sender.log().last_index()) ==
          (voters == 4));
    cluster.stopped.insert(others[0]);
    cluster.Propose(primary, "at one");
    CHECK(MaySendState(sender, cluster.at(others[1]).self(), sender.log().last_index()) ==
          (voters == 4));
  }
}

}  // namespace
}  // namespace torc::cluster

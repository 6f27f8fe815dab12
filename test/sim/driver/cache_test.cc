// Caches that heal themselves, under faults that a random run seldom lines up. The random runs are the
// workload `healing`.
#include <doctest/doctest.h>

#include "sim/driver/clients/bulk_writer.h"
#include "sim/driver/cluster_truth.h"
#include "sim/driver/quiet.h"
#include "sim/driver/simulation.h"

namespace torc::cluster::sim {
namespace {

constexpr uint32_t kList = DriverClients::kKeys - 1;

// Five nodes with disks and one copy, and their clients.
struct Cache : Simulation {
  explicit Cache(OnQuorumLoss choice)
      : Simulation(1, [=](DriverWorld* chosen) {
          Shape{.machines = 5, .copies = 1}(chosen);
          chosen->options.live.on_quorum_loss = choice;
          chosen->options.live.replace_after_s = 8;
        }) {
    Found();
    clients.Start(6, {.think_us_max = 240'000});
    world.RunFor(2'000'000);
    owner = LeaderOf(world, GroupId(clients.PartitionOfKey(kList).value())).value();
  }
  void KillAll() {
    for (size_t i = 0; i < cluster.size(); ++i) cluster.Kill(i, 100'000);
  }
  void CheckHealedAfter(int64_t us) {
    world.RunFor(us);
    const DriverResult result = Finish(Losses::kByRecovery);
    INFO(result.story);
    CHECK(result.violation == "");
    CHECK(result.breaks > 0);
  }

  size_t owner = 0;  // of kList
};

TEST_CASE_FIXTURE(Quiet, "a node that drops its stale copies before it is refilled loses nothing") {
  Simulation it(1, [](DriverWorld* chosen) {
    Shape{}(chosen);
    chosen->options.live.log_memory_bytes = 1;
    chosen->drops_stale_copies = true;
  });
  it.Found();
  it.clients.Start(6, {.think_us_max = 60'000});
  BulkWriter bulk(&it.world);
  bulk.Start(0.02);
  it.world.RunFor(3'000'000);
  it.cluster.Kill(0, 2'000'000);
  it.world.RunFor(3'000'000);
  bulk.Stop();
  const DriverResult result = it.Finish();
  INFO(result.story);
  CHECK(result.violation == "");
  CHECK(result.copies_dropped > 0);
}

// A restart holds all entries after the last checkpoint record in memory.
TEST_CASE_FIXTURE(Quiet, "a leader writes checkpoint records while it sends a snapshot") {
  Simulation it(1, [](DriverWorld* chosen) {
    Shape{.partitions = 1}(chosen);
    chosen->options.live.log_memory_bytes = 1'000'000;
    chosen->options.live.move_bytes_per_s = 500;
  });
  it.Found();
  const GroupId group(0);
  const size_t leader = LeaderOf(it.world, group).value();
  const size_t lagging = (leader + 1) % it.cluster.size();
  it.cluster.Kill(lagging, DriverCluster::kForGood);
  BulkWriter large(&it.world);
  large.Start(1);
  it.world.RunFor(3'000'000);
  large.Stop();
  it.cluster.Start(lagging);
  REQUIRE(it.world.RunUntil([&] { return it.cluster.process(lagging)->snapshot_bytes() > 0; }));
  const Replica& replica = *ReplicaAt(it.world, leader, group);
  const LogIndex began_at = replica.committed();
  BulkWriter small(&it.world);
  small.Start(0);
  REQUIRE(it.world.RunUntil([&] { return replica.committed() > began_at + 600; }));
  small.Stop();
  REQUIRE(it.cluster.process(lagging)->snapshot_bytes() > 0);
  CHECK(replica.state().recorded > began_at);
  CHECK(replica.log().base_index() <= began_at);
}

TEST_CASE_FIXTURE(Quiet, "a node that starts while it is cut off stays fenced") {
  Cache it(OnQuorumLoss::kBestCopy);
  it.cluster.Isolate(it.owner, 25'000'000);
  it.world.RunFor(15'000'000);
  it.cluster.Kill(it.owner, 20'000);
  it.CheckHealedAfter(12'000'000);
}

TEST_CASE_FIXTURE(Quiet, "a node that wakes while it is cut off stays fenced") {
  Cache it(OnQuorumLoss::kBestCopy);
  it.cluster.Suspend(it.owner, 15'000'000);
  it.world.RunFor(7'000'000);
  it.cluster.Isolate(it.owner, 18'000'000);
  it.world.RunFor(7'900'000);
  it.clients.ReadAt(it.owner, kList);
  it.CheckHealedAfter(12'000'000);
}

TEST_CASE_FIXTURE(Quiet, "a fenced node leads nothing on a recovery order from before its stall") {
  // One of the other nodes is to get the order.
  for (size_t offset = 1; offset < 5; ++offset) {
    Cache it(OnQuorumLoss::kEmpty);
    const GroupId group(it.clients.PartitionOfKey(kList).value());
    const size_t stalled = (it.owner + offset) % 5;
    bool has_stalled = false;
    it.world.after_turn = [&](size_t machine) {
      const GroupTable& groups = NodeAt(it.world, machine)->groups();
      if (groups.LowestGenerationOf(group) > 0 && !std::exchange(has_stalled, true))
        it.cluster.Suspend(stalled, 25'000'000);
      for (const auto& [id, replica] : groups.replicas()) {
        if (id != kTopologyGroup && groups.is_fenced() && replica->role() != Role::kFollower)
          it.world.Violate("a fenced node leads");
      }
    };
    it.cluster.Kill(it.owner, DriverCluster::kForGood);
    it.CheckHealedAfter(40'000'000);
  }
}

TEST_CASE_FIXTURE(Quiet, "healing waits for the leases that its node has granted") {
  Simulation it(1, [](DriverWorld* chosen) {
    Shape{.machines = 5}(chosen);
    chosen->options.live.on_quorum_loss = OnQuorumLoss::kBestCopy;
    chosen->options.live.replace_after_s = 8;
  });
  it.Found();
  const GroupId group(0);
  const size_t left = LeaderOf(it.world, group).value();
  for (size_t i = 0; i < it.cluster.size(); ++i) {
    if (i != left && ReplicaAt(it.world, i, group) != nullptr)
      it.cluster.Kill(i, DriverCluster::kForGood);
  }
  REQUIRE(it.world.RunUntil([&] { return !LeaderOf(it.world, group).has_value(); }));
  const_cast<Replica*>(ReplicaAt(it.world, left, group))
      ->Promise(36'000'000, it.world.machines[left].clock.Mono(it.world.now()));
  it.world.RunFor(35'000'000);
  CHECK_FALSE(LeaderOf(it.world, group).has_value());
  it.world.RunFor(15'000'000);
  CHECK(LeaderOf(it.world, group).has_value());
}

TEST_CASE_FIXTURE(Quiet, "a topology that has a leader is not offered for recovery") {
  Simulation it(1, [](DriverWorld* chosen) {
    Shape{.partitions = 4, .copies = 1}(chosen);
    chosen->options.durability = DurabilitySetting::kNone;
    chosen->options.live.on_quorum_loss = OnQuorumLoss::kBestCopy;
  });
  it.Found();
  // When the cut heals, the first and the last node elect a leader while each thinks the other gone.
  it.cluster.Isolate(0, 14'000'000);
  it.world.without_gossip = 0;
  it.world.RunFor(1'500'000);
  it.cluster.Lose(DriverCluster::Loss::kDisk, 1, 13'500'000);
  REQUIRE(it.world.RunUntil([&] { return !it.world.IsCut(0, 2); }));
  REQUIRE(it.world.RunUntil([&] { return LeaderOf(it.world, kTopologyGroup).has_value(); }));
  it.world.RunFor(2 * HealthWatch::kLookUs);
  const Node& leader = *NodeAt(it.world, LeaderOf(it.world, kTopologyGroup).value());
  CHECK(leader.health().Of(kTopologyGroup) == GroupHealth::kDown);
  CHECK(FindUnserved(*leader.health().ReportOf(leader.id()), kTopologyGroup) == nullptr);
  it.world.without_gossip.reset();
  const DriverResult result = it.Finish(Simulation::Losses::kByRecovery);
  INFO(result.story);
  CHECK(result.violation == "");
}

TEST_CASE_FIXTURE(Quiet,
                  "after a cold start a partition is healed in a generation that it has not had") {
  Cache it(OnQuorumLoss::kEmpty);
  it.cluster.Lose(DriverCluster::Loss::kDisk, it.owner, 500'000);
  it.world.RunFor(17'000'000);
  it.KillAll();
  it.cluster.Isolate(it.owner, 18'000'000);
  it.CheckHealedAfter(20'000'000);
}

TEST_CASE_FIXTURE(Quiet, "after a cold start a copy that was left behind is not served") {
  // The owner has the old copies. Two of the other nodes are missing, with whatever new copies they have.
  for (const size_t first_missing : {1, 3}) {
    Cache it(OnQuorumLoss::kEmpty);
    it.cluster.Isolate(it.owner, 20'050'000);
    it.world.RunFor(20'000'000);
    it.KillAll();
    const size_t missing = (it.owner + first_missing) % 5;
    it.cluster.Split(
        [=](size_t machine) { return machine == missing || machine == (missing + 1) % 5; },
        10'000'000);
    it.CheckHealedAfter(12'000'000);
  }
}

}  // namespace
}  // namespace torc::cluster::sim

// What clients of the standalone port wait for, and for how long: leased copies, and partitions that are down.
#include <doctest/doctest.h>

#include "base/key_slot.h"
#include "sim/driver/cluster_truth.h"
#include "sim/driver/quiet.h"
#include "sim/driver/simulation.h"

namespace torc::cluster::sim {
namespace {

struct Waits : Simulation {
  static constexpr int64_t kQuickUs = 40'000;

  explicit Waits(const Setup& more = [](DriverWorld* /*world*/) {})
      : Simulation(1, [&](DriverWorld* made) {
          Shape()(made);
          made->options.standalone_port = kSimClientPort + 1;
          made->options.live.copy_lease_reads_per_s = 1;
          more(made);
        }) {
    Found();
    AwaitSettled();
  }

  std::optional<size_t> LeaderOfKey(const std::string& key) const {
    const PartitionId partition =
        PartitionOf(KeySlot(key), static_cast<int>(world.options.partitions));
    return LeaderOf(world, GroupId(partition.value()));
  }
  std::string KeyLedBy(size_t machine) const {
    for (std::string key = "k";; key += 'k') {
      if (LeaderOfKey(key) == machine) return key;
    }
  }
  // Returns the reply's text, and sets waited_us.
  std::string Ask(size_t machine, const std::vector<std::string>& words) {
    std::optional<Replies> got;
    const SimTime began = world.now();
    REQUIRE(Call(&world, machine,
                 {.commands = {words},
                  .answer = [&](Replies replies) { got = std::move(replies); },
                  .is_standalone = true}));
    while (!got.has_value()) world.RunFor(100);
    waited_us = world.now() - began;
    REQUIRE(got->size() == 1);
    return got->front().text;
  }
  const SharedLeases& LeasesAt(size_t machine) {
    return cluster.process(machine)->shared_state().copy_leases;
  }
  // Whether reads of the key make the machine answer them from its copy.
  bool Leases(size_t machine, const std::string& key) {
    Ask(machine, {"GET", key});
    world.RunFor(400'000);
    const uint64_t before = LeasesAt(machine).keys_read;
    Ask(machine, {"GET", key});
    return LeasesAt(machine).keys_read > before;
  }

  int64_t waited_us = 0;
};

TEST_CASE_FIXTURE(Quiet, "a node that returns fenced gets its leads back without an outage") {
  Waits it([](DriverWorld* world) {
    world->options.live.on_quorum_loss = OnQuorumLoss::kBestCopy;
    world->options.live.heal_after_s = 10;
  });
  const std::string key = it.KeyLedBy(1);
  SUBCASE("from a suspension") {
    it.cluster.Suspend(1, 7'000'000);
  }
  SUBCASE("from a restart") {
    it.cluster.Kill(1, 7'000'000);
  }
  SUBCASE("from a cut") {
    it.cluster.Isolate(1, 7'000'000);
  }
  it.world.RunFor(6'500'000);
  for (const SimTime end = it.world.now() + 6'000'000; it.world.now() < end;) {
    REQUIRE(it.Ask(0, {"SET", key, "v"}) == "OK");
    REQUIRE(it.waited_us < 250'000);
    it.world.RunFor(50'000);
  }
  CHECK(it.KeyLedBy(1) == key);
}

TEST_CASE_FIXTURE(Quiet, "a command that has yielded is atomic, whatever happens to its leader") {
  constexpr int64_t kLength = 100'000;
  Waits it;
  const std::string key = it.KeyLedBy(0);
  std::vector<std::string> push = {"RPUSH", key};
  push.insert(push.end(), kLength, "x");
  push.emplace_back("stays");
  it.Ask(0, push);
  it.world.work_step_us = 100;
  std::optional<Replies> got;
  Call(&it.world, 0, {.commands = {{"LREM", key, "0", "x"}}, .answer = [&](Replies all) {
                        got = std::move(all);
                      }});
  DriverProcess* const leader = it.cluster.process(0);
  while (!leader->HasLongCommand() && !got.has_value()) it.world.RunFor(10);
  REQUIRE(leader->HasLongCommand());
  SUBCASE("nothing") {
    it.Ask(0, {"PING"});
    CHECK(leader->HasLongCommand());
  }
  SUBCASE("it is deposed") {
    it.cluster.Suspend(0, 3'000'000);
  }
  SUBCASE("it is cut off") {
    it.cluster.Isolate(0, 3'000'000);
  }
  SUBCASE("it hands over") {
    leader->Leave([&] { it.cluster.Kill(0, 1'000'000); });
  }
  SUBCASE("the partition is to go to another thread") {
    for (const size_t shard : {0, 1})
      leader->MoveToShard(PartitionOf(KeySlot(key), static_cast<int>(it.world.options.partitions)),
                          shard);
  }
  SUBCASE("it is killed") {
    it.cluster.Kill(0, 1'000'000);
  }
  it.world.RunFor(11'000'000);
  it.world.work_step_us = 0;
  it.AwaitSettled();
  const bool is_acknowledged = !got.value().empty() && got->front().integer == kLength;
  const bool is_done = it.Ask(1, {"LINDEX", key, "0"}) == "stays";
  CHECK(it.Ask(1, {"LINDEX", key, std::to_string(is_done ? -1 : kLength)}) == "stays");
  CHECK((is_done || !is_acknowledged));
  CHECK(it.cluster.AreCopiesEqual({key}));
  CHECK(it.Finish().violation == "");
}

TEST_CASE_FIXTURE(Quiet, "a watch outlives a hand-over after which the same node leads again") {
  int come_back_count = 0;
  for (size_t returner = 0; returner < 3; ++returner) {
    CAPTURE(returner);
    Waits it;
    const std::string key = it.KeyLedBy(returner);
    it.cluster.Kill(returner, 3'000'000);
    it.world.RunFor(2'500'000);
    const size_t stand_in = it.LeaderOfKey(key).value();
    Replies replies;
    REQUIRE(Call(&it.world, stand_in,
                 {.commands = {{"WATCH", key}, {"MULTI"}, {"INCR", key}, {"EXEC"}},
                  .answer = [&](Replies got) { replies = std::move(got); },
                  .is_standalone = true,
                  .think_us = 8'000'000}));
    for (const SimTime end = it.world.now() + 4'000'000; it.LeaderOfKey(key) == stand_in;) {
      REQUIRE(it.world.now() < end);
      it.world.RunFor(20);
    }
    // It was to lead next, and has served nothing.
    it.cluster.Kill(returner, DriverCluster::kForGood);
    it.cluster.Suspend(3 - returner - stand_in, 1'500'000);
    it.world.RunFor(9'000'000);
    if (it.LeaderOfKey(key) == stand_in) ++come_back_count;
    REQUIRE(replies.size() == 4);
    CHECK(it.Ask(stand_in, {"GET", key}) == "1");
  }
  CHECK(come_back_count > 0);
}

TEST_CASE_FIXTURE(Quiet, "a cluster that nobody uses comes to rest, and still fails over") {
  Waits it([](DriverWorld* world) { world->options.live.compare_interval_s = 5; });
  const std::string key = it.KeyLedBy(0);
  const auto compared_in = [&](int64_t us) {
    const uint64_t before = it.cluster.process(0)->shared_state().keys_compared;
    it.world.RunFor(us);
    return it.cluster.process(0)->shared_state().keys_compared - before;
  };
  it.Ask(0, {"SET", key, "v"});
  CHECK(compared_in(140'000'000) > 20);
  CHECK(compared_in(20'000'000) == 0);
  for (size_t machine = 0; machine < 3; ++machine) CHECK(NodeAt(it.world, machine)->groups_sleep());
  SUBCASE("a read ends the rest") {
    it.Ask(0, {"GET", key});
    CHECK(compared_in(3'000'000) > 0);
  }
  SUBCASE("a node is killed") {
    it.cluster.Kill(0, 10'000'000);
    CHECK(it.Ask(1, {"GET", key}) == "v");
    CHECK(it.waited_us < 500'000);
    it.world.RunFor(500'000);
    CHECK(NodeAt(it.world, 1)->health().indispensable() != HealthWatch::Indispensable::kNo);
  }
}

TEST_CASE_FIXTURE(Quiet,
                  "a write waits for a holder that hangs, but a read of another key does not") {
  Waits it;
  const std::string key = it.KeyLedBy(0);
  REQUIRE(it.Leases(1, key));
  it.cluster.Suspend(1, 500'000);
  Call(&it.world, 0, {{{"SET", key, "first"}}});
  it.world.RunFor(10'000);
  it.Ask(0, {"GET", "{" + key + "}other"});
  CHECK(it.waited_us < Waits::kQuickUs);
  CHECK(it.Ask(0, {"SET", key, "second"}) == "OK");
  CHECK(it.waited_us > Waits::kQuickUs);
  CHECK(it.waited_us < 250'000);
  CHECK(it.Ask(1, {"GET", key}) == "second");
}

TEST_CASE_FIXTURE(Quiet, "a write with W 1 waits for the holders, and then keeps leases away") {
  Waits it;
  const std::string key = it.KeyLedBy(0);
  REQUIRE(it.Leases(1, key));
  it.cluster.Cut(0, 1, 100'000);
  CHECK(it.Ask(0, {"QUORUM", key, "W", "1", "SET", key, "new"}) == "OK");
  CHECK(it.Ask(1, {"GET", key}) == "new");
  CHECK_FALSE(it.Leases(1, key));
  for (const size_t follower : {1U, 2U}) it.cluster.Suspend(follower, 100'000);
  CHECK(it.Ask(0, {"QUORUM", key, "W", "1", "SET", key, "newer"}) == "OK");
  CHECK(it.waited_us < Waits::kQuickUs);
  it.world.RunFor(1'500'000);
  CHECK(it.Leases(1, key));
}

TEST_CASE_FIXTURE(Quiet, "a node that keeps pausing holds no leases for a while") {
  for (const int64_t pause_us : {80'000, 300'000}) {
    CAPTURE(pause_us);
    Waits it;
    const std::string key = it.KeyLedBy(0);
    int delayed_count = 0;
    for (int i = 0; i < 6; ++i) {
      it.Leases(1, key);
      it.cluster.Suspend(1, pause_us);
      it.Ask(0, {"INCR", key});
      delayed_count += it.waited_us > Waits::kQuickUs ? 1 : 0;
    }
    CHECK(delayed_count == 3);
    CHECK(it.LeasesAt(1).suspensions == 1);
    it.world.RunFor(10'000'000);
    CHECK(it.Leases(1, key));
  }
}

TEST_CASE_FIXTURE(Quiet, "leases are returned when reads end, and when their node shuts down") {
  Waits it;
  const std::string key = it.KeyLedBy(0);
  REQUIRE(it.Leases(1, key));
  it.world.RunFor(4'000'000);
  CHECK(it.LeasesAt(1).held_count == 0);
  REQUIRE(it.Leases(1, key));
  it.cluster.process(1)->Leave([] {});
  it.world.RunFor(10'000);
  it.cluster.Kill(1, DriverCluster::kForGood);
  CHECK(it.Ask(0, {"SET", key, "new"}) == "OK");
  CHECK(it.waited_us < Waits::kQuickUs);
}

TEST_CASE_FIXTURE(Quiet, "no copy is leased in another site, or where clocks are not trusted") {
  for (const bool is_far : {true, false}) {
    Waits it([=](DriverWorld* world) {
      world->reads_by_lease = is_far;
      if (is_far) PlaceInSites(world, "abc", 40'000);
    });
    it.world.RunFor(5'000'000);
    CHECK_FALSE(it.Leases(1, it.KeyLedBy(0)));
  }
}

TEST_CASE_FIXTURE(Quiet,
                  "commands wait for a failover, but not for a partition that has long been down") {
  for (const int64_t copies : {1, 3}) {
    CAPTURE(copies);
    Waits it([=](DriverWorld* world) {
      world->options.copies = copies;
      world->options.live.failover_wait_ms = 2000;
    });
    const std::string lost = it.KeyLedBy(2);
    const std::string other = it.KeyLedBy(1);
    it.cluster.Kill(2, 8'000'000);
    if (copies == 3) it.cluster.Kill(1, 8'000'000);
    CHECK(it.Ask(0, {"GET", lost}).starts_with("CLUSTERDOWN"));
    CHECK(it.waited_us >= 2'000'000);
    CHECK(it.waited_us < 3'100'000);
    it.world.RunFor(4'000'000);
    const std::vector<std::vector<std::string>> commands = {
        {"GET", lost},
        {"SET", lost, "v"},
        {"MGET", other, lost},
        {"MSET", other, "v", lost, "v"},
        {"EVAL", "return redis.call('GET', KEYS[1])", "1", lost}};
    for (const std::vector<std::string>& words : commands) {
      CAPTURE(words[0]);
      CHECK(it.Ask(0, words).starts_with("CLUSTERDOWN"));
      CHECK(it.waited_us < Waits::kQuickUs);
    }
    if (copies == 1) CHECK(it.Ask(0, {"SET", other, "v"}) == "OK");
    REQUIRE(it.world.RunUntil([&] { return it.cluster.process(0)->health()->slots_down == 0; }));
    CHECK(it.Ask(0, {"SET", lost, "v"}) == "OK");
  }
}

TEST_CASE_FIXTURE(Quiet,
                  "a full cache without a quorum says that it is down, and not that it is full") {
  std::vector<std::string> available_prefixes;
  SUBCASE("with strong keys alone") {}
  SUBCASE("beside available keys") {
    available_prefixes = {"cart:"};
  }
  Waits it([&](DriverWorld* world) {
    world->memory_bytes_max = 4 << 20;
    world->options.available_prefixes = available_prefixes;
  });
  // Keys without a time to live cannot be evicted.
  const std::string own = "{" + it.KeyLedBy(0) + "}";
  for (int i = 0; it.Ask(0, {"SET", own + std::to_string(i), std::string(40'000, 'x')}) == "OK";
       ++i) {
    REQUIRE(i < 1000);
    it.world.RunFor(20'000);
  }
  CHECK(it.Ask(0, {"SET", own, "v"}).starts_with("OOM"));
  for (const size_t machine : {1U, 2U}) it.cluster.Kill(machine, DriverCluster::kForGood);
  it.world.RunFor(3'000'000);
  REQUIRE_FALSE(it.cluster.process(0)->shared_state().rations_keys);
  CHECK(it.Ask(0, {"SET", "k", "v"}).starts_with("CLUSTERDOWN"));
  CHECK(it.Ask(0, {"MSET", "a", "v", "b", "v"}).starts_with("CLUSTERDOWN"));
}

TEST_CASE_FIXTURE(Quiet, "snapshots do not pile up before a shard that stands still") {
  constexpr int kPartitions = 64;
  Waits it([](DriverWorld* world) {
    world->memory_bytes_max = 16 << 20;
    world->options.partitions = kPartitions;
    world->options.live.log_memory_bytes = 1;
  });
  std::vector<std::string> keys(700);
  for (size_t i = 0; i < keys.size(); ++i) keys[i] = "page" + std::to_string(i);
  const auto write_all = [&](char letter) {
    for (const std::string& key : keys)
      REQUIRE(it.Ask(1, {"SET", key, std::string(20'000, letter)}) == "OK");
  };
  write_all('a');
  for (const size_t other : {1U, 2U}) it.world.cuts.insert({{0, other}, {other, 0}});
  it.world.RunFor(3'000'000);
  write_all('b');
  DriverProcess* const behind = it.cluster.process(0);
  for (size_t shard = 0; shard + 1 < behind->thread_count(); ++shard)
    behind->HoldUp(shard, 5'000'000);
  it.world.cuts.clear();
  it.world.RunFor(4'900'000);
  int installed_count = 0;
  for (uint32_t i = 0; i < kPartitions; ++i) {
    const auto committed_at = [&](size_t machine) {
      return ReplicaAt(it.world, machine, GroupId(i))->committed();
    };
    installed_count += committed_at(0) == committed_at(1) ? 1 : 0;
  }
  CHECK(installed_count > 0);
  CHECK(installed_count < kPartitions / 2);
  it.AwaitSettled();
  CHECK(it.cluster.AreCopiesEqual(keys));
}

TEST_CASE_FIXTURE(Quiet, "a node shares out its memory as soon as it is given a limit") {
  Waits it;
  // Whenever the next tick is due.
  for (int i = 0; i < 6; ++i) {
    const bool has_limit = i % 2 == 0;
    REQUIRE(it.Ask(0, {"CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory",
                       has_limit ? "100mb" : "0"}) == "OK");
    it.world.RunFor(2'000);
    CHECK(it.cluster.process(0)->shared_state().rations_keys == has_limit);
    it.world.RunFor(1'230'000);
  }
}

}  // namespace
}  // namespace torc::cluster::sim

// Clients that keep sending without waiting for replies, while leaders change and threads lag.
#include <doctest/doctest.h>

#include <map>

#include "sim/driver/client_call.h"
#include "sim/driver/cluster_truth.h"
#include "sim/driver/quiet.h"
#include "sim/driver/simulation.h"
#include "sim/seed_count.h"

namespace torc::cluster::sim {
namespace {

struct Pipelines : Simulation {
  explicit Pipelines(uint64_t seed)
      : Simulation(seed, [](DriverWorld* made) {
          Shape()(made);
          made->options.standalone_port = kSimClientPort + 1;
          made->options.forwards = made->rng.Chance(0.5);
          for (DriverMachine& machine : made->machines)
            machine.shard_count = 1 + made->rng.Below(3);
        }) {
    Found();
    AwaitSettled();
  }

  // It increments three keys of its own. QUORUM makes a link change whom it speaks for.
  void BeginClient() {
    Rng& rng = world.rng;
    const std::string name = std::to_string(++client_count) + ":";
    ClientCall call{.commands = std::vector<std::vector<std::string>>(60),
                    .is_standalone = !world.options.forwards,
                    .between_us = rng.Between(100, 2000)};
    for (std::vector<std::string>& words : call.commands) {
      const std::string key = name + std::to_string(rng.Below(3));
      words = {"INCR", key};
      if (rng.Chance(0.1)) words.insert(words.begin(), {"QUORUM", key, "W", "majority"});
    }
    call.answer = [this, commands = call.commands](const Replies& replies) {
      std::map<std::string, int64_t> counts;
      for (size_t i = 0; i < replies.size(); ++i) {
        if (replies[i].IsError()) continue;
        ++answered_count;
        if (replies[i].integer != ++counts[commands[i][1]])
          world.Violate("an increment of " + commands[i][1] + " is out of order");
      }
    };
    Call(&world, rng.Below(cluster.size()), std::move(call));
  }

  void RunBusyFor(int64_t us) {
    constexpr int64_t kStepUs = 5000;
    for (; us > 0; us -= kStepUs) {
      BeginClient();
      DriverProcess& process = *cluster.process(world.rng.Below(cluster.size()));
      process.HoldUp(world.rng.Below(process.thread_count() - 1), world.rng.Between(0, 20'000));
      world.RunFor(kStepUs);
    }
  }

  size_t CountLedByFirst() const {
    size_t count = 0;
    for (uint16_t i = 0; i < world.options.partitions; ++i)
      count += LeaderOf(world, GroupId(i)) == 0U ? 1 : 0;
    return count;
  }

  size_t client_count = 0;
  size_t answered_count = 0;
};

TEST_CASE_FIXTURE(Quiet, "a client's commands on one key keep their order while leaders change") {
  // With clang 16, a link borrows a shard that has refused it; a term ends between two writes.
  std::vector<uint64_t> seeds = {43, 114};
  for (uint64_t seed = 1; seed <= SeedCount(0); ++seed) seeds.push_back(seed);
  for (const uint64_t seed : seeds) {
    CAPTURE(seed);
    Pipelines it(seed);
    const size_t led_count = it.CountLedByFirst();
    if (seed % 2 == 1) {
      Call(&it.world, 0, {{{"CLUSTER", "DRAIN", "FOR", "restart"}}});
      it.RunBusyFor(400'000);
      Call(&it.world, 0, {{{"CLUSTER", "DRAIN", "CANCEL"}}});
    } else {
      it.cluster.Suspend(0, 1'500'000);
      it.world.RunFor(1'400'000);
    }
    CHECK(it.CountLedByFirst() < led_count);
    it.RunBusyFor(600'000);
    it.world.RunFor(2'000'000);
    CHECK(it.answered_count > it.client_count * 30);
    CHECK(it.Finish().violation == "");
  }
}

}  // namespace
}  // namespace torc::cluster::sim

// Clients that keep sending without waiting for replies, while leaders change and threads lag.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>

#include "sim/driver/clients/client_call.h"
#include "sim/driver/cluster_truth.h"
#include "sim/driver/quiet.h"
#include "sim/driver/simulation.h"
#include "sim/seed_count.h"

namespace torc::cluster::sim {
namespace {

// Runs an MSET of two keys, a DEL of two or a GET. Returns whether the reply is right.
bool FollowsFrom(std::map<std::string, std::string>* values, const std::vector<std::string>& words,
                 const testing::RespValue& reply) {
  if (words[0] == "GET")
    return reply.text == (values->contains(words[1]) ? values->at(words[1]) : "");
  if (words[0] == "DEL")
    return static_cast<size_t>(reply.integer) == values->erase(words[1]) + values->erase(words[2]);
  (*values)[words[1]] = (*values)[words[3]] = words[2];
  return reply.text == "OK";
}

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

  // It sets, deletes and reads a few of its own keys at a time, and sends all that at once.
  void BeginWideClient() {
    Rng& rng = world.rng;
    const std::string name = std::to_string(++client_count) + ":";
    const auto key = [&] { return name + std::to_string(rng.Below(16)); };
    ClientCall call{.commands = std::vector<std::vector<std::string>>(40), .is_standalone = true};
    for (std::vector<std::string>& words : call.commands) {
      const std::string value = std::to_string(rng.Below(1'000'000));
      words = {"MSET", key(), value, key(), value};
      if (rng.Chance(0.3)) words = {"DEL", key(), key()};
      if (rng.Chance(0.1)) words = {"GET", key()};
    }
    call.answer = [this, commands = call.commands](const Replies& replies) {
      std::map<std::string, std::string> values;
      for (size_t i = 0; i < replies.size(); ++i) {
        if (replies[i].IsError()) continue;
        ++answered_count;
        if (!FollowsFrom(&values, commands[i], replies[i]))
          world.Violate(commands[i][0] + " of " + commands[i][1] + " is out of order");
      }
    };
    Call(&world, rng.Below(cluster.size()), std::move(call));
  }

  void RunBusyFor(int64_t us) {
    const int64_t step_us = is_wide ? 40'000 : 5000;
    for (; us > 0; us -= step_us) {
      is_wide ? BeginWideClient() : BeginClient();
      DriverProcess& process = *cluster.process(world.rng.Below(cluster.size()));
      process.HoldUp(world.rng.Below(process.thread_count() - 1), world.rng.Between(0, 20'000));
      world.RunFor(step_us);
    }
  }

  size_t CountLedByFirst() const {
    size_t count = 0;
    for (uint16_t i = 0; i < world.options.partitions; ++i)
      count += LeaderOf(world, GroupId(i)) == 0U ? 1 : 0;
    return count;
  }

  void ChangeLeadersAndCheck(bool is_planned) {
    const size_t led_count = CountLedByFirst();
    if (is_planned) {
      Call(&world, 0, {{{"CLUSTER", "DRAIN", "FOR", "restart"}}});
      RunBusyFor(400'000);
      Call(&world, 0, {{{"CLUSTER", "DRAIN", "CANCEL"}}});
    } else {
      cluster.Suspend(0, 1'500'000);
      world.RunFor(1'400'000);
    }
    CHECK(CountLedByFirst() < led_count);
    RunBusyFor(600'000);
    world.RunFor(2'000'000);
    CHECK(answered_count > client_count * 30);
    CHECK(Finish().violation == "");
  }

  // How long 16 MSETs take that are sent at once. Each has 8 keys, from `stride` times its number on.
  int64_t TimeMsets(size_t stride) {
    ClientCall call{.commands = {16, {"MSET"}}, .is_standalone = true};
    for (size_t i = 0; i < size_t{16} * 8; ++i)
      call.commands[i / 8].insert(call.commands[i / 8].end(),
                                  {std::to_string(i / 8 * stride + i % 8), "v"});
    const auto began = world.now();
    int64_t took_us = 0;
    call.answer = [&](const Replies& replies) {
      CHECK(std::ranges::count(replies, "OK", &testing::RespValue::text) == 16);
      took_us = world.now() - began;
    };
    Call(&world, 0, std::move(call));
    world.RunFor(11'000'000);
    return took_us;
  }

  bool is_wide = false;
  size_t client_count = 0;
  size_t answered_count = 0;
};

TEST_CASE_FIXTURE(Quiet, "a client's commands on one key keep their order while leaders change") {
  // With clang 16, a link borrows a shard that has refused it; a term ends between two writes.
  std::vector<uint64_t> seeds = {43, 114};
  for (uint64_t seed = 1; seed <= SeedCount(0); ++seed) seeds.push_back(seed);
  for (const uint64_t seed : seeds) {
    CAPTURE(seed);
    Pipelines(seed).ChangeLeadersAndCheck(seed % 2 == 1);
  }
}

TEST_CASE_FIXTURE(Quiet, "so do its writes over several slots, which overlap") {
  for (uint64_t seed = 1; seed <= SeedCount(4); ++seed) {
    CAPTURE(seed);
    Pipelines it(seed);
    it.is_wide = true;
    it.RunBusyFor(200'000);
    it.ChangeLeadersAndCheck(seed % 2 == 1);
  }
}

TEST_CASE_FIXTURE(Quiet, "writes that share no key do not wait for each other") {
  Pipelines it(1);
  const int64_t in_turn_us = it.TimeMsets(7);
  CHECK(it.TimeMsets(8) < in_turn_us / 3);
}

}  // namespace
}  // namespace torc::cluster::sim

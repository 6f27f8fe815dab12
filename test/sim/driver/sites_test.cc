// A cluster over several data centres.

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "sim/driver/clients/client_call.h"
#include "sim/driver/cluster_truth.h"
#include "sim/driver/quiet.h"
#include "sim/driver/simulation.h"

namespace torc::cluster::sim {
namespace {

// Zone `a` leads, and after it `b`. Zones are named as for PlaceInSites.
struct Sites : Simulation {
  static constexpr uint32_t kPartitions = 8;
  static constexpr int64_t kNoTripUs = 25'000;

  explicit Sites(const std::string& names, int64_t round_trip_us = 80'000)
      : Simulation(1,
                   [&](DriverWorld* chosen) {
                     Shape{names.size(), kPartitions,
                           names.find('w') == std::string::npos ? 3 : 2}(chosen);
                     chosen->options.standalone_port = kSimClientPort + 1;
                     chosen->options.live.replace_after_s = 15;
                     chosen->options.live.leader_zones = {"a", "b"};
                     PlaceInSites(chosen, names, round_trip_us);
                   }),
        zones(names) {
    Found();
    world.RunFor(5'000'000);
    AwaitLeaders('a');
    AwaitSettled();
    world.RunFor(2'000'000);
  }

  void AwaitLeaders(char zone) {
    world.Await(std::string("not all is led in zone ") + zone, [&] {
      for (uint32_t i = 0; i < kPartitions; ++i) {
        const auto leader = LeaderOf(world, GroupId(i));
        if (!leader.has_value() || zones[*leader] != zone) return false;
      }
      return true;
    });
    REQUIRE(world.violation() == "");
  }
  // How long the commands take at the machine's standalone port. `expected` is the last reply.
  int64_t TimeUs(size_t machine, std::vector<std::vector<std::string>> commands,
                 const std::string& expected) {
    const SimTime began = world.now();
    int64_t took_us = -1;
    const auto note = [&](const Replies& replies) {
      CHECK((replies.empty() ? "no reply" : replies.back().text) == expected);
      took_us = world.now() - began;
    };
    REQUIRE(Call(&world, machine,
                 {.commands = std::move(commands), .answer = note, .is_standalone = true}));
    world.RunUntil([&] { return took_us >= 0; });
    REQUIRE(world.violation() == "");
    return took_us;
  }
  uint64_t Elections() {
    uint64_t count = 0;
    for (size_t i = 0; i < cluster.size(); ++i)
      count += cluster.process(i)->shared_state().elections_won;
    return count;
  }
  void CheckEnd() {
    AwaitSettled();
    const DriverResult result = Finish();
    INFO(result.story);
    CHECK(result.violation == "");
  }

  std::string zones;
};

TEST_CASE_FIXTURE(Quiet, "in the leaders' site a write takes one round trip and a read none") {
  for (const int64_t round_trip_us : {80'000, 350'000}) {
    CAPTURE(round_trip_us);
    Sites it("bac", round_trip_us);
    const uint64_t elections = it.Elections();
    const uint64_t frames = it.world.frame_count;
    it.world.RunFor(20'000'000);  // a group among near nodes would be quiescent by now
    CHECK(it.world.frame_count - frames < 20 * 70);
    for (int i = 0; i < 20; ++i) {
      const std::string key = "key" + std::to_string(i);
      CHECK(it.TimeUs(1, {{"GET", key}}, "") < Sites::kNoTripUs);
      CHECK(it.TimeUs(1, {{"SET", key, "1"}}, "OK") < round_trip_us * 3 / 2);
      CHECK(it.TimeUs(2, {{"MSET", key, "2", "other", "2"}}, "OK") > round_trip_us);
      it.world.RunFor(3 * round_trip_us);
    }
    // A read waits for a write to its own key, and for no other.
    for (const std::string key : {"{other}beside", "other"}) {
      Call(&it.world, 1, {.commands = {{"SET", key, "3"}}});
      it.world.RunFor(5'000);
      const bool is_own = key == "other";
      CHECK((it.TimeUs(1, {{"GET", "other"}}, is_own ? "3" : "2") > Sites::kNoTripUs) == is_own);
    }
    CHECK(it.Elections() == elections);
    it.CheckEnd();
  }
}

TEST_CASE_FIXTURE(Quiet, "a site is lost and returns, with three sites or with two and a witness") {
  for (const std::string zones : {"abcabc", "abw", "abwaa"}) {
    for (const int64_t away_us : {10'000'000, 30'000'000}) {
      CAPTURE(zones);
      CAPTURE(away_us);
      Sites it(zones);
      it.TimeUs(0, {{"SET", "key", "1"}}, "OK");
      if (zones[2] == 'w') CHECK(!it.cluster.process(2)->DigestOf("key").has_value());
      it.clients.Start(2, {.forwarded = 0.5, .think_us_max = 600'000});
      it.world.RunFor(1'000'000);
      const SimTime lost_at = it.world.now();
      for (size_t i = 0; i < zones.size(); ++i) {
        if (zones[i] == 'a') it.cluster.Lose(DriverCluster::Loss::kPower, i, away_us);
      }
      it.AwaitLeaders('b');
      it.TimeUs(1, {{"SET", "key", "2", "GET"}}, "1");
      MESSAGE(zones << ": served by the next site after " << (it.world.now() - lost_at) / 1000
                    << " ms");
      CHECK(it.world.now() - lost_at < 6'000'000);
      it.AwaitLeaders('a');
      it.TimeUs(0, {{"GET", "key"}}, "2");
      it.CheckEnd();
    }
  }
}

TEST_CASE_FIXTURE(Quiet, "a site that is slow and not gone leaves the lead to the others") {
  Sites it("abc");
  it.clients.Start(2, {.think_us_max = 600'000});
  const int64_t usual_us = std::exchange(it.world.machines[0].uplink_us, 450'000);
  it.world.RunFor(25'000'000);
  it.AwaitLeaders('b');
  const uint64_t elections = it.Elections();
  it.world.RunFor(30'000'000);
  CHECK(it.Elections() == elections);
  CHECK(it.TimeUs(1, {{"SET", "key", "1"}}, "OK") < 120'000);
  it.world.machines[0].uplink_us = usual_us;
  it.AwaitLeaders('a');
  it.CheckEnd();
}

TEST_CASE_FIXTURE(Quiet, "readers answer in their site, and count for no quorum") {
  Sites it("aaarr");
  for (int i = 0; i < 8; ++i) {
    const std::string key = "key" + std::to_string(i);
    CHECK(it.TimeUs(0, {{"CLIENT", "QUORUM", "W", "all"}, {"SET", key, "1"}}, "OK") <
          Sites::kNoTripUs);
    it.world.RunFor(500'000);
    CHECK(it.cluster.process(3)->DigestOf(key).has_value() !=
          it.cluster.process(4)->DigestOf(key).has_value());
    for (const size_t reader : {3U, 4U}) {
      CHECK(it.TimeUs(reader, {{"CLIENT", "QUORUM", "R", "nearest"}, {"GET", key}}, "1") <
            Sites::kNoTripUs);
      CHECK(it.TimeUs(reader, {{"GET", key}}, "1") > Sites::kNoTripUs);
      CHECK(it.TimeUs(reader, {{"CLIENT", "QUORUM", "R", "nearest", "MAXAGE", "0"}, {"GET", key}},
                      "1") > Sites::kNoTripUs);
    }
  }
  // Three of five nodes are away, but only one voter.
  it.cluster.Split([](size_t machine) { return machine >= 3; }, 10'000'000);
  it.cluster.Kill(2, 10'000'000);
  it.world.RunFor(4'000'000);
  it.TimeUs(0, {{"SET", "key0", "2"}}, "OK");
  for (const size_t reader : {3U, 4U})
    it.TimeUs(reader, {{"CLIENT", "QUORUM", "R", "nearest"}, {"GET", "key0"}}, "1");
  it.world.RunFor(8'000'000);
  it.AwaitSettled();
  CHECK(it.cluster.AreCopiesEqual({"key0"}));

  // A reader and a full node change roles.
  it.clients.Start(2, {.think_us_max = 400'000});
  for (const size_t machine : {3U, 4U})
    it.world.OptionsOf(machine).live.node_metadata.role = NodeRole::kFull;
  it.world.OptionsOf(0).live.node_metadata.role = NodeRole::kReader;
  it.world.RunFor(5'000'000);
  it.CheckEnd();
}

}  // namespace
}  // namespace torc::cluster::sim

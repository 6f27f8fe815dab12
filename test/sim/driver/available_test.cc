// Available keys in scripted situations. The workload `available` has the random ones.
#include <doctest/doctest.h>

#include "sim/driver/clients/client_call.h"
#include "sim/driver/cluster_truth.h"
#include "sim/driver/quiet.h"
#include "sim/driver/simulation.h"

namespace torc::cluster::sim {
namespace {

// Nodes of one, two and three shards.
struct Shop : Simulation {
  using Words = std::vector<std::string>;
  using Answer = std::shared_ptr<std::optional<Replies>>;
  static constexpr int kKeys = 60;

  explicit Shop(size_t machines = 3, int64_t partitions = 8)
      : Simulation(1, [=](DriverWorld* made) {
          Shape{.machines = machines, .partitions = partitions}(made);
          made->options.forwards = machines > 3;
          made->options.standalone_port = kSimClientPort + 1;
          made->options.available_prefixes = {"cart:"};
          for (size_t i = 0; i < 3; ++i) made->machines[i].shard_count = i + 1;
        }) {
    Found();
    AwaitSettled();
  }
  Answer Send(size_t machine, std::vector<Words> commands, bool is_standalone = false) {
    auto answer = std::make_shared<std::optional<Replies>>();
    REQUIRE(Call(&world, machine,
                 {std::move(commands), [answer](Replies replies) { *answer = std::move(replies); },
                  is_standalone}));
    return answer;
  }
  Replies Await(const Answer& answer) {
    REQUIRE(world.RunUntil([&] { return answer->has_value(); }));
    return answer->value_or(Replies());
  }
  testing::RespValue Ask(size_t machine, Words words) {
    return Await(Send(machine, {std::move(words)})).at(0);
  }
  // On the standalone port, with each key in the place of the second word.
  Answer ForAllKeys(size_t machine, Words words) {
    std::vector<Words> commands;
    for (int i = 0; i < kKeys; ++i) {
      words[1] = "cart:" + std::to_string(i);
      commands.push_back(words);
    }
    return Send(machine, std::move(commands), true);
  }
  bool AllAre(const Answer& answer, const std::string& text) {
    return std::ranges::count(Await(answer), text, &testing::RespValue::text) == kKeys;
  }
  // Whether a write of all keys is what they show when the faults are over.
  bool KeepsNextWrite(size_t machine) {
    REQUIRE(AllAre(ForAllKeys(machine, {"SET", "", "last"}), "OK"));
    world.RunFor(8'000'000);
    AwaitSettled();
    return AllAre(ForAllKeys(machine, {"GET", ""}), "last");
  }
  // Nothing comes back from the others.
  void RestartAlone(size_t machine, int64_t for_us) {
    cluster.Isolate(machine, for_us);
    cluster.Kill(machine, 1000);
    world.RunFor(1'000'000);
  }
  static Words SixteenMegabytes() {
    Words words = {"HSET", "cart:large"};
    for (int i = 0; i < 40; ++i)
      words.insert(words.end(), {std::to_string(i), std::string(400'000, 'v')});
    return words;
  }
};

TEST_CASE_FIXTURE(
    Quiet, "a disk that fills within a large write holds its reply back, and loses nothing") {
  Shop it;
  it.world.machines[1].disk->room_bytes = 5'000'000;
  const Shop::Answer answer = it.Send(1, {Shop::SixteenMegabytes()});
  it.world.RunFor(5'000'000);
  CHECK_FALSE(answer->has_value());
  CHECK(it.Ask(1, {"HLEN", "cart:large"}).IsError());
  CHECK(it.Ask(0, {"HLEN", "cart:large"}).text == "0");
  std::string forwarded;
  Call(&it.world, 1,
       {{{"INCR", "cart:n"}},
        [&](const Replies& replies) { forwarded = replies.at(0).text; },
        true});
  it.world.RunFor(1'000'000);
  CHECK(forwarded == "1");
  it.world.machines[1].disk->room_bytes = UINT64_MAX;
  CHECK(it.Await(answer).at(0).text == "40");
  it.RestartAlone(1, 3'000'000);
  CHECK(it.Ask(1, {"HLEN", "cart:large"}).text == "40");
  CHECK(it.Finish().violation == "");
}

TEST_CASE_FIXTURE(Quiet, "a read of all copies does not wait for a disk that fills meanwhile") {
  Shop it;
  it.cluster.Suspend(2, 100'000);
  const Shop::Answer read = it.Send(1, {{"QUORUM", "cart:1", "R", "strong", "GET", "cart:1"}});
  it.world.RunFor(10'000);
  REQUIRE_FALSE(read->has_value());
  it.world.machines[1].disk->room_bytes = 0;
  it.Send(1, {Shop::SixteenMegabytes()});
  it.world.RunFor(1'000'000);
  REQUIRE(read->has_value());
  CHECK(it.Await(read).at(0).IsError());
  it.world.machines[1].disk->room_bytes = UINT64_MAX;
  CHECK(it.Finish().violation == "");
}

TEST_CASE_FIXTURE(Quiet, "a forwarded command does not overtake one that has to be sent again") {
  Shop it(5);
  const std::string challenge = it.Ask(0, {"CLUSTER", "FORWARD", "HELLO"}).text;
  std::vector<Shop::Words> commands = {
      {"CLUSTER", "FORWARD", "PROOF", challenge.substr(challenge.find('@'))}};
  for (int i = 0; i < 40; ++i) commands.push_back({"INCR", "cart:" + std::to_string(i)});
  const Replies replies = it.Await(it.Send(0, commands));
  const auto has_run = [](const auto& reply) { return !reply.text.starts_with("NOTRUN"); };
  REQUIRE(replies.size() == commands.size());
  CHECK_FALSE(has_run(replies.back()));
  CHECK(std::ranges::is_partitioned(replies, has_run));

  // But it does not wait for strong keys, of which the node leads only some.
  const auto is_owned = [&](const Shop::Words& words) {
    return has_run(it.Await(it.Send(0, {commands[0], words})).at(1));
  };
  const auto owned = std::find_if(commands.begin() + 1, commands.end(), is_owned);
  REQUIRE(owned != commands.end());
  std::vector<Shop::Words> mixed = {commands[0]};
  for (int i = 0; i < 20; ++i) mixed.push_back({"INCR", std::to_string(i)});
  mixed.push_back(*owned);
  const Replies later = it.Await(it.Send(0, mixed));
  CHECK_FALSE(has_run(later.at(20)));
  CHECK(has_run(later.at(21)));
  CHECK(it.Finish().violation == "");
}

TEST_CASE_FIXTURE(Quiet,
                  "a forwarded write that waits at a stalled node does not undo later ones") {
  Shop it(5, 32);
  int64_t stall_us = 3'000'000;
  bool waits_between_shards = false;
  SUBCASE("in its socket") {}
  SUBCASE("between its shards") {
    waits_between_shards = true;
  }
  SUBCASE("whose senders still wait") {
    stall_us = 350'000;
  }
  for (const size_t sender : {0, 1, 3, 4}) {
    CAPTURE(sender);
    REQUIRE(it.AllAre(it.ForAllKeys(sender, {"SET", "", "first"}), "OK"));
    if (waits_between_shards) it.cluster.process(2)->HoldUp(sender % 3, stall_us);
    const Shop::Answer stale = it.ForAllKeys(sender, {"SET", "", "stale"});
    if (waits_between_shards) it.world.RunFor(10'000);
    it.cluster.Suspend(2, stall_us);
    REQUIRE(it.AllAre(stale, "OK"));
    CHECK(it.KeepsNextWrite(sender));
  }
  CHECK(it.Finish().violation == "");
}

TEST_CASE_FIXTURE(
    Quiet, "a forwarded write that waits at a node that is cut off does not undo later ones") {
  Shop it(5, 32);
  int64_t cut_us = 2'000'000;
  bool is_paused = true;
  SUBCASE("until the cut is over") {}
  SUBCASE("while the cut lasts") {
    cut_us = 5'000'000;
  }
  SUBCASE("for a busy shard") {
    is_paused = false;
  }
  for (const size_t sender : {0, 1, 3, 4}) {
    CAPTURE(sender);
    REQUIRE(it.AllAre(it.ForAllKeys(sender, {"SET", "", "first"}), "OK"));
    if (is_paused) REQUIRE(it.Ask(2, {"CLIENT", "PAUSE", "3000", "WRITE"}).text == "OK");
    if (!is_paused) it.cluster.process(2)->HoldUp(sender % 3, 3'000'000);
    const Shop::Answer stale = it.ForAllKeys(sender, {"SET", "", "stale"});
    it.world.RunFor(10'000);
    it.cluster.Isolate(2, cut_us);
    REQUIRE(it.AllAre(stale, "OK"));
    CHECK(it.KeepsNextWrite(sender));
  }
  CHECK(it.Finish().violation == "");
}

TEST_CASE_FIXTURE(Quiet, "a command over several slots goes on when an owner fails") {
  Shop it(5, 32);
  Shop::Words set = {"MSET"};
  Shop::Words get = {"MGET"};
  for (int i = 0; i < Shop::kKeys; ++i) {
    get.push_back("cart:" + std::to_string(i));
    set.insert(set.end(), {get.back(), "overwritten", get.back(), "stale"});
  }
  REQUIRE(it.Await(it.Send(0, {set}, true)).at(0).text == "OK");
  it.cluster.Suspend(2, 3'000'000);
  SUBCASE("MSET") {
    CHECK(it.Await(it.Send(0, {set}, true)).at(0).text == "OK");
    CHECK(it.AllAre(it.ForAllKeys(0, {"GET", ""}), "stale"));
  }
  SUBCASE("MGET") {
    const testing::RespValue values = it.Await(it.Send(0, {get}, true)).at(0);
    CHECK(std::ranges::count(values.items, "stale", &testing::RespValue::text) == Shop::kKeys);
  }
  SUBCASE("DEL") {
    get[0] = "DEL";
    CHECK(it.Await(it.Send(0, {get}, true)).at(0).integer == Shop::kKeys);
  }
  CHECK(it.KeepsNextWrite(0));
  CHECK(it.Finish().violation == "");
}

TEST_CASE_FIXTURE(Quiet, "a DEL that waits for the locks of strong keys counts all keys") {
  Shop it;
  Shop::Words set = {"MSET"};
  Shop::Words remove = {"DEL"};
  for (int i = 0; i < Shop::kKeys; ++i) {
    set.insert(set.end(), {std::to_string(i), "v"});
    remove.insert(remove.end(), {std::to_string(i), "cart:" + std::to_string(i)});
  }
  const auto& conflicts = it.cluster.process(0)->shared_state().transaction_conflicts;
  for (int round = 0; round < 10 && conflicts == 0; ++round) {
    REQUIRE(it.AllAre(it.ForAllKeys(0, {"SET", "", "v"}), "OK"));
    const Shop::Answer others = it.Send(1, std::vector(30, set), true);
    REQUIRE(it.Await(it.Send(2, {set}, true)).at(0).text == "OK");
    CHECK(it.Await(it.Send(0, {remove}, true)).at(0).integer == 2 * Shop::kKeys);
    it.Await(others);
  }
  CHECK(conflicts > 0);
  CHECK(it.Finish().violation == "");
}

TEST_CASE_FIXTURE(Quiet, "a flush waits for a node that is only suspected") {
  Shop it;
  const auto await_suspicion = [&] {
    REQUIRE(it.world.RunUntil([&] {
      return std::ranges::count(NodeAt(it.world, 0)->Nodes(), MemberState::kSuspect,
                                &NodeView::state) > 0;
    }));
  };
  REQUIRE(it.Ask(2, {"SET", "cart:1", "v"}).text == "OK");
  SUBCASE("and succeeds if that wakes") {
    it.cluster.Suspend(2, 450'000);
    const Shop::Answer flush = it.Send(0, {{"FLUSHALL"}}, true);
    await_suspicion();
    CHECK(it.Await(flush).at(0).text == "OK");
    CHECK(it.Ask(2, {"EXISTS", "cart:1"}).text == "0");
  }
  SUBCASE("and fails with it") {
    it.cluster.Suspend(2, 4'000'000);
    await_suspicion();
    it.world.RunFor(100'000);
    CHECK(it.Await(it.Send(0, {{"FLUSHALL"}}, true)).at(0).text.starts_with("TRYAGAIN"));
  }
  CHECK(it.Finish().violation == "");
}

TEST_CASE_FIXTURE(Quiet,
                  "a write of several shards' keys is acknowledged when all of them have it") {
  Shop it;
  std::vector<Shop::Words> writes = {{"CLIENT", "QUORUM", "W", "all"}};
  for (int i = 0; i < 20; ++i) writes.push_back({"SET", "cart:" + std::to_string(i), "v"});
  it.cluster.process(2)->HoldUp(1, 200'000);
  const Shop::Answer answer = it.Send(0, writes);
  it.world.RunFor(150'000);
  CHECK_FALSE(answer->has_value());
  it.world.RunFor(100'000);
  CHECK(answer->has_value());
  CHECK(it.Finish().violation == "");
}

TEST_CASE_FIXTURE(
    Quiet, "on the smaller side of a cut, a command is forwarded to an owner that does not lead") {
  Shop it(5);
  it.cluster.Split([](size_t machine) { return machine < 2; }, 30'000'000);
  it.world.RunFor(10'000'000);
  for (size_t i = 0; i < 40; ++i)
    CHECK(it.Ask(i % 2, {"INCR", "cart:" + std::to_string(i)}).text == "1");
  Shop::Words all = {"DEL"};
  for (size_t i = 0; i < 40; ++i) all.push_back("cart:" + std::to_string(i));
  std::string deleted;
  Call(&it.world, 1, {{all}, [&](const Replies& replies) { deleted = replies.at(0).text; }, true});
  it.world.RunFor(1'000'000);
  CHECK(deleted == "40");
  CHECK(it.Finish().violation == "");
}

TEST_CASE_FIXTURE(Quiet, "a node that is cut off with uncommitted writes keeps its log short") {
  Shop it;
  it.Ask(1, {"SET", "cart:first", "stays"});
  it.clients.Start(6, {});
  it.world.RunFor(500'000);
  it.cluster.Isolate(1, 20'000'000);
  for (int i = 0; i < 20; ++i) it.Send(1, {{"SET", std::to_string(i), "in doubt"}});
  it.world.RunFor(6'000'000);
  it.clients.Stop();
  for (int i = 0; i < 7; ++i) CHECK_FALSE(it.Ask(1, Shop::SixteenMegabytes()).IsError());
  it.world.RunFor(7'000'000);
  size_t bytes = 0;
  const torc::SimDisk& disk = *it.world.machines[1].disk;
  for (const std::string& path : disk.Paths()) bytes += disk.Content(path).size();
  CHECK(bytes < 60'000'000);
  it.RestartAlone(1, 3'000'000);
  CHECK(it.Ask(1, {"GET", "cart:first"}).text == "stays");
  CHECK(it.Ask(1, {"HLEN", "cart:large"}).text == "40");
  CHECK(it.Finish().violation == "");
}

}  // namespace
}  // namespace torc::cluster::sim

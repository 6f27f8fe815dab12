// Leaders that fail while a write is half replicated: a long unit of which only some parts are
// committed.
#include <doctest/doctest.h>

#include <algorithm>

#include "node/shard/unit_codec.h"
#include "sim/driver/client_call.h"
#include "sim/driver/cluster_truth.h"
#include "sim/driver/quiet.h"
#include "sim/driver/simulation.h"

namespace torc::cluster::sim {
namespace {

// The group of the tag {0}, with a copy on each machine. Machines are named by letters, and `a` leads at
// first. With many partitions each gets its checkpoint records soon.
struct OneGroup : Simulation {
  static constexpr size_t kParts = 64;  // more than a log keeps in memory

  explicit OneGroup(size_t copies)
      : Simulation(
            1,
            Shape{.machines = copies, .partitions = 64, .copies = static_cast<int64_t>(copies)}) {
    Found();
    AwaitSettled();
    first_leader = LeaderOf(world, group).value();
    REQUIRE(Ask('a', {"SET", "{0}before", "1"}) == "OK");
    start = At('a').log().last_index();
    for (size_t i = 0; value.size() < kParts * kUnitPartBytes; ++i)
      value.append(std::to_string(i)).append(1000, '.');
  }

  size_t Machine(char name) const { return (first_leader + (name - 'a')) % cluster.size(); }
  const Replica& At(char name) const { return *ReplicaAt(world, Machine(name), group); }
  void Kill(char name) { cluster.Kill(Machine(name), DriverCluster::kForGood); }
  void Start(char name) { cluster.Start(Machine(name)); }
  void Restart(char name) {
    Kill(name);
    Start(name);
  }
  void Cut(std::string_view senders, std::string_view receivers) {
    for (const char from : senders) {
      for (const char to : receivers) world.cuts.insert({Machine(from), Machine(to)});
    }
    world.severed = world.cuts;
  }
  void Split(std::string_view some, std::string_view others) {
    Cut(some, others);
    Cut(others, some);
  }
  void Heal() { world.severed = world.cuts = {}; }

  // Stops at the very microsecond, so that no frame has told anybody yet.
  bool StepUntil(const std::function<bool()>& holds) {
    bool has_held = holds();
    world.after_turn = [&](size_t /*machine*/) { has_held = has_held || holds(); };
    const SimTime end = world.now() + 20'000'000;
    while (!has_held && world.now() < end) world.RunFor(1);
    world.after_turn = nullptr;
    return has_held;
  }
  bool Leads(char name) const { return LeaderOf(world, group) == Machine(name); }
  bool HasLastPart(char name) const {
    const ReplicatedLog& log = At(name).log();
    if (!log.Has(log.last_index())) return false;
    const SharedBytes& last = log.At(log.last_index()).payload;
    return IsLaterPart(last) && !HasMoreParts(last);
  }

  void Send(std::vector<std::string> words) {
    Call(&world, Machine('a'), {.commands = {std::move(words)}});
  }
  std::string Ask(char name, std::vector<std::string> words) {
    std::optional<Replies> replies;
    Call(&world, Machine(name), {.commands = {std::move(words)}, .answer = [&](Replies all) {
                                   replies = std::move(all);
                                 }});
    REQUIRE(world.RunUntil([&] { return replies.has_value(); }));
    REQUIRE(replies->size() == 1);
    return replies->front().text;
  }

  void CheckCopies() {
    Heal();
    for (size_t i = 0; i < cluster.size(); ++i) cluster.Start(i);
    CHECK(world.RunUntil([&] {
      return cluster.AreCopiesEqual({"{0}before", "{0}key", "{0}later"});
    }));
    CHECK(Finish().violation == "");
  }

  GroupId group{clients.PartitionOfKey(0).value()};
  size_t first_leader = 0;
  LogIndex start;
  std::string value;
};

// `c` misses a long SET, and `a` fails when `b` has some of its parts, or all.
void FailInUnit(OneGroup* it, bool has_all_parts) {
  it->Split("c", "ab");
  it->Send({"SET", "{0}key", it->value});
  REQUIRE(it->StepUntil([&] {
    return has_all_parts ? it->HasLastPart('b') : it->At('b').log().base_index() > it->start;
  }));
  it->Split("a", "b");
  it->world.RunFor(50'000);
  it->Kill('a');
  REQUIRE(it->HasLastPart('b') == has_all_parts);
  REQUIRE(it->At('b').log().base_index() > it->start);
  it->Heal();
}

TEST_CASE_FIXTURE(Quiet, "a leader elected within a long unit brings a lagging voter up to date") {
  for (const bool has_all_parts : {false, true}) {
    CAPTURE(has_all_parts);
    OneGroup it(3);
    FailInUnit(&it, has_all_parts);
    REQUIRE(it.world.RunUntil([&] { return it.Leads('b') || it.Leads('c'); }));
    it.world.RunFor(3'000'000);
    const std::string read = it.Ask(it.Leads('b') ? 'b' : 'c', {"GET", "{0}key"});
    CHECK((read == (has_all_parts ? it.value : "")));
    it.CheckCopies();
  }
}

TEST_CASE_FIXTURE(Quiet, "the first parts of a long unit survive restarts, also in a snapshot") {
  OneGroup it(3);
  FailInUnit(&it, true);
  it.Restart('b');
  REQUIRE(it.StepUntil([&] { return it.At('c').durable() > it.start; }));
  it.Restart('c');
  REQUIRE(it.At('c').log().base_index() > it.start);
  REQUIRE(it.world.RunUntil([&] { return it.Leads('b') || it.Leads('c'); }));
  it.world.RunFor(3'000'000);
  CHECK(it.cluster.process(it.Machine('c'))->DigestOf("{0}key").has_value());
  it.CheckCopies();
}

TEST_CASE_FIXTURE(Quiet, "a dropped copy whose log begins within a long unit is restored") {
  OneGroup it(3);
  it.Send({"SET", "{0}key", it.value.substr(0, 12 * kUnitPartBytes)});
  REQUIRE(it.StepUntil([&] { return it.At('a').committed() > it.start; }));
  it.Cut("bc", "a");
  REQUIRE(it.StepUntil([&] { return it.At('c').state().recorded > it.start; }));
  it.world.RunFor(10'000);
  it.Kill('a');
  it.Restart('c');
  REQUIRE(it.At('c').log().base_index() > it.start);
  REQUIRE(it.At('b').log().base_index() <= it.start);
  REQUIRE(it.At('b').committed() < it.At('b').log().last_index());
  const_cast<ReplicaState&>(it.At('c').state()).patience = 0;
  it.world.drops_stale_copies = true;
  REQUIRE(it.StepUntil([&] { return it.At('c').state().is_dropped; }));
  REQUIRE(it.world.RunUntil([&] { return it.Leads('b') || it.Leads('c'); }));
  it.CheckCopies();
}

}  // namespace
}  // namespace torc::cluster::sim

// Leaders that fail while a write is half replicated: a long unit of which only some parts are
// committed, a tail that successive leaders overwrite, or one that no majority can take.
#include <doctest/doctest.h>

#include <algorithm>

#include "node/wire/unit_codec.h"
#include "sim/driver/clients/client_call.h"
#include "sim/driver/cluster_truth.h"
#include "sim/driver/quiet.h"
#include "sim/driver/simulation.h"
#include "sim/seed_count.h"

namespace torc::cluster::sim {
namespace {

// The group of the tag {0}, with a copy on each machine. Machines are named by letters, and `a` leads at
// first. With many partitions each gets its checkpoint records soon.
struct OneGroup : Simulation {
  static constexpr size_t kParts = 64;  // more than a log keeps in memory

  explicit OneGroup(size_t copies, uint64_t seed = 1)
      : Simulation(
            seed,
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
  bool StepUntil(const std::function<bool()>& holds, int64_t limit_us = 20'000'000) {
    bool has_held = holds();
    world.after_turn = [&](size_t /*machine*/) { has_held = has_held || holds(); };
    const SimTime end = world.now() + limit_us;
    while (!has_held && world.now() < end) world.RunFor(1);
    world.after_turn = nullptr;
    return has_held;
  }
  bool Leads(char name) const { return LeaderOf(world, group) == Machine(name); }
  bool Has(char name, const std::string& key) {
    return cluster.process(Machine(name))->DigestOf(key).has_value();
  }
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

  // `b` is elected by `d` and `e`, and its first entry reaches only `a`, whose log it cuts.
  void OverwriteOnlyAtFirstLeader() {
    const Term term = At('a').term();
    Heal();
    Split("c", "abde");
    Split("a", "de");
    Cut("a", "b");
    REQUIRE(StepUntil([&] { return At('b').role() == Role::kPrimary; }));
    Heal();
    Split("ab", "cde");
    Split("c", "de");
    REQUIRE(StepUntil([&] { return At('a').log().last_term() > term; }));
    Kill('b');
    Heal();
    Split("a", "cde");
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
  CHECK(it.Has('c', "{0}key"));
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

// Ongaro 2014, figure 3.7.
TEST_CASE_FIXTURE(Quiet, "a deposed leader applies its long unit if the overwritten parts return") {
  std::string command;
  SUBCASE("the parts are cut from the key's value") {
    command = "SET";
  }
  SUBCASE("the parts are copies") {
    command = "APPEND";
  }
  OneGroup it(5);
  it.Send({command, "{0}key", it.value});
  REQUIRE(it.StepUntil([&] { return it.At('a').log().base_index() > it.start; }));
  it.Split("a", "de");
  const LogIndex others = std::max(it.At('d').log().last_index(), it.At('e').log().last_index());
  REQUIRE(it.StepUntil([&] { return it.At('b').log().last_index() > others; }));
  it.Split("a", "b");
  REQUIRE(it.StepUntil([&] { return it.HasLastPart('c'); }));
  REQUIRE_FALSE(it.HasLastPart('b'));
  it.OverwriteOnlyAtFirstLeader();
  REQUIRE(it.StepUntil([&] { return it.At('c').role() == Role::kPrimary; }));
  it.Heal();
  CHECK(it.world.RunUntil([&] { return it.Has('a', "{0}key"); }));
  it.CheckCopies();
}

TEST_CASE_FIXTURE(Quiet, "a deposed leader undoes a tail that is overwritten in two steps") {
  OneGroup it(5);
  it.Split("a", "cde");
  it.Send({"SET", "{0}key", "1"});
  REQUIRE(it.StepUntil([&] { return it.At('b').log().last_index() > it.start; }));
  it.Split("a", "b");
  it.Send({"SET", "{0}later", "1"});
  REQUIRE(it.StepUntil([&] { return it.At('a').log().last_index() > it.start + 1; }));
  it.OverwriteOnlyAtFirstLeader();
  REQUIRE(it.world.RunUntil([&] { return it.Leads('c') || it.Leads('d') || it.Leads('e'); }));
  it.Heal();
  REQUIRE(it.StepUntil([&] { return it.At('a').committed() > it.start; }));
  it.world.RunFor(10'000);
  REQUIRE_FALSE(it.Has('a', "{0}key"));
  it.CheckCopies();
}

TEST_CASE_FIXTURE(Quiet, "a leader with an uncommitted write gets a majority by two snapshots") {
  OneGroup it(5);
  it.Split("de", "abc");
  it.world.RunFor(3'000'000);
  REQUIRE(it.Ask('a', {"SET", "{0}key", it.value}) == "OK");
  const LogIndex before = it.At('a').log().last_index();
  it.Send({"SET", "{0}later", it.value});
  REQUIRE(it.StepUntil([&] { return it.HasLastPart('a') && it.At('a').committed() > before; }));
  it.Split("a", "bc");
  it.Kill('b');
  it.Kill('c');
  REQUIRE(it.At('a').log().base_index() > it.start);
  SUBCASE("it goes on leading") {}
  SUBCASE("it is elected again") {
    REQUIRE(it.world.RunUntil([&] { return !it.Leads('a'); }));
  }
  it.Heal();
  const SimTime healed_at = it.world.now();
  for (const char name : {'d', 'e', 'a'})
    REQUIRE(it.world.RunUntil([&] { return it.Has(name, "{0}later"); }));
  CHECK(it.world.now() - healed_at < 6'000'000);
  it.CheckCopies();
}

// Leaves some random links cut, and may restart a node.
void CutAtRandom(OneGroup* it) {
  Rng& rng = it->world.rng;
  const auto any = [&] { return static_cast<char>('a' + rng.Below(it->cluster.size())); };
  if (rng.Chance(0.5)) it->Heal();
  for (size_t left = rng.Below(2 * it->cluster.size()); left > 0; --left) {
    const std::string from(1, any());
    const std::string to(1, any());
    if (from != to) it->Cut(from, to);
  }
  if (rng.Chance(0.2)) it->Restart(any());
}

// Faults strike within a long write, and then just after elections.
void WriteUnderFaults(OneGroup* it, size_t leader) {
  Rng& rng = it->world.rng;
  it->first_leader = leader;
  const LogIndex before = it->At('a').log().last_index();
  const std::string text = it->value.substr(rng.Below(100), rng.Between(5, 40) * kUnitPartBytes);
  it->Send({rng.Chance(0.7) ? "SET" : "APPEND", "{0}key", text});
  it->Send({"INCR", "{0}later"});
  it->StepUntil([&] { return it->At('a').committed() > before; });
  for (int i = 0; i < 2; ++i) {
    CutAtRandom(it);
    it->world.RunFor(rng.Between(0, 1000));
  }
  for (int i = 0; i < 3; ++i) {
    const Term term = it->At('a').term();
    it->Split("a", std::string_view("bcde", it->cluster.size() - 1));
    it->StepUntil([&] { return std::max(it->At('b').term(), it->At('c').term()) > term; },
                  2'000'000);
    it->world.RunFor(rng.Between(0, 2000));
    CutAtRandom(it);
    it->world.RunFor(rng.Between(0, 200'000));
  }
  it->Heal();
}

void IsolateMinority(OneGroup* it) {
  std::string names("abcde", it->cluster.size());
  std::ranges::rotate(names, names.begin() + it->world.rng.Between(0, std::ssize(names) - 1));
  it->Split(names.substr(0, names.size() / 2), names.substr(names.size() / 2));
}

TEST_CASE_FIXTURE(Quiet, "any majority goes on after random faults within long units") {
  for (uint64_t seed = 1; seed <= SeedCount(6); ++seed) {
    CAPTURE(seed);
    OneGroup it(seed % 2 == 0 ? 5 : 3, seed);
    it.world.drops_stale_copies = seed % 3 == 0;
    for (int round = 0; round < 3; ++round) {
      WriteUnderFaults(&it, LeaderOf(it.world, it.group).value());
      // Dropped copies are of no help without the node that has the last one.
      if (!it.world.drops_stale_copies) IsolateMinority(&it);
      it.world.RunFor(2'000'000);
      REQUIRE(it.world.RunUntil([&] { return LeaderOf(it.world, it.group).has_value(); }));
      it.Heal();
      it.AwaitSettled();
      REQUIRE(it.world.RunUntil([&] { return it.cluster.AreCopiesEqual({"{0}key", "{0}later"}); }));
    }
    it.CheckCopies();
  }
}

}  // namespace
}  // namespace torc::cluster::sim

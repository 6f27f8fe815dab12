#include "node/available/available_call.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <deque>
#include <string>
#include <vector>

#include "available/few_nodes.h"
#include "available/item_codec.h"
#include "node/coordinator/plan.h"
#include "node/wire/call_keys.h"
#include "support/fake_clock.h"
#include "support/random_call.h"
#include "support/test_shard.h"
#include "types/hll/hyperloglog.h"

namespace torc::cluster {
namespace {

// Three owners of all keys, beside an ordinary shard.
struct ThreeOwners {
  static constexpr size_t kCount = 3;

  ThreeOwners() {
    for (size_t i = 0; i < kCount; ++i) {
      options.emplace_back().keyspace = plain.options().keyspace;
      values.emplace_back(&nodes.node(i), &options.back(), *plain.shard().services().process);
      values.back().keyspace().pools().SetPolicyRows(
          AvailablePolicy{.rules = {AvailableRule()}}.Rows());
    }
    Pass(0);
  }
  void Pass(int64_t ms) {
    nodes.Pass(ms * 1000);
    for (AvailableValues& each : values) each.SetNow(nodes.now());
  }
  std::string Run(size_t node, const Words& words) {
    const std::vector<std::string_view> argv = ViewsOf(words);
    const Command& command = *CommandOf(plain.commands(), argv);
    Session session;
    ReplyWriter reply(&session.replies.bytes(), 2);
    const CommandContext outer(command, argv, session, reply, nodes.now().wall,
                               plain.shard().services(), nullptr);
    Pass(0);
    AvailableCall({&values[node], 0, &command}, outer).Run();
    if (finishes) values[node].copier().Finish();
    return std::string(session.replies.bytes().view());
  }
  std::string RunPlain(const Words& words) {
    const std::vector<std::string_view> argv = ViewsOf(words);
    Session session;
    RunHandler(plain.shard().services(), session, *CommandOf(plain.commands(), argv), argv,
               nodes.now().wall);
    return std::string(session.replies.bytes().view());
  }
  void Heal() {
    nodes.cut_off.clear();
    nodes.Deliver();
    for (int ticks = 0; ticks < 100 && !nodes.Equal(); ++ticks) nodes.Tick();
    REQUIRE(nodes.Equal());
  }
  void CheckAll(const Words& words, std::string_view reply) {
    for (size_t i = 0; i < kCount; ++i) CHECK(Run(i, words) == reply);
  }

  bool finishes = true;
  FakeClock clock;
  TestShard plain{{}, &clock};
  available::FewNodes nodes{kCount, kCount};
  std::deque<EngineOptions> options;
  std::deque<AvailableValues> values;
};

// Of all commands that available keys take.
class AcceptedCalls {
 public:
  AcceptedCalls(uint64_t seed, const CommandRegistry& registry, const Words& keys)
      : registry_(registry), generator_(seed, keys) {
    for (const Command& command : registry.all()) {
      if (AvailableSpecOf(command) == nullptr || command.spec.group == torc::Group::kCluster)
        continue;
      commands_.insert(commands_.end(), command.Has(kWrite) ? 3 : 1, &command);
    }
  }
  Words Next() {
    while (true) {
      command_ = commands_[rng().Below(commands_.size())];
      Words words = generator_.Next(*command_).words;
      // Long enough to be lent.
      for (std::string& word : words) {
        if (word == "b" || word == "x") word.resize(word == "b" ? 30 : 70, '.');
      }
      const std::vector<std::string_view> argv = ViewsOf(words);
      if (CommandOf(registry_, argv) == command_) return words;
    }
  }
  const Command& command() const { return *command_; }
  Rng& rng() { return generator_.rng(); }

 private:
  const CommandRegistry& registry_;
  CallGenerator generator_;
  std::vector<const Command*> commands_;
  const Command* command_ = nullptr;
};

uint64_t CallSeedCount() {
  const char* const given = std::getenv("TORC_SEEDS");
  return given == nullptr ? 4 : std::strtoull(given, nullptr, 10);
}

std::string LineOfCall(const Words& words) {
  std::string line;
  for (const std::string& word : words) line += word + ' ';
  return line;
}

void CheckAgainstItems(ThreeOwners& owners, size_t node, const std::string& key) {
  AvailableValues& values = owners.values[node];
  values.Settle({key});
  const available::Keys model = owners.nodes.keys(node);
  const Entry* const entry = values.Peek({key});
  const std::optional<available::Kind> kind = model.TypeOf(key);
  REQUIRE((entry == nullptr ? std::nullopt : KindOf(*entry)) == kind);
  if (entry == nullptr) return;
  REQUIRE(ExpiryOf(*entry) == model.ExpiryOf(key));
  if (kind == available::Kind::kString) {
    if (!IsHyperLogLog(*model.Get(key))) REQUIRE(PartOf(*entry, {})->bytes == model.Get(key));
    return;
  }
  size_t count = 0;
  model.ForEachField(key, *kind, [&](std::string_view field, const available::Item& item) {
    ++count;
    const std::optional<PartValue> part = PartOf(*entry, field);
    REQUIRE(part.has_value());
    REQUIRE(part->bytes ==
            (kind == available::Kind::kZset ? item.Score(model.now()) : item.Text(model.now())));
    if (kind == available::Kind::kHash) REQUIRE(part->expires == model.FieldExpiry(key, field));
  });
  REQUIRE(values.keyspace().ops(*entry).length(*entry) == count);
}

// The ordinary shard follows what the first owner reports, at a time when nothing has expired.
void CheckChanges(ThreeOwners& owners, const Words& keys) {
  const auto run = [&](Argv argv) {
    Session session;
    RunHandler(owners.plain.shard().services(), session, *CommandOf(owners.plain.commands(), argv),
               argv, UnixMs(1));
  };
  UnitView unit;
  for (const SharedBytes& bytes : owners.values[0].changes().Take()) {
    REQUIRE(unit.Decode(bytes));
    run(unit.args);
  }
  // It keeps its estimate in the value.
  for (const std::string& key : keys) {
    run(ViewsOf({"PFCOUNT", key}));
    owners.values[0].Ask({}, {"PFCOUNT", key});
  }
  REQUIRE(owners.values[0].keyspace().Digest() == owners.plain.shard().keyspace().Digest());
}

// The digest was taken before the value was lent.
void CheckLentValues(const available::ItemTable& table, const std::string& key) {
  table.ForEachOf({key}, available::Kind::kString, [&](const available::ItemTable::Entry& entry) {
    std::string bytes;
    ByteWriter writer(&bytes);
    EncodeItem(table.Whole(entry).value(), &writer);
    REQUIRE(HashBytes(bytes, entry.name_hash) == entry.digest);
    return true;
  });
}

}  // namespace

TEST_CASE("with one writer, available keys reply as others do, and all owners hold the same") {
  const Words keys = {"string", "bitmap", "hll",      "members", "hash",
                      "zset",   "geo",    "2members", "2zset"};
  for (uint64_t seed = 1; seed <= CallSeedCount(); ++seed) {
    ThreeOwners owners;
    AcceptedCalls calls(seed, owners.plain.commands(), keys);
    owners.Pass(503);
    for (int i = 0; i < 2500; ++i) {
      Words words = calls.Next();
      const std::string& name = calls.command().full_name;
      if (name == "restore")
        words[3] = TextOf(owners.RunPlain({"DUMP", keys[calls.rng().Below(keys.size())]}));
      INFO("seed ", seed, ", call ", i, ": ", LineOfCall(words));
      const std::string reply = owners.Run(0, words);
      const std::string expected = owners.RunPlain(words);
      if (name != "object|idletime" && name != "memory|usage") REQUIRE(reply == expected);
      owners.nodes.Deliver();
      if (name == "pfcount") owners.Run(1, words);  // it keeps its estimate in the value
      // Whole seconds meet deadlines exactly.
      if (calls.rng().Below(30) == 0) owners.Pass(1000);
      for (const std::string& key : keys) {
        const std::string type = owners.RunPlain({"TYPE", key});
        for (const size_t node : {size_t{0}, size_t{1}})
          REQUIRE(owners.Run(node, {"TYPE", key}) == type);
      }
      REQUIRE(owners.values[1].keyspace().Digest() == owners.plain.shard().keyspace().Digest());
    }
  }
}

TEST_CASE("with writers on both sides of cuts, available keys show what their items say") {
  const Words keys = {"k", "hash", "zset"};
  for (uint64_t seed = 1; seed <= CallSeedCount(); ++seed) {
    ThreeOwners owners;
    AcceptedCalls calls(seed, owners.plain.commands(), keys);
    Rng& rng = calls.rng();
    owners.values[0].changes().set_on(true);
    for (int i = 0; i < 2500; ++i) {
      const Words words = calls.Next();
      INFO("seed ", seed, ", call ", i, ": ", LineOfCall(words));
      owners.Run(rng.Below(ThreeOwners::kCount), words);
      if (rng.Below(20) == 0) owners.nodes.Deliver();
      if (rng.Below(40) == 0) owners.nodes.Tick();
      if (rng.Below(100) == 0) owners.nodes.cut_off = {rng.Below(2 * ThreeOwners::kCount)};
      owners.Pass(rng.Below(50) == 0 ? 1000 : rng.Between(0, 1));
      const size_t node = rng.Below(ThreeOwners::kCount);
      if (rng.Below(10) == 0) owners.values[node].SettleSome();
      const std::string& key = keys[rng.Below(keys.size())];
      CheckLentValues(owners.nodes.node(node).table(), key);
      CheckAgainstItems(owners, node, key);
      CheckChanges(owners, keys);
    }
    owners.Heal();
  }
}

TEST_CASE("a refused write leaves an available key as it was") {
  ThreeOwners owners;
  const std::string text(100, 't');
  const std::string large(available::kValueBytesMax + 1, 'x');
  const std::string long_name(available::kNameBytesMax + 1, 'n');
  owners.Run(0, {"HSET", "h", "f", text});
  owners.Run(0, {"SET", "n", std::to_string(INT64_MAX)});
  owners.RunPlain({"RPUSH", "list", "a"});
  owners.RunPlain({"SET", "large", large});
  const auto dump = [&](const char* key) {
    return std::string(TextOf(owners.RunPlain({"DUMP", key})));
  };
  const std::vector<std::pair<Words, std::string>> refused = {
      {{"SADD", "h", "m"}, "WRONGTYPE"},
      {{"HINCRBY", "h", "f", "1"}, "not an integer"},
      {{"INCR", "n"}, "overflow"},
      {{"SET", "h", large}, "512 KB"},
      {{"HSET", "h", "f", "other", long_name, "v"}, "64 KB"},
      {{"MSET", "n", "1", long_name, "v"}, "64 KB"},
      {{"RESTORE", "h", "0", dump("large"), "REPLACE"}, "512 KB"},
      {{"RESTORE", "h", "0", dump("list"), "REPLACE"}, "a string, a hash"}};
  for (const auto& call : refused)
    CHECK(owners.Run(0, call.first).find(call.second) != std::string::npos);
  // Its length would reach into the bits of the database.
  const std::string huge(size_t{1} << 17, 'k');
  for (const char* name : {"EXISTS", "DEL", "PERSIST"})
    CHECK(owners.Run(0, {name, huge}) == ":0\r\n");
  owners.Heal();
  owners.CheckAll({"HVALS", "h"}, "*1\r\n$100\r\n" + text + "\r\n");
  owners.CheckAll({"STRLEN", "n"}, ":19\r\n");
}

TEST_CASE("an available key with too many writers refuses a new one before it changes") {
  ThreeOwners owners;
  owners.nodes.node(0).Change(
      KeySlot("k"), MakeName({"k"}, available::Kind::kString, {}), owners.nodes.now(),
      [](available::Item& item) {
        for (uint64_t i = 0; i < available::Item::kWritersGoal; ++i)
          item.Increment({available::WriterId(100 + i), available::WriteCount(1)}, 1);
        return true;
      });
  CHECK(owners.Run(0, {"INCR", "k"}).find("512 lives") != std::string::npos);
  CHECK(owners.Run(0, {"SET", "k", "v"}).find("512 lives") != std::string::npos);
  CHECK(owners.Run(0, {"GET", "k"}) == "$3\r\n512\r\n");
  CHECK(owners.Run(0, {"DEL", "k"}) == ":1\r\n");
}

TEST_CASE("what two nodes do apart to an available key is merged") {
  ThreeOwners owners;
  SUBCASE("a set's end goes with its last member") {
    for (const Words& words : std::vector<Words>{
             {"SADD", "k", "a"}, {"EXPIRE", "k", "100"}, {"SREM", "k", "a"}, {"SADD", "k", "b"}})
      owners.Run(0, words);
    owners.Heal();
    owners.CheckAll({"TTL", "k"}, ":-1\r\n");
  }
  SUBCASE("HyperLogLogs are united, and stay so with a new deadline") {
    owners.Run(0, {"PFADD", "k", "a", "b"});
    owners.Run(1, {"PFADD", "k", "b", "c", "d"});
    owners.Heal();
    owners.Run(2, {"EXPIRE", "k", "100"});
    owners.Heal();
    owners.CheckAll({"PFCOUNT", "k"}, ":4\r\n");
  }
  SUBCASE("one writer's increments may add up to more than 64 bits hold") {
    owners.Run(0, {"SET", "k", std::to_string(INT64_MAX)});
    for (int i = 0; i < 2; ++i) owners.Run(0, {"DECRBY", "k", std::to_string(INT64_MAX)});
    owners.Heal();
    owners.CheckAll({"GET", "k"}, "$20\r\n-9223372036854775807\r\n");
  }
  SUBCASE("increments of reals add up, also with integers") {
    owners.Run(0, {"SET", "k", "1.000000000000000000000000"});
    owners.Run(0, {"ZADD", "z", "1", "m"});
    owners.Heal();
    for (size_t i = 0; i < ThreeOwners::kCount; ++i) {
      owners.Run(i, {"INCRBYFLOAT", "k", "0.1"});
      owners.Run(i,
                 i == 0 ? Words{"ZADD", "z", "INCR", "0.5", "m"} : Words{"ZINCRBY", "z", "2", "m"});
      owners.Run(i,
                 i == 0 ? Words{"HINCRBY", "h", "f", "4"} : Words{"HINCRBYFLOAT", "h", "f", "0.2"});
    }
    owners.Heal();
    owners.CheckAll({"GET", "k"}, "$3\r\n1.3\r\n");
    owners.CheckAll({"ZSCORE", "z", "m"}, "$3\r\n5.5\r\n");
    owners.CheckAll({"HGET", "h", "f"}, "$3\r\n4.4\r\n");
  }
  SUBCASE("a new score replaces the increments that it has seen, however large") {
    owners.Run(0, {"ZINCRBY", "z", "inf", "m"});
    owners.Run(0, {"ZREM", "z", "m"});
    owners.Run(0, {"ZINCRBY", "z", "7", "m"});
    owners.Heal();
    owners.Run(0, {"ZINCRBY", "z", "0.5", "m"});
    owners.Run(1, {"ZADD", "z", "2", "m"});
    owners.Heal();
    owners.CheckAll({"ZSCORE", "z", "m"}, "$3\r\n2.5\r\n");
  }
  SUBCASE("a member that was added again outlasts an eviction") {
    owners.Run(0, {"SADD", "k", "a", "b"});
    owners.Heal();
    owners.values[0].Remove({"k"});
    CHECK(owners.Run(1, {"SADD", "k", "a"}) == ":0\r\n");
    owners.nodes.LoseFrames();
    owners.Heal();
    owners.CheckAll({"SMEMBERS", "k"}, "*1\r\n$1\r\na\r\n");
  }
  SUBCASE("a hash shows again when the string above it has expired") {
    owners.Run(0, {"HSET", "k", "f", std::string(100, 'v')});
    owners.Run(1, {"SET", "k", "v", "EX", "100"});
    owners.Heal();
    owners.CheckAll({"TYPE", "k"}, "+string\r\n");
    owners.Pass(100'000);
    owners.CheckAll({"PTTL", "k"}, ":0\r\n");
    owners.Pass(1);
    owners.CheckAll({"HSTRLEN", "k", "f"}, ":100\r\n");
  }
}

TEST_CASE("available keys expire in slices without being read, each with one event") {
  constexpr size_t kStrings = 5000;
  ThreeOwners owners;
  for (size_t i = 0; i < kStrings; ++i) owners.Run(0, {"SET", std::to_string(i), "v", "EX", "1"});
  Words large = {"SADD", "large"};
  for (int i = 0; i < 3000; ++i) large.push_back(std::to_string(i));
  owners.Run(0, large);
  owners.Run(0, {"EXPIRE", "large", "2"});
  AvailableValues& values = owners.values[0];
  values.set_wants_events(true);
  owners.Pass(1001);
  CHECK(values.SettleSome());
  CHECK(values.keyspace().KeyCount({}) > kStrings / 2);
  while (values.SettleSome()) {
  }
  CHECK(values.keyspace().KeyCount({}) == 1);
  owners.Pass(1000);
  CHECK_FALSE(values.SettleSome());
  for (int ticks = 0; ticks < 40; ++ticks) owners.nodes.node(0).Tick(owners.nodes.now());
  CHECK(values.keyspace().KeyCount({}) == 0);
  CHECK(std::ranges::count(values.TakeEvents(), "expired", &ChangeRecord::Event::name) ==
        kStrings + 1);
}

TEST_CASE("a write of many parts is copied to the items in slices, while other keys are used") {
  ThreeOwners owners;
  owners.finishes = false;
  Words fields = {"HSET", "k"};
  Words members = {"SADD", "s"};
  for (int i = 0; i < 3000; ++i) {
    fields.insert(fields.end(), {std::to_string(i), std::string(30, 'v')});
    members.push_back(std::to_string(i));
  }
  for (const Words& words :
       {members, fields, {"SUNIONSTORE", "k", "s"}, {"DEL", "k"}, fields, {"SET", "k", "v"}}) {
    CHECK(owners.Run(0, words) == owners.RunPlain(words));
    int slices = 0;
    for (; owners.values[0].copier().IsBusy({words[1]}); ++slices) {
      CHECK(owners.Run(0, {"INCR", "n"}) == owners.RunPlain({"INCR", "n"}));
      owners.values[0].copier().Continue();
    }
    CHECK(slices >= 4);
    owners.nodes.Deliver();
    CheckLentValues(owners.nodes.node(0).table(), "k");
    CHECK(owners.values[1].keyspace().Digest() == owners.plain.shard().keyspace().Digest());
  }
}

TEST_CASE("a word counts as a condition on an available key only where it is an option") {
  const ThreeOwners owners;
  const auto is_conditional = [&](const Words& words) {
    const std::vector<std::string_view> argv = ViewsOf(words);
    return IsConditional(*AvailableSpecOf(*CommandOf(owners.plain.commands(), argv)), argv);
  };
  CHECK(is_conditional({"SET", "k", "v", "EX", "1", "nx"}));
  CHECK(is_conditional({"ZADD", "k", "CH", "GT", "1", "a"}));
  CHECK(is_conditional({"HSETEX", "k", "FIELDS", "1", "f", "v", "FNX"}));
  CHECK(is_conditional({"MSETEX", "1", "k", "v", "NX"}));
  CHECK_FALSE(is_conditional({"SET", "NX", "GET"}));
  CHECK_FALSE(is_conditional({"ZADD", "k", "CH", "1", "NX"}));
  CHECK_FALSE(is_conditional({"HEXPIRE", "k", "1", "FIELDS", "1", "NX"}));
  CHECK_FALSE(is_conditional({"MSETEX", "1", "NX", "XX", "EX", "1"}));
}

}  // namespace torc::cluster

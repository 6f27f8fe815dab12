// What a user may not reach stays out of reach, whatever command it tries: over every command of
// the registry, by calls made from their syntax.

#include <doctest/doctest.h>

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "command/spec/key_extraction.h"
#include "support/call_words.h"
#include "support/engine_harness.h"
#include "support/random_call.h"

namespace torc {
namespace {

constexpr uint64_t kSeed = 20240607;

bool HasKeys(const Command& command) {
  return command.handler != nullptr && command.spec.keys[0].begin != KeySpec::Begin::kNone &&
         (command.spec.keys[0].use & kKeyNotKey) == 0;
}

TEST_CASE("whatever the syntax calls a key is among the keys that are checked") {
  MESSAGE("seed " << kSeed);
  EngineHarness engine;
  CallGenerator calls(kSeed, {"k1", "k2", "STORE", "streams"});
  size_t keys_seen = 0;
  for (const Command& command : engine.commands().all()) {
    for (int round = 0; round < 100; ++round) {
      const RandomCall call = calls.Next(command);
      if (call.keys.empty()) continue;
      const auto argv = call.argv();
      const auto checked = KeysOf(command, argv);
      INFO(command.full_name, ", call ", round);
      REQUIRE(checked.has_value());
      for (const size_t position : call.keys) {
        INFO("argument ", position, " of ", argv.size(), ": ", argv[position]);
        CHECK(std::any_of(checked->begin(), checked->end(),
                          [position](const KeyArgument& key) { return key.position == position; }));
      }
      keys_seen += call.keys.size();
    }
  }
  CHECK(keys_seen > 10000);
}

// Commands without key specs that reach data all the same: permission to run one is permission to
// see, or to lose, all of it. (Those of the connection, of settings and of figures reach none.)
constexpr std::string_view kOverAllData[] = {
    "dbsize", "keys", "scan",   "randomkey",    "flushall", "flushdb",      "swapdb", "debug",
    "save",   "exec", "bgsave", "bgrewriteaof", "info",     "memory|stats", "monitor"};

TEST_CASE("commands without keys are known by name") {
  EngineHarness engine;
  const std::set<Group> harmless = {Group::kConnection,   Group::kServer,  Group::kPubsub,
                                    Group::kTransactions, Group::kCluster, Group::kScripting};
  for (const Command& command : engine.commands().all()) {
    if (command.handler == nullptr || HasKeys(command)) continue;
    const bool named = std::find(std::begin(kOverAllData), std::end(kOverAllData),
                                 command.full_name) != std::end(kOverAllData);
    const bool help = command.spec.name == "help";
    const bool tests_itself = command.spec.name == "pfselftest";
    const bool waits_for_all = command.spec.name == "wait" || command.spec.name == "waitaof";
    // Lists of fields that HIMPORT SET, which has a key, is to use.
    const bool prepares = command.container != nullptr && command.container->spec.name == "himport";
    // These check the prefixes of their index (types/search/index_commands_test.cc).
    const bool searches = command.spec.group == Group::kSearch;
    // It checks each key that it finds (features/keys/key_match_test.cc).
    const bool deletes_matches = command.spec.name == "delmatch";
    CHECK_MESSAGE((named || help || waits_for_all || tests_itself || prepares || searches ||
                   deletes_matches || harmless.contains(command.spec.group)),
                  command.full_name << " has neither keys nor a reason");
  }
}

// The admin makes the sample key of this name anew; without a name, a value of every type.
void Fill(EngineHarness& engine, std::string_view prefix, std::string_view name = {}) {
  for (const std::string& key : SampleKeys(prefix)) {
    if (key.ends_with(name)) engine.RunArgs({"DEL", key});
  }
  for (const std::vector<std::string>& words : SampleCommands(prefix, name)) {
    engine.client().RunArgs(std::vector<std::string_view>(words.begin(), words.end()));
  }
}

// The user may use keys that begin with "ok:", only read those with "ro:", and not touch "no:".
std::vector<std::string> AllKeys() {
  std::vector<std::string> keys = {"STORE", "streams"};
  for (const char* prefix : {"ok:", "ok:", "ok:", "ro:", "no:"}) {
    for (const std::string& key : SampleKeys(prefix)) keys.push_back(key);
  }
  return keys;
}

// Of the keys that the user may not write, in all databases.
uint64_t GuardedDigest(EngineHarness& engine) {
  const Keyspace& keyspace = engine.keyspace();
  uint64_t digest = 0;
  for (const DbIndex db : keyspace.NonEmptyDatabases()) {
    keyspace.ForEach(db, [&](const Entry& entry) {
      const bool is_guarded = entry.key().starts_with("ro:") || entry.key().starts_with("no:");
      if (is_guarded) digest += EntryDigest(keyspace, db, entry);
    });
  }
  return digest;
}

enum class Through : uint8_t { kClient, kScript, kTransaction };

// Returns all replies to the call.
std::string RunThrough(Through way, TestClient& client, const RandomCall& call) {
  std::vector<std::string_view> argv;
  if (way == Through::kScript) argv = {"EVAL", "return redis.pcall(unpack(ARGV))", "0"};
  for (const std::string& word : call.words) argv.push_back(word);
  if (way != Through::kTransaction) return client.RunArgs(argv);
  client.Run("MULTI");
  const std::string queued = client.RunArgs(argv);
  return queued + client.Run("EXEC");
}

// Two engines that differ only in what the user must not read. Its replies must be the same in
// both, and what it must not write must stay as it is.
class TwinEngines {
 public:
  TwinEngines(Through way, uint64_t seed) : way_(way), calls_(seed, AllKeys()) {
    MESSAGE("seed " << seed);
    Fill(with_, "no:");
    for (EngineHarness* engine : {&with_, &without_}) {
      REQUIRE(engine->Run("ACL SETUSER u on nopass ~ok:* %R~ro:* ~STORE ~streams +@all") == "OK");
      Fill(*engine, "ro:");
      Fill(*engine, "ok:");
    }
  }

  void CheckAllCommands(int rounds) {
    for (const Command& command : with_.commands().all()) {
      const bool searches = command.spec.group == Group::kSearch && command.handler != nullptr;
      if (HasKeys(command) || searches) CheckCommand(command, rounds);
    }
    CHECK(refused_ > 1000);
    CHECK(succeeded_ > 1000);
  }

 private:
  static void Prepare(EngineHarness& engine, const Command& command) {
    Fill(engine, "ok:", SampleKeyOf(command.spec.group));
    if (command.spec.group != Group::kSearch) return;
    engine.Run("FT.CREATE i PREFIX 1 ok: SCHEMA a NUMERIC b TAG x TEXT");
    engine.Run("FT.CREATE j SCHEMA a NUMERIC b TAG x TEXT");
  }

  void CheckCommand(const Command& command, int rounds) {
    INFO(command.full_name);
    Prepare(with_, command);
    Prepare(without_, command);
    const uint64_t digests[] = {GuardedDigest(with_), GuardedDigest(without_)};
    TestClient& one = with_.NewClient();
    TestClient& other = without_.NewClient();
    REQUIRE(one.Run("AUTH u x") == "OK");
    REQUIRE(other.Run("AUTH u x") == "OK");
    for (int round = 0; round < rounds; ++round) {
      const RandomCall call = calls_.Next(command);
      std::string line;
      for (const std::string& word : call.words) line += word + " ";
      INFO(line);
      const std::string reply = RunThrough(way_, one, call);
      const std::string same = RunThrough(way_, other, call);
      REQUIRE(reply == same);
      refused_ += reply.starts_with("(error) NOPERM") ||
                  reply.starts_with("(error) ERR ACL failure in script");
      succeeded_ += reply.find("(error)") == std::string::npos;
      if (reply == "(blocked)") break;
    }
    one.Disconnect();
    other.Disconnect();
    // As in Redis, read access lets these cache a count, change an encoding or advance a group.
    for (const std::string_view name : {"pfcount", "pfdebug", "xreadgroup"}) {
      if (command.spec.name != name) continue;
      Fill(with_, "ro:", SampleKeyOf(command.spec.group));
      Fill(without_, "ro:", SampleKeyOf(command.spec.group));
    }
    REQUIRE(GuardedDigest(with_) == digests[0]);
    REQUIRE(GuardedDigest(without_) == digests[1]);
  }

  const Through way_;
  EngineHarness with_;
  EngineHarness without_;
  CallGenerator calls_;
  size_t refused_ = 0;
  size_t succeeded_ = 0;
};

TEST_CASE("no reply depends on a key that the user may not read, and no call changes one") {
  TwinEngines(Through::kClient, kSeed + 1).CheckAllCommands(40);
}

TEST_CASE("nor does any that a script passes on") {
  TwinEngines(Through::kScript, kSeed + 2).CheckAllCommands(15);
}

TEST_CASE("nor any in a transaction") {
  TwinEngines(Through::kTransaction, kSeed + 3).CheckAllCommands(15);
}

}  // namespace
}  // namespace torc

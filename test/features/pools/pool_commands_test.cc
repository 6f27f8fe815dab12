#include <doctest/doctest.h>

#include <array>
#include <string>
#include <vector>

#include "base/rng.h"
#include "command/pool/pool_figures.h"
#include "support/engine_harness.h"

namespace torc {
namespace {

TEST_CASE("a rule is listed as POOL SET takes it, and replaced by its name") {
  EngineHarness engine;
  CHECK(
      engine.Run("POOL SET a GRACE 3 prefix x prefix y DB 2 max 40% min 1mb policy ALLKEYS-LFU") ==
      "OK");
  const Reply rules = engine.Ask("POOL LIST");
  REQUIRE(rules.elements.size() == 1);
  std::string words;
  for (const Reply& word : rules.elements[0].elements) words += word.text + " ";
  CHECK(words == "a db 2 prefix x prefix y policy allkeys-lfu min 1mb max 40% grace 3 ");
  CHECK(engine.Run("POOL SET a prefix z") == "OK");
  CHECK(engine.Run("POOL SET b db 2 prefix x") == "OK");
  CHECK(engine.Ask("POOL LIST").elements.size() == 2);
  CHECK(engine.Run("POOL DEL a") == "OK");
  CHECK(engine.Run("POOL DEL a").ends_with("No such pool"));
  CHECK(engine.Run("POOL FLUSH a").ends_with("No such pool"));
}

TEST_CASE("a bad rule is refused with its cause, and changes nothing") {
  EngineHarness engine;
  engine.Run("CONFIG SET maxmemory 1gb");
  REQUIRE(engine.Run("POOL SET a prefix x min 600mb") == "OK");
  const std::string before = engine.Run("POOL LIST");
  const std::pair<std::string, std::string> cases[] = {
      {"POOL SET b prefix x", "both name the prefix 'x'"},
      {"POOL SET b prefix y min 50%", "min add up to"},
      {"POOL SET b prefix y min 2mb max 1mb", "min is above max"},
      {"POOL SET b prefix y ttl 9 max-ttl 8", "ttl is above max-ttl"},
      {"POOL SET b prefix y ttl 1 ttl 2", "given twice"},
      {"POOL SET b prefix", "has no value"},
      {"POOL SET b size 1", "is not one of"},
      {"POOL SET b policy lru", "policy takes one of"},
      {"POOL SET b db 16", "no database 16"},
      {"POOL SET b:c db 1", "name has 1 to 64"},
      {"POOL SET default db 1", "takes no db"},
      {"POOL LOAD 'pool \"'", "cannot be read"},
      {"CONFIG SET maxmemory 500mb", "min add up to"}};
  for (const auto& [line, cause] : cases) {
    const std::string reply = engine.Run(line);
    const std::string& wanted = cause;
    CHECK_MESSAGE(reply.find(wanted) != std::string::npos, reply);
  }
  CHECK(engine.Run("POOL LIST") == before);
}

TEST_CASE("POOL FLUSH leaves keys of longer prefixes, and reads no prefix as a pattern") {
  EngineHarness engine;
  engine.Run("POOL SET outer prefix [a]?");
  engine.Run("POOL SET inner prefix [a]?keep");
  engine.Run("MSET [a]?1 v [a]?2 v [a]?keep1 v a?1 v ab1 v");
  CHECK(engine.Ask("POOL FLUSH outer").integer == 2);
  CHECK(engine.Ask("POOL FLUSH default").integer == 2);
  CHECK(engine.Ask("EXISTS [a]?keep1").integer == 1);
}

TEST_CASE("with fill-wait and grace a write keeps its TTL, whatever was missed or deleted before") {
  for (const char* between : {"PING", "DEL k", "FLUSHDB", "DELMATCH *", "POOL INVALIDATE"}) {
    CAPTURE(between);
    EngineHarness engine;
    engine.Run("POOL SET default fill-wait 1000 grace 5");
    engine.Run("GET k");
    engine.Run(between);
    engine.Run("SET k v PX 9000");
    CHECK(engine.Run("PTTL k") == "9000");
  }
}

TEST_CASE("stale-ttl shortens only the fills of keys that a deletion has covered") {
  const std::pair<std::string, bool> deletions[] = {
      {"DELMATCH k*", true}, {"DELMATCH x*", false}, {"FLUSHDB", true}, {"SWAPDB 2 3", false}};
  for (const auto& [deletion, covers] : deletions) {
    for (const std::string db : {"0", "1"}) {
      INFO(deletion, " in database ", db);
      EngineHarness engine;
      engine.Run("POOL SET default stale-ttl 500");
      for (const std::string& line : {std::string("GET k"), "SELECT " + db, deletion})
        engine.Run(line);
      engine.Run("SELECT 0");
      engine.Run("SET k v PX 9000");
      CHECK(engine.Run("PTTL k") == (covers && db == "0" ? "500" : "9000"));
    }
  }
}

TEST_CASE("a value in its grace goes with any write that would have removed or replaced it") {
  for (const std::string write :
       {"DEL k", "DELEX k", "EXPIRE k 0", "PEXPIREAT k 1", "GETEX k PXAT 1", "SET k new XX",
        "SUNIONSTORE k none", "ZRANGESTORE k none 0 -1", "BITOP AND k none", "SORT none STORE k",
        "RENAME k other", "MOVE k 1", "FLUSHALL", "SWAPDB 0 1", "DELMATCH k*", "DEL other",
        "DELMATCH other*", "SUNIONSTORE other k"}) {
    CAPTURE(write);
    EngineHarness engine;
    engine.Run("POOL SET default grace 30");
    engine.Run("SET k old PX 20");
    engine.AdvanceMs(100);
    REQUIRE(engine.Run("GET k") == "(nil)");
    engine.Run(write);
    engine.Run("GET k");
    const bool spares_it = write.starts_with("SUNIONSTORE other") ||
                           (write.starts_with("DEL") && write.find("other") != std::string::npos);
    CHECK(engine.Ask("GET k").text == (spares_it ? "old" : ""));
  }
}

TEST_CASE("with expire-early a fill expires a little early, and no other value does") {
  EngineHarness engine;
  engine.Run("POOL SET default fill-wait 1000 expire-early 50");
  for (const char* key : {"long", "short", "lock", "lasting"}) engine.RunArgs({"GET", key});
  for (const char* words :
       {"long v PX 9000", "short v PX 160", "lock v NX PX 9000", "lasting v", "unread v PX 9000"})
    engine.Run(std::string("SET ") + words);
  CHECK(engine.Run("PTTL long") == "8950");
  CHECK(engine.Run("PTTL short") == "150");
  CHECK(engine.Run("PTTL lock") == "9000");
  CHECK(engine.Run("PTTL lasting") == "-1");
  CHECK(engine.Run("PTTL unread") == "9000");
}

TEST_CASE("a fill lives for stale-ttl if the key was deleted meanwhile, also through an index") {
  for (const std::string command : {"DEL k", "FT.DEL i k", "FT.DROPINDEX i DD", "FT.DROPINDEX i"}) {
    CAPTURE(command);
    EngineHarness engine;
    engine.Run("POOL SET default stale-ttl 1000 expire-early 50");
    REQUIRE(engine.Run("FT.CREATE i SCHEMA t TEXT") == "OK");
    engine.Run("GET k");
    engine.Run("HSET k t word");
    engine.Run(command);
    engine.Run("SET k v PX 9000");
    CHECK(engine.Run("PTTL k") == (command == "FT.DROPINDEX i" ? "8950" : "1000"));
  }
}

std::string RandomPoolCall(Rng& rng) {
  const auto key = [&] {
    return std::array{"a", "ab", "abc", "b", ""}[rng.Below(5)] + std::to_string(rng.Below(700));
  };
  const std::string db = std::to_string(rng.Below(2));
  const std::string name = "p" + std::to_string(rng.Below(3));
  if (rng.Chance(0.01)) {
    return std::array{
        "POOL SET " + name + " db " + db + " prefix " + key().substr(0, 1 + rng.Below(2)),
        "POOL SET " + name + " db " + db + " ttl 2 grace 1", "POOL DEL " + name,
        std::string("SWAPDB 0 1"), std::string(rng.Chance(0.1) ? "FLUSHDB" : "PING")}[rng.Below(5)];
  }
  const std::string value(rng.Below(600) + 1, 'v');
  return std::array{"SET " + key() + " " + value,
                    "SET " + key() + " v PX 50",
                    "APPEND " + key() + " " + value,
                    "RPUSH " + key() + " " + value,
                    "HSET " + key() + " " + key() + " " + value,
                    "DEL " + key(),
                    "GET " + key(),
                    "RENAME " + key() + " " + key(),
                    "MOVE " + key() + " " + db,
                    "PERSIST " + key(),
                    "SELECT " + db}[rng.Below(11)];
}

TEST_CASE("what pools count is what a walk over all keys finds, while rules and keys change") {
  EngineHarness engine;
  Rng rng(95);
  engine.Run("POOL SET default ttl 0");
  Keyspace& keyspace = engine.keyspace();
  for (int round = 0; round < 30; ++round) {
    for (int i = 0; i < 500; ++i) {
      engine.Run(RandomPoolCall(rng));
      if (rng.Chance(0.05)) keyspace.pools().CountSome(20);
      engine.AdvanceMs(1);
    }
    while (!keyspace.pools().is_counted()) engine.Tick();
    std::vector<PoolUsage> walked(keyspace.pools().all().size());
    for (const DbIndex db : keyspace.NonEmptyDatabases()) {
      keyspace.ForEach(db, [&](const Entry& entry) {
        const size_t value_bytes = keyspace.ops(entry).outside_bytes(entry);
        const size_t bytes = entry.allocated_bytes() + value_bytes;
        walked[keyspace.pools().IdOf(db, entry.key())].Add(
            {1, entry.has_expiry() ? 1 : 0, static_cast<int64_t>(bytes),
             OutsizedPart(static_cast<int64_t>(value_bytes))});
      });
    }
    const std::vector<PoolFigures> counted = FiguresOfPools(engine.shard().services());
    for (size_t id = 0; id < walked.size(); ++id) REQUIRE(counted[id].usage == walked[id]);
  }
}

}  // namespace
}  // namespace torc

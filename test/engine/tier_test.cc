// An engine with a disk tier beside one without, while reads come back late and in any order.

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/config_words.h"
#include "base/log.h"
#include "engine/snapshots.h"
#include "persist/cold_codec.h"
#include "persist/kept_tier.h"
#include "persist/sim_disk.h"
#include "store/tier/keyspace_tier.h"
#include "support/command_stream.h"
#include "support/engine_harness.h"
#include "support/memory_cold_store.h"

namespace torc {
namespace {

struct Tiered {
  explicit Tiered(const TestShard::Settings& settings = {.partition_count = 3}) : engine(settings) {
    SetLogSink([](LogLevel, std::string_view) {});
    KeyspaceTier::Attach(std::make_unique<KeyspaceTier>(&engine.keyspace(),
                                                        &engine.shard().eviction(), &tier, [] {}));
  }
  ~Tiered() {
    store.read_failure = {};
    Settle();
    SetLogSink({});
  }

  KeyspaceTier& own() { return *engine.keyspace().tier(); }
  void Spill(TierOptions::Forced which = TierOptions::Forced::kAll) {
    options.forced = which;
    own().spiller().NoteCommandRuns();
    own().spiller().SpillByForce();
    options.forced = TierOptions::Forced::kNone;
  }
  // Until no job is under way.
  void Settle() {
    while (own().reads().has_jobs()) {
      while (store.RunOne()) {
      }
      own().reads().Finish();
    }
  }
  void Tick() {
    engine.Tick();
    Settle();
  }
  std::string Run(const std::vector<std::string>& words) {
    const std::vector<std::string_view> argv(words.begin(), words.end());
    std::string reply = engine.client().RunArgs(argv);
    for (int tries = 0; reply == "(deferred)" && tries < 100; ++tries) {
      Settle();
      reply = engine.client().RunArgs(argv);
    }
    return reply;
  }
  std::string Line(std::string_view line) { return Run(*SplitConfigLine(line)); }
  // For a SCAN.
  Reply Ask(const std::string& line) {
    const std::vector<std::string> words = *SplitConfigLine(line);
    const std::vector<std::string_view> argv(words.begin(), words.end());
    const Services& services = engine.shard().services();
    while (services.process->commands->Find("scan")->read_ahead(services, DbIndex(0), argv))
      Settle();
    return engine.Ask(line);
  }
  void Fill(int count, const std::string& value, const std::string& options_of_set = "") {
    for (int i = 0; i < count; ++i)
      Line("SET key:" + std::to_string(i) + " " + value + options_of_set);
  }
  // maxmemory is so much above what is used now.
  void Limit(size_t bytes, EvictionPolicy policy) {
    engine.StopShadow();  // its keys would count
    engine.shard().eviction().budget().Sync();
    engine.options().memory_max =
        static_cast<int64_t>(engine.shard().eviction().budget().used_bytes() + bytes);
    engine.options().eviction.policy = policy;
  }

  TierOptions options{.disk_bytes_max = int64_t{1} << 30};
  MemoryColdStore store;
  Tier tier{&store, RdbColdCodec(), &options, 7};
  EngineHarness engine;
};

struct TieredFiles {
  TieredFiles(EngineHarness& engine, SimDisk* disk)
      : snapshots({.settings = &settings,
                   .services = &engine.shard().services(),
                   .disk = disk,
                   .queue = &queue}) {
    settings.save_points.clear();
  }
  Status Load() { return snapshots.ReloadNow({.save = false, .flush = false}); }

  InlineWorkQueue queue;
  SnapshotSettings settings;
  Snapshots snapshots;
};

std::vector<std::string> NextOrWholeDatabase(CommandStream& stream) {
  const auto db = [&] { return std::to_string(stream.Below(3)); };
  switch (stream.Below(150)) {
    case 0:
      return {"FLUSHDB"};
    case 1:
      return {"SWAPDB", db(), db()};
    case 2:
      return {"SELECT", db()};
    default:
      return stream.Next();
  }
}

std::string RunWords(EngineHarness& engine, const std::vector<std::string>& words) {
  return engine.client().RunArgs(std::vector<std::string_view>(words.begin(), words.end()));
}

TEST_CASE("no command can tell where its keys are, whenever reads come back") {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    CAPTURE(seed);
    Tiered tiered({.partition_count = 3, .hash_seed = seed});
    EngineHarness plain;
    CommandStream stream(seed);
    for (int i = 0; i < 700; ++i) {
      const std::vector<std::string> words = NextOrWholeDatabase(stream);
      CAPTURE(words[0]);
      // Reads that begin here end some commands later, when their rows may be gone or replaced.
      const std::string other = "k" + std::to_string(stream.Below(40));
      tiered.own().reads().Want(tiered.engine.client().session().db,
                                tiered.engine.keyspace().Ref(other));
      tiered.own().reads().Submit();
      if (stream.Below(2) == 0) tiered.store.RunOne();
      tiered.engine.client().session().internal = stream.Below(4) != 0;  // it waits for no job
      REQUIRE(tiered.Run(words) == RunWords(plain, words));
      if (stream.Below(3) == 0) tiered.Spill(TierOptions::Forced::kRandom);
      if (stream.Below(5) == 0) tiered.own().reads().Finish();
      if (stream.Below(30) != 0) continue;
      for (EngineHarness* engine : {&tiered.engine, &plain}) engine->AdvanceMs(700);
      for (int ticks = 0; ticks < 10; ++ticks) {
        tiered.Tick();
        plain.Tick();
      }
      REQUIRE(tiered.Line("DBSIZE") == plain.Run("DBSIZE"));
      REQUIRE(tiered.engine.keyspace().usage().ExpiryCount(DbIndex(0)) ==
              plain.keyspace().usage().ExpiryCount(DbIndex(0)));
      REQUIRE(tiered.engine.keyspace().Digest() == plain.keyspace().Digest());
    }
    CHECK(tiered.own().stats().loads > 100);
    tiered.Line("FLUSHALL");
    CHECK(tiered.store.rows.empty());
    CHECK(tiered.tier.row_bytes() + tiered.tier.cold_bytes() == 0);
  }
}

TEST_CASE("every type comes back from disk as it was, with its encoding") {
  const std::string large(3000, 'x');
  const std::vector<std::vector<std::string>> makers = {
      {"SET k 12"},
      {"SET k 1", "APPEND k 2"},
      {"SET k " + large + " EX 100"},
      {"SETBIT k 9 1"},
      {"PFADD k a b"},
      {"RPUSH k a b " + large},
      {"SADD k 1 2 a", "SREM k a"},
      {"SADD k a " + large, "SREM k " + large},
      {"HSET k a 1 b " + large, "HDEL k b"},
      {"HSET k a 1 b 2", "HEXPIRE k 50 FIELDS 1 a", "HEXPIRE k 90 FIELDS 1 a"},
      {"ZADD k 1 a 2 " + large, "ZREM k " + large},
      {"XADD k 1-1 a b", "XGROUP CREATE k g 0", "XREADGROUP GROUP g c STREAMS k >"},
      {"ARSET k 5 a"},
      {"JSON.SET k $ [1,2]"},
      {"BF.ADD k a"},
      {"VADD k VALUES 2 1 0 a", "VADD k VALUES 2 0 1 b SETATTR {}"},
      {"FT.SUGADD k word 1"}};
  Tiered tiered;
  for (const auto& lines : makers) {
    CAPTURE(lines.front().substr(0, 20));
    tiered.Line("DEL k");
    for (const std::string& line : lines) tiered.Line(line);
    const auto describe = [&] {
      return tiered.Line("TYPE k") + tiered.Line("OBJECT ENCODING k") + tiered.Line("PTTL k") +
             std::to_string(tiered.engine.keyspace().Digest());
    };
    const std::string before = describe();
    tiered.Spill();
    CHECK(tiered.Line("OBJECT TIER k") == "\"disk\"");
    CHECK(tiered.Line("SCAN 0 COUNT 1000 TYPE " + tiered.Line("TYPE k")).find("\"k\"") !=
          std::string::npos);
    CHECK(describe() == before);
    CHECK(tiered.Line("OBJECT TIER k") == "\"memory\"");
  }
  tiered.Line("DEL k");
  CHECK(tiered.Line("OBJECT TIER k") == "(nil)");
  CHECK(tiered.store.rows.empty());
}

TEST_CASE("a cold key holds up its own client only, and is read once") {
  Tiered tiered;
  tiered.Fill(50, std::string(1000, 'v'));
  tiered.Spill();
  tiered.Line("SET hot 1");
  CHECK(tiered.engine.Run("MGET key:1 key:2 hot") == "(deferred)");
  TestClient& other = tiered.engine.NewClient();
  CHECK(other.Run("GET hot") == "\"1\"");
  CHECK(other.Run("GET absent") == "(nil)");
  CHECK(other.Run("SET new 1") == "OK");
  CHECK(other.Run("STRLEN key:1") == "(deferred)");
  CHECK(tiered.store.get_count == 0);
  tiered.Settle();
  CHECK(other.Run("STRLEN key:1") == "1000");
  CHECK(tiered.store.get_count == 2);
  CHECK(tiered.own().stats().blocking_reads == 0);

  const uint64_t spills = tiered.own().stats().spills;
  tiered.Spill();
  CHECK(tiered.own().stats().spills == spills + 2);  // hot and new: the others have not changed
  CHECK(tiered.Line("EVAL \"return #redis.call('GET', 'key:9')\" 0") == "1000");
  CHECK(tiered.own().stats().blocking_reads == 1);
}

TEST_CASE("SCAN and RANDOMKEY hold up their own client only, and KEYS has a limit") {
  Tiered tiered;
  tiered.Fill(1500, "v");
  tiered.Spill();
  CHECK(tiered.engine.Run("SCAN 0") == "(deferred)");
  size_t count = 0;
  std::string cursor = "0";
  do {
    const Reply reply = tiered.Ask("SCAN " + cursor);
    cursor = reply.elements[0].text;
    count += reply.elements[1].elements.size();
  } while (cursor != "0");
  CHECK(count == 1500);
  CHECK(tiered.own().stats().blocking_reads == 0);
  for (int i = 0; i < 50; ++i) CHECK(tiered.Line("RANDOMKEY").starts_with("\"key:"));
  CHECK(tiered.own().stats().blocking_reads == 0);
  CHECK(tiered.own().stats().loads == 0);
  tiered.options.listed_keys_max = 1499;
  CHECK(tiered.Line("KEYS none").starts_with("(error) ERR KEYS would read about 1500 keys"));
}

TEST_CASE("a scan does not go by rows that it has read ahead once others have come or gone") {
  Tiered tiered({.partition_count = 1});
  tiered.Line("MSET stays 1 goes 1");
  tiered.Spill();
  CHECK(tiered.engine.Run("SCAN 0") == "(deferred)");
  tiered.Settle();
  tiered.Line("RENAME goes comes");
  tiered.Spill();
  const std::string reply = tiered.Line("SCAN 0");
  CHECK(reply.find("comes") != std::string::npos);
  CHECK(reply.find("goes") == std::string::npos);
}

TEST_CASE("keys are evicted from the disk when memory cannot keep track of more") {
  Tiered tiered;
  tiered.Fill(2000, "v");
  tiered.Spill();
  tiered.Limit(1 << 20, EvictionPolicy::kAllkeysLru);
  tiered.tier.FitInto(10'000);
  tiered.Tick();
  CHECK(tiered.engine.keyspace().KeyCount(DbIndex(0)) < 1100);
  CHECK(tiered.engine.keyspace().KeyCount(DbIndex(0)) > 1000);
}

TEST_CASE("SCAN returns each key once while keys move between memory and disk") {
  Tiered tiered;
  tiered.Fill(1500, "v");
  tiered.Spill();
  Rng rng(1);
  std::map<std::string, int> seen;
  std::string cursor = "0";
  size_t longest = 0;
  do {
    // Rows come and go between the read and its use.
    tiered.Line("SCAN " + cursor);
    tiered.Line("APPEND key:" + std::to_string(rng.Below(1500)) + " v");
    const Reply reply = tiered.Ask("SCAN " + cursor);
    cursor = reply.elements[0].text;
    for (const Reply& key : reply.elements[1].elements) ++seen[key.text];
    longest = std::max(longest, reply.elements[1].elements.size());
    for (int i = 0; i < 10; ++i)
      tiered.Line("APPEND key:" + std::to_string(rng.Below(1500)) + " v");
    if (rng.Below(3) == 0) tiered.Spill(TierOptions::Forced::kRandom);
  } while (cursor != "0");
  CHECK(seen.size() == 1500);
  CHECK(std::ranges::all_of(seen, [](const auto& key) { return key.second == 1; }));
  CHECK(longest < 100);
  CHECK(tiered.engine.Ask("KEYS key:1??").elements.size() == 100);
  tiered.Spill();
  std::set<std::string> drawn;
  for (int i = 0; i < 100; ++i) drawn.insert(tiered.Line("RANDOMKEY"));
  CHECK(drawn.size() > 80);
  CHECK(!drawn.contains("(nil)"));
}

TEST_CASE(
    "keys and fields on disk expire on time with their events, and a large value is not read") {
  Tiered tiered;
  tiered.Fill(300, std::string(2000, 'v'), " PX 1000");
  tiered.Line("HSET h a 1 b " + std::string(2000, 'v'));
  tiered.Line("HPEXPIRE h 2000 FIELDS 1 a");
  tiered.Spill();
  tiered.engine.AdvanceMs(400);
  tiered.Tick();
  CHECK(tiered.engine.shard().MsUntilTick() == 600);
  CHECK(tiered.store.get_count == 0);
  tiered.engine.TakeEffects();
  tiered.engine.AdvanceMs(700);
  tiered.Tick();
  const std::vector<std::string> effects = tiered.engine.TakeEffects();
  CHECK(effects.size() == 300);
  CHECK(std::ranges::count(effects, "DEL key:7 | expired key:7") == 1);
  CHECK(tiered.own().stats().loads == 0);
  tiered.engine.AdvanceMs(1000);
  tiered.Tick();
  CHECK(tiered.engine.TakeEffects() == std::vector<std::string>{"HDEL h a | hexpired h"});
  CHECK(tiered.store.rows.empty());
}

TEST_CASE("a row that goes while it is being read for its expiry is not taken for damaged") {
  Tiered it({.partition_count = 1});
  it.Fill(3, "value", " PX 100");
  it.Spill();
  it.engine.AdvanceMs(1000);
  it.engine.Tick();
  REQUIRE(it.store.RunOne());
  Keyspace& keyspace = it.engine.keyspace();
  REQUIRE_FALSE(keyspace.Find(DbIndex(0), keyspace.Ref("key:0"), keyspace.now()));
  keyspace.expiry().SuspendExpiry(true);
  it.Settle();
  CHECK(it.tier.damaged().read_errors() == 0);
}

TEST_CASE("changes are taken back although their keys have gone to disk since") {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    CAPTURE(seed);
    Tiered tiered({.partition_count = 3, .hash_seed = seed});
    tiered.engine.StopShadow();
    CommandStream stream(seed);
    for (int i = 0; i < 200; ++i) tiered.Run(stream.Next());
    tiered.Spill(TierOptions::Forced::kRandom);
    Keyspace& keyspace = tiered.engine.keyspace();
    const uint64_t before = keyspace.Digest();
    UndoLog undo;
    keyspace.undo().SetUndo(&undo);
    std::vector<std::vector<UndoImage>> units;
    for (int i = 0; i < 200; ++i) {
      tiered.Run(stream.Below(70) == 0 ? std::vector<std::string>{"FLUSHALL"} : stream.Next());
      if (stream.Below(3) == 0) tiered.Spill(TierOptions::Forced::kRandom);
      if (stream.Below(20) == 0) tiered.engine.AdvanceMs(3000);
      if (stream.Below(20) == 0) tiered.Tick();
      if (stream.Below(2) == 0) units.push_back(undo.TakeAll());
    }
    units.push_back(undo.TakeAll());
    for (; !units.empty(); units.pop_back()) keyspace.undo().Undo(std::move(units.back()));
    keyspace.undo().SetUndo(nullptr);
    CHECK(keyspace.Digest() == before);
  }
}

TEST_CASE("a snapshot has all keys of its instant, with the kept tier and without") {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    CAPTURE(seed);
    const TestShard::Settings settings{.partition_count = 3, .hash_seed = seed};
    SimDisk disk;
    Tiered tiered(settings);
    TieredFiles files(tiered.engine, &disk);
    CommandStream stream(seed);
    tiered.Fill(1000, std::string(400, 'v'));
    for (int i = 0; i < 300; ++i) {
      tiered.Run(stream.Next());
      if (i % 150 == 0) tiered.Spill(TierOptions::Forced::kRandom);
    }
    tiered.Tick();
    const uint64_t digest = tiered.engine.keyspace().Digest();
    REQUIRE(tiered.Line("BGSAVE") == "Background saving started");
    while (files.snapshots.save_in_progress()) {
      for (int i = 0; i < 10; ++i) tiered.Run(NextOrWholeDatabase(stream));
      tiered.Line("APPEND key:" + std::to_string(stream.Below(1000)) + " changed");
      tiered.Spill(TierOptions::Forced::kRandom);
      files.snapshots.Step();
    }

    for (const bool is_kept : {true, false}) {
      Tiered next({.partition_count = is_kept ? 3 : 2, .hash_seed = seed});
      next.store.rows = tiered.store.kept_rows;
      REQUIRE(LoadKeptTier(&disk, "kept", &next.tier).ok());
      TieredFiles next_files(next.engine, &disk);
      REQUIRE(next_files.Load().ok());
      CHECK(next.engine.keyspace().Digest() == digest);
      CHECK((next_files.snapshots.last_load().keys_kept > 300) == is_kept);
      next.Line("FLUSHALL");
      CHECK(next.store.rows.empty());
    }
  }
}

TEST_CASE("memory stays within its limit, and at maxdisk the policy evicts or refuses") {
  constexpr size_t kMemoryBytes = 300'000;
  constexpr int kKeys = 3000;
  const std::string value(500, 'v');
  for (const EvictionPolicy policy :
       {EvictionPolicy::kNoEviction, EvictionPolicy::kAllkeysLru, EvictionPolicy::kAllkeysS3Fifo,
        EvictionPolicy::kVolatileTtl}) {
    CAPTURE(NameOf(policy));
    Tiered tiered;
    tiered.options.disk_bytes_max = 700'000;
    tiered.Limit(kMemoryBytes, policy);
    int refused = 0;
    for (int i = 0; i < kKeys; ++i) {
      const std::string deadline = i % 4 == 0 ? "" : " EX 1000";
      refused +=
          tiered.Line("SET key:" + std::to_string(i) + " " + value + deadline) == "OK" ? 0 : 1;
    }
    tiered.Settle();
    const Keyspace& keyspace = tiered.engine.keyspace();
    CHECK(keyspace.usage().data_bytes() < kMemoryBytes);
    CHECK(tiered.tier.cold_bytes() > 650'000);
    CHECK(tiered.tier.cold_bytes() < 750'000);
    CHECK((refused > 0) == (policy == EvictionPolicy::kNoEviction));
    CHECK(keyspace.KeyCount(DbIndex(0)) + keyspace.stats().evicted_keys + refused == kKeys);
    if (policy == EvictionPolicy::kVolatileTtl) {
      CHECK(keyspace.KeyCount(DbIndex(0)) - keyspace.usage().ExpiryCount(DbIndex(0)) == kKeys / 4);
    }
    // Reads go on, and take no more memory.
    for (int i = 0; i < kKeys; ++i) tiered.Line("STRLEN key:" + std::to_string(i));
    CHECK(keyspace.usage().data_bytes() < kMemoryBytes);
  }
}

TEST_CASE("writers wait for a disk that is behind, and are refused by one that has failed") {
  const std::string set = "SET key " + std::string(500, 'v');
  Tiered tiered;
  tiered.Limit(100'000, EvictionPolicy::kNoEviction);
  tiered.store.put_failure = Status::Unavailable({});
  std::string reply = "OK";
  for (int i = 0; reply == "OK" && i < 100'000; ++i) {
    reply = tiered.engine.RunArgs({"SET", std::to_string(i), std::string(5000, 'v')});
  }
  CHECK(reply == "(deferred)");
  CHECK(tiered.engine.Run("STRLEN 0") == "5000");
  tiered.store.put_failure = Status::IoError("full");
  tiered.Settle();
  CHECK(tiered.Line(set).starts_with("(error) OOM"));
  tiered.store.put_failure = {};
  CHECK(tiered.Line(set) == "OK");
}

TEST_CASE("a disk that cannot be read gives errors, and no snapshot that lacks keys") {
  SimDisk disk;
  Tiered tiered;
  TieredFiles files(tiered.engine, &disk);
  tiered.Fill(10, "v");
  tiered.Spill();
  tiered.store.read_failure = Status::IoError("bad sector");
  for (const char* line : {"GET key:1", "APPEND key:2 w", "SET key:2 w NX", "EXISTS key:2",
                           "KEYS *", "SCAN 0", "RANDOMKEY", "OBJECT TIER key:3"}) {
    CHECK_MESSAGE(tiered.Line(line).starts_with("(error) IOERR"), line);
  }
  tiered.Line("MULTI");
  tiered.Line("SET new 1");
  tiered.Line("GETDEL key:4");
  CHECK(tiered.Line("EXEC").starts_with("(error) EXECABORT"));
  CHECK(tiered.Line("SET other 1") == "OK");
  CHECK(tiered.Line("SAVE") != "OK");
  CHECK(!disk.Has("./dump.rdb"));
  tiered.store.read_failure = {};
  tiered.Tick();
  tiered.Tick();
  CHECK(tiered.Line("GET key:2") == "\"v\"");
  CHECK(tiered.Line("EXISTS new") == "0");
}

TEST_CASE(
    "a command that meets an unreadable key that it has not named fails, and changes nothing") {
  Tiered tiered;
  tiered.Fill(3, "7");
  tiered.Spill();
  tiered.Line("RPUSH ids 0 1 2");
  tiered.store.read_failure = Status::ResourceExhausted("too many open files");
  for (const char* line : {"SORT ids BY key:*", "SORT ids GET key:* STORE ids",
                           "EVAL \"return redis.call('INCR', 'key:1')\" 0"}) {
    CHECK_MESSAGE(tiered.Line(line).starts_with("(error) IOERR"), line);
  }
  CHECK(tiered.tier.damaged().count() == 0);
  tiered.store.read_failure = {};
  CHECK(tiered.Line("GET key:1") == "\"7\"");
  CHECK(tiered.Line("LINDEX ids 2") == "\"2\"");
}

TEST_CASE("a damaged block costs its own keys, which can be deleted, overwritten or left out") {
  constexpr int kKeys = 200;
  SimDisk disk;
  Tiered tiered({.partition_count = 1});
  tiered.engine.StopShadow();
  TieredFiles files(tiered.engine, &disk);
  tiered.Fill(kKeys, "v", " EX 1000");
  tiered.Spill();
  // The rows of deadlines come first.
  const auto first = std::next(tiered.store.rows.begin(), kKeys + 50);
  tiered.store.damaged = {first->first, std::next(first, 2)->first};
  std::vector<std::string> lost;
  for (int i = 0; i < kKeys; ++i) {
    const std::string key = "key:" + std::to_string(i);
    if (tiered.Line("GET " + key) != "\"v\"") lost.push_back(key);
  }
  REQUIRE(lost.size() == 3);
  CHECK(tiered.tier.damaged().count() == 3);
  tiered.Spill();
  CHECK(tiered.Line("SAVE") != "OK");
  SUBCASE("by commands") {
    CHECK(tiered.Line("DEL " + lost[0] + " absent") == "1");
    CHECK(tiered.Line("SET " + lost[1] + " w EX 50") == "OK");
    CHECK(tiered.Line("MSET " + lost[2] + " x") == "OK");
    CHECK(tiered.Line("GET " + lost[1]) == "\"w\"");
    CHECK(tiered.Line("EXISTS " + lost[0]) == "0");
    CHECK(tiered.Line("DBSIZE") == std::to_string(kKeys - 1));
  }
  SUBCASE("by the setting") {
    tiered.options.skips_damaged = true;
    CHECK(tiered.engine.Ask("KEYS *").elements.size() == kKeys - 3);
  }
  CHECK(tiered.Line("SAVE") == "OK");
  Tiered restarted({.partition_count = 1});
  TieredFiles same(restarted.engine, &disk);
  restarted.engine.StopShadow();
  REQUIRE(same.Load().ok());
  CHECK(restarted.Line("DBSIZE") ==
        std::to_string(tiered.options.skips_damaged ? kKeys - 3 : kKeys - 1));
}

TEST_CASE("DEL, EXISTS and TTL read no large value, and such a DEL can be taken back") {
  Tiered tiered;
  tiered.engine.StopShadow();
  tiered.Line("FT.CREATE ix SCHEMA n NUMERIC");
  tiered.Fill(3, std::string(5000, 'v'), " EX 1000");
  tiered.Line("HSET doc n 1 text " + std::string(5000, 't'));
  tiered.Spill();
  Keyspace& keyspace = tiered.engine.keyspace();
  const uint64_t before = keyspace.Digest();
  const TierStats stats = tiered.own().stats();
  UndoLog undo;
  keyspace.undo().SetUndo(&undo);
  CHECK(tiered.Line("EXISTS key:0 key:1 absent") == "2");
  CHECK(tiered.Line("TTL key:2") == "1000");
  CHECK(tiered.Line("UNLINK key:0 key:1 doc absent") == "3");
  CHECK(tiered.own().stats().loads == stats.loads);
  CHECK(tiered.own().stats().blocking_reads == stats.blocking_reads);
  CHECK(tiered.Line("EXISTS key:0 key:2") == "1");
  CHECK(tiered.engine.Ask("FT.SEARCH ix * LIMIT 0 0").elements[0].integer == 0);
  tiered.Line("SET key:1 " + std::string(5000, 'w'));
  tiered.Spill();
  keyspace.undo().Undo(undo.TakeAll());
  keyspace.undo().SetUndo(nullptr);
  CHECK(keyspace.Digest() == before);
  CHECK(tiered.engine.Ask("FT.SEARCH ix * LIMIT 0 0").elements[0].integer == 1);
}

TEST_CASE("an index has the keys on disk, whether it was made before or after they left") {
  Tiered tiered;
  tiered.Line("FT.CREATE early SCHEMA n NUMERIC");
  for (int i = 0; i < 100; ++i)
    tiered.Line("HSET doc:" + std::to_string(i) + " n " + std::to_string(i));
  tiered.Spill();
  tiered.Line("FT.CREATE late SCHEMA n NUMERIC");
  tiered.Line("DEL doc:11");
  tiered.Line("PEXPIRE doc:12 10");
  tiered.Spill();
  tiered.engine.AdvanceMs(20);
  for (int i = 0; i < 20; ++i) tiered.Tick();
  for (const std::string index : {"early", "late"}) {
    const Reply reply = tiered.engine.Ask("FT.SEARCH " + index + " \"@n:[10 13]\" SORTBY n");
    REQUIRE(reply.elements.size() == 5);
    CHECK(reply.elements[3].text == "doc:13");
    CHECK(reply.elements[4].elements[1].text == "13");
    tiered.Spill();
  }
}

}  // namespace
}  // namespace torc

// Values that the sweep packs, as clients see them.

#include "engine/packing_pace.h"

#include <doctest/doctest.h>

#include <map>
#include <string>
#include <vector>

#include "base/memory.h"
#include "store/packing/dictionary_shelf.h"
#include "store/packing/packing_job.h"
#include "store/undo_copies.h"
#include "support/engine_harness.h"
#include "support/sample_rows.h"

namespace torc {
namespace {

constexpr size_t kPackingMb = size_t{1} << 20;

// A shard without a shadow, which would take memory too.
class PackingBench {
 public:
  explicit PackingBench(const std::string& mode = "auto") {
    REQUIRE(Run({"CONFIG", "SET", "value-compression", mode}) == "OK");
  }

  std::string Run(const std::vector<std::string>& words) {
    const std::vector<std::string_view> argv(words.begin(), words.end());
    return client_.RunArgs(argv);
  }
  std::string Get(const std::string& key) { return client_.Ask("GET " + key).text; }
  void Force() { Run({"CONFIG", "SET", "value-compression-debug-force", "yes"}); }
  // maxmemory leaves so much beside what the process has now.
  void Allow(size_t bytes) {
    Run({"CONFIG", "SET", "maxmemory", std::to_string(CountedBytes() + bytes)});
    Pass(100);
  }
  // Returns how many were taken.
  size_t SetRows(size_t count, const std::string& prefix = "row:") {
    size_t taken = 0;
    for (size_t i = 0; i < count; ++i)
      taken += Run({"SET", prefix + std::to_string(i), SampleRow(1, i)}) == "OK" ? 1 : 0;
    return taken;
  }
  bool HasRows(size_t count) {
    for (size_t i = 0; i < count; ++i) {
      if (Get("row:" + std::to_string(i)) != SampleRow(1, i)) return false;
    }
    return true;
  }
  // One tick, and all the background work that follows it.
  void Pass(int64_t ms) {
    clock_.AdvanceMs(ms);
    shard().Tick();
    while (shard().StepBackground()) {
    }
  }
  void PassSeconds(int count) {
    for (int i = 0; i < count; ++i) Pass(1000);
  }
  bool IsPacked(const std::string& key, uint32_t db = 0) {
    return keyspace().Peek(DbIndex(db), keyspace().Ref(key)).entry->is_packed();
  }
  size_t packed_count() { return keyspace().usage().packed().key_count; }
  Shard& shard() { return shard_.shard(); }
  Keyspace& keyspace() { return shard().keyspace(); }

 private:
  FakeClock clock_;
  TestShard shard_{{}, &clock_};
  TestClient client_{&shard_.shard(), ClientId(1)};
};

TEST_CASE("a server with room to spare packs nothing, and all once it is half full") {
  PackingBench bench;
  bench.SetRows(3000);
  bench.Allow(CountedBytes() * 2);
  bench.PassSeconds(5);
  CHECK(bench.packed_count() == 0);
  const size_t plain_bytes = bench.keyspace().usage().data_bytes();
  bench.Allow(CountedBytes() / 2);
  bench.PassSeconds(5);
  CHECK(bench.packed_count() == 3000);
  CHECK(bench.keyspace().usage().data_bytes() < plain_bytes / 4);
  CHECK(bench.Run({"INFO", "memory"}).find("packing_in_progress:0") != std::string::npos);
  CHECK(bench.HasRows(3000));
}

TEST_CASE("values are packed before a write is refused or a key evicted, without any tick") {
  for (const char* policy : {"noeviction", "allkeys-lru", "allkeys-s3fifo", "volatile-lru"}) {
    CAPTURE(policy);
    PackingBench bench;
    bench.Run({"CONFIG", "SET", "maxmemory-policy", policy});
    bench.Allow(3 * kPackingMb);
    CHECK(bench.SetRows(8000) == 8000);
    CHECK(bench.keyspace().stats().evicted_keys == 0);
    CHECK(bench.HasRows(8000));
  }
}

TEST_CASE("what was packed in a hurry is packed anew at rest, but not between bursts") {
  PackingBench bench;
  bench.Run({"CONFIG", "SET", "maxmemory-policy", "allkeys-lru"});
  bench.Allow(3 * kPackingMb);
  bench.SetRows(8000);
  REQUIRE(bench.keyspace().usage().key_count() == 8000);
  const auto is_thorough = [&] {
    Keyspace& keyspace = bench.keyspace();
    return keyspace.Peek(DbIndex(), keyspace.Ref("row:4000")).entry->packing().is_thorough != 0;
  };
  for (int tick = 0; tick < 50; ++tick) {
    for (int i = 0; i < 500 && tick % 7 == 0; ++i) bench.Get("none");
    bench.Pass(100);
  }
  REQUIRE(bench.IsPacked("row:4000"));
  CHECK(!is_thorough());
  bench.PassSeconds(5);
  CHECK(is_thorough());
}

TEST_CASE("maxmemory holds under noeviction, whether or not the values shrink") {
  for (const bool shrinks : {true, false}) {
    CAPTURE(shrinks);
    PackingBench bench;
    bench.Allow(2 * kPackingMb);
    const size_t limit_bytes = bench.shard().eviction().budget().limit_bytes();
    uint64_t count = 0;
    while (count < 100'000 &&
           bench.Run({"SET", "k" + std::to_string(count),
                      shrinks ? SampleRow(1, count) : SampleNoise(count, 800)}) == "OK")
      ++count;
    CHECK(CountedBytes() < limit_bytes + limit_bytes / 16);
    CHECK(count > (shrinks ? 6000 : 1500));
    CHECK((bench.packed_count() > 0) == shrinks);
  }
}

TEST_CASE("a read of everything unpacks nothing, and a key that is read often becomes plain") {
  PackingBench bench;
  bench.SetRows(3000);
  bench.Allow(CountedBytes() / 2);
  bench.PassSeconds(5);
  for (int round = 0; round < 5; ++round) {
    for (int i = 0; i < 10; ++i) bench.Run({"TTL", "row:1"});
    CHECK(bench.HasRows(3000));
    bench.PassSeconds(1);
  }
  CHECK(bench.packed_count() == 3000);
  for (int i = 0; i < 4; ++i) CHECK(bench.Get("row:7") == SampleRow(1, 7));
  CHECK(!bench.IsPacked("row:7"));
  for (int second = 0; second < 30; ++second) {
    bench.PassSeconds(1);
    REQUIRE(!bench.IsPacked("row:7"));
    bench.Get("row:7");
  }
  bench.PassSeconds(15);
  CHECK(bench.IsPacked("row:7"));
}

// Reads a key, and sets it after a miss.
void ReadRowThrough(PackingBench* bench, const std::string& prefix, uint64_t number) {
  const std::string key = prefix + std::to_string(number);
  if (bench->Get(key).empty()) bench->Run({"SET", key, SampleRow(1, number)});
}

TEST_CASE("the hot keys of a full cache stay plain while cold ones come and go") {
  PackingBench bench;
  bench.Run({"CONFIG", "SET", "maxmemory-policy", "allkeys-lru"});
  bench.Allow(2 * kPackingMb);
  uint64_t packed_reads = 0;
  for (uint64_t i = 0; i < 30'000; ++i) {
    if (i == 15'000) packed_reads = bench.keyspace().stats().packed_reads;
    ReadRowThrough(&bench, "cold:", i);
    ReadRowThrough(&bench, "hot:", i % 50);
    if (i % 100 == 0) bench.Pass(100);
  }
  REQUIRE(bench.keyspace().stats().evicted_keys > 0);
  CHECK(bench.keyspace().stats().packed_reads - packed_reads < 150);
}

TEST_CASE("where all keys are hot, most are packed before one is evicted") {
  for (const bool is_pool : {false, true}) {
    CAPTURE(is_pool);
    PackingBench bench;
    bench.Run({"CONFIG", "SET", "maxmemory-policy", "allkeys-lru"});
    if (is_pool) {
      bench.Run({"POOL", "SET", "rows", "prefix", "row:", "policy", "allkeys-lru", "max", "2mb"});
    } else {
      bench.Allow(2 * kPackingMb);
    }
    for (uint64_t count = 200; count <= 5000; count += 200) {
      for (uint64_t i = 0; i < 3 * count; ++i) ReadRowThrough(&bench, "row:", i % count);
      bench.Pass(1000);
    }
    CHECK(bench.keyspace().stats().evicted_keys == 0);
    CHECK(bench.packed_count() > bench.keyspace().usage().key_count() / 2);
  }
}

TEST_CASE("a long document that is changed while it is being packed keeps the change") {
  PackingBench bench;
  bench.Force();
  std::string rows;
  for (uint64_t i = 0; rows.size() < 40'000; ++i) rows += SampleRow(1, i) + ",";
  rows.back() = ']';
  for (int steps = 0; steps < 12; ++steps) {
    REQUIRE(bench.Run({"JSON.SET", "doc", "$", "{\"n\":1,\"rows\":[" + rows + "}"}) == "OK");
    for (int i = 0; i < steps; ++i)
      bench.keyspace().packing().FreeSome(KeyspacePacking::Instead::kRefusal);
    bench.Run({"JSON.SET", "doc", "$.n", "2"});
    bench.PassSeconds(3);
    REQUIRE(bench.IsPacked("doc"));
    REQUIRE(bench.Run({"JSON.GET", "doc", "$.n"}).contains("[2]"));
  }
}

TEST_CASE("a value that is too long to unpack in one step depends on no dictionary") {
  PackingBench bench;
  bench.SetRows(3000);
  std::string text;
  for (uint64_t i = 0; text.size() <= PackingJob::kRepackedBytesMax; ++i) text += SampleRow(1, i);
  bench.Run({"SET", "long", text});
  bench.Allow(CountedBytes() / 2);
  bench.PassSeconds(5);
  REQUIRE(bench.IsPacked("long"));
  Keyspace& keyspace = bench.keyspace();
  CHECK(keyspace.Peek(DbIndex(), keyspace.Ref("long")).entry->packing().dictionary == kZstdAlone);
  CHECK(bench.Get("long") == text);
}

TEST_CASE("reads evict no key of a full cache by unpacking") {
  PackingBench bench;
  bench.Run({"CONFIG", "SET", "maxmemory-policy", "allkeys-lru"});
  bench.Allow(2 * kPackingMb);
  bench.SetRows(24'000);
  bench.PassSeconds(5);
  const uint64_t evicted = bench.keyspace().stats().evicted_keys;
  REQUIRE(evicted > 0);
  for (int i = 0; i < 24'000 * 5; ++i) {
    bench.Get("row:" + std::to_string(i / 5));
    if (i % 10'000 == 0) bench.Pass(100);
  }
  CHECK(bench.keyspace().stats().evicted_keys == evicted);
}

TEST_CASE("hashes that become plain in a full cache are packed again, and nothing is lost") {
  PackingBench bench;
  bench.Allow(2 * kPackingMb);
  const size_t limit_bytes = bench.shard().eviction().budget().limit_bytes();
  uint64_t count = 0;
  while (bench.Run({"HSET", "h" + std::to_string(count), "row", SampleRow(1, count), "n", "1"}) ==
         "2")
    ++count;
  REQUIRE(count > 5000);
  for (uint64_t i = 0; i < count; ++i)
    REQUIRE(bench.Run({"HDEL", "h" + std::to_string(i), "n"}) == "1");
  CHECK(CountedBytes() < limit_bytes + limit_bytes / 8);
  CHECK(bench.keyspace().usage().key_count() == count);
}

TEST_CASE("a string that is changed in place stays plain") {
  PackingBench bench;
  bench.Force();
  bench.Run({"SET", "log", SampleRow(1, 1, 100)});
  bench.PassSeconds(3);
  REQUIRE(bench.IsPacked("log"));
  bench.Run({"APPEND", "log", "more"});
  bench.PassSeconds(30);
  CHECK(!bench.IsPacked("log"));
  CHECK(bench.Get("log") == SampleRow(1, 1, 100) + "more");
}

TEST_CASE("a long value that is changed while it is being packed keeps the change") {
  for (const bool is_packed_before : {false, true}) {
    PackingBench bench;
    bench.Force();
    const std::string text = SampleRow(1, 1, 20'000);
    bench.Run({"SET", "long", text});
    if (is_packed_before) {
      bench.PassSeconds(3);
      REQUIRE(bench.IsPacked("long"));
      CHECK(bench.Get("long") == text);
    }
    for (int steps = 0; steps < 40; ++steps) {
      bench.Run({"SET", "long", text});
      for (int i = 0; i < steps; ++i)
        bench.keyspace().packing().FreeSome(KeyspacePacking::Instead::kRefusal);
      bench.Run({"SETRANGE", "long", "0", "X"});
      bench.PassSeconds(1);
      REQUIRE(bench.Get("long") == "X" + text.substr(1));
    }
  }
}

TEST_CASE("a dictionary goes with its database, although a value of it has moved to another") {
  const size_t before = Dictionary::ReadTotals().count;
  PackingBench bench;
  bench.SetRows(3000);
  bench.Allow(CountedBytes() / 2);
  bench.PassSeconds(5);
  REQUIRE(Dictionary::ReadTotals().count == before + 1);
  bench.Run({"MOVE", "row:1", "1"});
  bench.Run({"FLUSHDB"});
  bench.PassSeconds(10);
  CHECK(Dictionary::ReadTotals().count == before);
  bench.Run({"SELECT", "1"});
  CHECK(bench.Get("row:1") == SampleRow(1, 1));
}

TEST_CASE("a pool can opt out, and shows what its keys would take unpacked") {
  PackingBench bench;
  REQUIRE(bench.Run({"POOL", "SET", "secret", "prefix", "secret:", "compress", "no"}) == "OK");
  bench.SetRows(2000);
  bench.SetRows(500, "secret:");
  bench.Allow(CountedBytes() / 2);
  bench.PassSeconds(5);
  CHECK(bench.packed_count() == 2000);
  const PoolUsage& usage = bench.keyspace().pools().all()[kDefaultPool].own;
  CHECK(usage.saved_bytes > 3 * usage.bytes);
  CHECK(bench.keyspace().pools().all()[1].own.saved_bytes == 0);
  REQUIRE(bench.Run({"POOL", "SET", "default", "compress", "no"}) == "OK");
  bench.PassSeconds(5);
  CHECK(bench.packed_count() == 0);
  CHECK(bench.keyspace().pools().all()[kDefaultPool].own.saved_bytes == 0);
}

TEST_CASE("a pool at its ceiling is packed before it refuses a write, without any maxmemory") {
  PackingBench bench;
  bench.Run({"POOL", "SET", "rows", "prefix", "row:", "policy", "noeviction", "max", "2mb"});
  bench.Pass(100);
  CHECK(bench.SetRows(6000) == 6000);
}

TEST_CASE("the packed size of a value is told only to who may read all keys") {
  PackingBench bench;
  bench.SetRows(2000);
  const std::string plain = bench.Run({"MEMORY", "USAGE", "row:1"});
  bench.Allow(CountedBytes() / 2);
  bench.PassSeconds(5);
  CHECK(std::stoi(bench.Run({"MEMORY", "USAGE", "row:1"})) < std::stoi(plain) / 4);
  bench.Run({"ACL", "SETUSER", "some", "on", "nopass", "+@all", "~row:1"});
  bench.Run({"AUTH", "some", "any"});
  CHECK(bench.Run({"MEMORY", "USAGE", "row:1"}) == plain);
}

TEST_CASE("an index finds packed hashes and documents, and loses those that go") {
  PackingBench bench;
  bench.Force();
  for (int i = 0; i < 50; ++i) {
    const std::string number = std::to_string(i);
    bench.Run({"HSET", "h:" + number, "id", number, "row", SampleRow(1, 1)});
    bench.Run({"JSON.SET", "j:" + number, "$", SampleRow(1, static_cast<uint64_t>(i))});
  }
  bench.PassSeconds(3);
  REQUIRE(bench.packed_count() == 100);
  bench.Run({"FT.CREATE", "h", "PREFIX", "1", "h:", "SCHEMA", "id", "NUMERIC"});
  bench.Run({"FT.CREATE", "j", "ON", "JSON", "PREFIX", "1", "j:", "SCHEMA", "$.id", "AS", "id",
             "NUMERIC"});
  bench.PassSeconds(3);
  for (const std::string name : {"h", "j"}) {
    const auto count = [&] {
      return bench.Run({"FT.SEARCH", name, "@id:[0 9]", "LIMIT", "0", "0"});
    };
    CHECK(count() == "[10]");
    CHECK(bench.Run({"FT.SEARCH", name, "@id:[5 5]"}).size() > 800);
    bench.Run(name == "h" ? std::vector<std::string>{"HSET", "h:0", "id", "77"}
                          : std::vector<std::string>{"JSON.SET", "j:0", "$.id", "77"});
    bench.Run({"DEL", name + ":1"});
    bench.Run({"SET", name + ":2", "text"});
    bench.Run({"RENAME", name + ":3", "elsewhere"});
    bench.Run({"PEXPIRE", name + ":4", "10"});
    bench.Run({"COPY", name + ":5", name + ":copy"});
    bench.PassSeconds(3);
    CHECK(count() == "[6]");
  }
}

// --- Any history

std::vector<std::string> NextPackingCommand(Rng& rng) {
  const auto key = [&](const char* prefix) { return prefix + std::to_string(rng.Below(120)); };
  const auto any_key = [&] { return key(std::array{"s", "h", "j"}[rng.Below(3)]); };
  const auto text = [&] {
    const size_t field_count = std::array<size_t, 6>{1, 5, 24, 24, 60, 400}[rng.Below(6)];
    return SampleRow(rng.Below(2), rng.Below(1000), rng.Below(100) == 0 ? 4000 : field_count);
  };
  const std::string field = "field" + std::to_string(rng.Below(40));
  const std::vector<std::vector<std::string>> commands = {
      {"SET", key("s"), text()},
      {"SET", key("s"), SampleNoise(rng.Next(), 200), "PX", "100000"},
      {"MC.MARK", key("s"), "7", "99", "0"},
      {"MC.GET", key("s")},
      {"GET", key("s")},
      {"MGET", "s1", "s1", "s1", "s1", "s1"},
      {"LCS", "s2", "s2", "LEN", "IDX"},
      {"APPEND", key("s"), "more"},
      {"SETRANGE", key("s"), "30", "changed"},
      {"GETRANGE", key("s"), "20", "60"},
      {"STRLEN", key("s")},
      {"HSET", key("h"), field, rng.Below(4) == 0 ? SampleRow(0, 1, 5) : SampleRow(0, 1, 1)},
      {"HSET", key("h"), field, "12345", "name", "somebody with a rather long name"},
      {"HDEL", key("h"), field},
      {"HGETALL", key("h")},
      {"HGET", key("h"), field},
      {"HLEN", key("h")},
      {"JSON.SET", key("j"), "$", text()},
      {"JSON.NUMINCRBY", key("j"), "$.id", "1"},
      {"JSON.GET", key("j")},
      {"JSON.MGET", key("j"), key("j"), "$.id"},
      {"JSON.OBJLEN", key("j")},
      {"OBJECT", "ENCODING", any_key()},
      {"DUMP", any_key()},
      {"PEXPIRE", any_key(), "50000"},
      {"PERSIST", any_key()},
      {"RENAME", any_key(), "moved"},
      {"COPY", any_key(), "moved", "REPLACE"},
      {"MOVE", any_key(), "1"}};
  return commands[rng.Below(commands.size())];
}

// The sum of the digests of what a snapshot is shown.
class DigestingVisitor final : public SnapshotVisitor {
 public:
  explicit DigestingVisitor(const Keyspace* keyspace) : keyspace_(keyspace) {}
  void Visit(DbIndex db, const Entry& entry) override {
    digest += EntryDigest(*keyspace_, db, entry);
  }
  uint64_t digest = 0;

 private:
  const Keyspace* keyspace_;
};

class TwoHistories {
 public:
  explicit TwoHistories(uint64_t seed) : rng_(seed) { packed.Force(); }

  void RunSome(int count) {
    for (int i = 0; i < count; ++i) {
      const std::vector<std::string> words = NextPackingCommand(rng_);
      CAPTURE(words[0]);
      REQUIRE(packed.Run(words) == plain.Run(words));
      if (rng_.Below(20) == 0) Pass(100);
      if (rng_.Below(500) == 0) packed.keyspace().options().dictionaries->Forget({});
    }
  }
  void Pass(int64_t ms) {
    packed.Pass(ms);
    plain.Pass(ms);
  }

  PackingBench packed;
  PackingBench plain{"no"};

 private:
  Rng rng_;
};

TEST_CASE("every reply is the same through changes of dictionaries, undo and snapshots") {
  const size_t dictionary_count = Dictionary::ReadTotals().count;
  for (uint64_t seed = 1; seed <= 2; ++seed) {
    CAPTURE(seed);
    TwoHistories both(seed);
    Keyspace& keyspace = both.packed.keyspace();
    both.RunSome(3000);
    REQUIRE(both.packed.packed_count() > 100);
    const uint64_t digest = keyspace.Digest();
    CHECK(digest == both.plain.keyspace().Digest());

    UndoLog undo;
    UndoLog plain_undo;
    keyspace.undo().SetUndo(&undo);
    both.plain.keyspace().undo().SetUndo(&plain_undo);
    DigestingVisitor visitor(&keyspace);
    keyspace.snapshot().Begin(&visitor);
    while (keyspace.snapshot().Advance(10)) both.RunSome(20);
    CHECK(visitor.digest == digest);
    both.Pass(100);
    for (auto [each, log] : {std::pair(&keyspace, &undo), {&both.plain.keyspace(), &plain_undo}}) {
      each->undo().Undo(log->TakeAll());
      each->undo().SetUndo(nullptr);
    }
    CHECK(keyspace.Digest() == digest);

    for (const DbIndex db : {DbIndex(0), DbIndex(1)}) {
      for (size_t type = 0; type < kValueTypeCount; ++type) {
        const TypeFigures kept = keyspace.usage().Figures(db)[type];
        const TypeFigures counted = keyspace.usage().CountFigures(db)[type];
        CHECK(kept.entry_bytes == counted.entry_bytes);
        CHECK(kept.value_bytes == counted.value_bytes);
      }
    }
    both.packed.Run({"FLUSHALL"});
    both.packed.PassSeconds(5);
    CHECK(keyspace.usage().data_bytes() == 0);
    CHECK(keyspace.usage().packed().plain_bytes == 0);
    CHECK(Dictionary::ReadTotals().count == dictionary_count);
  }
}

}  // namespace
}  // namespace torc

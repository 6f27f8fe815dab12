// Deadlines of fields in RDB files, which have no word for them: written behind their hash, applied
// to it again, and never to another.

#include <doctest/doctest.h>

#include <functional>
#include <string>

#include "base/rng.h"
#include "persist/part_deadlines.h"
#include "persist/rdb_frame.h"
#include "support/engine_harness.h"
#include "support/rdb_bytes.h"

namespace torc {
namespace {

constexpr int kLargeFields = 5000;

// Small ones, one that is saved in slices, and a key without deadlines behind each.
void FillHashes(EngineHarness& engine) {
  engine.Run("HSET small f v 12 w g x");
  engine.Run("HPEXPIRE small 100000 FIELDS 2 f 12");
  engine.Run("SET a text");
  for (int i = 0; i < kLargeFields; ++i) {
    const std::string field = "field:" + std::to_string(i);
    engine.Run("HSET large " + field + " " + std::string(30, 'v'));
    if (i % 3 > 0) engine.Run("HPEXPIRE large " + std::to_string(5000 + i) + " FIELDS 1 " + field);
  }
  engine.Run("HSET plain f v");
  engine.Run("SELECT 2");
  engine.Run("HSET elsewhere f v g w");
  engine.Run("HEXPIRE elsewhere 100 FIELDS 1 g");
  engine.Run("SELECT 0");
}

// An engine that has loaded a file, with the other's time.
struct Loaded {
  Loaded(std::string_view bytes, int64_t now_ms) {
    engine.AdvanceMs(now_ms - engine.clock().WallMs());
    engine.Tick();
    status = LoadRdbBytes(bytes, engine.shard(), &stats);
  }
  // Nothing of it came by effects: the shadow has none of it.
  ~Loaded() {
    for (const DbIndex db : engine.keyspace().NonEmptyDatabases()) {
      engine.keyspace().Flush(db, Keyspace::FlushMode::kNow);
    }
  }
  EngineHarness engine;
  RdbLoadStats stats;
  Status status;
};

TEST_CASE("fields keep their deadlines through a file") {
  EngineHarness engine;
  FillHashes(engine);
  Loaded loaded(RdbBytes(engine.keyspace()), engine.clock().WallMs());
  CHECK(loaded.status.message() == "");
  CHECK(loaded.engine.keyspace().Digest() == engine.keyspace().Digest());
  CHECK(loaded.engine.Run("HPTTL small FIELDS 3 f 12 g") == "[100000, 100000, -1]");
  CHECK(loaded.engine.Run("HPTTL large FIELDS 3 field:0 field:1 field:2") == "[-1, 5001, 5002]");
  // The sweep knows of them, too.
  loaded.engine.AdvanceMs(200'000);
  for (int i = 0; i < 10; ++i) loaded.engine.Tick();
  CHECK(loaded.engine.keyspace().stats().expired_parts ==
        3 + kLargeFields - (kLargeFields + 2) / 3);
}

TEST_CASE("what was over before the file was loaded is never served") {
  EngineHarness engine;
  FillHashes(engine);
  engine.Run("HSET gone f v");
  engine.Run("HPEXPIRE gone 10 FIELDS 1 f");
  Loaded loaded(RdbBytes(engine.keyspace()), engine.clock().WallMs() + 100'001);
  CHECK(loaded.status.ok());
  CHECK(loaded.engine.Run("HGETALL small") == "[\"g\", \"x\"]");
  CHECK(loaded.engine.Run("HGET large field:1") == "(nil)");
  CHECK(loaded.engine.Run("HLEN large") == std::to_string((kLargeFields + 2) / 3));
  CHECK(loaded.engine.Run("EXISTS gone") == "0");
}

TEST_CASE("a large hash is saved with the deadlines of the snapshot's instant") {
  EngineHarness engine;
  FillHashes(engine);
  const uint64_t digest = engine.keyspace().Digest();
  SnapshotProducer producer(&engine.keyspace(), {});
  std::string records;
  for (int i = 0; producer.Step(2000); ++i) {
    records += producer.TakeBytes().view();
    const std::string field = "field:" + std::to_string(i * 7 % kLargeFields);
    engine.Run("HPERSIST large FIELDS 1 " + field);
    engine.Run("HPEXPIRE large 77777 FIELDS 1 field:" + std::to_string(i * 3 % kLargeFields));
    engine.Run("HDEL large field:" + std::to_string(i * 11 % kLargeFields));
    engine.Run("HPERSIST small FIELDS 1 f");
  }
  records += producer.TakeBytes().view();
  Loaded loaded(FramedRdb(engine.keyspace(), records), engine.clock().WallMs());
  CHECK(loaded.status.message() == "");
  CHECK(loaded.engine.keyspace().Digest() == digest);
}

TEST_CASE("the deadlines of a key that is passed over are passed over, too") {
  EngineHarness engine;
  engine.Run("HSET a f v");
  engine.Run("HSET b f v");
  engine.Run("HEXPIRE a 1000 FIELDS 1 f");
  engine.Run("PEXPIRE a 10");
  engine.Run("HEXPIRE b 1000 FIELDS 1 f");
  Loaded loaded(RdbBytes(engine.keyspace()), engine.clock().WallMs() + 11);
  CHECK(loaded.status.ok());
  CHECK(loaded.stats.keys_expired == 1);
  CHECK(loaded.engine.Run("HTTL b FIELDS 1 f") == "[1000]");
}

TEST_CASE("a hash whose fields have no deadlines any more takes no bytes for them") {
  EngineHarness engine;
  engine.Run("HSET h f v");
  const size_t before_bytes = RdbBytes(engine.keyspace()).size();
  engine.Run("HEXPIRE h 1000 FIELDS 1 f");
  CHECK(RdbBytes(engine.keyspace()).size() > before_bytes);
  engine.Run("HPERSIST h FIELDS 1 f");
  CHECK(RdbBytes(engine.keyspace()).size() == before_bytes);
}

TEST_CASE("deadlines that belong to nothing are an error with its place") {
  EngineHarness engine;
  const auto load = [&](std::string_view before, std::string_view field) {
    Buffer out;
    RdbWriter writer(&out);
    writer.Bytes(before);
    PartDeadlineWriter deadlines(&writer);
    deadlines.Add({.text = field}, 5);
    deadlines.Finish();
    Loaded loaded(FramedRdb(engine.keyspace(), out.view()), engine.clock().WallMs());
    return loaded.status.message();
  };
  const std::string_view hash(
      "\x04\x01h\x01\x01"
      "f\x01v",
      8);
  CHECK(load(hash, "f").empty());
  CHECK(load(hash, "g").find("at offset ") == 0);
  CHECK(load("", "f").find("at offset ") == 0);
  CHECK(load(std::string_view("\x00\x01s\x01v", 5), "f").find("at offset ") == 0);
}

TEST_CASE("files of Redis 7.4 and of Valkey 9 bring their deadlines; type 22 is another in each") {
  const auto file = [](std::string_view magic, const std::function<void(RdbWriter&)>& hash) {
    Buffer out;
    RdbWriter writer(&out);
    writer.Bytes(magic);
    writer.U8(static_cast<uint8_t>(RdbOpcode::kSlotInfo));
    for (const uint64_t figure : {16000, 1, 0}) writer.Length(figure);
    writer.U8(22);
    writer.String("h");
    writer.Length(1);
    hash(writer);
    WriteRdbFooter(nullptr, &out);
    return std::string(out.view());
  };
  const std::string redis = file("REDIS0012", [](RdbWriter& writer) {
    writer.Length(uint64_t{1} << 41);
    writer.String("f");
    writer.String("v");
  });
  const auto write_as_valkey = [](RdbWriter& writer) {
    writer.String("f");
    writer.String("v");
    writer.MsTime(int64_t{1} << 41);
  };
  const std::string valkey = file("VALKEY080", write_as_valkey);
  const std::string valkey_9_2 = file("VALKEY081", write_as_valkey);
  for (const std::string& bytes : {redis, valkey, valkey_9_2}) {
    Loaded loaded(bytes, 1'700'000'000'000);
    CHECK(loaded.status.message() == "");
    CHECK(loaded.engine.Run("HGET h f") == "\"v\"");
    CHECK(loaded.engine.Run("HPEXPIRETIME h FIELDS 1 f") == "[2199023255552]");
  }
  for (const char* magic : {"REDIS0016", "REDIS0080", "REDIS0081", "VALKEY082", "VALKEY012"}) {
    std::string other = redis;
    other.replace(0, 9, magic);
    CHECK_FALSE(Loaded(other, 1'700'000'000'000).status.ok());
  }
}

TEST_CASE("damaged deadlines are an error with its place, or others, never a crash") {
  EngineHarness engine;
  engine.Run("HSET h f v 12 w g x 300 y");
  engine.Run("HPEXPIRE h 5000 FIELDS 3 f 12 300");
  SnapshotProducer producer(&engine.keyspace(), {.compress = false});
  while (producer.Step(1 << 20)) {
  }
  const std::string good(producer.TakeBytes().view());
  const size_t deadlines_at = good.find(kPartDeadlinesField);
  REQUIRE(deadlines_at != std::string::npos);
  Rng rng(5);
  int refused = 0;
  for (int i = 0; i < 500; ++i) {
    std::string bad = good;
    for (uint64_t j = 0; j <= rng.Below(3); ++j) {
      bad[deadlines_at + rng.Below(good.size() - deadlines_at)] = static_cast<char>(rng.Next());
    }
    Loaded loaded(FramedRdb(engine.keyspace(), bad), engine.clock().WallMs());
    if (!loaded.status.ok()) {
      ++refused;
      CHECK(loaded.status.message().find("at offset ") == 0);
      continue;
    }
    loaded.engine.AdvanceMs(5001);
    loaded.engine.Tick();
    CHECK(loaded.engine.Run("HGET h g") == "\"x\"");
  }
  CHECK(refused > 100);
}

}  // namespace
}  // namespace torc

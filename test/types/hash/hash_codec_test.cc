// Hashes as they go to disk and come back: every encoding, held values, damaged bytes.

#include <doctest/doctest.h>

#include <span>
#include <string>
#include <string_view>

#include "persist/rdb_format.h"
#include "persist/rdb_loader.h"
#include "persist/rdb_packed.h"
#include "persist/rdb_reader.h"
#include "persist/rdb_writer.h"
#include "support/codec_support.h"
#include "support/engine_harness.h"
#include "types/hash/hash.h"

namespace torc {
namespace {

void MakeLarge(EngineHarness& engine, const std::string& key, int count) {
  for (int i = 0; i < count; ++i) {
    engine.Run("HSET " + key + " field:" + std::to_string(i) + " " + std::to_string(i * 3));
  }
}

TEST_CASE("a hash of every encoding comes back as it was") {
  EngineHarness engine;
  engine.Run("HSET small f v n 12 empty \"\" \"\\x00\" -9223372036854775808");
  MakeLarge(engine, "large", 3000);
  for (const char* key : {"small", "large"}) CheckRoundTrip(kHashType, engine, key);
}

TEST_CASE("a held hash is written as it was when it was taken, while it changes") {
  EngineHarness engine;
  MakeLarge(engine, "large", 20000);
  CheckCloned(kHashType, engine, "large", [&](int step) {
    engine.Run("HDEL large field:" + std::to_string(step * 7));
    engine.Run("HSET large field:" + std::to_string(step * 7 + 1) + " changed");
    engine.Run("HSET large new:" + std::to_string(step) + " v");
  });
  HashView(EntryOf(engine, "large")).CheckInvariants();
}

TEST_CASE("packed fields of older versions become a hash") {
  // A zipmap: a length byte, then for each field its length and text, its value's length, an
  // unused byte count and the text; 255 ends it.
  const std::string zipmap(
      "\x02\x01"
      "f\x01\x00"
      "v\x02"
      "gg\x02\x00"
      "12\xff",
      14);
  Buffer out;
  RdbWriter writer(&out);
  writer.RawString(zipmap);
  RdbReader reader(out.view());
  const LoadedValue value =
      kHashType.load(static_cast<uint8_t>(RdbType::kHashZipmap), reader, ValueLimits{});
  REQUIRE(reader.ok());
  EngineHarness engine;
  StoreLoaded(engine, "h", value);
  CHECK(engine.Run("HMGET h f gg") == "[\"v\", \"12\"]");
  engine.keyspace().Flush(DbIndex(0), Keyspace::FlushMode::kNow);
}

TEST_CASE("a listpack with a repeated or an odd field is an error") {
  for (const char* last : {"f", "odd"}) {
    ListpackBuilder builder;
    for (const char* text : {"f", "v", last}) builder.Add(text);
    if (std::string(last) == "f") builder.Add("w");
    Buffer out;
    RdbWriter writer(&out);
    writer.RawString(builder.Finish());
    RdbReader reader(out.view());
    kHashType.load(static_cast<uint8_t>(RdbType::kHashListpack), reader, ValueLimits{});
    CHECK_FALSE(reader.ok());
  }
}

// Field f until 1000, g until 1007, h for ever: as Redis and Valkey write them.
std::string WithDeadlines(RdbType type) {
  Buffer out;
  RdbWriter writer(&out);
  const bool relative = type == RdbType::kHashDeadlines;
  if (relative || type == RdbType::kHashListpackDeadlines) writer.MsTime(1000);
  if (type == RdbType::kHashListpackDeadlines || type == RdbType::kHashListpackDeadlinesRc) {
    ListpackBuilder builder;
    for (const char* text : {"f", "v", "1000", "g", "w", "1007", "h", "x", "0"}) builder.Add(text);
    writer.RawString(builder.Finish());
    return std::string(out.view());
  }
  writer.Length(3);
  const auto add = [&](const char* field, const char* value, int64_t deadline_ms) {
    const int64_t told_ms = relative && deadline_ms > 0 ? deadline_ms - 999 : deadline_ms;
    if (type != RdbType::kHashDeadlinesValkey) writer.Length(static_cast<uint64_t>(told_ms));
    writer.String(field);
    writer.String(value);
    if (type == RdbType::kHashDeadlinesValkey) writer.MsTime(told_ms == 0 ? -1 : told_ms);
  };
  add("f", "v", 1000);
  add("g", "w", 1007);
  add("h", "x", 0);
  return std::string(out.view());
}

constexpr RdbType kTypesWithDeadlines[] = {
    RdbType::kHashDeadlinesRc, RdbType::kHashListpackDeadlinesRc, RdbType::kHashDeadlines,
    RdbType::kHashListpackDeadlines, RdbType::kHashDeadlinesValkey};

TEST_CASE("hashes with deadlines of fields are read, whoever wrote them") {
  for (const int64_t listpack_entries : {0, 100}) {
    ValueLimits limits;
    limits.hash_listpack_entries = listpack_entries;
    for (const RdbType type : kTypesWithDeadlines) {
      CAPTURE(static_cast<int>(type));
      const std::string bytes = WithDeadlines(type);
      RdbReader reader(bytes);
      const LoadedValue value = kHashType.load(static_cast<uint8_t>(type), reader, limits);
      REQUIRE(reader.ok());
      CHECK(reader.remaining() == 0);
      Entry* const entry = MakeLoadedEntry("key", value, Entry::kNoExpiry, 0);
      REQUIRE(entry->has_parts_deadline());
      CHECK(entry->parts_deadline_ms() == 1000);
      const HashView hash(*entry);
      CHECK(hash.Find(CompactNeedle("f")).rank() == 1000);
      CHECK(hash.Find(CompactNeedle("g")).rank() == 1007);
      CHECK(hash.Find(CompactNeedle("h")).rank() == kUnranked);
      kHashType.free_value(entry);
      Entry::Delete(entry);
    }
  }
}

TEST_CASE("a hash of Redis 7.4 with a deadline that cannot be is an error") {
  Buffer out;
  RdbWriter writer(&out);
  writer.MsTime(int64_t{1} << 48);
  writer.Length(1);
  writer.Length(1);
  writer.String("f");
  writer.String("v");
  RdbReader reader(out.view());
  kHashType.load(static_cast<uint8_t>(RdbType::kHashDeadlines), reader, ValueLimits{});
  CHECK_FALSE(reader.ok());
}

TEST_CASE("damaged bytes are an error or another hash, never a crash") {
  EngineHarness engine;
  engine.Run("HSET small f v n 12 g 400000 long aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa");
  MakeLarge(engine, "large", 600);
  for (const char* key : {"small", "large"}) {
    CheckDamaged(
        kHashType, Saved(kHashType, EntryOf(engine, key)),
        {RdbType::kHash, RdbType::kHashZipmap, RdbType::kHashZiplist, RdbType::kHashListpack},
        [](const Entry& entry) { HashView(entry).CheckInvariants(); });
  }
  for (const RdbType type : kTypesWithDeadlines) {
    CheckDamaged(kHashType, WithDeadlines(type), {type},
                 [](const Entry& entry) { HashView(entry).CheckInvariants(); });
  }
}

}  // namespace
}  // namespace torc

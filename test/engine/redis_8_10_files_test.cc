// Snapshots and payloads of RDB version 15.

#include <doctest/doctest.h>

#include <initializer_list>
#include <string>

#include "persist/payload_footer.h"
#include "persist/rdb_frame.h"
#include "persist/rdb_packed.h"
#include "persist/rdb_writer.h"
#include "support/engine_harness.h"
#include "support/rdb_bytes.h"

namespace torc {
namespace {

std::string Version15Strings(std::initializer_list<std::string_view> texts) {
  Buffer out;
  for (const std::string_view text : texts) RdbWriter(&out).String(text);
  return std::string(out.view());
}

std::string Version15Listpack(std::initializer_list<std::string_view> texts) {
  ListpackBuilder builder;
  for (const std::string_view text : texts) builder.Add(text);
  return Version15Strings({builder.Finish()});
}

std::string RestoreVersion15(EngineHarness& engine, const std::string& value, int version = 15) {
  Buffer payload;
  payload.Append(value);
  AppendPayloadFooter(&payload, version);
  return engine.RunArgs({"RESTORE", "k", "0", payload.view(), "REPLACE"});
}

TEST_CASE("payloads of version 15 are restored, also hashes that bring their template") {
  EngineHarness engine;
  CHECK(RestoreVersion15(engine, '\0' + Version15Strings({"hello"})) == "OK");
  CHECK(engine.Run("GET k") == "\"hello\"");
  for (const std::string& fields : {'\0' + Version15Listpack({"age", "name"}),
                                    "\x01\x02" + Version15Strings({"age", "name"})}) {
    for (const std::string& value : {'\x1d' + fields + Version15Listpack({"9", "42", "ann"}),
                                     '\x1f' + fields + Version15Strings({"42", "ann"})}) {
      CHECK(RestoreVersion15(engine, value) == "OK");
      CHECK(engine.Run("HMGET k age name") == "[\"42\", \"ann\"]");
      CHECK(RestoreVersion15(engine, value, 14) != "OK");
      for (size_t size = 1; size < value.size(); ++size)
        CHECK(RestoreVersion15(engine, value.substr(0, size)) != "OK");
    }
    CHECK(RestoreVersion15(engine, '\x1d' + fields + Version15Listpack({"9", "42"})) != "OK");
  }
  CHECK(RestoreVersion15(engine, "\x1f\x01\x02" + Version15Strings({"a", "a", "1", "2"})) != "OK");
  CHECK(RestoreVersion15(engine, '\x1e' + Version15Listpack({"9", "42"})) != "OK");
}

TEST_CASE("a snapshot of version 15 is loaded with its templates, or refused by name") {
  const auto load = [](const std::string& records, TestShard& into) {
    Buffer out;
    out.Append("REDIS0015\xf2\x07\x02" + Version15Strings({"age", "name"}) + records);
    WriteRdbFooter(nullptr, &out);
    return LoadRdbBytes(out.view(), into.shard()).message();
  };
  FakeClock clock;
  TestShard loaded({}, &clock);
  CHECK(load('\x1e' + Version15Strings({"a"}) + Version15Listpack({"7", "42", "ann"}) + '\x20' +
                 Version15Strings({"b"}) + '\x07' + Version15Strings({"7", "bob"}),
             loaded) == "");
  EngineHarness expected;
  expected.Run("HSET a age 42 name ann");
  expected.Run("HSET b age 7 name bob");
  CHECK(loaded.shard().keyspace().Digest() == expected.keyspace().Digest());
  TestShard refused({}, &clock);
  CHECK(load('\x20' + Version15Strings({"b"}) + '\x08', refused).find("template") !=
        std::string::npos);
  CHECK(load('\x21' + Version15Strings({"b"}), refused).find("RDB type 33") != std::string::npos);
}

}  // namespace
}  // namespace torc

// RDB files that a Redis loads though something about them is odd.

#include <doctest/doctest.h>

#include <string>

#include "base/log.h"
#include "base/text.h"
#include "support/fake_clock.h"
#include "support/rdb_bytes.h"
#include "support/test_shard.h"

namespace torc {
namespace {

using namespace std::string_literals;

struct Loading {
  Loading() {
    SetLogSink([this](LogLevel, std::string_view line) { told += std::string(line) + "\n"; });
  }
  ~Loading() { SetLogSink({}); }
  Status Load(const std::string& bytes) { return LoadRdbBytes(bytes, server.shard()); }
  bool Told(const std::string& text) const { return told.find(text) != std::string::npos; }
  // The reply as it goes over the wire.
  std::string Run(const std::string& line) {
    Session session;
    server.shard().Welcome(session, ClientId(1));
    server.shard().BeginTurn();
    server.shard().Execute(session, Split(line, ' '));
    return std::string(session.replies.bytes().view());
  }

  FakeClock clock;
  TestShard::Settings settings;
  TestShard server{settings, &clock};
  std::string told;
};

// Without a checksum, which these tests would have to change with the rest.
std::string Unsummed(std::string bytes) {
  return bytes.replace(bytes.size() - 8, 8, 8, '\0');
}

// An id of a module's type: nine characters of six bits each, and a version.
std::string ModuleId(std::string_view name) {
  constexpr std::string_view kCharacters =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  uint64_t id = 0;
  for (const char c : name) id = id << 6 | kCharacters.find(c);
  id = id << 10 | 1;
  std::string bytes = "\x81";
  for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(id >> shift & 255);
  return bytes;
}

TEST_CASE("a stream's length is counted where the stored one is wrong, and the log tells the key") {
  Loading saved;
  for (const char* id : {"1-1", "2-1", "3-1"}) saved.Run(std::string("XADD events ") + id + " f v");
  std::string bytes = Unsummed(RdbBytes(saved.server.shard().keyspace()));
  // Length, last id, first id, greatest removed id, entries added.
  const size_t at = bytes.find("\x03\x03\x01\x01\x01\x00\x00\x03"s);
  REQUIRE(at != std::string::npos);
  bytes[at] = '\x09';
  bytes[at + 1] = '\x02';  // and the last id is that of the second entry
  Loading loaded;
  REQUIRE(loaded.Load(bytes).ok());
  CHECK(loaded.Run("XLEN events") == ":3\r\n");
  CHECK(loaded.Run("XADD events 3-2 f v") == "$3\r\n3-2\r\n");
  CHECK(loaded.Told("key 'events': "));
}

TEST_CASE("what modules keep beside the keys is left out, and the log tells whose it was") {
  Loading f;
  const std::string aux = "\xf7" + ModuleId("test__rdb") + "\x02\x02\x05\x03" + "abc" + "\x00"s;
  REQUIRE(f.Load("REDIS0009" + aux + "\xfe\x00\x00\x01k\x01v\xff"s + std::string(8, '\0')).ok());
  CHECK(f.Run("GET k") == "$1\r\nv\r\n");
  CHECK(f.Told("'test__rdb'"));
}

TEST_CASE("keys that hold modules' values are refused together, by module") {
  Loading f;
  const auto key = [](char name, const char* module) {
    return "\x07\x01"s + name + ModuleId(module) + "\x05\x03" + "abc" + "\x02\x07" + "\x00"s;
  };
  const std::string records =
      key('a', "graphdata") + "\x00\x01k\x01v"s + key('b', "TSDB-TYPE") + key('c', "graphdata");
  const Status loaded = f.Load("REDIS0009\xfe\x00"s + records + "\xff" + std::string(8, '\0'));
  CHECK(loaded.message().find("3 keys hold values of modules, which Torc does not have: TSDB-TYPE "
                              "(1), graphdata (2)") != std::string::npos);
}

TEST_CASE("bytes behind the end are nothing to the loader") {
  Loading f;
  const std::string file = "REDIS0009\xfe\x00\x00\x01k\x01v\xff"s + std::string(8, '\0');
  CHECK(f.Load(file + std::string(40, 'e')).ok());
  CHECK(f.Run("GET k") == "$1\r\nv\r\n");
}

}  // namespace
}  // namespace torc

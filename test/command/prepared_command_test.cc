#include "command/prepared_command.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <vector>

#include "support/fake_clock.h"
#include "support/test_shard.h"

namespace torc {
namespace {

TEST_CASE("a script's first key is fetched ahead, and is no hint of where the script belongs") {
  FakeClock clock;
  TestShard server{{}, &clock};
  Session client;
  server.shard().Welcome(client, ClientId(1));
  const auto prepare = [&](const std::vector<std::string_view>& argv) {
    return Prepare(server.shard().services(), client, argv);
  };
  server.shard().BeginTurn();
  server.shard().Execute(client, std::vector<std::string_view>{"SET", "k", "v"});
  const PreparedCommand get = prepare({"GET", "k"});
  REQUIRE(get.table != nullptr);

  const PreparedCommand script = prepare({"EVAL", "return 1", "1", "k"});
  CHECK(script.table == get.table);
  CHECK(script.key.hash == get.key.hash);
  CHECK(script.key.text.data() == nullptr);
  CHECK(prepare({"EVAL", "return 1", "0"}).table == nullptr);
}

// What reads behind a value is found by the address sanitizer.
TEST_CASE("values of every encoding and size are fetched ahead, also for commands of other types") {
  FakeClock clock;
  TestShard server{{}, &clock};
  Session client;
  server.shard().Welcome(client, ClientId(1));
  server.shard().BeginTurn();
  using Words = std::vector<std::string_view>;
  for (int i = 0; i < 600; ++i) {
    const std::string number = std::to_string(i * 1'000'003);
    const std::string text = "member:" + number;
    const std::vector<Words> writes = {
        {"SADD", "numbers", number}, {"SADD", "texts", text},
        {"HSET", "hash", text, "v"}, {"ZADD", "zset", number, text},
        {"RPUSH", "list", text},     {"XADD", "stream", "*", "field", text},
        {"APPEND", "string", text}};
    std::vector<PreparedCommand> prepared;
    for (const Words& write : writes) {
      server.shard().Execute(client, write);
      for (const Words& read : {Words{"HGET", write[1], text}, Words{"SMEMBERS", write[1]}}) {
        prepared.push_back(Prepare(server.shard().services(), client, read));
        REQUIRE(prepared.back().part.data() != nullptr);
      }
    }
    const uint64_t digest = server.shard().keyspace().Digest();
    server.shard().Prefetch(prepared);
    REQUIRE(server.shard().keyspace().Digest() == digest);
  }
}

}  // namespace
}  // namespace torc

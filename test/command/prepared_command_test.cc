#include "command/prepared_command.h"

#include <doctest/doctest.h>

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

}  // namespace
}  // namespace torc

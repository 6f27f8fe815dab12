// Members with deadlines: commands, the sweep, effects, payloads, and what other commands do with such sets.

#include <doctest/doctest.h>

#include <array>
#include <string>
#include <vector>

#include "base/rng.h"
#include "persist/rdb_format.h"
#include "support/codec_support.h"
#include "support/engine_harness.h"
#include "types/set/set.h"

namespace torc {
namespace {

TEST_CASE("a member's deadline is set, told, kept and moved") {
  EngineHarness engine;
  engine.Run("SADD s 1 2");
  CHECK(engine.Run("SADDEX s 100 2 three") == "1");
  CHECK(engine.Run("FIELDTTL s 1") == "-1");
  CHECK(engine.Run("FIELDTTL s 2") == "100");
  CHECK(engine.Run("FIELDTTL s none") == "-3");
  CHECK(engine.Run("FIELDTTL none 1") == "-2");
  CHECK(engine.Run("SADDEX s KEEPTTL 5 1 2 four") == "1");
  CHECK(engine.Run("SADD s 2") == "0");
  CHECK(engine.Run("FIELDTTL s 1") == "-1");
  CHECK(engine.Run("FIELDTTL s 2") == "100");
  CHECK(engine.Run("FIELDTTL s four") == "5");
  CHECK(engine.Run("FIELDEXPIRE s 7 1 none") == "[1, -2]");
  CHECK(engine.Run("FIELDTTL s 1") == "7");
  CHECK(engine.Run("FIELDEXPIRE s 0 1 2 three four 1") == "[2, 2, 2, 2, -2]");
  CHECK(engine.Run("FIELDEXPIRE s 7 1") == "[-2]");
  CHECK(engine.Run("DBSIZE") == "0");
}

TEST_CASE("FIELDEXPIRE and FIELDTTL take a hash too, and bad calls change nothing") {
  EngineHarness engine;
  engine.Run("HSET h f 1");
  CHECK(engine.Run("FIELDEXPIRE h 9 f g") == "[1, -2]");
  CHECK(engine.Run("HTTL h FIELDS 1 f") == "[9]");
  CHECK(engine.Run("FIELDTTL h f") == "9");
  engine.Run("SET text v");
  for (const char* call : {"SADDEX h 1 m", "FIELDEXPIRE text 1 m", "FIELDTTL text m"})
    CHECK(engine.Run(call).starts_with("(error) WRONGTYPE"));
  for (const char* call : {"SADDEX s 0 m", "SADDEX s -1 m", "SADDEX s x m", "SADDEX s KEEPTTL 1",
                           "SADDEX s 9223372036854775807 m", "FIELDEXPIRE h -1 f"})
    CHECK(engine.Run(call).starts_with("(error) ERR"));
  CHECK(engine.Run("DBSIZE") == "2");
}

TEST_CASE("expired members leave with an SREM and the event sexpired") {
  EngineHarness engine;
  engine.Run("SADDEX s 1 a");
  engine.Run("SADDEX s 2 b");
  for (const char* effect : {"SREM s a | sexpired s", "SREM s b | sexpired s, del s"}) {
    engine.TakeEffects();
    engine.AdvanceMs(1001);
    engine.Tick();
    CHECK(engine.TakeEffects() == std::vector<std::string>{effect});
  }
  CHECK(engine.Run("DBSIZE") == "0");
}

TEST_CASE("a pause hides members that are over and removes them afterwards") {
  EngineHarness engine;
  engine.Run("SADD s stays");
  engine.Run("SADDEX s 1 goes");
  engine.Run("SADDEX t 1 too");
  engine.Run("CLIENT PAUSE 5000 WRITE");
  engine.Tick();
  engine.AdvanceMs(1001);
  CHECK(engine.Run("SISMEMBER s goes") == "0");
  CHECK(engine.Run("FIELDTTL s goes") == "-3");
  CHECK(engine.Run("SUNION s t") == "[\"stays\"]");
  CHECK(engine.Run("SRANDMEMBER t") == "(nil)");
  CHECK(engine.keyspace().stats().expired_parts == 0);
  engine.AdvanceMs(5000);
  engine.Tick();
  engine.Tick();
  CHECK(engine.keyspace().stats().expired_parts == 2);
}

TEST_CASE("deadlines go with a set that is copied, renamed or dumped, and outlast a large SPOP") {
  EngineHarness engine;
  for (int i = 0; i < 20000; ++i) engine.Run("SADDEX s 50 member:" + std::to_string(i));
  engine.Run("COPY s t");
  engine.Run("RENAME t u");
  CHECK(engine.RunArgs({"RESTORE", "v", "0", engine.Ask("DUMP u").text}) == "OK");
  CHECK(engine.Run("FIELDTTL v member:19999") == "50");
  engine.Run("SPOP v 19990");
  engine.AdvanceMs(50'001);
  for (const std::string key : {"s", "u", "v"}) CHECK(engine.Run("SCARD " + key) == "0");
}

TEST_CASE("damaged deadlines of members are refused or give a sound set") {
  EngineHarness engine;
  engine.Run("SADD s a");
  engine.Run("SADDEX s 50 b 7");
  const std::string payload = engine.Ask("DUMP s").text;
  constexpr size_t kFooterBytes = 10;
  CheckDamaged(kSetType, payload.substr(1, payload.size() - 1 - kFooterBytes), {RdbType::kSet},
               [](const Entry& entry) { SetView(entry).CheckInvariants(); });
}

std::string RandomDeadlineCall(Rng& rng, uint64_t member_count) {
  const auto key = [&] { return " s" + std::to_string(rng.Below(3)); };
  std::string members;
  for (uint64_t i = 0; i <= rng.Below(member_count / 4); ++i)
    members += (rng.Chance(0.5) ? " " : " m") + std::to_string(rng.Below(member_count));
  const std::string seconds = " " + std::to_string(rng.Below(3));
  return std::array{"SADD" + key() + members,
                    "SADDEX" + key() + seconds + members,
                    "SADDEX" + key() + " KEEPTTL" + seconds + members,
                    "FIELDEXPIRE" + key() + seconds + " m1 2",
                    "FIELDEXPIRE" + key() + seconds + members,
                    "SREM" + key() + members,
                    "SPOP" + key() + " " + std::to_string(rng.Below(member_count)),
                    "SMOVE" + key() + key() + " m1",
                    "SUNIONSTORE" + key() + key() + key(),
                    "COPY" + key() + key() + " REPLACE",
                    "EXPIRE" + key() + " 5"}[rng.Below(11)];
}

TEST_CASE("a shadow that sees only effects holds the same sets with deadlines after any stream") {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    EngineHarness engine;
    for (int i = 0; i < 1000; ++i) {
      engine.Run(RandomDeadlineCall(rng, 8 * seed * seed));
      if (engine.Run("EXISTS s0") == "1") SetView(EntryOf(engine, "s0")).CheckInvariants();
      if (rng.Chance(0.2)) engine.AdvanceMs(rng.Between(0, 600));
      if (rng.Chance(0.05)) engine.Tick();
    }
    engine.CheckShadow();
  }
}

}  // namespace
}  // namespace torc

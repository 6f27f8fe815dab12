// INCREX, by the examples and edge cases of its documentation.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "support/engine_harness.h"

namespace torc {
namespace {

using Lines = std::vector<std::string>;

TEST_CASE("INCREX adds one, an integer or a number with decimals, and says what it added") {
  EngineHarness engine;
  CHECK(engine.Run("INCREX k") == "[1, 1]");
  CHECK(engine.Run("INCREX k BYINT -10") == "[-9, -10]");
  CHECK(engine.Run("OBJECT ENCODING k") == "\"int\"");
  CHECK(engine.Run("INCREX f BYFLOAT 2.5") == R"(["2.5", "2.5"])");
  CHECK(engine.Run("INCREX f BYFLOAT -0.25") == R"(["2.25", "-0.25"])");
  CHECK(engine.Run("INCREX f") == "(error) ERR value is not an integer or out of range");
  engine.Run("SET text hello");
  CHECK(engine.Run("INCREX text BYFLOAT 1") == "(error) ERR value is not a valid float");
  engine.Run("RPUSH list a");
  CHECK(engine.Run("INCREX list").starts_with("(error) WRONGTYPE"));
}

TEST_CASE("INCREX refuses to leave its bounds, or stops at them") {
  EngineHarness engine;
  engine.Run("SET k 10");
  CHECK(engine.Run("INCREX k BYINT 10 UBOUND 15 EX 100") == "[10, 0]");
  CHECK(engine.Run("TTL k") == "-1");
  CHECK(engine.Run("INCREX k LBOUND 0 BYINT 10 UBOUND 15 SATURATE") == "[15, 5]");
  CHECK(engine.Run("INCREX k BYINT -20 LBOUND 0") == "[15, 0]");
  CHECK(engine.Run("INCREX k BYINT -20 LBOUND 0 SATURATE") == "[0, -15]");
  engine.Run("SET k 50");
  CHECK(engine.Run("INCREX k BYINT 1 UBOUND 20") == "[50, 0]");
  CHECK(engine.Run("INCREX k BYINT -30 UBOUND 20") == "[20, -30]");
  CHECK(engine.Run("INCREX none BYINT 5 LBOUND 10") == "[0, 0]");
  CHECK(engine.Run("EXISTS none") == "0");
  CHECK(engine.Run("INCREX f BYFLOAT 100 UBOUND 42.5 SATURATE") == R"(["42.5", "42.5"])");
  CHECK(engine.Run("INCREX f BYFLOAT 1 UBOUND 43") == R"(["42.5", "0"])");
}

TEST_CASE("INCREX stops at the ends of what an integer can be") {
  EngineHarness engine;
  const std::string most = "9223372036854775807";
  engine.Run("SET k 9223372036854775800");
  CHECK(engine.Run("INCREX k BYINT 100") == "[9223372036854775800, 0]");
  CHECK(engine.Run("INCREX k BYINT 100 SATURATE") == "[" + most + ", 7]");
  CHECK(engine.Run("INCREX k SATURATE UBOUND -5") ==
        "(error) ERR applied increment would overflow");
  CHECK(engine.Run("GET k") == "\"" + most + "\"");
}

TEST_CASE("INCREX sets, keeps and ends a time to live") {
  EngineHarness engine;
  CHECK(engine.Run("INCREX k EX 100 ENX") == "[1, 1]");
  CHECK(engine.Run("INCREX k EX 500 ENX") == "[2, 1]");
  CHECK(engine.Run("TTL k") == "100");
  CHECK(engine.Run("INCREX k") == "[3, 1]");
  CHECK(engine.Run("TTL k") == "100");
  CHECK(engine.Run("INCREX k PX 7000") == "[4, 1]");
  CHECK(engine.Run("TTL k") == "7");
  CHECK(engine.Run("INCREX k PERSIST") == "[5, 1]");
  CHECK(engine.Run("TTL k") == "-1");
  CHECK(engine.Run("INCREX k EXAT 1") == "[6, 1]");
  CHECK(engine.Run("EXISTS k") == "0");
}

TEST_CASE("INCREX takes Valkey's NX and XX") {
  EngineHarness engine;
  CHECK(engine.Run("INCREX k XX") == "[0, 0]");
  CHECK(engine.Run("EXISTS k") == "0");
  CHECK(engine.Run("INCREX k NX BYINT 5") == "[5, 5]");
  CHECK(engine.Run("INCREX k NX BYINT 5") == "[5, 0]");
  CHECK(engine.Run("INCREX k XX BYINT 5") == "[10, 5]");
}

TEST_CASE("INCREX refuses options that contradict each other or make no sense") {
  EngineHarness engine;
  for (const char* options : {"FOO", "BYINT 1 BYFLOAT 1", "BYINT 1 BYINT 2", "EX 10 PX 10",
                              "EX 10 EX 20", "EX 10 PERSIST", "PERSIST ENX", "SATURATE SATURATE",
                              "LBOUND 1 LBOUND 2", "NX XX", "BYINT"}) {
    CAPTURE(options);
    CHECK(engine.Run("INCREX k " + std::string(options)) == "(error) ERR syntax error");
  }
  CHECK(engine.Run("INCREX k ENX").find("ENX flag requires an expiration") != std::string::npos);
  CHECK(engine.Run("INCREX k BYINT 1.5").find("Increment is not an integer") != std::string::npos);
  CHECK(engine.Run("INCREX k BYFLOAT x").find("Increment is not a valid") != std::string::npos);
  CHECK(engine.Run("INCREX k BYFLOAT inf").find("cannot be Infinity") != std::string::npos);
  CHECK(engine.Run("INCREX k UBOUND 1 LBOUND 2").find("LBOUND can't be") != std::string::npos);
  CHECK(engine.Run("INCREX k EX 0") == "(error) ERR invalid expire time in 'increx' command");
  CHECK(engine.Run("EXISTS k") == "0");
}

TEST_CASE("a log holds INCREX as the value that came of it") {
  EngineHarness engine;
  engine.TakeEffects();
  engine.Run("INCREX k BYINT 7");
  CHECK(engine.TakeEffects() == Lines{"SET k 7 | incrby k"});
  engine.Run("INCREX k BYFLOAT 0.5 EXAT 4000000000");
  CHECK(engine.TakeEffects() == Lines{"SET k 7.5 PXAT 4000000000000 | incrbyfloat k, expire k"});
  engine.Run("INCREX k BYFLOAT 1 UBOUND 8");
  CHECK(engine.TakeEffects().empty());
  engine.Run("INCREX k BYFLOAT 1 PERSIST");
  CHECK(engine.TakeEffects() == Lines{"SET k 8.5 | incrbyfloat k, persist k"});
  engine.Run("INCREX k BYFLOAT 1 PXAT 1");
  CHECK(engine.TakeEffects() == Lines{"DEL k | del k"});
}

TEST_CASE("an increment that is lost in rounding is not reported as applied") {
  EngineHarness engine;
  engine.Run("SET k 1e300");
  CHECK(engine.Ask("INCREX k BYFLOAT 5").elements[1].text == "0");
}

}  // namespace
}  // namespace torc

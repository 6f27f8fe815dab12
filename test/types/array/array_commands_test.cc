// The replies are those of Redis 8.8.

#include <doctest/doctest.h>

#include "support/engine_harness.h"

namespace torc {
namespace {

TEST_CASE("elements keep their indexes, with gaps between them") {
  EngineHarness engine;
  CHECK(engine.Run("ARSET a 2 x y") == "2");
  CHECK(engine.Run("ARMSET a 3 z 9000 far") == "1");
  CHECK(engine.Run("TYPE a") == "array");
  CHECK(engine.Run("ARLEN a") == "9001");
  CHECK(engine.Run("ARCOUNT a") == "3");
  CHECK(engine.Run("ARGET a 3") == R"("z")");
  CHECK(engine.Run("ARMGET a 0 2") == R"([(nil), "x"])");
  CHECK(engine.Run("ARGETRANGE a 4 1") == R"([(nil), "z", "x", (nil)])");
  CHECK(engine.Run("ARGETRANGE none 0 1") == "[(nil), (nil)]");
  CHECK(engine.Run("ARSCAN a 9999 0 LIMIT 2") == R"([[9000, "far"], [3, "z"]])");
  CHECK(engine.Run("ARDEL a 2 2 7") == "1");
  CHECK(engine.Run("ARDELRANGE a 9000 4 0 5") == "2");
  CHECK(engine.Run("EXISTS a") == "0");
}

TEST_CASE("a ring keeps its newest elements when its size changes") {
  EngineHarness engine;
  CHECK(engine.Run("ARRING r 4 a b c d e f") == "1");
  CHECK(engine.Run("ARLASTITEMS r 9") == R"(["c", "d", "e", "f"])");
  CHECK(engine.Run("ARRING r 6 g") == "4");
  CHECK(engine.Run("ARGETRANGE r 0 5") == R"(["c", "d", "e", "f", "g", (nil)])");
  CHECK(engine.Run("EXPIRE r 100") == "1");
  CHECK(engine.Run("ARRING r 3 h") == "0");
  CHECK(engine.Run("ARLASTITEMS r 3 REV") == R"(["h", "g", "f"])");
  CHECK(engine.Run("TTL r") == "100");
  CHECK(engine.Run("ARDEL r 2") == "1");
  CHECK(engine.Run("ARRING r 5 i") == "2");
  CHECK(engine.Run("ARSCAN r 0 9") == R"([[0, "f"], [1, "h"], [2, "i"]])");
  CHECK(engine.Run("ARSEEK r 7") == "1");
  CHECK(engine.Run("ARINSERT r j k") == "8");
  CHECK(engine.Run("ARNEXT r") == "9");
  CHECK(engine.Run("ARLASTITEMS r 3") == R"([(nil), "j", "k"])");
  CHECK(engine.Run("ARSEEK none 1") == "0");
}

TEST_CASE("what passes a limit changes nothing") {
  EngineHarness engine;
  CHECK(engine.Run("ARSET a 18446744073709551614 x y") == "(error) ERR array index overflow");
  CHECK(engine.Run("ARMSET a 0 x -1 y") == "(error) ERR invalid array index");
  CHECK(engine.Run("ARRING a 0 x") == "(error) ERR size must be positive");
  CHECK(engine.Run("EXISTS a") == "0");
  CHECK(engine.Run("ARSET a 18446744073709551614 x") == "1");
  CHECK(engine.Run("ARLEN a") == R"("18446744073709551615")");
  CHECK(engine.Run("ARSEEK a 18446744073709551614") == "1");
  CHECK(engine.Run("ARINSERT a x y") == "(error) ERR insert index overflow");
  CHECK(engine.Run("ARINSERT a z") == R"("18446744073709551614")");
  CHECK(engine.Run("ARNEXT a") == "(nil)");
  CHECK(engine.Run("ARGETRANGE a 0 1000000") ==
        "(error) ERR range exceeds maximum of 1000000 items");
  CHECK(engine.Run("SET s v") == "OK");
  CHECK(engine.Run("ARINSERT s v") ==
        "(error) WRONGTYPE Operation against a key holding the wrong kind of value");
}

TEST_CASE("AROP passes over what is no number") {
  EngineHarness engine;
  CHECK(engine.Run("ARSET a 0 6 text 3.5 -1e1") == "4");
  CHECK(engine.Run("AROP a 0 9 SUM") == R"("-0.5")");
  CHECK(engine.Run("AROP a 0 9 MIN") == R"("-10")");
  CHECK(engine.Run("AROP a 0 9 MAX") == R"("6")");
  CHECK(engine.Run("AROP a 0 9 AND") == "2");
  CHECK(engine.Run("AROP a 0 9 OR") == "-9");
  CHECK(engine.Run("AROP a 0 9 XOR") == "-13");
  CHECK(engine.Run("AROP a 0 9 USED") == "4");
  CHECK(engine.Run("AROP a 0 9 MATCH text") == "1");
  CHECK(engine.Run("AROP a 1 1 SUM") == "(nil)");
}

TEST_CASE("ARGREP combines its predicates") {
  EngineHarness engine;
  CHECK(engine.Run("ARSET a 0 Foo bar foobar 12") == "4");
  CHECK(engine.Run("ARGREP a - + EXACT bar RE ^[0-9]+$") == "[1, 3]");
  CHECK(engine.Run("ARGREP a - + MATCH foo GLOB *bar AND") == "[2]");
  CHECK(engine.Run("ARGREP a + - MATCH FOO NOCASE WITHVALUES") == R"([[2, "foobar"], [0, "Foo"]])");
  CHECK(engine.Run("ARGREP a 1 3 GLOB * LIMIT 1") == "[1]");
  CHECK(engine.Run("ARGREP a - + RE [") == "(error) ERR invalid regular expression: Missing ']'");
}

TEST_CASE("ARGREP has limits") {
  EngineHarness engine;
  std::string line = "ARGREP a - + RE " + std::string(2048, 'a');
  CHECK(engine.Run(line + "a") ==
        "(error) ERR regular expression is too long, maximum is 2048 bytes");
  for (int i = 1; i < 250; ++i) line += " EXACT a";
  CHECK(engine.Run(line) == "[]");
  CHECK(engine.Run(line + " EXACT a") == "(error) ERR too many predicates, maximum is 250");
}

TEST_CASE("ARINFO counts slices") {
  EngineHarness engine;
  engine.Run("ARSET a 4095 0 1 2 3 4 5 6 7 8 9 10 11");
  engine.Run("ARSET a 18446744073709551614 last");
  const std::string info = engine.Run("ARINFO a FULL");
  CHECK(info.find(R"("slices", 3,)") != std::string::npos);
  CHECK(info.find(R"("dense-slices", 1, "sparse-slices", 2,)") != std::string::npos);
  CHECK(engine.Run("ARINFO none") == "(error) ERR no such key");
}

}  // namespace
}  // namespace torc

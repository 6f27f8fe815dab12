// KEEPREF, DELREF and ACKED where XADD and XTRIM trim.
#include "types/stream/stream_references.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "support/engine_harness.h"

namespace torc {
namespace {

using Lines = std::vector<std::string>;

void AddUpTo(EngineHarness* engine, int count) {
  for (int i = 1; i <= count; ++i) engine->Run("XADD s " + std::to_string(i) + "-0 f v");
}

TEST_CASE("ACKED trims what all groups have read and acknowledged") {
  EngineHarness engine;
  AddUpTo(&engine, 5);
  engine.Run("XGROUP CREATE s g 0");
  engine.Run("XADD s MAXLEN = 1 ACKED 6-0 f v");
  CHECK(engine.Run("XLEN s") == "6");
  engine.Run("XREADGROUP GROUP g c COUNT 1 STREAMS s >");
  engine.Run("XACK s g 1-0");
  engine.Run("XADD s ACKED MAXLEN 1 7-0 f v");
  CHECK(engine.Run("XLEN s") == "6");
  engine.Run("XREADGROUP GROUP g c STREAMS s >");
  engine.Run("XACK s g 3-0 5-0 6-0 7-0");
  // Behind entries that stay, too, up to the length that was asked for.
  CHECK(engine.Run("XTRIM s MAXLEN 4 ACKED") == "2");
  CHECK(engine.Ask("XINFO STREAM s").elements[9].text == "5-0");  // greatest id deleted
  CHECK(engine.Run("XTRIM s MINID 7 ACKED") == "1");
  CHECK(engine.Run("XRANGE s - +") ==
        "[[\"2-0\", [\"f\", \"v\"]], [\"4-0\", [\"f\", \"v\"]], [\"7-0\", [\"f\", \"v\"]]]");
  CHECK(engine.Run("XTRIM s MAXLEN ~ 0 ACKED") == "1");
  engine.Run("XACK s g 2-0 4-0");
  CHECK(engine.Run("XTRIM s MAXLEN 0 ACKED") == "2");
}

TEST_CASE("DELREF takes what is pending along, KEEPREF leaves it") {
  EngineHarness engine;
  AddUpTo(&engine, 5);
  engine.Run("XGROUP CREATE s a 0");
  engine.Run("XGROUP CREATE s b 0");
  engine.Run("XREADGROUP GROUP a c STREAMS s >");
  engine.Run("XREADGROUP GROUP b c COUNT 3 STREAMS s >");
  CHECK(engine.Run("XTRIM s KEEPREF MAXLEN 4") == "1");
  CHECK(engine.Run("XPENDING s a").starts_with("[5, "));
  CHECK(engine.Run("XTRIM s MAXLEN 3 DELREF") == "1");
  CHECK(engine.Run("XPENDING s a").starts_with("[4, \"1-0\", "));
  CHECK(engine.Run("XPENDING s b").starts_with("[2, \"1-0\", "));
  engine.Run("XADD s DELREF MAXLEN 0 6-0 f v");
  CHECK(engine.Run("XPENDING s a").starts_with("[1, \"1-0\", "));
  CHECK(engine.Run("XPENDING s b").starts_with("[1, \"1-0\", "));
}

TEST_CASE("a log says what became of references in words that older servers know") {
  EngineHarness engine;
  AddUpTo(&engine, 4);
  engine.Run("XGROUP CREATE s g 0");
  engine.Run("XREADGROUP GROUP g c STREAMS s >");
  engine.Run("XACK s g 1-0 3-0");
  engine.TakeEffects();
  engine.Run("XTRIM s MAXLEN 2 ACKED");
  CHECK(engine.TakeEffects() == Lines{"XTRIM s MAXLEN = 3 | xtrim s", "XDEL s 3-0", "."});
  engine.Run("XADD s MAXLEN = 1 DELREF 5-0 f v");
  CHECK(engine.TakeEffects() ==
        Lines{"XADD s MAXLEN = 1 5-0 f v | xadd s, xtrim s", "XACK s g 2-0 4-0", "."});
  engine.Run("XADD s KEEPREF 6-0 f v");
  CHECK(engine.TakeEffects() == Lines{"XADD s 6-0 f v | xadd s"});
}

TEST_CASE("one way to treat references is enough") {
  EngineHarness engine;
  CHECK(engine.Run("XADD s KEEPREF ACKED * f v") ==
        "(error) ERR Invalid stream ID specified as stream command argument");
  CHECK(engine.Run("XTRIM s MAXLEN 1 DELREF DELREF") == "(error) ERR syntax error");
  CHECK(engine.Run("XTRIM s ACKED").find("(error) ") == 0);
}

TEST_CASE("for clients of Redis 8.2 a group has read at most what was added") {
  EngineHarness engine;
  engine.options().command.redis_version = "8.2.2";
  AddUpTo(&engine, 3);
  engine.Run("XGROUP CREATE s g 0 ENTRIESREAD 7");
  CHECK(engine.Run("XINFO GROUPS s").ends_with(R"("entries-read", 3, "lag", 3]])"));
  engine.Run("XGROUP SETID s g 1 ENTRIESREAD 7");
  CHECK(engine.Run("XINFO GROUPS s").ends_with(R"("entries-read", 3, "lag", 0]])"));
}

}  // namespace
}  // namespace torc

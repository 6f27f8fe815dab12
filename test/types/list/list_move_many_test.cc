// LMOVEM and BLMOVEM, by the examples of their documentation.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "support/engine_harness.h"

namespace torc {
namespace {

using Lines = std::vector<std::string>;

TEST_CASE("LMOVEM moves elements one by one, or in their order") {
  EngineHarness engine;
  const auto moved = [&engine](const std::string& ends_and_count) {
    engine.Run("DEL a b");
    engine.Run("RPUSH a 1 2 3 4");
    engine.Run("RPUSH b x");
    const std::string reply = engine.Run("LMOVEM a b " + ends_and_count);
    return reply + " " + engine.Run("LRANGE b 0 -1") + " " + engine.Run("LLEN a");
  };
  CHECK(moved("LEFT LEFT") == R"(["1"] ["1", "x"] 3)");
  CHECK(moved("LEFT LEFT COUNT 2 OBO") == R"(["2", "1"] ["2", "1", "x"] 2)");
  CHECK(moved("LEFT LEFT COUNT 2 BULK") == R"(["1", "2"] ["1", "2", "x"] 2)");
  CHECK(moved("LEFT RIGHT COUNT 2 OBO") == R"(["1", "2"] ["x", "1", "2"] 2)");
  CHECK(moved("RIGHT LEFT COUNT 2 OBO") == R"(["3", "4"] ["3", "4", "x"] 2)");
  CHECK(moved("RIGHT RIGHT COUNT 2 OBO") == R"(["4", "3"] ["x", "4", "3"] 2)");
  CHECK(moved("RIGHT RIGHT COUNT 9 BULK") == R"(["1", "2", "3", "4"] ["x", "1", "2", "3", "4"] 0)");
  CHECK(engine.Run("EXISTS a") == "0");
  CHECK(moved("LEFT LEFT EXACTLY 5 BULK") == R"((nil) ["x"] 4)");
  CHECK(moved("LEFT RIGHT EXACTLY 4 BULK") ==
        R"(["1", "2", "3", "4"] ["x", "1", "2", "3", "4"] 0)");
  CHECK(engine.Run("LMOVEM none b LEFT LEFT COUNT 2 OBO") == "(nil)");
  CHECK(engine.Run("LMOVEM none b LEFT LEFT EXACTLY 2 OBO") == "(nil)");
}

TEST_CASE("LMOVEM within one list turns elements round, or changes nothing") {
  EngineHarness engine;
  engine.Run("RPUSH a a b c");
  CHECK(engine.Run("LMOVEM a a LEFT LEFT EXACTLY 2 OBO") == R"(["b", "a"])");
  CHECK(engine.Run("LRANGE a 0 -1") == R"(["b", "a", "c"])");
  CHECK(engine.Run("LMOVEM a a LEFT LEFT COUNT 9 BULK") == R"(["b", "a", "c"])");
  CHECK(engine.Run("LRANGE a 0 -1") == R"(["b", "a", "c"])");
}

TEST_CASE("a log says LMOVEM in words that older servers know") {
  EngineHarness engine;
  engine.Run("RPUSH a 1 2 3");
  engine.TakeEffects();
  engine.Run("LMOVEM a b RIGHT LEFT COUNT 2 OBO");
  CHECK(engine.TakeEffects() == Lines{"RPOP a 2 | lpush b, rpop a", "LPUSH b 3 2", "."});
}

TEST_CASE("a list that moves onto itself keeps its TTL where that is replayed") {
  EngineHarness engine;
  engine.Run("RPUSH a 1 2 3");
  engine.Run("EXPIRE a 100");
  for (const std::string ends : {"LEFT LEFT", "LEFT RIGHT", "RIGHT LEFT", "RIGHT RIGHT"}) {
    engine.Run("LMOVEM a a " + ends + " COUNT 9 OBO");
    CHECK(engine.Run("TTL a") == "100");
    engine.CheckShadow();
  }
}

TEST_CASE("LMOVEM refuses what it does not understand") {
  EngineHarness engine;
  engine.Run("SET s x");
  engine.Run("RPUSH a 1");
  for (const char* wrong : {"UP LEFT", "LEFT LEFT COUNT 2", "LEFT LEFT 2 OBO",
                            "LEFT LEFT COUNT 2 OBO BULK", "LEFT LEFT OBO"}) {
    CAPTURE(wrong);
    CHECK(engine.Run(std::string("LMOVEM a b ") + wrong) == "(error) ERR syntax error");
  }
  CHECK(engine.Run("LMOVEM a b LEFT LEFT COUNT 0 OBO") ==
        "(error) ERR count should be greater than 0");
  CHECK(engine.Run("LMOVEM a s LEFT LEFT").find("(error) WRONGTYPE") == 0);
  CHECK(engine.Run("LMOVEM s a LEFT LEFT").find("(error) WRONGTYPE") == 0);
  CHECK(engine.Run("LLEN a") == "1");
}

TEST_CASE("BLMOVEM waits for elements, or for as many as it needs, and holds up nobody") {
  EngineHarness engine;
  TestClient& pair = engine.NewClient();
  TestClient& any = engine.NewClient();
  CHECK(pair.Run("BLMOVEM q pairs LEFT RIGHT 0 EXACTLY 2 BULK") == "(blocked)");
  CHECK(any.Run("BLMOVEM q others LEFT RIGHT 0 COUNT 5 OBO") == "(blocked)");
  engine.Run("RPUSH q 1");
  CHECK(pair.Received().empty());
  CHECK(any.Received() == "*1\r\n$1\r\n1\r\n");
  engine.Run("RPUSH q 2");
  CHECK(pair.Received().empty());
  engine.Run("RPUSH q 3");
  CHECK(pair.Received() == "*2\r\n$1\r\n2\r\n$1\r\n3\r\n");
  CHECK(engine.Run("BLMOVEM q pairs LEFT RIGHT x") ==
        "(error) ERR timeout is not a float or out of range");
  engine.Run("MULTI");
  engine.Run("BLMOVEM q pairs LEFT RIGHT 0 COUNT 2 OBO");
  CHECK(engine.Run("EXEC") == "[(nil)]");
  CHECK(engine.Run("LRANGE pairs 0 -1") == R"(["2", "3"])");
}

}  // namespace
}  // namespace torc

#include <doctest/doctest.h>

#include <string>

#include "support/engine_harness.h"

namespace torc {
namespace {

TEST_CASE("CL.THROTTLE allows a burst, then its rate, and its key ends when all is back") {
  EngineHarness engine;
  CHECK(engine.Run("CL.THROTTLE k 15 30 60") == "[0, 16, 15, -1, 2]");
  CHECK(engine.Run("CL.THROTTLE k 15 30 60 15") == "[0, 16, 0, -1, 32]");
  CHECK(engine.TakeEffects().size() == 2);
  CHECK(engine.Run("CL.THROTTLE k 15 30 60") == "[1, 16, 0, 2, 32]");
  CHECK(engine.Run("CL.THROTTLE k 15 30 60 17") == "[1, 16, 0, -1, 32]");
  engine.AdvanceMs(1999);
  CHECK(engine.Run("CL.THROTTLE k 15 30 60") == "[1, 16, 0, 1, 31]");
  engine.AdvanceMs(1);
  CHECK(engine.Run("CL.THROTTLE k 15 30 60 0") == "[0, 16, 1, -1, 30]");
  CHECK(engine.TakeEffects().empty());
  CHECK(engine.Run("CL.THROTTLE k 15 30 60") == "[0, 16, 0, -1, 32]");
  CHECK(engine.Run("PTTL k") == "32000");
  engine.AdvanceMs(32'001);
  CHECK(engine.Run("EXISTS k") == "0");
}

TEST_CASE("CL.THROTTLE lets through its rate over time, also one of several a millisecond") {
  EngineHarness engine;
  int allowed = 0;
  for (int ms = 0; ms < 100; ++ms, engine.AdvanceMs(1)) {
    for (int i = 0; i < 12; ++i)
      allowed += engine.Run("CL.THROTTLE k 9 3000 1").starts_with("[0") ? 1 : 0;
  }
  CHECK(allowed == 10 + 99 * 3);
}

TEST_CASE("CL.THROTTLE refuses rates that cannot be, and keys that hold something else") {
  EngineHarness engine;
  engine.Run("SET text abc");
  engine.Run("RPUSH list a");
  for (const std::string arguments :
       {"k -1 1 1", "k 1 0 1", "k 1 1 0", "k 1 1 1 -1", "k 1 1 1 1 1", "k 1 2000000000 1",
        "k 9223372036854775806 1 1", "k 1 1 9223372036854775807", "text 1 1 1", "list 1 1 1"}) {
    CAPTURE(arguments);
    CHECK(engine.Run("CL.THROTTLE " + arguments).starts_with("(error)"));
  }
  engine.Run("SET far 9223372036854775807");
  CHECK(engine.Run("CL.THROTTLE far 1 1 1").starts_with("[1, 2, 0, "));
  CHECK(engine.Run("CL.THROTTLE k 1 1 1 9223372036854775807") == "[1, 2, 2, -1, 0]");
}

}  // namespace
}  // namespace torc

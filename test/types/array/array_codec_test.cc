#include <doctest/doctest.h>

#include <string>

#include "persist/payload_footer.h"
#include "support/codec_support.h"
#include "types/array/array_type.h"

namespace torc {
namespace {

TEST_CASE("a payload of Redis 8.8 is read, with elements of all four forms") {
  EngineHarness engine;
  constexpr char kPayload[] =
      "\x1c\x05\x01\x04\x00\x03\x05\x73\x68\x6f\x72\x74\x01\x00\x0b\x6c\x6f\x6e\x67\x20\x65\x6e"
      "\x6f\x75\x67\x68\x02\x01\xfb\xff\xff\xff\xff\xff\xff\xff\x03\x02\x00\x00\x00\x00\x00\x00"
      "\xf0\x3f\x04\x02\x00\x00\x00\x00\x00\x00\xd0\x3f\x0e\x00\xad\x1c\x26\x9e\x2c\x5d\x45\x5e";
  const std::string payload(kPayload, sizeof(kPayload) - 1);
  CHECK(engine.RunArgs({"RESTORE", "a", "0", payload}) == "OK");
  CHECK(engine.Run("ARGETRANGE a 0 4") == R"(["short", "long enough", "-5", "1.0", "0.25"])");
  CHECK(engine.Run("ARNEXT a") == "5");
  CHECK(PayloadVersion(engine.Ask("DUMP a").text) == kRdbVersionOfArrays);
  CheckDamaged(kArrayType, payload.substr(1, payload.size() - 1 - kPayloadFooterBytes),
               {RdbType::kArray}, [](const Entry& entry) { ArrayOf(entry).CheckInvariants(); });
}

TEST_CASE("a large array is saved whole, and in slices while it changes") {
  EngineHarness engine;
  for (size_t i = 0; i < 3000; ++i) {
    engine.RunArgs({"ARSET", "a", std::to_string(i * i), std::string(i % 200, 'v')});
  }
  engine.Run("ARSEEK a 18446744073709551615");
  CheckRoundTrip(kArrayType, engine, "a");
  CheckCloned(kArrayType, engine, "a", [&](int step) {
    engine.RunArgs({"ARDELRANGE", "a", "0", std::to_string(step * 1000)});
    engine.RunArgs({"ARSET", "a", std::to_string(step * 50'000), "another value"});
  });
}

}  // namespace
}  // namespace torc

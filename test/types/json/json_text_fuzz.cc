// Any bytes as JSON text. What is accepted is written as text that reads as the same value.

#include <string>

#include "types/json/json_parser.h"
#include "types/json/json_text.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc;  // NOLINT(google-build-using-namespace)
  SteadyPace steady;
  const ParsedJson parsed = ParseJson({reinterpret_cast<const char*>(data), size_bytes}, steady,
                                      static_cast<JsonFloats>(size_bytes % 5));
  if (!parsed.value) return 0;
  std::string text;
  AppendJsonText(parsed.value.view(), &text);
  const ParsedJson again = ParseJson(text);
  TORC_CHECK(again.value && again.depth == parsed.depth, "what was written can be read");
  TORC_CHECK(JsonEquals(again.value.view(), parsed.value.view(), JsonNumbers::kByKindAndValue),
             "and is the same then");
  return 0;
}

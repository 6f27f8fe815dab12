// Any bytes as a path. Locations lead to their matches, and the quick reader of plain paths agrees
// with the parser.

#include <string>

#include "types/json/json_access.h"
#include "types/json/json_parser.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc;  // NOLINT(google-build-using-namespace)
  const std::string_view text(reinterpret_cast<const char*>(data), size_bytes);
  const StatusOr<JsonPath> path = JsonPath::Parse(text);
  JsonPlainPath plain;
  const bool is_plain = plain.Read(text);
  TORC_CHECK(!is_plain || (path.ok() && path->is_legacy() == plain.is_legacy()), "it is a path");
  if (!path.ok()) return 0;
  const JsonValue document =
      ParseJson(R"({"a":[1,-2.5,"a.",[null,true],{"a":{"b":9223372036854775807}}],"b":"é","":{}})")
          .value;
  SteadyPace steady;
  JsonMatches matches;
  matches.wants_locations = true;
  if (!JsonWalk(document.view(), 100'000, &steady).Run(path->expression(), &matches)) return 0;
  for (size_t i = 0; i < matches.values.size(); ++i) {
    std::string printed;
    AppendJsonText(matches.values[i], &printed);
    TORC_CHECK(path->is_projection() || document.view().At(matches.location(i)).item().data() ==
                                            matches.values[i].item().data(),
               "a location leads to its match");
  }
  if (!is_plain) return 0;
  JsonMatches quick;
  quick.wants_locations = true;
  FollowJsonSteps(plain.steps(), document.view(), &quick);
  TORC_CHECK(
      quick.ends == matches.ends && (quick.ends.empty() || quick.positions == matches.positions),
      "both find the same");
  return 0;
}

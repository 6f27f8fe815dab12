// Any bytes as a regular expression, which is then searched for in its own text.

#include <utility>

#include "base/check.h"
#include "types/array/regex.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc;
  const std::string_view pattern(reinterpret_cast<const char*>(data), size_bytes);
  RegexProgram program = CompileRegex(pattern, GlobCase::kSensitive);
  if (!program.error.empty()) return 0;
  Regex regex(std::move(program));
  SteadyPace pace;
  const bool found = regex.IsFoundIn(pattern, pace);
  TORC_CHECK(regex.IsFoundIn(pattern, pace) == found, "a search leaves nothing behind");
  return 0;
}

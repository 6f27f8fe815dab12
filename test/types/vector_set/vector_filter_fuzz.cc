// Any bytes as a filter, and after a line break as the attributes that it is applied to.

#include "types/vector_set/vector_filter.h"

#include "base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc;  // NOLINT(google-build-using-namespace)
  const std::string_view text(reinterpret_cast<const char*>(data), size_bytes);
  const size_t end = text.find('\n');
  StatusOr<VectorFilter> filter = VectorFilter::Parse(text.substr(0, end));
  if (!filter.ok()) return 0;
  SteadyPace pace;
  const std::string_view attributes = text.substr(end + 1);
  const bool passes = filter.value().Passes(attributes, pace);
  (void)filter.value().Passes(R"({"n":5,"s":"abc","a":[1,"x",null,[2]],"o":{}})", pace);
  TORC_CHECK(filter.value().Passes(attributes, pace) == passes, "a filter keeps no state");
  return 0;
}

// Arbitrary bytes as a pulse: either refused, or the same again after another trip.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/check.h"
#include "cluster/raft/pulse.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc::cluster;
  const auto pulse = DecodePulse({reinterpret_cast<const char*>(data), size_bytes});
  if (!pulse.has_value()) return 0;
  std::string again;
  EncodePulse(*pulse, &again);
  TORC_CHECK(DecodePulse(again) == pulse, "what was encoded is read as it was");
  return 0;
}

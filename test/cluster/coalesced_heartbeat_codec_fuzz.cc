// Arbitrary bytes as a coalesced heartbeat: either refused, or the same again after another trip.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/check.h"
#include "cluster/raft/coalesced_heartbeat.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc::cluster;
  const auto coalesced_heartbeat =
      DecodeCoalescedHeartbeat({reinterpret_cast<const char*>(data), size_bytes});
  if (!coalesced_heartbeat.has_value()) return 0;
  std::string again;
  EncodeCoalescedHeartbeat(*coalesced_heartbeat, &again);
  TORC_CHECK(DecodeCoalescedHeartbeat(again) == coalesced_heartbeat,
             "what was encoded is read as it was");
  return 0;
}

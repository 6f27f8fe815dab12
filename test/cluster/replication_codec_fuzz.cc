// Arbitrary bytes as a batch: either refused, or the same again after another trip.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "cluster/wire/replication_codec.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc::cluster;
  using namespace torc;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size_bytes);
  const std::optional<MessageBatch> batch = DecodeBatch(NodeId(1), NodeId(2), bytes);
  if (!batch.has_value()) return 0;
  std::string again;
  EncodeBatch(*batch, &again);
  const std::optional<MessageBatch> twin = DecodeBatch(NodeId(1), NodeId(2), again);
  TORC_CHECK(twin.has_value(), "what was encoded can be decoded");
  TORC_CHECK(twin->messages == batch->messages, "and is the same");
  return 0;
}

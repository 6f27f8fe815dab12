// Arbitrary bytes as a batch between shards: each message that is read is the same after another trip.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "cluster/wire/shard_batch_codec.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  using namespace torc::cluster;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size_bytes);
  ShardBatchReader reader(NodeId(1), NodeId(2), bytes);
  for (RaftMessage message; reader.Next(&message);) {
    torc::Buffer again;
    AppendToShardBatch(message, &again);
    RaftMessage twin;
    TORC_CHECK(ShardBatchReader(NodeId(1), NodeId(2), again.view()).Next(&twin),
               "what was encoded can be decoded");
    TORC_CHECK(twin == message, "and is the same");
  }
  return 0;
}

#pragma once

// The hash seed that all nodes of a cluster have, so that they keep keys and elements in one order
// and a cursor is good on every copy. Nobody sends or stores it, and nodes of any age arrive at it.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/digest.h"
#include "node/shard_link.h"

namespace torc::cluster {

// Tells it to a shard. `secret`: cluster-secret, without which clients cannot compute the seed.
inline ToShard SeedMessage(uint64_t cluster_id, std::string_view secret) {
  std::string text = "torc hash seed";
  ByteWriter writer(&text);
  writer.U64(cluster_id);
  writer.Blob(secret);
  return {.kind = ToShard::Kind::kSeed,
          .number = LoadLe<uint64_t>(reinterpret_cast<const char*>(Sha256(text).data()))};
}

}  // namespace torc::cluster

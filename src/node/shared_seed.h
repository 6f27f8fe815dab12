#pragma once

// The hash seed that all nodes of a cluster share, so that they keep keys and elements in the same
// order and a cursor is valid on every copy. It is never sent or stored: each node derives it,
// whenever it joined.

#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/digest.h"
#include "node/shard_link.h"

namespace torc::cluster {

// Returns the message that gives a shard the seed. `secret` is cluster-secret, without which
// clients cannot compute the seed.
inline ToShard SeedMessage(uint64_t cluster_id, std::string_view secret) {
  std::string text = "torc hash seed";
  ByteWriter writer(&text);
  writer.U64(cluster_id);
  writer.Blob(secret);
  return {.kind = ToShard::Kind::kSeed,
          .number = LoadLe<uint64_t>(reinterpret_cast<const char*>(Sha256(text).data()))};
}

}  // namespace torc::cluster

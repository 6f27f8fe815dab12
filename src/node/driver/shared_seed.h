#pragma once

// SharedSeed: the hash seed that all nodes of a cluster share, so that they keep keys and elements in
// the same order and a cursor is valid on every copy.
//
// It is derived from the cluster's id and cluster-secret, without which clients cannot compute it.
// The secret may change and the seed must not, so a cluster with a secret records the seed in its
// topology. Each node copies that to a file, because it loads its keys before it knows the topology.

#include <cstdint>
#include <optional>
#include <string>

#include "node/driver/driver_context.h"

namespace torc::cluster {

class SharedSeed {
 public:
  explicit SharedSeed(DriverContext* context)
      : context_(context), secret_(context->options->secret) {}

  // Returns the message for the shards, if the node's folder belongs to a cluster.
  std::optional<ToShard> Restore();
  // Otherwise this tells the shards, once the node has found its cluster.
  void TellOnce();
  // Brings the seed into the topology, and from there into the file.
  void Look(GossipNow now);

 private:
  uint64_t Derive(uint64_t cluster_id) const;
  std::optional<uint64_t> Recorded() const;
  void Save(uint64_t seed);

  DriverContext* context_;
  const std::string secret_;      // as the process started with it
  std::optional<uint64_t> seed_;  // the shards'
  bool is_saved_ = false;
  MonoUs propose_at_{INT64_MIN};
};

}  // namespace torc::cluster

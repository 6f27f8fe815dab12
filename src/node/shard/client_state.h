#pragma once

// What a shard of a node keeps about a client (ClusterSession), wherever its commands run.

#include <memory>
#include <optional>

#include "command/session/session.h"
#include "node/shard/shard_state.h"

namespace torc::cluster {

// It is made at its first use.
inline ClusterSession& ClusterPartOf(Session& session, const ShardGroupsParts& parts) {
  if (session.cluster == nullptr) [[unlikely]] {
    session.cluster = std::make_unique<ClusterSession>(
        static_cast<size_t>(parts.options->keyspace.partition_count), parts.now().value());
  }
  return *session.cluster;
}

// Records a write for WAIT and WAITAOF. Without `partition` it counts for all partitions.
inline void NoteWrite(Session& session, std::optional<PartitionId> partition, WriteCopies copies,
                      const ShardGroupsParts& parts) {
  if (session.visiting) return;
  for (ClusterSession::Writes& writes : ClusterPartOf(session, parts).writes) {
    if (partition.has_value()) {
      writes.partitions[partition->value()] = true;
    } else {
      writes.partitions.assign(writes.partitions.size(), true);
    }
    if (copies == WriteCopies::kOne && !writes.unconfirmed_since_us.has_value()) {
      writes.unconfirmed_since_us = parts.now().value();
    }
  }
}

}  // namespace torc::cluster

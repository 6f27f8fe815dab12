#pragma once

// ShardRoles: taking and losing the lead of a partition. Those that this node leads are in the shard's own
// keyspace, where clients, expiry, eviction, SCAN and FLUSHALL find them. A change of role moves a partition
// between there and the copies.

#include <optional>

#include "node/groups/call_router.h"
#include "node/groups/shard_calls.h"
#include "node/memory/shared_eviction.h"

namespace torc::cluster {

class ShardRoles {
 public:
  // All must outlive it.
  ShardRoles(ShardState* state, ShardCalls* calls, CallRouter* router,
             SharedEviction* shared_eviction)
      : state_(state), calls_(calls), router_(router), shared_eviction_(shared_eviction) {}

  void Lead(PartitionId partition, Term term);
  // Holds requests back for a hand-over, and answers with `number` once the leases are back.
  void Pause(PartitionId partition, uint64_t number);
  void Resume(PartitionId partition);
  void Follow(PartitionId partition);
  // Takes the partition out of the keyspace that clients see.
  PartitionData StopServing(PartitionId partition);
  void TakeMap(ClusterMap map);
  // A flush that another node asks for, of one database or all. With all shards borrowed.
  void FlushForOther(PartitionId partition, Term term, UnitNumber number,
                     std::optional<DbIndex> db);

 private:
  // Notifies the clients that block on, watch or track keys of the partition, or subscribe to its
  // shard channels: this node will have no more events for them. Runs with all shards borrowed.
  enum class Loss : bool { kDeposed, kHandedOver };
  void EndListening(PartitionId partition, Loss loss);

  ShardState* state_;
  ShardCalls* calls_;
  CallRouter* router_;
  SharedEviction* shared_eviction_;
};

}  // namespace torc::cluster

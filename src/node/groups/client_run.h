#pragma once

// ClientRun: the commands of one client in one turn, and all that their replies wait for: groups, changes
// of metadata, and writes of available keys.

#include <cstdint>
#include <utility>
#include <vector>

#include "node/shard/load_meter.h"
#include "node/shard/shard_metadata.h"

namespace torc::cluster {

class ClientRun {
 public:
  // All must outlive it.
  ClientRun(ShardState* state, ShardMetadata* metadata, LoadMeter* load)
      : state_(state), metadata_(metadata), load_(load) {}

  // Returns the ticket, for ReplyQueue::HoldNew, that the replies of the commands since the last
  // call wait for; 0 if none. `is_told`: the client also gets pushed messages, which may reveal any
  // change so far.
  uint64_t End(bool is_told);
  // Ends a run that has no replies yet.
  void Drop();
  // Call it before borrowed shards are given back.
  void EndBorrow();

  // Saves the state of a command that yields, and restores it on destruction. The replies of the commands
  // that run meanwhile must not wait for that command. So the caller next calls either End, for what the
  // command's client ran before it, or Drop.
  class PutAside {
   public:
    explicit PutAside(ClientRun* run);  // null: not in cluster mode
    ~PutAside();
    PutAside(const PutAside&) = delete;
    PutAside& operator=(const PutAside&) = delete;

   private:
    ShardState* state_;
    std::vector<std::pair<Keyspace*, UndoLog>> images_;
    std::vector<PartitionId> touched_;
    WriteCopies wanted_ = WriteCopies::kMost;
    std::vector<AvailableWaits::Awaited> awaited_;
  };

 private:
  ShardState* state_;
  ShardMetadata* metadata_;
  LoadMeter* load_;
};

}  // namespace torc::cluster

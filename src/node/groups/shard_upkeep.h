#pragma once

// ShardUpkeep: a shard's background work between commands: eviction for other nodes, snapshots, comparing
// copies, and figures for the consensus thread. The first shard also writes the checkpoint for all.

#include <span>
#include <string>

#include "engine/background_work.h"
#include "node/groups/message_queue.h"
#include "node/groups/unit_proposer.h"
#include "node/integrity/copy_comparer.h"
#include "node/integrity/store_watch.h"
#include "node/memory/capacity_watch.h"
#include "node/memory/shared_eviction.h"
#include "node/shard/copy_applier.h"
#include "node/shard/load_meter.h"
#include "node/shard/shard_metadata.h"
#include "node/transfer/move_slices.h"

namespace torc::cluster {

class ShardUpkeep final : public BackgroundWork {
 public:
  // All must outlive it.
  struct Parts {
    LoadMeter* load;
    LocalReads* reads;
    ShardMetadata* metadata;
    CopyApplier* applier;
    UnitProposer* proposer;
    SharedEviction* shared_eviction;
    MessageQueue* messages;
  };
  ShardUpkeep(ShardState* state, Parts parts);
  ~ShardUpkeep() override { state_->shard().RemoveBackground(this); }
  ShardUpkeep(const ShardUpkeep&) = delete;
  ShardUpkeep& operator=(const ShardUpkeep&) = delete;

  // Does a slice. Returns true if more is ready to do.
  bool Work();
  // Whether a snapshot for another node can go on at once.
  bool may_save() const {
    return state_->saver.busy() && !move_slices_.is_spread() &&
           !state_->keyspace().locks().locks_keys();
  }
  MonoUs due() const { return comparer_.due(); }

  // --- Of the first shard
  // As ShardCheckpoint::Begin. The result is reported with `number`.
  bool BeginCheckpoint(std::span<Keyspace* const> all, const std::string& path, UnitNumber number) {
    checkpoint_number_ = number;
    return checkpoint_.Begin(all, path);
  }
  bool Step() override;
  bool HasStep() const override { return checkpoint_.under_way(); }
  void EveryTick() override;
  bool WaitsForTime() const override { return false; }

 private:
  void ReleaseSpareRoom();
  // Does a slice of the scan that a change of the available-key policy needs. True if there is more.
  bool Survey();

  ShardState* state_;
  Parts parts_;
  CopyComparer comparer_{state_, parts_.reads,
                         std::bind_front(&UnitProposer::ProposeWithoutChange, parts_.proposer)};
  StoreWatch store_watch_{state_};
  MoveSlices move_slices_;
  MonoUs release_room_at_{INT64_MIN};
  MonoUs warm_at_{INT64_MIN};
  ShardCheckpoint checkpoint_;
  UnitNumber checkpoint_number_ = 0;
  CapacityWatch capacity_;
  MonoUs capacity_at_{INT64_MIN};
};

}  // namespace torc::cluster

#pragma once

// ShardState: the state shared by ShardGroups and its parts: the shard's groups, its copies, and
// what waits for them. Used by the shard's thread, or by one that has borrowed the shard
// (loop/THREADS.md).

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "command/cluster/cluster_interface.h"
#include "command/session/commit_waits.h"
#include "engine/shard.h"
#include "node/link_proof.h"
#include "node/shard/call_slot.h"
#include "node/shard/copy_reads.h"
#include "node/shard/group_tail.h"
#include "node/shard/led_partitions.h"
#include "node/shard/lock_table.h"
#include "node/shard/metadata_hold.h"
#include "node/shard/paused_partitions.h"
#include "node/shard/shard_available.h"
#include "node/shard/shard_checkpoint.h"
#include "node/shard/touched_partitions.h"
#include "node/shared/shard_link.h"
#include "node/shared/shared_node_state.h"
#include "node/shared/write_window.h"
#include "node/transfer/partition_saver.h"
#include "node/wire/unit_codec.h"
#include "store/tier/cold_store.h"
#include "store/undo_log.h"

namespace torc::cluster {

class AvailableNode;

struct ShardGroupsParts {
  Shard* shard = nullptr;
  EngineOptions* options = nullptr;
  const CommandRegistry* commands = nullptr;
  const TypeTable* types = nullptr;
  ConfigRegistry* config = nullptr;
  const LiveOptions* live = &kUsualLiveOptions;
  const WriteCopies* write_copies = &kUsualWriteCopies;  // as configured
  const bool* counts_slots = nullptr;                    // likewise; null: never
  bool forwards = false;                                 // cluster-forward
  bool crosses_slots = false;                            // cluster-cross-slot
  uint16_t standalone_port = 0;
  Clock* clock = nullptr;
  ShardPort* port = nullptr;
  SharedNodeState* shared_state = nullptr;
  const LinkProof* link_proof = nullptr;
  AvailableNode* available = nullptr;
  std::function<MonoUs()> now = {};      // the clock of the leases
  std::function<int64_t()> cpu_us = {};  // the thread's CPU time; null: as the kernel has it
  Snapshots* snapshots = nullptr;
  Disk* disk = nullptr;
  WorkQueue* queue = nullptr;
  OpenColdArchive open_archive = {};
  // Runs the function soon, with all other shards borrowed; at once if there is only one shard.
  std::function<void(std::function<void()>)> run_alone = {};
};

// A partition's group, as its shard sees it.
struct LocalGroup {
  std::atomic<bool> leading = false;  // other shards read it
  bool served = true;                 // has a leader, according to the last cluster map
  bool listed = false;                // in ShardState::unsettled
  int first_slot = 0;                 // stands for any slot of the partition
  Term term;
  UnitNumber proposed = 0;  // the last unit
  UnitNumber committed = 0;
  LogIndex committed_index;  // of that unit, if it is of this term; else 0
  GroupTail tail;
  UnitAssembly units;
  std::string handed_interests;  // from the last unit, if any (txn/key_interests.h)

  // The keys are no longer as the last unit left them.
  void ForgetHandedInterests() {
    if (!handed_interests.empty()) std::string().swap(handed_interests);
  }
};

// What routing has found out about the command that runs, and what it has changed.
struct RunningCommand {
  int slot = kNoSlot;                             // also covers the calls of its script
  WriteCopies write_copies = WriteCopies::kMost;  // as its client has asked
  PartitionId last_changed;
  std::optional<PartitionId> flushed_alone;  // a flush is limited to this partition
};

struct ShardState {
  explicit ShardState(ShardGroupsParts given);

  // The shard that owns the partition. Use its state only if it is this shard or is borrowed.
  ShardState& Of(PartitionId partition) const { return *owners[partition.value()]; }
  LocalGroup& GroupOf(PartitionId partition) const {
    return Of(partition).groups[partition.value()];
  }
  bool Holds(PartitionId partition) const;
  // Calls `visit` for this shard and for each borrowed one.
  template <typename Visit>
  void ForEachHeld(const Visit& visit) {
    visit(*this);
    for (const Keyspace* keyspace : parts.shard->services().borrowed_keyspaces) {
      visit(*shards[keyspace->shard_index()]);
    }
  }
  Keyspace& copies() const { return copy_shard->keyspace(); }  // partitions that others lead
  PartitionId PartitionOfSlot(int of_slot) const;
  // The index of the partition's leader in the cluster map's nodes; kNobody if unknown.
  uint16_t PrimaryOf(PartitionId partition) const;
  bool PrimaryElsewhere(PartitionId partition) const;
  // How long a command waits for its partition to get a leader, and whether that has passed already.
  int64_t failover_wait_us() const { return parts.live->failover_wait_ms * 1000; }
  bool IsDown(PartitionId partition) const {
    return parts.shared_state->is_down[partition.value()] && !GroupOf(partition).leading;
  }
  int64_t NowS() const { return parts.clock->WallMs() / 1000; }

  // After a read of these partitions, which held shards lead: touches those that its reply has to wait
  // for. As a rule they are few.
  void TouchAfterRead(const PartitionSet& partitions);
  // Leaves in `unsettled` only the partitions that do have units that are not committed.
  void ForgetSettled();
  // Makes a reply wait for the group's last unit, which is not committed yet.
  void AwaitGroup(PartitionId partition, WriteCopies awaited, GroupWait wait);
  // Ends a wait of any shard's client: it is satisfied (Met), or can never be (Failed).
  void Met(GroupWait wait);
  void Failed(GroupWait wait);
  // Puts `outgoing` into the mailbox, for the next turn of the replicas.
  void HandOver();

  ShardGroupsParts parts;
  std::vector<ShardState*> shards{this};  // all shards of the process, by index
  std::unique_ptr<Shard> copy_shard;
  std::vector<LocalGroup> groups;  // by partition
  std::vector<ShardState*> owners =
      std::vector(groups.size(), this);  // likewise; changes with all shards borrowed
  LedPartitions led{groups.size()};
  std::vector<ToConsensus> outgoing;
  bool has_handed_over = false;  // since that turn
  UnitNumber last_number = 0;
  PartitionSaver saver{&parts.shard->keyspace(), &copies(), &outgoing};
  WriteWindow window{&parts.shared_state->window};
  CopyReads copy_reads{groups.size(), parts.forwards, &outgoing};
  CommitWaits waits;
  bool release = false;  // this turn has met or failed a ticket
  UndoLog undo;
  TouchedPartitions touched{groups.size()};  // since the last EndRun
  std::vector<PartitionId> unsettled;        // may have units that are not committed
  PausedPartitions paused{groups.size()};
  LockTable locks{groups.size(), &parts.shard->keyspace().locks()};
  ClusterMap cluster_map;
  // Counts the cluster maps that had slots. Other shards read it.
  std::atomic<uint64_t> cluster_map_count = 0;
  // Counts changes in who leads what. Across one, two commands for a key may take different ways.
  uint64_t role_changes = 0;
  ShardAvailable available{this, &cluster_map};
  MetadataHold metadata_hold{&outgoing};
  RunningCommand running;
};

}  // namespace torc::cluster

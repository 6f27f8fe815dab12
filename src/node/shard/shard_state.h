#pragma once

// ShardState: what all parts of a shard's cluster side build on: its surroundings, the owners of the state
// that several parts need, and the way to those of the other shards. Used by the shard's thread, or by one
// that has borrowed the shard (loop/THREADS.md).

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "command/cluster/cluster_interface.h"
#include "command/dispatch/routing.h"
#include "engine/shard.h"
#include "node/link_proof.h"
#include "node/shard/call_slot.h"
#include "node/shard/copy_reads.h"
#include "node/shard/local_groups.h"
#include "node/shard/lock_table.h"
#include "node/shard/metadata_hold.h"
#include "node/shard/reply_waits.h"
#include "node/shard/shard_available.h"
#include "node/shard/shard_checkpoint.h"
#include "node/shared/replica_post.h"
#include "node/shared/shard_link.h"
#include "node/shared/shared_node_state.h"
#include "node/transfer/partition_saver.h"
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
  LinkProof* link_proof = nullptr;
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

class ShardState {
 public:
  explicit ShardState(ShardGroupsParts given);
  ~ShardState();
  ShardState(const ShardState&) = delete;
  ShardState& operator=(const ShardState&) = delete;

  // --- This shard
  Shard& shard() const { return *parts.shard; }
  size_t index() const { return shard().index(); }
  Services& services() const { return shard().services(); }
  Keyspace& keyspace() const { return shard().keyspace(); }    // partitions that this node leads
  Keyspace& copies() const { return copy_shard->keyspace(); }  // those that others lead
  SharedNodeState& shared() const { return *parts.shared_state; }
  const ClusterMap& map() const { return groups.map(); }
  MonoUs now() const { return parts.now(); }
  // Whether what has been read from clients so far may be answered from leases (LeaseTrust).
  bool TrustsLeases() const {
    if (!trusts_leases_.has_value()) JudgeLeases();
    return *trusts_leases_ && parts.options->reads_by_lease;
  }
  // Call it when the shard has read its sockets.
  void ForgetTrust() { trusts_leases_.reset(); }
  int64_t NowS() const { return parts.clock->WallMs() / 1000; }
  PartitionId PartitionOfSlot(int slot) const;
  SlotGrouping by_partition() const { return {static_cast<int>(groups.size())}; }
  // Which keys one leader runs together for this session. What comes from another node or shard was
  // judged there, but for the transaction of a client that watches keys here.
  SlotGrouping GroupingFor(const Session& session) const {
    const bool is_judged =
        session.visiting || (session.forward_round != 0 && session.watches.empty());
    return is_judged || (session.standalone && map().Has(kFeaturePartitionCalls)) ? by_partition()
                                                                                  : SlotGrouping();
  }
  // How long a command waits for its partition to get a leader, and whether that has passed already.
  int64_t failover_wait_us() const { return parts.live->failover_wait_ms * 1000; }
  bool IsDown(PartitionId partition) const {
    return shared().is_down[partition.value()] && !GroupOf(partition).leading;
  }
  // Gives the other threads the present settings. Needs all shards borrowed.
  void ShareSettings();

  // --- All shards of the process
  // Sets the shards, by index. Call it before any shard's first turn.
  void Join(std::vector<ShardState*> shards);
  const std::vector<ShardState*>& shards() const { return shards_; }
  // The shard that owns the partition. Use its state only if it is this shard or is borrowed.
  ShardState& Of(PartitionId partition) const { return *owners_[partition.value()]; }
  LocalGroup& GroupOf(PartitionId partition) const { return Of(partition).groups[partition]; }
  // Whether the partition's shard is this one, or is borrowed by it.
  bool Holds(PartitionId partition) const {
    return &Of(partition) == this || Borrows(Of(partition));
  }
  // Calls `visit` for this shard and for each borrowed one.
  template <typename Visit>
  void ForEachHeld(const Visit& visit) {
    visit(*this);
    for (const Keyspace* borrowed : services().borrowed_keyspaces)
      visit(*shards_[borrowed->shard_index()]);
  }
  // Runs `work` at once if the index is this shard's, else soon in a turn of the other.
  template <typename Work>
  void RunAt(size_t shard_index, Work work) const {
    shard_index == index() ? work() : services().router->Notify(shard_index, std::move(work));
  }
  // Makes this shard the partition's owner. With all shards borrowed.
  void Own(PartitionId partition);

  const ShardGroupsParts parts;
  // The engine shard that holds the copies. It has no clients, and never expires anything.
  const std::unique_ptr<Shard> copy_shard;
  ReplicaPost post{parts.port, parts.shared_state};
  LocalGroups groups;
  ReplyWaits replies{this, groups.size()};
  EndedWaits ended_waits;
  PartitionSaver saver{&keyspace(), &copies(), &post};
  CopyReads copy_reads{groups.size(), parts.forwards, &post, &ended_waits};
  LockTable locks{groups.size(), &keyspace().locks()};
  ShardAvailable available{this, &map()};
  MetadataHold metadata_hold{&post};

 private:
  void JudgeLeases() const;
  bool Borrows(const ShardState& other) const;

  std::vector<ShardState*> shards_{this};
  std::vector<ShardState*> owners_ = std::vector(groups.size(), this);  // by partition
  mutable std::optional<bool> trusts_leases_;
};

}  // namespace torc::cluster

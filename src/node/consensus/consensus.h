#pragma once

// Consensus: the driver that makes this process a node of a cluster. It runs the node's own machine
// (gossip, topology, leases, elections, moves, operators' requests) on the consensus thread, and owns the
// bus and the write-ahead log. Each shard replicates its own writes, with its ShardConsensus. Clocks,
// sockets and threads are the host's (driver_host.h).
//
// A turn: the host brings frames and time; the node answers with writes, frames and steps for stores;
// writes are done first, then frames leave. During it all shards' replicas are held (node/replicas/),
// unless it only carries messages of transactions, pub/sub or available keys.

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/admin/advice.h"
#include "node/admin/health_text.h"
#include "node/driver/available_driver.h"
#include "node/driver/call_post.h"
#include "node/driver/clock_keeper.h"
#include "node/driver/cluster_gate.h"
#include "node/driver/copy_checks.h"
#include "node/driver/copy_watch.h"
#include "node/driver/driver_context.h"
#include "node/driver/load_driver.h"
#include "node/driver/log_compactor.h"
#include "node/driver/log_restorer.h"
#include "node/driver/lost_and_found.h"
#include "node/driver/metadata_sync.h"
#include "node/driver/node_addresses.h"
#include "node/driver/partition_mover.h"
#include "node/driver/remote_flushes.h"
#include "node/driver/shared_seed.h"
#include "node/replicas/shard_drivers.h"

namespace torc::cluster {

class Consensus final : private BusHandler {
 public:
  explicit Consensus(ConsensusParts parts);
  // The shards have stopped.
  ~Consensus() { context_.holds_shards = true; }
  Consensus(const Consensus&) = delete;
  Consensus& operator=(const Consensus&) = delete;

  // First: reads what the disk has, and gives the partitions' data to `restore`. The message of an
  // error is for the operator.
  Status Recover(const LogRestorer::LoadBase& load, const LogRestorer::Restore& restore);
  // Then: opens the transport. `follow` gets the users and functions that the node begins with.
  Status Start(const std::function<void(const SharedChange&)>& follow);
  // Call it after Start, and whenever the host has delivered events. Returns when the next turn is
  // due.
  MonoUs Turn();
  // Transfers this node's leaderships to others while it keeps serving. `left` is called within a
  // turn when that is done, or has timed out. Thread-safe; call it once.
  void Leave(std::function<void()> left);
  // After the last turn: the log gets the mark of a clean end.
  void Stop();
  // Between turns: keeps the shards from their replicas until the next turn has ended.
  void HoldShards() { drivers_.HoldAll(); }
  // Valid after Start; only between turns.
  const Node& node() const { return *context_.node; }
  // Of the snapshots that are arriving here.
  uint64_t snapshot_bytes() const {
    return mover_ == nullptr ? 0 : mover_->receiver().arrived_bytes();
  }

 private:
  // --- BusHandler
  void OnFrame(NodeId from, const NodeAddress& source, FrameKind kind,
               std::string_view payload) override;
  void OnPeerReset(NodeId peer) override;
  void OnSelf(const NodeAddress& address) override;
  void OnForeign(const NodeAddress& address) override;

  bool IsDue(MonoUs now);
  // The part of a turn for which all shards are held.
  void RunNode();
  void PostNotes();
  void ReleaseSpareRoom(MonoUs now);
  void GoOnLeaving(GossipNow now);
  // Makes the turns of the shards that need one, or of all. False if messages are left for the next.
  enum class Shards : bool { kWaiting, kAll };
  bool DriveShards(Shards which);
  void DriveShard(size_t index);
  void TakeForNode(ToConsensus& message, size_t shard);
  void OnAdmitted(NodeId from, const NodeAddress& source, FrameKind kind, std::string_view payload);
  void ForwardPublished(std::string_view payload);
  // Sends a forward frame to a node, which may be this one.
  void ForwardTo(NodeId to, std::string_view payload);
  void OnForwarded(NodeId from, std::string_view payload);
  // False if the forward frame is for the node, and not for its shards or available keys.
  bool PassToShards(NodeId from, std::string_view payload);
  // Carries out the node's output (writes, frames, applies) until there is none left.
  void Drain();
  void DoOutput();
  void DoWrites(std::vector<Write>* writes);
  void LookAtClocks(GossipNow now);
  void DoOutcomes(const std::vector<RequestOutcome>& outcomes);
  void PublishLeases(MonoUs now);
  void PublishRoutes(MonoUs now);
  void PublishClusterMap();
  void Publish(ClusterMap cluster_map);

  // --- consensus_operator.cc: what operators want
  // Returns whether an operator's request was passed to the node.
  bool LookAtOperators(GossipNow now);
  void Do(const AdminRequest& request);
  void SetStatus(const AdminRequest& request, NodeStatus status);
  // Updates the node's address, zone, weight and metadata from the settings and from its peers.
  void DescribeSelf(GossipNow now);
  bool FoundsByClaims() const;  // of CLUSTER ADDSLOTS
  void Advise(MonoUs now);
  void PublishLinks();
  // Adds the replicas' newly committed entries to the history for CHANGES.
  void KeepChanges();

  // --- consensus_gate.cc: which frames come from nodes of this cluster
  ClusterGate::Own OwnCluster() const;
  void LookAtGate();
  // Tells the bus and the forwarding links the cluster's id.
  void PublishClusterId();

  // --- consensus_health.cc
  Ailment OwnAilment(MonoUs now) const;
  NodeCondition PresentCondition(MonoUs now) const;
  void LookAtHealth(GossipNow now);
  void PublishHealth();
  void ConfirmRecovery(const std::string& token);
  EndMark PresentEnd() const;
  void CheckLostTails();

  // --- consensus_start.cc
  NodeSettings Settings() const;
  // The members that work on the replicas, once these exist.
  Status MakeGroupParts();

  DriverContext context_;
  LogCompactor compactor_{&context_};
  LogRestorer restorer_{&context_, &compactor_};
  NodeAddresses addresses_{&context_};
  ClockKeeper clocks_{&context_};
  SharedSeed seed_{&context_};
  MetadataSync metadata_{&context_};
  AvailableDriver available_{&context_};
  CallPost call_post_{&context_};
  LoadDriver load_{&context_};
  ClusterGate gate_;
  FrameIdentity identity_;
  std::unique_ptr<EndMarks> marks_;
  std::unique_ptr<LostAndFound> lost_;
  std::unique_ptr<PartitionMover> mover_;
  ShardDrivers drivers_{&context_};
  std::unique_ptr<CopyChecks> checks_;
  std::unique_ptr<RemoteFlushes> flushes_;
  CopyWatch copy_watch_{&context_, &compactor_, std::bind_front(&Consensus::ForwardTo, this)};

  // The state of turns.
  MonoUs node_tick_at_{INT64_MAX};
  MonoUs log_tick_at_{INT64_MIN};
  MonoUs release_room_at_{INT64_MIN};
  MonoUs leases_at_{INT64_MIN};
  MonoUs redraw_at_{INT64_MAX};    // when the cluster map is rebuilt in full
  std::vector<GroupId> rerouted_;  // groups with a new leader since the last map
  NodeOutput output_;
  uint64_t messages_dropped_ = 0;  // other nodes' pub/sub messages
  bool has_witnesses_ = false;

  // Health.
  bool in_doubt_ = false;  // some replica may lack what it has acknowledged
  // The size that an earlier release's log of available keys is known to have reached.
  uint64_t available_bytes_min_ = 0;
  // Since when this node cannot reach a node that others reach.
  std::optional<MonoUs> cut_since_;
  HealthLog health_log_;
  bool recovers_unasked_ = false;     // by --unsafe-recover, until there is a plan
  std::optional<MonoUs> started_at_;  // set until the shards have caught up after a start

  // Operators' requests.
  Advice advice_;
  MonoUs operators_at_{INT64_MIN};
  MonoUs join_at_{INT64_MIN};
  std::vector<std::pair<int, int>> claims_;  // slots, by CLUSTER ADDSLOTS; first and last
  bool has_met_ = false;                     // by CLUSTER MEET: it joins others
  bool has_left_ = false;                    // it was drained
  bool said_left_ = false;
  bool rests_ = false;  // by CLUSTER DRAIN FOR restart
  bool said_rests_ = false;
  bool is_remote_ = false;  // see IsRemote
  std::atomic<bool> leave_asked_ = false;
  std::function<void()> left_;     // set before leave_asked_
  MonoUs leave_until_{INT64_MAX};  // the deadline of Leave, once it is called
  MonoUs stay_until_{INT64_MAX};   // until when it stays to redirect clients
};

}  // namespace torc::cluster

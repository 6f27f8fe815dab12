#pragma once

// Consensus: the thread that makes this process a node of a cluster. It owns all replicas, the bus
// to the other nodes and the write-ahead log; the data belongs to the shards, which it speaks to by
// messages (shard_link.h). So however long a command runs, heartbeats go on; and a turn of all
// shards costs one append to the log and one frame for each peer.
//
//   shards ──kPropose──▶ replicas ──entries──▶ log, peers
//   shards ◀─kCommitted─ replicas ◀──acks───── peers
//
// A turn: the loop brings frames, messages and time; the node answers with writes, frames and steps
// for stores; writes are done first, then frames leave.

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "base/progress.h"
#include "bus/bus.h"
#include "bus/secret_authenticator.h"
#include "cluster/common_time.h"
#include "cluster/node.h"
#include "host/work_thread.h"
#include "net/event_loop.h"
#include "net/timer.h"
#include "node/admin/advice.h"
#include "node/admin/cluster_metadata.h"
#include "node/admin/cluster_options.h"
#include "node/admin/health_text.h"
#include "node/available/available_node.h"
#include "node/available/policy_change.h"
#include "node/driver/cluster_clock.h"
#include "node/driver/cluster_gate.h"
#include "node/driver/copy_checks.h"
#include "node/driver/disk_watch.h"
#include "node/driver/incoming_messages.h"
#include "node/driver/log_damage.h"
#include "node/driver/lost_and_found.h"
#include "node/driver/proposal_tracker.h"
#include "node/driver/remote_flushes.h"
#include "node/link_proof.h"
#include "node/memory/memory_keeper.h"
#include "node/shard_link.h"
#include "node/shared_node_state.h"
#include "node/transfer/move_pace.h"
#include "node/transfer/move_progress.h"
#include "node/transfer/snapshot_receiver.h"
#include "node/transfer/snapshot_sender.h"
#include "torc/env.h"
#include "wal/node_folder.h"
#include "wal/write_ahead_log.h"

namespace torc::cluster {

class Consensus final : private BusHandler, private RecoverySink {
 public:
  struct Parts {
    const ClusterOptions* options = nullptr;
    std::vector<std::string> bind{};  // as the directive has it
    uint16_t client_port = 0;
    uint16_t client_tls_port = 0;
    const TlsContext* tls = nullptr;  // for the bus; null: none
    std::string directory{};
    Disk* disk = nullptr;
    Disk* plain_disk = nullptr;  // the same without encryption, for NodeFolder
    Entropy* entropy = nullptr;
    ClusterClock* clock = nullptr;     // that of the shards, which it sets
    std::vector<ShardPort*> shards{};  // by index
    SharedNodeState* shared_state = nullptr;
    LinkProof* link_proof = nullptr;
    std::function<void()> fail = {};  // ends the process with an error; any thread
    AvailableNode* available = nullptr;
    UserEdits user_edits{};
    std::function<void()> user_edits_shared = {};  // once, on this thread
  };
  // All parts must outlive it.
  explicit Consensus(Parts parts);
  ~Consensus() override;
  Consensus(const Consensus&) = delete;
  Consensus& operator=(const Consensus&) = delete;

  // Before Start, on the caller's thread: reads what the disk has, and gives the partitions' data to
  // `restore`. The message of an error is for the operator.
  // `load`: the file with all partitions that the log begins behind.
  Status Recover(const std::function<Status(const std::string& path)>& load,
                 const std::function<void(ToShard)>& restore);
  // Opens the bus and begins the thread. `follow` gets the users and functions that the node begins with.
  Status Start(const std::function<void(const SharedChange&)>& follow);
  // Hands what this node leads to others, while all goes on; then, or if that takes too long,
  // `left` is called, on any thread. Any thread, once.
  void Leave(std::function<void()> left);
  // Ends it: others are told, and the log gets the mark of a clean end.
  void Stop();
  // The certificate was changed: the bus's new connections use another context. Any thread.
  void SetTls(const TlsContext* tls);
  // A shard has messages. Any thread.
  void Wake() { loop_->Wake(); }

 private:
  // A new base of the log, on its way.
  struct Checkpointing {
    enum class Phase : uint8_t { kNone, kAsked, kMaking, kMade, kAdopting };
    struct Place {
      LogIndex index;
      bool leading = false;
      Term term;
    };
    Phase phase = Phase::kNone;
    uint64_t number = 0;
    std::vector<Place> groups{};  // by partition: the last entry that the base has
    size_t shards_missing = 0;    // have not said yet that it has begun
    bool is_void = false;
    uint64_t bytes = 0;
    MonoUs retry_at{INT64_MIN};
  };

  // --- BusHandler
  void OnFrame(NodeId from, const NodeAddress& source, FrameKind kind,
               std::string_view payload) override;
  void OnPeerReset(NodeId peer) override;
  void OnSelf(const NodeAddress& address) override;
  // --- RecoverySink
  Status OnClear(GroupId group) override;
  Status OnState(GroupId group, std::string_view bytes) override;
  Status OnInstall(GroupId group, const Checkpoint& checkpoint) override;
  Status OnEntry(GroupId group, LogIndex index, const LogEntry& entry) override;
  void OnProgress(uint64_t read_bytes, uint64_t total_bytes) override;

  using LoadBase = std::function<Status(const std::string& path)>;
  StatusOr<RecoveredLog> ReadLog(const LoadBase& load, const std::optional<EndMark>& mark);
  Status SetLogAside(const Status& why);
  void TakeGroups(RecoveredLog* recovered, const std::optional<EndMark>& mark);
  Status Identify(const RecoveredLog& recovered);
  void Main();
  void Turn();
  void PostMessages(MonoUs now);
  void ArmTimer();
  void GoOnLeaving(GossipNow now);
  // False if some are left for the next turn.
  bool TakeMessages();
  void TakeMade(ToConsensus& message, size_t shard);
  void OnAdmitted(NodeId from, const NodeAddress& source, FrameKind kind, std::string_view payload);
  void ForwardPublished(std::string_view payload);
  void Forward(std::string_view payload, Lane lane);
  // The same to one node, which may be this one.
  void ForwardTo(NodeId to, std::string_view payload);
  void OnForwarded(NodeId from, std::string_view payload);
  void Propose(ToConsensus& message, Replica* replica, MonoUs now);
  void Read(const ToConsensus& message, Replica* replica);
  // Does all that the node wants, until it wants nothing more.
  void Drain();
  void DoOutput();
  void DoWrites(std::vector<Write>* writes);
  void DoStoreSteps(const Output& output);
  void BeginLeadership(const Replica& replica, ProposalTracker* tracker);
  void DoRoles(const Output& output);
  void DoOutcomes(const std::vector<RequestOutcome>& outcomes);
  // Tells the shards who has to wait for all copies no more.
  void LookAtCopies(MonoUs now);
  void PublishLease(const ProposalTracker& tracker);
  void PublishLeases(MonoUs now);
  void PublishRoutes(MonoUs now);
  void PublishClusterMap();
  void Publish(ClusterMap cluster_map);
  // --- consensus_operator.cc: what operators want, and what all nodes have in common
  // Both: whether the node was asked for something.
  bool LookAtOperators(GossipNow now);
  bool LookAtTexts(MonoUs now);
  void LookAtUserEdits(MonoUs now);
  // Whether most members are connected, and nobody is known to have a newer topology.
  bool HasCurrentTopology() const;
  void Do(const AdminRequest& admin_request);
  void SetStatus(NodeId id, NodeStatus status);
  // Tells the node what the settings and the peers say of it by now.
  void DescribeSelf(GossipNow now);
  bool FoundsByClaims() const;  // of CLUSTER ADDSLOTS
  void Advise(MonoUs now);
  void PublishLinks();
  // All that the history of changes lacks of the replicas.
  void KeepChanges();

  // --- consensus_gate.cc: which frames come from nodes of this cluster
  ClusterGate::Own OwnCluster() const;
  void LookAtGate();
  // To the bus and the forwarding links.
  void PublishClusterId();

  // --- consensus_health.cc
  Ailment OwnAilment(MonoUs now) const;
  NodeCondition PresentCondition(MonoUs now) const;
  void LookAtHealth(GossipNow now);
  void PublishHealth();
  void ConfirmRecovery(const std::string& token);
  EndMark PresentEnd() const;
  void CheckLostTails();

  // --- consensus_clock.cc: by what time keys expire
  std::optional<int64_t> KeptClock() const;
  void KeepClock();
  void OnTime(NodeId from, TimeWord word);
  void LookAtClocks(GossipNow now);

  // --- consensus_transfer.cc: states for replicas that are too far behind
  void SetUpTransfers();
  void OnTransfer(std::string_view payload);
  void PumpTransfers(MonoUs now);
  void PublishMoves(MonoUs now);

  // --- consensus_checkpoint.cc
  void LookAtLog(MonoUs now);
  std::string CheckpointPath() const;
  bool DescribeGroups(std::vector<GroupState>* groups);
  void KeepTopology(const GroupState& topology);
  void CheckpointBegan(const ToConsensus& message, size_t shard);
  // Up to where the base has the partitions that the shard serves; false if one has changed hands.
  bool PlaceServed(size_t shard);
  void CheckpointMade(const ToConsensus& message);
  void AdoptIfCommitted();
  // While a base is asked for, the logs in memory must reach back to where that will begin.
  bool MayCompactLogs() const { return checkpoint_.phase != Checkpointing::Phase::kAsked; }
  void CompactLog(Replica* replica, MonoUs now);  // drops committed entries from memory
  void CompactAllLogs(MonoUs now);
  void GiveUpCheckpoint(const std::string& why);

  // --- consensus_available.cc
  Status RecoverAvailable(const TopologyState& newest);
  void LookAtAvailable();
  // Whether the node was asked for something.
  bool LookAtPolicy(GossipNow now);
  void AdoptPolicy();
  std::vector<TopologyCommand> LookAtAbsentNodes();

  GossipNow Now() const;
  ProposalTracker& Tracker(GroupId group) { return trackers_[group.value()]; }
  std::vector<ToShard>* Messages(PartitionId partition) {
    return &messages_[partition.value() % messages_.size()];
  }
  NodeSettings Settings() const;
  bool HasOtherCopies() const;
  std::vector<SharedChange> BeginTexts(const TopologyState& heard);
  void DialListed();
  void NoteListedPorts(const NodeAddress& listed);  // where this node has met itself
  // As far as the configuration says; the host may be missing.
  NodeAddress OwnAddress() const;

  Parts parts_;
  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<WorkThread> log_queue_;
  std::unique_ptr<WorkThread> vote_queue_;
  std::unique_ptr<NodeFolder> folder_;
  std::unique_ptr<WriteAheadLog> log_;
  std::unique_ptr<EndMarks> marks_;
  std::unique_ptr<DamageNote> damage_;
  std::unique_ptr<Node> node_;
  std::unique_ptr<SecretAuthenticator> authenticator_;  // null: there is no secret
  FrameIdentity identity_;
  std::unique_ptr<Bus> bus_;
  ClusterGate gate_;
  std::unique_ptr<Timer> tick_;
  MonoUs tick_at_{INT64_MAX};
  MonoUs armed_for_{INT64_MAX};
  MonoUs log_tick_at_{INT64_MIN};
  MonoUs release_room_at_{INT64_MIN};
  MonoUs leases_at_{INT64_MIN};
  MonoUs post_at_{INT64_MAX};                   // of messages that wait for others
  std::vector<ProposalTracker> trackers_;       // by partition
  std::vector<std::vector<ToShard>> messages_;  // by shard
  std::vector<PartitionId> awaiting_all_;       // their shards wait for all copies
  bool routes_changed_ = false;                 // since the last cluster map
  std::vector<GroupId> rerouted_;               // likewise
  MonoUs redraw_at_{INT64_MAX};                 // of the whole cluster map, after parts of it
  std::vector<IncomingMessages> incoming_;      // by shard
  std::vector<Replica*> touched_;
  NodeOutput output_;
  Checkpointing checkpoint_;
  uint64_t base_bytes_ = 0;
  ClusterMap cluster_map_;  // the last that shards were given
  bool in_doubt_ = false;   // some replica may lack what it has acknowledged
  DiskWatch disk_watch_;
  std::optional<MonoUs> cut_since_;  // from a node that others reach
  HealthLog health_log_;
  bool recovers_unasked_ = false;  // by --unsafe-recover, until there is a plan
  bool has_witnesses_ = false;
  std::string boot_id_;               // of this run of the machine
  uint64_t boot_ = 0;                 // its hash; 0: not known
  uint64_t available_bytes_min_ = 0;  // that the log of available keys is known to have had
  CommonTime time_{{}};
  int64_t kept_clock_ms_ = INT64_MIN / 2;  // as the file has it
  MonoUs clocks_at_{INT64_MIN};
  bool clock_is_set_ = false;  // the shards go by time_
  bool clock_is_wrong_ = false;
  ClusterMetadata texts_;
  Epoch texts_epoch_;              // of the topology that was looked at
  bool texts_are_unsure_ = false;  // they are from an end of the log that is not committed yet
  int current_looks_ = 0;          // consecutive ones that found the topology current
  PolicyChange policy_change_{parts_.shards.size() + 1};
  uint64_t policy_said_ = 0;  // the version that the log has told of
  std::map<std::string, MonoUs>
      proposed_until_;            // records, and until when they are not proposed again
  bool keeps_deletions_ = false;  // for a node that was declared dead
  UnixMs dropped_for_;            // the absence of its own that it has seen to
  MonoUs operators_at_{INT64_MIN};
  std::vector<std::pair<int, int>> claims_;  // slots, by CLUSTER ADDSLOTS; first and last
  bool has_met_ = false;                     // by CLUSTER MEET: it joins others
  bool has_left_ = false;                    // it was drained of all strong keys
  bool said_left_ = false;
  bool rests_ = false;                // by CLUSTER DRAIN FOR restart
  std::optional<MonoUs> started_at_;  // until the shards have caught up
  bool said_rests_ = false;
  std::vector<NodeAddress> listed_;  // by cluster-nodes
  std::vector<NodeAddress> joined_;  // by cluster-join
  std::optional<size_t> own_place_;  // in listed_
  bool ports_are_mapped_ = false;    // others reach this node at the ports of that place
  MonoUs join_at_{INT64_MIN};
  LiveSettings settings_;  // as of the last look at the shared state
  std::unique_ptr<WorkThread> load_queue_;
  std::unique_ptr<SnapshotSender> sender_;
  std::unique_ptr<SnapshotReceiver> receiver_;
  std::unique_ptr<MemoryKeeper> memory_;
  uint64_t received_bytes_ = 0;   // of states, since the log's base
  uint64_t all_recorded_at_ = 0;  // the log's position when all groups last got a checkpoint record
  uint64_t messages_dropped_ = 0;  // that other nodes have published
  MonoUs full_said_at_{INT64_MIN / 2};
  std::unique_ptr<CopyChecks> checks_;
  std::unique_ptr<RemoteFlushes> flushes_;
  bool has_told_seed_ = false;  // to the shards
  MovePace pace_;
  MoveProgress progress_;
  Epoch filled_epoch_;  // of the last topology whose copies for this node have all arrived
  Advice advice_;
  std::unique_ptr<LostAndFound> lost_;
  MonoUs replay_began_at_;
  ProgressLog replay_log_;
  PartitionState recovered_state_;
  std::function<void(ToShard)> restore_;
  TopologyState recovered_topology_;
  std::string recovered_topology_bytes_;
  NodeRecovered recovered_;
  std::atomic<bool> leave_asked_ = false;
  std::function<void()> left_;     // set before leave_asked_
  MonoUs leave_until_{INT64_MAX};  // while nobody has asked
  MonoUs stay_until_{INT64_MAX};   // while it has not handed over
  std::thread thread_;             // last: it uses the others
};

}  // namespace torc::cluster

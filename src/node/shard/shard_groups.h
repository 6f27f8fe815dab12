#pragma once

// ShardGroups: a shard's part in the groups of a cluster. Its partitions are in one of two places:
// those that this node leads in the shard's own keyspace, where clients, expiry, eviction, SCAN and
// FLUSHALL find them; copies of what others lead in a second engine shard on the same thread, which
// knows no client and never expires anything. A change of role moves a partition from one to the
// other.
//
// What commands change here leaves as units of effects for the consensus thread, and their replies
// wait until the group has agreed. A reply that only read waits for what it may have seen, and for
// proof that this node still leads, unless a lease says so.
//
// With several shards each has the groups of its own partitions. Whoever has borrowed a shard (see
// loop/THREADS.md) works on its groups, too: units get their numbers and leave through their own
// shard, in order, and the client's shard hears when the group has agreed.

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "command/cluster/cluster_interface.h"
#include "command/cluster/commit_waits.h"
#include "command/reply_queue.h"
#include "command/tracking.h"
#include "engine/background_work.h"
#include "engine/shard.h"
#include "node/available/shard_available.h"
#include "node/link_proof.h"
#include "node/memory/capacity_watch.h"
#include "node/memory/shared_eviction.h"
#include "node/shard/call_slot.h"
#include "node/shard/copy_reads.h"
#include "node/shard/group_tail.h"
#include "node/shard/paused_partitions.h"
#include "node/shard/shard_checkpoint.h"
#include "node/shard/touched_partitions.h"
#include "node/shard/unit_codec.h"
#include "node/shard_link.h"
#include "node/shared_node_state.h"
#include "node/transfer/move_slices.h"
#include "node/transfer/partition_saver.h"
#include "resp/request_batch.h"
#include "store/undo_log.h"

namespace torc::cluster {

class ShardGroups final : public EffectSink, public ClusterInterface, public BackgroundWork {
 public:
  struct Parts {
    Shard* shard = nullptr;
    EngineOptions* options = nullptr;
    const CommandRegistry* commands = nullptr;
    const TypeTable* types = nullptr;
    ConfigRegistry* config = nullptr;
    const LiveOptions* live = &kUsualLiveOptions;
    const WriteCopies* write_copies = &kUsualWriteCopies;  // as configured
    const bool* counts_slots = nullptr;                    // likewise; null: never
    bool forwards = false;                                 // cluster-forward
    Clock* clock = nullptr;
    Mailbox<ToShard>* in = nullptr;
    Mailbox<ToConsensus>* out = nullptr;
    std::function<void()> wake_consensus = {};
    SharedNodeState* shared_state = nullptr;
    const LinkProof* link_proof = nullptr;
    AvailableNode* available = nullptr;
    std::function<MonoUs()> now = {};  // the clock of the leases
    Snapshots* snapshots = nullptr;
    Disk* disk = nullptr;
    WorkQueue* queue = nullptr;
    // Runs its work with all shards lent to this one, soon; at once if there is only one.
    std::function<void(std::function<void()>)> run_alone = {};
  };
  // All parts must outlive it.
  explicit ShardGroups(Parts parts);
  ~ShardGroups() override;
  ShardGroups(const ShardGroups&) = delete;
  ShardGroups& operator=(const ShardGroups&) = delete;

  // All of the process, by index, this one included; before the first turn of any.
  void Join(std::vector<ShardGroups*> shards) { shards_ = std::move(shards); }

  // --- The loop's calls
  // Takes what has come; true if held replies should be looked at.
  bool BeginTurn();
  // Whether held replies should be looked at; tells it once.
  bool TakeRelease() { return std::exchange(release_, false); }
  // Whether requests that waited for a hand-over, a copy or room are tried again, on all shards.
  bool TakeResumed();
  // Some wait for room in the write window.
  bool holds_writers() const { return window_.is_awaited(); }
  const CopyReads& copy_reads() const { return copy_reads_; }
  bool pausing() const { return !paused_.empty(); }
  // Another shard's client asks for a partition that waits for a hand-over.
  bool IsPaused(PartitionId partition) const { return paused_.Has(partition); }
  // What the replies of the commands that ran since the last call wait for. `is_told`: the client
  // also gets what it has not asked for just now, which may tell of any change so far. For
  // ReplyQueue::HoldNew.
  uint64_t EndRun(bool is_told);
  // Sends what the turn has changed.
  void HandOver();
  // Before shards that were borrowed are given back.
  void EndBorrow();
  // Whether messages could be handled that were not, or what they asked for could go on.
  bool HasMessages() const {
    return (handled_ < messages_.size() && !at_checkpoint_ && !MustWait(messages_[handled_])) ||
           checkpoint_waits_ ||
           (saver_.busy() && !move_slices_.is_spread() && !parts_.shard->keyspace().locks_keys());
  }
  class PutAside;  // put_aside.h
  void DropTouches();
  CommitWaits& waits() { return waits_; }
  Keyspace& copies() { return copies_->keyspace(); }  // partitions that others lead
  ShardAvailable& available() { return available_; }

  // --- For commands that other nodes have to run (loop/forward/node_forwarder.h)
  // Who leads a slot, as a place in the cluster map's nodes; kNobody: that is not known.
  uint16_t PrimaryOf(int slot) const { return PrimaryOf(PartitionOfSlot(slot)); }
  uint64_t role_changes() const { return role_changes_; }  // counts changes in who leads what

  // --- Recovery, before there are clients: committed units and states go into the copies. Of the
  // first shard, for all.
  void Recover(ToShard message);
  void EndRecovery();
  Status LoadBase(const std::string& path);
  // Does what a client of another node did; later on, too.
  void FollowText(const SharedChange& change);

  // --- ClusterInterface
  Route RouteOf(Session& session, const Command& command, Argv argv, const KeyRef& hint) override;
  std::string_view Redirection(const Session& session, const Route& route) override;
  bool AdmitsRead(Session& session, PartitionId partition) override;
  const Command& AvailableForm(const Command& command) const override {
    return available_.FormOf(command);
  }
  int ListAvailable(DbIndex db, int slot, size_t count_goal,
                    std::vector<std::string>* keys) override;
  ChangesRead ReadChanges(std::string* place, const ChangeVisitor& visit) const override {
    return parts_.shared_state->changes.Read(place, visit);
  }
  bool ReadCopy(Session& session, Argv argv) override;
  Scanned ScanOf(PartitionId partition, int64_t began_s) const override;
  void HoldServed(Session& session) override;
  std::string_view RefusalInScript(DbIndex db, const Command& command, Argv argv) override;
  void Publish(std::string_view channel, std::string_view message) override;
  const ClusterMap& cluster_map() const override { return cluster_map_; }
  std::string_view RefusalOfText(std::string_view name, size_t bytes) const override;
  void Share(ClusterText kind, std::string_view name, std::optional<std::string> text) override;
  bool HasJustFollowed(ClusterText kind, std::string_view name) const override;
  ClusterSession& SessionOf(Session& session) override;
  void Ask(AdminRequest admin_request) override;
  std::vector<ClusterLinkView> links() const override { return parts_.shared_state->links.Get(); }
  ClusterFigures figures() const override;
  std::string LinkChallenge(const Session& session) const override {
    return parts_.link_proof->Challenge(session.id);
  }
  bool AdmitLink(const Session& session, std::string_view answer, bool is_local) const override {
    return parts_.link_proof->Admits(session.id, answer, is_local);
  }

  // --- EffectSink
  void OnEffect(const Effect& effect) override;
  void OnUnitEnd(uint64_t unit) override;

  // A slice of what no client waits for: shard_background.cc. True if memory is still to be freed.
  bool WorkBetweenTurns();

  // --- BackgroundWork: a checkpoint under way, of the first shard for all
  bool Step() override;
  bool HasStep() const override { return checkpoint_.under_way(); }
  void EveryTick() override;
  bool WaitsForTime() const override { return false; }

 private:
  struct Group {
    std::atomic<bool> leading = false;  // others read it
    bool served = true;                 // here or elsewhere, by the last cluster map
    bool listed = false;                // in unsettled_
    int first_slot = 0;                 // stands for any of the partition
    Term term;
    UnitNumber proposed = 0;  // the last unit
    UnitNumber committed = 0;
    GroupTail tail;
    UnitAssembly units;
  };

  struct UnitPart {
    PartitionId partition;
    UnitEncoder encoder;
    bool has_keys = false;  // it is more than a flush
  };

  // The shard that has the partition. Its groups may be used while it is this one or borrowed.
  ShardGroups& Of(PartitionId partition) const {
    return *shards_[partition.value() % shards_.size()];
  }
  Group& GroupOf(PartitionId partition) { return Of(partition).groups_[partition.value()]; }
  const Group& GroupOf(PartitionId partition) const {
    return Of(partition).groups_[partition.value()];
  }
  bool Holds(PartitionId partition) const;
  // Calls `visit` for this one and those that are borrowed.
  template <typename Visit>
  void ForEachHeld(const Visit& visit) {
    visit(*this);
    for (const Keyspace* keyspace : parts_.shard->services().borrowed_keyspaces) {
      visit(*shards_[keyspace->shard_index()]);
    }
  }
  void Handle(ToShard& message);
  void HandleForNode(ToShard& message);  // one that is about no partition
  // Handles messages up to the next that asks for a checkpoint, or has to wait.
  void HandleMessages();
  void RefillMessages();
  int64_t MessagesSliceUs();
  void Prefetch(const ToShard& message) const;
  // A partition stays here while a command uses its keys that lets others run in its middle.
  bool MustWait(const ToShard& message) const;
  void BeginCheckpoint();
  void Lead(PartitionId partition, Term term);
  void Follow(PartitionId partition);
  // Requests for partitions that have just lost their primary wait for the next one.
  void AwaitPrimaries();
  void Commit(PartitionId partition, UnitNumber number);
  void AdoptSeed(uint64_t seed);  // with all shards
  void Install(PartitionId partition, LoadedPartition* loaded);
  // Runs committed units on the copies: many at a time, whatever partitions they are about.
  void Apply(PartitionId partition, SharedBytes payload);
  void Replay();
  void FlushCopies(PartitionId partition, DbIndex db, bool all);
  void Propose(PartitionId partition, UnitEncoder* unit, std::vector<UndoImage> images);
  UnitPart& PartOf(PartitionId partition);
  std::optional<PartitionId> PartitionOfEffect(const Effect& effect) const;
  bool SlotOfQueue(const Session& session, int* slot) const;
  PartitionId PartitionOfSlot(int slot) const;
  // RouteOf but for the slot, which it leaves in slot_.
  Route Judge(Session& session, const Command& command, Argv argv, const KeyRef& hint);
  // The route to the leader of a partition that is not led here.
  Route Elsewhere(PartitionId partition) const;
  // Another node's clients sent a command over `session` whose slot is not served here.
  bool HasRefused(const Session& session) const;
  void NoteRefused(const Session& session);
  // The route for a partition that is not led here. `came_us`: of a read that has waited.
  Route JudgeElsewhere(Session& session, const Command& command, std::optional<int64_t> came_us);
  uint16_t PrimaryOf(PartitionId partition) const;
  bool PrimaryElsewhere(PartitionId partition) const;
  // Clients that wait for keys of the partition, watch them, keep copies of them or listen to its
  // shard channels would hear no more of it here: they are told. With all shards.
  enum class Loss : bool { kDeposed, kHandedOver };
  void EndListening(PartitionId partition, Loss loss);
  void TakeMessage(const std::vector<std::string>& channel_and_message);
  // The copy is another all at once: clients that have keys of it in a cache are told.
  void InvalidateCopy(PartitionId partition);
  void TouchUnsettled();
  void ReleaseSpareRoom();
  // A slice of the look that a change of the policy takes. True if there is more.
  bool Survey();
  // --- shard_former_leads.cc. The Judge… return a local route if the call may run.
  Route JudgeWholeNode(Session& session, const Command& command, Argv argv,
                       std::optional<int64_t> came_us);
  Route JudgeScan(Argv argv, int64_t came_us);
  Route JudgeFlush(ClusterSession& client, std::optional<DbIndex> db, int64_t came_us);
  CopyReads::Verdict JudgeFormerLead(const CopyReads::Read& read);
  void FlushForOther(PartitionId partition, Term term, UnitNumber number,
                     std::optional<DbIndex> db);
  int64_t NowS() const { return parts_.clock->WallMs() / 1000; }
  // --- shard_metadata.cc
  void EndTexts(UnitNumber number, bool is_kept);

  // A reply of the other shard's client, or of an own one, waits no more; or waits in vain.
  void Met(GroupWait wait);
  void Failed(GroupWait wait);
  void AwaitGroup(PartitionId partition, WriteCopies awaited, GroupWait wait);

  Parts parts_;
  std::vector<ShardGroups*> shards_{this};
  std::unique_ptr<Shard> copies_;
  TrackingFeed copies_ear_;  // for clients that keep what they read of copies
  ShardCheckpoint checkpoint_;
  UnitNumber checkpoint_number_ = 0;
  std::vector<Group> groups_;  // by partition
  std::vector<ToShard> messages_;
  size_t handled_ = 0;                  // of messages_
  int64_t messages_cut_at_cpu_us_ = 0;  // 0: not many of them wait
  uint16_t slow_turns_ = 0;             // a bit for each of the last such turns
  MonoUs release_room_at_{INT64_MIN};
  bool at_checkpoint_ = false;     // the next message asks for one: all shards wait for the instant
  bool awaits_seed_ = false;       // messages wait until all shards have the cluster's seed
  bool checkpoint_waits_ = false;  // until another shard can handle what came before it
  std::vector<ToConsensus> outgoing_;
  PartitionSaver saver_{&parts_.shard->keyspace(), &copies_->keyspace(), &outgoing_};
  MoveSlices move_slices_;
  SharedEviction shared_eviction_{&parts_.shard->eviction(), &parts_.shard->keyspace(), &copies(),
                                  parts_.shared_state};
  WriteWindow window_{&parts_.shared_state->window};
  CopyReads copy_reads_{groups_.size(), parts_.forwards, &outgoing_};
  CommitWaits waits_;
  UndoLog undo_;
  UnitNumber last_number_ = 0;
  PartitionId last_changed_;                       // by a command that ran here
  WriteCopies write_copies_ = WriteCopies::kMost;  // wanted by the client whose command runs
  TouchedPartitions touched_{groups_.size()};      // since the last EndRun
  std::vector<PartitionId> unsettled_;             // may have units that are not committed
  std::vector<UnitNumber> shared_;                 // texts, since the last EndRun
  std::vector<std::pair<UnitNumber, GroupWait>> text_waits_;  // until the cluster has them
  bool follows_text_ = false;
  std::map<std::string, MonoUs, std::less<>> followed_texts_;  // the first shard's, for all
  PausedPartitions paused_;
  ClusterMap cluster_map_;
  std::atomic<uint64_t> cluster_map_count_ = 0;  // of those with slots; other shards read it
  ShardAvailable available_{{parts_.available, &cluster_map_, parts_.write_copies, parts_.forwards,
                             parts_.wake_consensus}};
  CapacityWatch capacity_;  // the first shard's, for all
  MonoUs capacity_at_{INT64_MIN};
  std::string redirect_;
  uint64_t role_changes_ = 0;
  // By connection of another node: the round in which a command of it was refused last.
  std::map<uint64_t, uint32_t> refused_rounds_;
  bool may_publish_ = false;
  bool release_ = false;  // this turn has met or failed a ticket

  // Of the unit that is being recorded.
  std::vector<UnitPart> unit_;
  std::optional<PartitionId> flushed_alone_;  // a flush is about this one, not about all
  UnitEncoder spare_encoder_;
  Cause unit_cause_ = Cause::kCommand;
  DbIndex unit_db_;
  std::string unit_key_;  // of an expiry or eviction
  UndoLog::Rest unit_rest_ = UndoLog::Rest::kNothing;
  int slot_ = kNoSlot;  // of the command that runs, its scripts' calls included

  // For Apply; used again.
  Session replay_session_;
  UnitView view_;
  RequestBatch batch_;
  std::vector<SharedBytes> batch_units_;  // which the batch has views into
  std::vector<PreparedCommand> prepared_;
};

}  // namespace torc::cluster

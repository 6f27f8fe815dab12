#pragma once

// One simulated node: its process, its disk, its clocks, and the driver between them. It does what
// the server's driver does: writes first, then messages; stores step in order; replies wait for
// their outcomes. The process has a store for each group and, in a whole cluster, the machine that
// servers run; else only the replicas, which are told from outside what is wanted of them.

#include <map>
#include <memory>
#include <set>
#include <span>
#include <unordered_map>
#include <vector>

#include "cluster/node.h"
#include "cluster/raft/group_table.h"
#include "cluster/raft/membership_plan.h"
#include "sim/sim_disk.h"
#include "sim/sim_store.h"
#include "sim/watch.h"
#include "sim/world.h"

namespace torc::cluster::sim {

// Where whole nodes reach one another.
NodeAddress AddressOfNode(uint32_t index);

class SimNode {
 public:
  SimNode(uint32_t index, World* world, Watch* watch);

  uint32_t index() const { return index_; }
  NodeId id() const { return id_; }
  Incarnation incarnation() const { return incarnation_; }
  bool alive() const { return table_ != nullptr; }
  // Null unless it runs and the cluster is a whole one.
  Node* machine() const { return machine_.get(); }
  // It was drained, and the topology has let it go.
  bool has_left() const { return has_left_; }
  bool paused() const { return paused_; }
  uint32_t life() const { return life_; }
  NodeClock& clock() { return clock_; }
  MonoUs Now() const { return clock_.Mono(world_->now); }
  Replica* Find(uint32_t group) const;
  const SimStore* Store(uint32_t group) const;

  bool HoldsLease(GroupId group) const;
  int64_t LeaseEnd(GroupId group) const;  // in true time, microseconds

  // Events of the simulation.
  void Start();
  void Found(uint32_t group, const Membership& membership);
  void Deliver(MessageBatch batch);
  void DeliverFrame(const SimFrame& frame);
  void OnPeerReset(uint32_t peer);
  void Ask(const TopologyCommand& proposal);
  void ConfirmRecovery(const RecoveryPlan& plan);
  // The elements that are agreed on in its copy of the group's lists, by key.
  std::map<uint32_t, std::set<uint32_t>> CommittedElements(uint32_t group) const;
  void SetCondition(const NodeCondition& condition) { machine_->SetCondition(condition); }
  void DeliverState(StateTransfer transfer);
  void OnTick(uint32_t generation);
  void OnWritten();
  void OnSynced();
  void OnRequest(Request request);
  void OnPeerLost(uint32_t peer);
  // One step of each primary here toward what is wanted; nodes learn it from outside.
  void Reconcile(uint32_t group, std::span<const WantedOwner> wanted, std::span<const NodeId> gone,
                 Epoch epoch);
  void HandOver(uint32_t group);
  void HandOverTo(uint32_t group, NodeId transfer_target);
  // The group has moved away for good.
  void Retire(uint32_t group);

  // Faults.
  void Kill();
  void PowerLoss();
  void Wipe();
  void Pause();
  void Resume();
  // What the process believes is the time, while it is about to answer requests, is this instant's.
  void Stall() { stalled_now_ = Now(); }
  void EndTurn() { stalled_now_.reset(); }
  void SlowDisk(int64_t sync_us) { sync_us_ = sync_us; }
  // A crash of that kind takes this node's promises with it.
  bool ForgetsAfter(Demise demise) const {
    return !SurvivesWhole(world_->options.replica.durability, demise);
  }

 private:
  struct HeldReply {
    Request request;
    std::vector<Access> results;
    std::string effects;
  };
  // A copy of a primary's store that becomes a checkpoint once it is committed.
  struct PendingCheckpoint {
    LogIndex index;
    Term term;
    std::string store;
  };

  // Of a whole node.
  void StartMachine();
  void TickMachine();
  void TakeMachineOutput();
  void SendFrames();
  void Persisted(GroupId group, WriteSeq seq, Durability level);
  void SetAlarm(MonoUs at);
  void WatchTopology();
  void DropRetired(const std::vector<Write>& writes);
  GossipNow NowOfMachine() const;

  void EndLife(bool forgets);
  void NewIncarnation();
  void Drain();
  void DrainWrites(std::vector<Write>* writes);
  void DrainStoreSteps(const std::vector<StoreStep>& steps);
  void ThroughBytes(MessageBatch* batch);
  void DrainMessages(std::vector<RaftMessage>* messages);
  void DrainOutcomes(const std::vector<RequestOutcome>& outcomes);
  StateTransfer StateFor(SnapshotSend send) const;
  void SendStates(const std::vector<SnapshotSend>& sends);
  void MaybeCheckpoint(uint32_t group);
  void CheckLease(const Replica& replica);
  void CheckKept(GroupId group);
  void RestartTimer();
  void ExecuteRead(Replica* replica, Request request, ReadBy by, MonoUs now);
  void ExecuteWrite(Replica* replica, Request request);
  void Answer(const Request& request, Result result, std::vector<Access> results);
  Token Hold(Request request, std::vector<Access> results, std::string effects);

  uint32_t index_;
  NodeId id_{index_ + 1};
  World* world_;  // outlives it, as does watch_
  Watch* watch_;
  NodeClock clock_;
  SimDisk disk_;
  Incarnation incarnation_;
  uint32_t life_ = 0;
  bool paused_ = false;
  bool timer_runs_ = false;
  uint32_t timer_generation_ = 0;
  bool write_runs_ = false;
  bool sync_runs_ = false;
  uint64_t write_covers_ = 0;
  uint64_t sync_covers_ = 0;
  int64_t sync_us_;
  std::optional<MonoUs> stalled_now_;
  std::unique_ptr<GroupTable> own_table_;
  std::unique_ptr<Node> machine_;
  GroupTable* table_ = nullptr;  // own_table_ or the machine's; null while no process runs
  std::string bootstrap_;        // a small file beside the log
  NodeOutput machine_output_;
  SimTime alarm_ = kNever;
  Term topology_term_led_;  // the last in which the topology group was led here
  bool has_left_ = false;
  std::vector<SimStore> stores_;
  std::vector<std::string> checkpoints_;  // bytes of each replica's checkpoint
  std::string arrived_;                   // bytes of the state that came last
  std::map<uint32_t, PendingCheckpoint> pending_checkpoints_;
  std::unordered_map<uint64_t, HeldReply> held_;
  uint64_t last_token_ = 0;
  Output taken_;
};

}  // namespace torc::cluster::sim

#pragma once

// CallRouter: decides whether a call may run here, with Redis Cluster's rules and error texts.

#include <optional>
#include <string>
#include <string_view>

#include "command/cluster/cluster_router.h"
#include "node/groups/available_router.h"
#include "node/groups/refused_rounds.h"
#include "node/groups/shard_calls.h"
#include "node/shard/shard_metadata.h"

namespace torc::cluster {

class CallRouter final : public ClusterRouter {
 public:
  // All must outlive it.
  CallRouter(ShardState* state, ShardMetadata* metadata, ShardCalls* calls, CopyApplier* applier)
      : state_(state), metadata_(metadata), calls_(calls), applier_(applier) {}
  Peers<CallRouter>& peers() { return peers_; }
  // A term's last stamped writes may be lost and sent again: nothing behind them may run first.
  void RefuseStampedRounds() { refused_.Merge(std::exchange(stamped_, {})); }
  // A partition has come from the shard of `other`.
  void TakeRefusedRounds(const CallRouter& other) {
    refused_.Merge(other.refused_);
    available_.TakeRefusedRounds(other.available_);
  }

  AvailableRouter& available() { return available_; }
  void RunAvailable(CommandContext& context) { state_->available.Run(context); }

  // What the session has chosen, or else the directives. Links between nodes and clients of
  // standalone-port read at the leader unless that is kNearest.
  ReadLevel ReadLevelOf(const Session& session) const;
  static bool MayReadCopy(const Command& command) {
    return command.Has(kReadonly) && !command.Has(kBlocking) &&
           command.spec.group != torc::Group::kCluster;
  }
  // Whether RouteOf would have another shard's client wait for a lock in this partition.
  bool AwaitsLock(const Command& command, Argv argv);

  // --- ClusterRouter
  Route RouteOf(Session& session, const Command& command, Argv argv, const KeyRef& hint) override;
  const Services* AdmitsRead(Session& session, const KeyRef& key,
                             const Command* unobserved) override;
  bool LeavesToOthers(const Session& session, const Command& command, Argv argv) override;
  std::string_view Redirection(const Session& session, const Route& route) override;
  Form FormOf(Route::Kind route, const Command& command) const override;
  Route ReadCopy(Session& session, const Command& command, Argv argv, Route route) override;
  void Coordinate(Session& session, const Command& command, Argv argv) override;
  bool AdmitsLookup(PartitionId partition) override;
  std::string_view RefusalInScript(const Session& script, const Command& command,
                                   Argv argv) override;
  bool StaysInPartition(const Session& script, const Command& command, Argv argv) override;
  bool IsLocked(const Command& command, Argv argv) override;
  void HoldServed(Session& session) override { state_->replies.HoldServed(session); }
  // Any owner takes a write of available keys, which is idempotent. Only the leader has receipts.
  bool NeedsReceipt(const Command& command) const override { return !command.is_on_available_keys; }
  std::string Recall(const Session& link, const Stamp& stamp) override;
  void KeepReceipt(const Stamp& stamp, std::string_view reply, bool has_effects) override;

 private:
  // Does the work of RouteOf, and leaves the call's slot in Session::slot.
  Route Judge(Session& session, const Command& command, Argv argv, const KeyRef& hint);
  // What the reply to a command on a partition that is led and held here has to wait for.
  WriteCopies AwaitedBy(const Command& command, Argv argv, PartitionId partition);
  Route JudgeNotLed(Session& session, const Command& command, Argv argv,
                    std::optional<int64_t> came_us);
  Route JudgeWithoutSlot(Session& session, const Command& command, Argv argv,
                         std::optional<int64_t> came_us);
  // The route to the leader of a partition that is not led here.
  Route Elsewhere(PartitionId partition) const;
  // The route for a partition that is not led here. `came_us`: when a retried read first arrived.
  Route JudgeElsewhere(Session& session, const Command& command, std::optional<int64_t> came_us);
  // For a call that may add data: returns nothing if it can run now, else its route.
  std::optional<Route> JudgeGrowth(const Session& session, const Command& command, Argv argv);
  // Why a script may not make the call, if its keys have to stay together by `grouping`.
  std::string_view RefusalWithin(SlotGrouping grouping, const Session& script,
                                 const Command& command, Argv argv);

  // --- call_router_locks.cc: plain commands beside transactions (node/txn/)
  // Since when a lock has blocked the call; nothing if none does. The call is retried when a lock
  // is released.
  enum class Touches : bool { kWhatItMay, kOnlyItsKeys };
  std::optional<MonoUs> LockedSince(const Command& command, Argv argv, int slot,
                                    Touches touches = Touches::kWhatItMay);
  // Nothing if the call may run.
  std::optional<Route> JudgeLocks(const Session& session, const Command& command, Argv argv);
  // The route that returns a command to its client's forwarder, which sends it here again.
  Route SendBack() const { return Route::Redirect(state_->map().OwnPlace()); }
  bool IsRoundRefused(const Session& link, PartitionId partition) const;
  // If the command will be sent again, refuses the rest of its round too.
  void NoteRefused(const Session& session);

  // --- call_router_former_leads.cc. The Judge functions return a local route if the call may run.
  Route JudgeWholeNode(Session& session, const Command& command, Argv argv,
                       std::optional<int64_t> came_us);
  Route JudgeScan(Argv argv, int64_t came_us);
  Route JudgeFlush(ClusterSession& client, std::optional<DbIndex> db, int64_t came_us);
  Route FlushAvailable(Session& session, std::optional<DbIndex> db);
  CopyReads::Verdict JudgeFormerLead(const CopyReads::Read& read);

  ShardState* state_;
  ShardMetadata* metadata_;
  ShardCalls* calls_;
  CopyApplier* applier_;
  Peers<CallRouter> peers_{state_, this};
  RefusedRounds refused_;
  RefusedRounds stamped_;  // those that have written here since a term last ended
  std::string redirect_;
  AvailableRouter available_{state_};
};

// For AvailableNode: runs a command on available keys, at the shard of its context.
void RunAvailableForm(CommandContext& context, ArgCursor args);

}  // namespace torc::cluster

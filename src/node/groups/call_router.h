#pragma once

// CallRouter: the cluster as a shard's commands see it. Above all it decides whether a call may run
// here, with Redis Cluster's rules and error texts.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/shard/shard_metadata.h"
#include "node/shard/shard_state.h"

namespace torc::cluster {

class TxnCoordinator;

class CallRouter final : public ClusterInterface {
 public:
  CallRouter(ShardState* state, ShardMetadata* metadata, TxnCoordinator* coordinator);

  ShardAvailable& available() { return state_->available; }

  // What the session has chosen, or else the directives. Links between nodes and clients of
  // standalone-port read at the leader unless that is kNearest.
  ReadLevel ReadLevelOf(const Session& session) const;
  static bool MayReadCopy(const Command& command) {
    return command.Has(kReadonly) && !command.Has(kBlocking) &&
           command.spec.group != torc::Group::kCluster;
  }
  // Whether RouteOf would have another shard's client wait for a lock in this partition.
  bool AwaitsLock(const Command& command, Argv argv);

  // --- ClusterInterface
  Route RouteOf(Session& session, const Command& command, Argv argv, const KeyRef& hint) override;
  std::string_view Redirection(const Session& session, const Route& route) override;
  const Services* AdmitsRead(Session& session, const KeyRef& key,
                             const Command* unobserved) override;
  const Services* ServicesOfCurrent() const override;
  void NoteSettings() override { state_->available.FollowSettings(); }
  const Command& AvailableForm(const Command& command) const override {
    return *state_->parts.available->FormOf(command).form;
  }
  int ListAvailable(DbIndex db, int slot, size_t count_goal,
                    std::vector<std::string>* keys) override;
  void VisitAllAvailable(const std::function<void(const Keyspace&)>& visit) const override {
    state_->available.VisitAll(visit);
  }
  void VisitAvailable(DbIndex db, std::optional<PartitionId> partition,
                      const TableVisitor& visit) const override {
    state_->available.Visit(db, partition, visit);
  }
  ChangesRead ReadChanges(std::string* place, bool with_available,
                          const ChangeVisitor& visit) const override {
    return state_->parts.shared_state->changes.Read(place, visit, with_available);
  }
  bool ReadCopy(Session& session, Argv argv) override;
  Scanned ScanOf(PartitionId partition, int64_t began_s) const override;
  void HoldServed(Session& session) override;
  bool AdmitsLookup(PartitionId partition) override;
  std::string_view RefusalInScript(DbIndex db, const Command& command, Argv argv) override;
  bool StaysInSlot(DbIndex db, const Command& command, Argv argv) override;
  void Publish(std::string_view channel, std::string_view message) override;
  const ClusterMap& cluster_map() const override { return state_->cluster_map; }
  std::string_view RefusalOfText(std::string_view name, size_t bytes) const override {
    return metadata_->RefusalOfText(name, bytes);
  }
  void Share(ClusterText kind, std::string_view name, std::optional<std::string> text) override {
    metadata_->Share(kind, name, std::move(text));
  }
  bool HasJustFollowed(ClusterText kind, std::string_view name) const override {
    return metadata_->HasJustFollowed(kind, name);
  }
  ClusterSession& SessionOf(Session& session) override;
  void Coordinate(Session& session, const Command& command, Argv argv) override;
  void Abandon(Session& session) override;
  void Unblock(const Session& session, std::string_view error) override;
  bool IsLocked(const Command& command, Argv argv) override;
  std::string Recall(const Session& link, const Stamp& stamp) override;
  void KeepReceipt(const Stamp& stamp, std::string_view reply, bool has_effects) override;
  void Announce(std::string_view channel, std::string_view message) override;
  void Redirect(ClientId target, std::string_view keys) override;
  void Ask(AdminRequest admin_request) override;
  std::vector<ClusterLinkView> links() const override {
    return state_->parts.shared_state->links.Get();
  }
  std::optional<uint64_t> ServingTerm(PartitionId partition) const override {
    const LocalGroup& group = state_->GroupOf(partition);
    return group.leading ? std::optional<uint64_t>(group.term.value()) : std::nullopt;
  }
  ClusterFigures figures() const override;
  std::string LinkChallenge(const Session& session) const override {
    return state_->parts.link_proof->Challenge(session.id);
  }
  bool AdmitLink(const Session& session, std::string_view answer, bool is_local) const override {
    return state_->parts.link_proof->Admits(session.id, answer, is_local);
  }

 private:
  // Does the work of RouteOf, and leaves the call's slot in ShardState::slot.
  Route Judge(Session& session, const Command& command, Argv argv, const KeyRef& hint);
  // What the reply to a command on a partition that is led and held here has to wait for.
  WriteCopies AwaitedBy(const Command& command, const KeyRef& hint, PartitionId partition);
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

  // --- call_router_locks.cc: plain commands beside transactions (node/txn/)
  // Since when a lock has blocked the call; nothing if none does. The call is retried when a lock
  // is released.
  enum class Touches : bool { kWhatItMay, kOnlyItsKeys };
  std::optional<MonoUs> LockedSince(const Command& command, Argv argv, int slot,
                                    Touches touches = Touches::kWhatItMay);
  // Nothing if the call may run.
  std::optional<Route> JudgeLocks(const Session& session, const Command& command, Argv argv);
  // The route that returns a command to its client's forwarder, which sends it here again.
  Route SendBack() const;
  bool IsRoundRefused(const Session& link, PartitionId partition) const;
  // If the command will be sent again, refuses the rest of its round too.
  void NoteRefused(const Session& session);
  // As ShardAvailable::Judge.
  Route JudgeAvailable(Session& session, const Command& command, Argv argv, const KeyRef& hint);
  // Returns `route`, that of a call on available keys, unless the call's round has to be sent again.
  Route JudgeAvailableRound(const Session& session, const Command& command, Route route);

  // --- call_router_former_leads.cc. The Judge functions return a local route if the call may run.
  Route JudgeWholeNode(Session& session, const Command& command, Argv argv,
                       std::optional<int64_t> came_us);
  Route JudgeScan(Argv argv, int64_t came_us);
  Route JudgeFlush(ClusterSession& client, std::optional<DbIndex> db, int64_t came_us);
  Route FlushAvailable(Session& session, std::optional<DbIndex> db);
  CopyReads::Verdict JudgeFormerLead(const CopyReads::Read& read);

  ShardState* state_;
  ShardMetadata* metadata_;
  TxnCoordinator* coordinator_;
  std::string redirect_;
  StaleLinks stale_links_;
};

// For AvailableNode: runs a command on available keys, at the shard of its context.
void RunAvailableForm(CommandContext& context, ArgCursor args);

}  // namespace torc::cluster

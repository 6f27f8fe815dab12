#include "node/groups/call_router.h"

#include <algorithm>

#include "base/key_slot.h"
#include "base/text.h"
#include "command/dispatch/dispatcher.h"
#include "command/session/session.h"
#include "command/session/transaction.h"
#include "command/tier/readiness.h"
#include "node/available/available_node.h"
#include "node/coordinator/txn_coordinator.h"
#include "node/driver_bug.h"
#include "node/reads/local_reads.h"
#include "node/shard/client_state.h"
#include "node/shard/copy_applier.h"
#include "node/txn/receipts.h"
#include "node/wire/call_keys.h"
#include "resp/errors.h"
#include "resp/resp_text.h"

namespace torc::cluster {
namespace {

// Time for a committed topology change to get to all reachable nodes: a few heartbeats.
constexpr int64_t kTextSpreadsUs = 500'000;

// Whether the call may add data now, rather than at a later EXEC.
bool MayGrow(const Session& session, const Command& command) {
  if (session.transaction != nullptr) {
    return command.Has(kRunsQueue) &&
           (session.transaction->flags() & (kWrite | kMayReplicate)) != 0;
  }
  return command.Has(kDenyOom) ||
         (command.spec.group == torc::Group::kScripting && !command.Has(kReadonly));
}

}  // namespace

void RunAvailableForm(CommandContext& context, ArgCursor /*args*/) {
  static_cast<CallRouter*>(context.services.cluster_router)->RunAvailable(context);
}

void CallRouter::Coordinate(Session& session, const Command& command, Argv argv) {
  ClusterPartOf(session, state_->parts).fetch = 0;
  calls_->coordinator().Begin(session, command, argv);
}

std::string CallRouter::Recall(const Session& link, const Stamp& stamp) {
  using Kind = Receipts::Recalled::Kind;
  constexpr std::string_view kReplyLost = "-ERR the reply to this write was not kept\r\n";
  const PartitionId partition = state_->PartitionOfSlot(stamp.slot);
  if (!state_->Holds(partition) || !state_->GroupOf(partition).leading) {
    return std::string(stamp.is_repeat == 0 ? std::string_view() : kReplyLost);
  }
  Receipts::Recalled recalled =
      peers_.Of(partition).calls_->receipts().Recall(partition, stamp, &state_->shard().feed());
  peers_.Of(partition).stamped_.Note(link);
  if (recalled.kind == Kind::kNew) return {};
  if (recalled.kind == Kind::kVoid) {
    refused_.Note(link);
    return EncodedError(std::string(errors::kNotRun) + "its round is over");
  }
  if (recalled.reply.empty()) return std::string(kReplyLost);
  return recalled.reply.starts_with('-') ? errors::AsRun(recalled.reply)
                                         : std::move(recalled.reply);
}

void CallRouter::KeepReceipt(const Stamp& stamp, std::string_view reply, bool has_effects) {
  const PartitionId partition = state_->PartitionOfSlot(stamp.slot);
  if (!state_->Holds(partition) || !state_->GroupOf(partition).leading) return;
  peers_.Of(partition).calls_->receipts().Keep(partition, stamp, reply, has_effects,
                                               &state_->shard().feed());
}

const Services* CallRouter::AdmitsRead(Session& session, const KeyRef& key,
                                       const Command* unobserved) {
  if (!state_->available.IsPlainlyStrong(session.db, key.text)) [[unlikely]]
    return available_.AdmitsRead(session, key, unobserved);
  const PartitionId partition = key.partition;
  const LocalGroup& group = state_->groups[partition];
  const bool is_usual = group.leading && state_->groups.paused().empty() &&
                        !state_->locks.MayBlockReads(partition) &&
                        (group.tail.empty() || !calls_->local_reads().MayCommitLate(partition)) &&
                        (session.forward_round == 0 || !refused_.Has(session)) &&
                        !session.forwards && !IsPlanted(DriverBug::kReadNotHeld);
  if (!is_usual) return nullptr;
  session.reads_copy = false;
  if (session.cluster != nullptr) session.cluster->waits_since_us.reset();
  state_->replies.touched().Add(partition);
  return &state_->services();
}

bool CallRouter::LeavesToOthers(const Session& session, const Command& command, Argv argv) {
  if (state_->available.in_use() && !state_->available.AreAllStrong(session.db, command, argv))
    return false;
  int slot = kNoSlot;
  if (!SlotOfRequest(session, command, argv, {}, &slot, state_->GroupingFor(session))) return true;
  if (slot == kNoSlot) return false;
  const PartitionId partition = state_->PartitionOfSlot(slot);
  // Another shard of this node may have keys to evict where this one has none.
  return !state_->GroupOf(partition).leading ||
         (!state_->Holds(partition) && state_->shard().eviction().may_evict());
}

ClusterRouter::Form CallRouter::FormOf(Route::Kind route, const Command& command) const {
  if (route == Route::Kind::kCurrent) return {&command, &calls_->local_reads().services()};
  return {state_->parts.available->FormOf(command).form.get()};
}

bool CallRouter::AdmitsLookup(PartitionId partition) {
  if (!state_->GroupOf(partition).leading) return false;
  state_->replies.touched().Add(partition);
  return true;
}

Route CallRouter::RouteOf(Session& session, const Command& command, Argv argv, const KeyRef& hint) {
  session.slot = kNoSlot;
  Route route = Judge(session, command, argv, hint);
  route.slot = session.slot;
  return route;
}

[[gnu::always_inline]] inline std::optional<Route> CallRouter::JudgeGrowth(const Session& session,
                                                                           const Command& command,
                                                                           Argv argv) {
  const size_t bytes =
      session.transaction != nullptr ? session.transaction->allocated_bytes() : ArgumentBytes(argv);
  const size_t limit_bytes = state_->shard().eviction().budget().limit_bytes();
  const bool never_fits = limit_bytes != 0 && bytes > limit_bytes;
  if (never_fits && command.Has(kDenyOom)) return Route::Refused(errors::kOom);
  if (!state_->post.window().Admits(bytes)) return Route::Parked(WaitCause::kMemory);
  return std::nullopt;
}

// Anything that may read, such as a script or a transaction, waits until the partition's tail is
// committed. Where that may take long, a read whose keys are not in the tail is answered early.
[[gnu::always_inline]] inline WriteCopies CallRouter::AwaitedBy(const Command& command, Argv argv,
                                                                PartitionId partition) {
  if (command.Has(kWrite)) return std::min(state_->replies.wanted(), WriteCopies::kMost);
  const GroupTail& tail = state_->GroupOf(partition).tail;
  const auto is_committed = [&](std::string_view key) { return !tail.MayHaveChanged(key); };
  const bool is_early = command.Has(kReadonly) && command.is_plain &&
                        calls_->local_reads().MayCommitLate(partition) && state_->TrustsLeases() &&
                        (tail.empty() || AllKeys(command, argv, is_committed));
  if (is_early) state_->replies.touched().set_has_early_read(true);
  return is_early ? WriteCopies::kOne : WriteCopies::kMost;
}

[[gnu::always_inline]] inline Route CallRouter::Judge(Session& session, const Command& command,
                                                      Argv argv, const KeyRef& hint) {
  // For a command from another shard, its client's shard has decided whether it reads a copy.
  session.reads_copy &= session.visiting;
  std::optional<int64_t> came_us;
  if (session.cluster != nullptr) came_us = std::exchange(session.cluster->waits_since_us, {});
  if (command.is_on_available_keys) [[unlikely]]
    return available_.JudgeVisitor(session, command, argv, hint);
  if (state_->available.in_use()) [[unlikely]] {
    const Route route = available_.Judge(session, command, argv, hint);
    if (!route.is_local()) return route;
  }
  if (session.standalone) [[unlikely]] {
    if (const auto route = calls_->coordinator().RouteOf(session, command, argv)) return *route;
  } else if (state_->parts.crosses_slots) [[unlikely]] {
    if (const auto route = calls_->coordinator().RouteAcrossSlots(session, command, argv))
      return *route;
  }
  int slot = kNoSlot;
  const bool runs_queue = command.Has(kRunsQueue) && session.transaction != nullptr;
  const bool fits =
      SlotOfRequest(session, command, argv, hint, &slot, state_->GroupingFor(session));
  session.slot = slot;
  const WriteCopies wanted = session.write_copies;
  state_->replies.Want(wanted == WriteCopies::kConfigured ? *state_->parts.write_copies : wanted);
  if (!fits) return Route::Refused(errors::kCrossSlot);
  if (slot == kNoSlot) return JudgeWithoutSlot(session, command, argv, came_us);
  const PartitionId partition = state_->PartitionOfSlot(slot);
  if (session.forward_round != 0 && IsRoundRefused(session, partition)) [[unlikely]]
    return Route::RefusedForNow(kBehindRefused);
  if (state_->Of(partition).groups.paused().Has(partition)) {
    // A read from a copy needs no leader.
    if (state_->GroupOf(partition).leading || session.forward_round != 0)
      return Route::Parked(WaitCause::kLeader);
    const Route route = JudgeElsewhere(session, command, came_us);
    return session.reads_copy ? route : Route::Parked(WaitCause::kLeader);
  }
  if (session.visiting && refused_.Has(session)) [[unlikely]]
    return SendBack();
  // A command from another shard was admitted by its client's shard.
  if (MayGrow(session, command) && !session.visiting && state_->GroupOf(partition).leading) {
    if (const auto refusal = JudgeGrowth(session, command, argv)) return *refusal;
  }
  if (!command.Has(kReadonly))
    NoteWrite(session, partition, state_->replies.wanted(), state_->parts);
  if (state_->GroupOf(partition).leading) {
    if (runs_queue || (state_->Holds(partition) && state_->Of(partition).locks.Has(partition)) ||
        command.reach == Reach::kProcess) [[unlikely]] {
      if (const auto route = JudgeLocks(session, command, argv)) return *route;
    }
    // A command for another shard's partition is routed again there, or once that is borrowed.
    if (!command.Has(kWrite) && IsPlanted(DriverBug::kReadNotHeld)) return {};
    if (state_->Holds(partition)) {
      state_->replies.touched().Add(partition, AwaitedBy(command, argv, partition));
    } else if (state_->map().PrimaryElsewhere(partition)) [[unlikely]] {
      state_->groups.NoteRoleChange();  // its shard is ahead of this one's cluster map, or lags
    }
    return {};
  }
  return JudgeNotLed(session, command, argv, came_us);
}

Route CallRouter::JudgeNotLed(Session& session, const Command& command, Argv argv,
                              std::optional<int64_t> came_us) {
  const PartitionId partition = state_->PartitionOfSlot(session.slot);
  // For the shard's own clients the forwarder decides this, since it knows their earlier commands.
  if (session.visiting && session.visit_round == Session::kLeasedReadRound) {
    return calls_->local_reads().Covers(session, command) &&
                   calls_->local_reads().Admit(session, command, argv)
               ? Route{.kind = Route::Kind::kCurrent}
               : SendBack();
  }
  const ShardState& owner = state_->Of(partition);
  if (!state_->map().PrimaryElsewhere(partition) &&
      (state_->groups.map_count() != owner.groups.map_count() ||
       owner.groups.paused().Has(partition))) {
    // The partition's shard decides whether a leader can be expected, once both have the same cluster map.
    return state_->ended_waits.ParkUntil(WaitCause::kLeader,
                                         state_->now() + CopyReads::kPatienceUs);
  }
  if (command.Has(kStartsAnywhere) && argv[1] == "0") return {};
  return JudgeElsewhere(session, command, came_us);
}

Route CallRouter::JudgeWithoutSlot(Session& session, const Command& command, Argv argv,
                                   std::optional<int64_t> came_us) {
  if (const auto route = calls_->coordinator().AwaitMetadataLock(session, command, argv)) {
    if (came_us && route->kind == Route::Kind::kParked) session.cluster->waits_since_us = came_us;
    return *route;
  }
  const bool is_of_cluster =
      command.spec.group == torc::Group::kSearch || command.Is(Fanout::kDeleteMatches);
  if (is_of_cluster && session.transaction == nullptr) {
    if (const auto route = calls_->coordinator().RouteOf(session, command, argv)) return *route;
  }
  const bool publishes = command.Has(kPubsub) && command.Has(kMayReplicate) && !session.visiting;
  if (publishes && state_->shared().messages_out.is_full())
    return Route::Parked(WaitCause::kMessages);
  if (command.Has(kAllPartitions) && session.transaction == nullptr && !session.visiting) {
    const Route route = JudgeWholeNode(session, command, argv, came_us);
    if (!route.is_local()) return route;
  }
  const bool may_write = command.Has(kWrite) ||
                         (command.Has(kRunsQueue) && session.transaction != nullptr) ||
                         command.spec.group == torc::Group::kScripting;
  if (!may_write) return {};
  if (const auto route = JudgeLocks(session, command, argv)) return *route;
  NoteWrite(session, std::nullopt, state_->replies.wanted(), state_->parts);
  return {};
}

ReadLevel CallRouter::ReadLevelOf(const Session& session) const {
  const bool is_link = session.forward_round != 0;
  ReadLevel level = session.reads;
  if (!is_link) {
    const ReadLevel& configured = state_->parts.live->reads;
    if (level.copies == ReadCopies::kConfigured) level.copies = configured.copies;
    if (level.age_ms_max == ReadLevel::kAnyAge) level.age_ms_max = configured.age_ms_max;
  }
  const bool is_strong = (is_link || session.standalone) && level.copies != ReadCopies::kNearest;
  return is_strong ? ReadLevel{ReadCopies::kMost} : level;
}

Route CallRouter::JudgeElsewhere(Session& session, const Command& command,
                                 std::optional<int64_t> came_us) {
  const PartitionId partition = state_->PartitionOfSlot(session.slot);
  const ReadLevel level = ReadLevelOf(session);
  const bool takes_copy = level.copies != ReadCopies::kMost && MayReadCopy(command) &&
                          session.transaction == nullptr && !IsTriedAtLeader(session, command);
  if (session.visiting || ((session.forward_round != 0 || session.standalone) && !takes_copy)) {
    // A read of a copy has no place in its client's order, so later commands may overtake it.
    if (!session.reads_copy) NoteRefused(session);
    return Elsewhere(partition);
  }
  if (state_->parts.forwards && command.Has(kRunsFunction)) {
    // A library that was just loaded here may not have reached the node that runs the call yet.
    const int64_t now_us = state_->now().value();
    if (metadata_->has_pending() || now_us < state_->shared().text_kept_at_us + kTextSpreadsUs) {
      return state_->ended_waits.ParkUntil(WaitCause::kMetadata,
                                           MonoUs(now_us + kTextSpreadsUs / 10));
    }
  }
  const int64_t current_us = state_->Of(partition).copy_reads.current_us(partition);
  session.reads_copy = takes_copy && current_us != CopyReads::kNoCopy;
  ClusterSession& client = ClusterPartOf(session, state_->parts);
  const bool takes_any = IsEventual(level.copies) && level.age_ms_max == ReadLevel::kAnyAge;
  const bool may_be_misled =
      client.said_readonly && session.reads.copies == ReadCopies::kOne &&
      state_->shared().former_leads.MisleadsClient(partition, session.created_unix_ms / 1000);
  if (session.reads_copy && (!takes_any || may_be_misled)) {
    const int64_t now_us = state_->now().value();
    const CopyReads::Read read{partition, level, current_us, came_us.value_or(now_us), now_us};
    const auto verdict =
        takes_any ? JudgeFormerLead(read) : state_->copy_reads.Judge(session, read);
    session.reads_copy = verdict == CopyReads::Verdict::kHere;
    if (verdict == CopyReads::Verdict::kLater) {
      client.waits_since_us = read.came_us;
      return Route::Parked(WaitCause::kCopies);
    }
  }
  if (!session.reads_copy) client.seen_elsewhere[partition.value()] = true;
  // A read of a tracking client writes to the table of tracked keys, which only a turn may do.
  const bool is_routed_again =
      !state_->Holds(partition) ||
      (session.tracking != nullptr && !state_->services().ReachesObservers());
  return session.reads_copy && is_routed_again ? Route() : Elsewhere(partition);
}

std::string_view CallRouter::RefusalInScript(const Session& script, const Command& command,
                                             Argv argv) {
  return RefusalWithin(SlotGrouping(), script, command, argv);
}

std::string_view CallRouter::RefusalWithin(SlotGrouping grouping, const Session& script,
                                           const Command& command, Argv argv) {
  if (state_->available.in_use() && !state_->available.AreAllStrong(script.db, command, argv)) {
    return "ERR Script attempted to access an available key (cluster-available-prefix)";
  }
  int& slot = script.script_caller->slot;
  if (!SlotOfCall(command, argv, {}, &slot, grouping)) {
    return "ERR Script attempted to access keys that do not hash to the same slot";
  }
  if (slot == kNoSlot) return {};
  const PartitionId partition = state_->PartitionOfSlot(slot);
  if (!state_->GroupOf(partition).leading) {
    return "ERR Script attempted to access a non local key in a cluster node";
  }
  state_->replies.touched().Add(partition);
  return {};
}

Route CallRouter::ReadCopy(Session& session, const Command& command, Argv argv, Route route) {
  const Services& services = state_->services();
  if (services.keyspace->tier() != nullptr && !session.visiting &&
      AwaitsNamedKeys(services, session, command, argv))
    return Route::Parked(WaitCause::kTier);
  if (session.slot == kNoSlot) return route;
  const PartitionId partition = state_->PartitionOfSlot(session.slot);
  const bool is_there =
      state_->Of(partition).copy_reads.current_us(partition) != CopyReads::kNoCopy;
  if (!is_there || state_->GroupOf(partition).leading) return route;
  Shard& copies = *state_->Of(partition).copy_shard;
  copies.BeginTurn();
  copies.keyspace().expiry().SuspendExpiry(true);  // hide expired keys; the leader deletes them
  peers_.Of(partition).applier_->CatchUp(partition);
  if (state_->shared().copy_faults.Of(partition) != 0) return route;
  copies.Execute(session, argv);
  return {.kind = Route::Kind::kAnswered};
}

Route CallRouter::Elsewhere(PartitionId partition) const {
  if (state_->map().primaries.empty()) return Route::RefusedForNow(errors::kClusterDown);
  return state_->map().PrimaryElsewhere(partition)
             ? Route::Redirect(state_->map().PrimaryOf(partition))
             : Route{.kind = Route::Kind::kNoLeader};
}

std::string_view CallRouter::Redirection(const Session& session, const Route& route) {
  WriteMoved(route.slot, state_->map().nodes[route.node], session, state_->map().endpoint_type,
             &redirect_);
  // Write only on a change: all shards share this cache line.
  if (!state_->shared().has_redirected) state_->shared().has_redirected = true;
  return redirect_;
}

}  // namespace torc::cluster

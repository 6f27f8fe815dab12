#include "node/groups/available_router.h"

#include <algorithm>

#include "base/key_slot.h"
#include "base/text.h"
#include "command/tier/readiness.h"
#include "node/available/available_node.h"
#include "node/shard/client_state.h"
#include "node/wire/call_keys.h"
#include "resp/errors.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kMixed =
    "ERR a command cannot have both available keys and others (cluster-available-prefix)";
constexpr std::string_view kNotOnTheseKeys =
    " does not work on available keys, which nodes change without agreement "
    "(cluster-available-prefix): ";
constexpr std::string_view kOnlyOneCopy =
    "its condition would hold for one node's copy only. If that is enough, set "
    "cluster-available-conditions yes";

// Whether the command does to each of its keys what it would do to that key alone.
bool SplitsByKey(const Command& command) {
  return IsSplitByKey(command) && !command.Is(Fanout::kUsual);
}

bool MayAskOwners(const ShardState& state, const Session& session) {
  return (session.standalone || (state.parts.crosses_slots && session.tracking == nullptr)) &&
         session.transaction == nullptr && session.forward_round == 0 && !session.visiting &&
         !state.map().primaries.empty();
}

// A read would show what is not written down, and so wait for the disk. A node whose disk fails leads
// nothing, as long as another can.
Route SendToPrimary(const ClusterMap& cluster_map, int slot) {
  const PartitionId partition =
      PartitionOf(Slot(static_cast<uint16_t>(slot)), cluster_map.partition_count);
  const uint16_t place = cluster_map.primaries[partition.value()];
  if (place == ClusterMap::kNobody || cluster_map.nodes[place].myself ||
      cluster_map.nodes[place].failed) {
    return Route::RefusedForNow(kAvailableNotWritten);
  }
  return Route::Redirect(place);
}

}  // namespace

Route AvailableRouter::Judge(Session& session, const Command& command, Argv argv,
                             const KeyRef& hint) {
  const Route route = JudgeKeys(session, command, argv, hint);
  if (route.is_local() || session.visiting) return route;
  if (command.Has(kWrite)) {
    for (auto& writes : ClusterPartOf(session, state_.parts).writes) writes.has_available = true;
  }
  return JudgeRound(session, command, route);
}

Route AvailableRouter::JudgeRound(const Session& session, const Command& command, Route route) {
  if (session.forward_round == 0) return route;
  if (refused_.Has(session)) return Route::RefusedForNow(kBehindRefused);
  if (route.is_local() || route.kind == Route::Kind::kAvailable) {
    const PartitionId partition = state_.PartitionOfSlot(session.slot);
    if (state_.Holds(partition) && peers_.Of(partition).refused_.Has(session)) {
      route = Route::RefusedForNow(kBehindRefused);
    } else if (command.Has(kWrite) &&
               stale_links_.Take(session.id, state_.shared().stalls, state_.now())) {
      route = Route::RefusedForNow("TRYAGAIN the node has been out of touch");
    }
  }
  if (route.asks_for_repeat()) refused_.Note(session);
  return route;
}

Route AvailableRouter::JudgeKeys(Session& session, const Command& command, Argv argv,
                                 const KeyRef& hint) {
  const std::optional<KeyMode> mode =
      ModeOfCall(state_.keyspace().pools().rules(), session.db, command, argv, hint);
  if (mode == KeyMode::kStrong)
    return command.has_one_key ? Route() : JudgeStrong(session, command, argv);
  if (!mode) return JudgeAcrossSlots(session, command, argv, true);
  // A visitor's shard has taken the key for a strong one.
  if (mode == KeyMode::kChanging || session.visiting) return Route::Refused(kModeChanges);
  if (session.transaction != nullptr) return Route::Refused(kAvailableInTransaction);
  const AvailableSpec* const how = state_.parts.available->FormOf(command).how;
  if (how == nullptr)
    return Refuse(command, std::string(kNotOnTheseKeys).append(WhyNotAvailable(command)));
  if (!state_.parts.live->available_conditions && IsConditional(*how, argv))
    return Refuse(command, std::string(kNotOnTheseKeys).append(kOnlyOneCopy));
  if (state_.map().primaries.empty()) return Route::RefusedForNow(errors::kClusterDown);
  Route route = SlotOfCall(command, argv, hint, &session.slot)
                    ? JudgeAvailable(session, command, argv)
                    : JudgeAcrossSlots(session, command, argv, false);
  if (route.kind == Route::Kind::kAvailable) route = JudgeAtShard(session, command, argv);
  if (route.kind == Route::Kind::kRefused || route.kind == Route::Kind::kRedirect) {
    if (session.cluster != nullptr) session.cluster->fetch = 0;
  }
  return route;
}

// The policy may have changed while it was on its way.
Route AvailableRouter::JudgeSentForm(Session& session, const Command& command, Argv argv,
                                     const KeyRef& hint) {
  SlotOfCall(command, argv, hint, &session.slot);
  keys_.vnode().FollowOrders();
  if (ModeOfCall(keys_.vnode().values().keyspace().pools().rules(), session.db, command, argv,
                 hint) != KeyMode::kAvailable)
    return Route::Refused(kModeChanges);
  return keys_.NeedOf(session.db, command, argv) == ColdReads::Need::kUnreadable
             ? Route::Refused(kUnreadableKeyError)
             : Route();
}

Route AvailableRouter::JudgeStrong(const Session& session, const Command& command, Argv argv) {
  if (command.Has(kRunsQueue) && session.transaction != nullptr) {
    // The policy may have changed since they were queued.
    std::vector<std::string_view> views;
    for (size_t i = 0; i < session.transaction->size(); ++i) {
      const Argv queued = session.transaction->Args(i, &views);
      if (!keys_.AreAllStrong(session.db, session.transaction->command(i), queued))
        return Route::Refused(kAvailableInTransaction);
    }
  }
  if (SwapsAvailableKeys(state_, command, argv))
    return Refuse(command, std::string(kNotOnTheseKeys)
                               .append("what another node writes meanwhile would stay behind"));
  if (!command.Flushes()) return {};
  if (state_.parts.available->is_broken() && keys_.Flushes(FlushedBy(command, session.db)))
    return Route::Refused(kAvailableNotWritten);
  return {};
}

Route AvailableRouter::Refuse(const Command& command, std::string_view why) {
  refusal_ = "ERR ";
  for (const char c : command.full_name) refusal_ += c == '|' ? ' ' : ToUpper(c);
  return Route::Refused(refusal_ += why);
}

Route AvailableRouter::JudgeAvailable(Session& session, const Command& command, Argv argv) {
  const int slot = session.slot;
  if (state_.parts.available->is_broken()) return SendToPrimary(state_.map(), slot);
  const bool reads_several = ReadsSeveral(session, command);
  // The node that a command is forwarded to would not know how many copies are wanted.
  const auto owner =
      reads_several && state_.parts.forwards ? std::nullopt : keys_.OwnerElsewhere(slot);
  if (!owner)
    return reads_several && !keys_.fetches().HasFetched(session, command, argv)
               ? Route::Parked(WaitCause::kCopies)
               : keys_.JudgeMemory(command, argv);
  // A forwarded read would not be tracked.
  const bool is_tracked = session.tracking != nullptr && command.Has(kReadonly) &&
                          command.spec.group != torc::Group::kCluster &&
                          MayAskOwners(state_, session);
  return is_tracked ? Route{.kind = Route::Kind::kCoordinated} : Route::Redirect(*owner);
}

Route AvailableRouter::JudgeAcrossSlots(Session& session, const Command& command, Argv argv,
                                        bool is_mixed) {
  // An MSET of strong keys is all or nothing.
  if (!SplitsByKey(command) || !MayAskOwners(state_, session) ||
      (is_mixed && command.Has(kDenyOom)))
    return Route::Refused(is_mixed ? kMixed : errors::kCrossSlot);
  if (!is_mixed && state_.parts.available->is_broken()) return Route::Refused(kAvailableNotWritten);
  const bool reads_several = ReadsSeveral(session, command);
  if (is_mixed)
    return reads_several ? Route::Refused(kMixed) : Route{.kind = Route::Kind::kCoordinated};
  if (reads_several && !keys_.fetches().HasFetched(session, command, argv))
    return Route::Parked(WaitCause::kCopies);
  const ShardState& first = state_.Of(state_.PartitionOfSlot(session.slot));
  const auto is_elsewhere = [&](const CallKey& key) {
    const int slot = KeySlot(key.text).value();
    return &state_.Of(state_.PartitionOfSlot(slot)) != &first ||
           (!reads_several && keys_.OwnerElsewhere(slot).has_value());
  };
  const bool splits = first.available.moving() >= 0 ||
                      std::ranges::any_of(KeysOfCall(command, session.db, argv), is_elsewhere);
  return splits ? Route{.kind = Route::Kind::kCoordinated} : keys_.JudgeMemory(command, argv);
}

Route AvailableRouter::JudgeAtShard(const Session& session, const Command& command, Argv argv) {
  const PartitionId partition = state_.PartitionOfSlot(session.slot);
  ShardAvailable& owner = state_.Of(partition).available;
  if (owner.moving() == partition.value()) return Route::Parked(WaitCause::kAvailable);
  const ColdReads::Need need =
      state_.Holds(partition) ? owner.NeedOf(session.db, command, argv) : ColdReads::Need::kNone;
  if (need == ColdReads::Need::kWait) return Route::Parked(WaitCause::kAvailable);
  if (need == ColdReads::Need::kUnreadable) return Route::Refused(kUnreadableKeyError);
  return {.kind = Route::Kind::kAvailable};
}

}  // namespace torc::cluster

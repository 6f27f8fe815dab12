#include "node/shard/shard_available.h"

#include <algorithm>

#include "base/cluster_version.h"
#include "base/key_slot.h"
#include "base/text.h"
#include "command/spec/key_extraction.h"
#include "command/tier/readiness.h"
#include "node/available/available_node.h"
#include "node/shard/call_slot.h"
#include "node/shard/shard_state.h"
#include "node/wire/call_keys.h"
#include "resp/errors.h"
#include "resp/resp_text.h"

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
constexpr std::string_view kNotWritten =
    "MISCONF Available keys cannot be written down just now: see the log of the server";
constexpr std::string_view kModeChanges = "TRYAGAIN the policy of this key is being changed";
constexpr int64_t kHeldRetryUs = 2000;

// Whether the command does to each of its keys what it would do to that key alone.
bool SplitsByKey(const Command& command) {
  return IsSplitByKey(command) && !command.Is(Fanout::kUsual);
}

std::optional<DbIndex> FlushedBy(const Command& command, DbIndex db) {
  return command.Is(Fanout::kFlushDatabase) ? std::optional(db) : std::nullopt;
}

// Without the directive it leaves them alone, as in earlier releases.
bool SwapsAvailableKeys(const ShardState& state, const Command& command, Argv argv) {
  if (!command.Is(Fanout::kSwapDatabases) || !state.parts.live->available_removable) return false;
  return std::ranges::any_of(state.map().policy->rules, [&](const AvailableRule& rule) {
    return (ParseUint64(argv[1]) == rule.db.value()) != (ParseUint64(argv[2]) == rule.db.value());
  });
}

// Nothing if some keys are strong and some available.
std::optional<KeyMode> ModeOfCall(const RuleTable& rules, DbIndex db, const Command& command,
                                  Argv argv, const KeyRef& hint) {
  if ((command.spec.keys[0].use & kKeyNotKey) != 0) return KeyMode::kStrong;
  const DbIndex target = TargetDb(db, command, argv);
  if (command.has_one_key && hint.text.data() != nullptr && target == db) {
    return rules.Find(db, hint.text).mode();
  }
  const auto keys = KeysOf(command, argv);
  if (!keys || keys->empty()) return KeyMode::kStrong;
  const KeyMode mode = rules.Find(target, argv[keys->back().position]).mode();
  for (const KeyArgument& key : *keys) {
    const KeyMode own = rules.Find(db, argv[key.position]).mode();
    if (own == mode) continue;
    return std::max(own, mode) == KeyMode::kChanging ? std::optional(KeyMode::kChanging)
                                                     : std::nullopt;
  }
  return mode;
}

bool MayAskOwners(const ShardState& state, const Session& session) {
  return (session.standalone || (state.parts.crosses_slots && session.tracking == nullptr)) &&
         session.transaction == nullptr && session.forward_round == 0 && !session.visiting &&
         !state.map().primaries.empty() && state.map().Has(kFeatureVnodes);
}

// A read would show what is not written down, and so wait for the disk. A node whose disk fails leads
// nothing, as long as another can.
Route SendToPrimary(const ClusterMap& cluster_map, int slot) {
  const PartitionId partition =
      PartitionOf(Slot(static_cast<uint16_t>(slot)), cluster_map.partition_count);
  const uint16_t place = cluster_map.primaries[partition.value()];
  if (place == ClusterMap::kNobody || cluster_map.nodes[place].myself ||
      cluster_map.nodes[place].failed) {
    return Route::RefusedForNow(kNotWritten);
  }
  return Route::Redirect(place);
}

}  // namespace

// What read-copies says is for strong keys: here only a client asks for more than one copy.
bool ReadsSeveral(const Session& session, const Command& command) {
  const ReadLevel& level = session.reads;
  const bool takes_any = IsEventual(level.copies) && level.age_ms_max == ReadLevel::kAnyAge;
  return command.Has(kReadonly) && level.copies != ReadCopies::kConfigured && !takes_any;
}

available::Copies CopiesFor(WriteCopies wanted, const ShardState& state) {
  if (wanted == WriteCopies::kConfigured) wanted = *state.parts.write_copies;
  if (wanted == WriteCopies::kOne) return available::Copies::kOne;
  return wanted == WriteCopies::kAll ? available::Copies::kAll : available::Copies::kMost;
}

// --- Whether a call runs here

bool ShardAvailable::AreAllStrong(DbIndex db, const Command& command, Argv argv) const {
  if (command.Flushes()) return !Flushes(FlushedBy(command, db));
  if (SwapsAvailableKeys(state_, command, argv)) return false;
  return ModeOfCall(pools_->rules(), db, command, argv, {}) == KeyMode::kStrong;
}

bool ShardAvailable::AreAllAvailable(DbIndex db, const Command& command, Argv argv) const {
  return ModeOfCall(pools_->rules(), db, command, argv, {}) == KeyMode::kAvailable;
}

bool ShardAvailable::IsIdempotent(const Command& command, Argv argv) const {
  using enum ItemChange;
  const AvailableSpec& how = *state_.parts.available->FormOf(command).how;
  const bool is_blind =
      how.change == kRemove ? how.parts != PartWords::kRange : !how.depends_on_values;
  return how.change <= kExpiry && is_blind && !IsConditional(how, argv) &&
         !IncrementsReal(how, argv);
}

[[gnu::noinline]] const Services* ShardAvailable::AdmitsRead(const Session& session,
                                                             const Command& command,
                                                             const KeyRef& key) {
  if (&state_.Of(key.partition) != &state_ || is_owned_[key.partition.value()] == 0) return nullptr;
  const AvailableNode& node = *state_.parts.available;
  const AvailableSpec* const how = node.FormOf(command).how;
  AvailableValues& values = vnode_->values();
  const bool is_plain = how != nullptr && how->change == ItemChange::kNone &&
                        session.reads.copies == ReadCopies::kConfigured &&
                        !session.takes_attributes && !node.is_broken() &&
                        !state_.parts.options->notifications.any() && !values.copier().is_busy() &&
                        !values.MayHaveDue(session.db, key.partition, state_.shard().now()) &&
                        !cluster_map_.policy->next && !session.forwards;
  if (!is_plain) return nullptr;
  is_used_ = true;
  if (awaited_.empty() || awaited_[0].at != this) Await({this});
  return &values.services();
}

Route ShardAvailable::Judge(Session& session, const Command& command, Argv argv,
                            const KeyRef& hint) {
  const std::optional<KeyMode> mode = ModeOfCall(pools_->rules(), session.db, command, argv, hint);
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
  if (cluster_map_.primaries.empty()) return Route::RefusedForNow(errors::kClusterDown);
  if (!cluster_map_.Has(kFeatureVnodes) && IncrementsReal(*how, argv))
    return Refuse(command, " works on available keys once all nodes run this release");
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
Route ShardAvailable::JudgeVisitor(Session& session, const Command& command, Argv argv,
                                   const KeyRef& hint) {
  SlotOfCall(command, argv, hint, &session.slot);
  vnode().FollowOrders();
  if (ModeOfCall(vnode_->values().keyspace().pools().rules(), session.db, command, argv, hint) !=
      KeyMode::kAvailable)
    return Route::Refused(kModeChanges);
  return NeedOf(session.db, command, argv) == ColdReads::Need::kUnreadable
             ? Route::Refused(kUnreadableKeyError)
             : Route();
}

Route ShardAvailable::JudgeStrong(const Session& session, const Command& command, Argv argv) {
  if (command.Has(kRunsQueue) && session.transaction != nullptr) {
    // The policy may have changed since they were queued.
    std::vector<std::string_view> views;
    for (size_t i = 0; i < session.transaction->size(); ++i) {
      const Argv queued = session.transaction->Args(i, &views);
      if (!AreAllStrong(session.db, session.transaction->command(i), queued))
        return Route::Refused(kAvailableInTransaction);
    }
  }
  if (SwapsAvailableKeys(state_, command, argv))
    return Refuse(command, std::string(kNotOnTheseKeys)
                               .append("what another node writes meanwhile would stay behind"));
  if (!command.Flushes()) return {};
  if (state_.parts.available->is_broken() && Flushes(FlushedBy(command, session.db)))
    return Route::Refused(kNotWritten);
  const bool would_remove_nothing = command.Is(Fanout::kFlushDatabase) &&
                                    pools_->rules().Find(session.db, "").is_available() &&
                                    !MayRemoveKeys();
  if (!would_remove_nothing) return {};
  return Refuse(command,
                " removes available keys only with cluster-available-removable yes: CLUSTER "
                "SCANAVAILABLE lists them");
}

Route ShardAvailable::Refuse(const Command& command, std::string_view why) {
  refusal_ = "ERR ";
  for (const char c : command.full_name) refusal_ += c == '|' ? ' ' : ToUpper(c);
  return Route::Refused(refusal_ += why);
}

Route ShardAvailable::JudgeAvailable(Session& session, const Command& command, Argv argv) {
  const int slot = session.slot;
  if (state_.parts.available->is_broken()) return SendToPrimary(cluster_map_, slot);
  const bool reads_several = ReadsSeveral(session, command);
  // The node that a command is forwarded to would not know how many copies are wanted.
  const auto owner = reads_several && state_.parts.forwards ? std::nullopt : OwnerElsewhere(slot);
  if (!owner)
    return reads_several && !fetches_.HasFetched(session, command, argv)
               ? Route::Parked(WaitCause::kCopies)
               : JudgeMemory(command);
  // A forwarded read would not be tracked.
  const bool is_tracked = session.tracking != nullptr && command.Has(kReadonly) &&
                          command.spec.group != torc::Group::kCluster &&
                          MayAskOwners(state_, session);
  return is_tracked ? Route{.kind = Route::Kind::kCoordinated} : Route::Redirect(*owner);
}

Route ShardAvailable::JudgeAcrossSlots(Session& session, const Command& command, Argv argv,
                                       bool is_mixed) {
  // An MSET of strong keys is all or nothing.
  if (!SplitsByKey(command) || !MayAskOwners(state_, session) ||
      (is_mixed && command.Has(kDenyOom)))
    return Route::Refused(is_mixed ? kMixed : errors::kCrossSlot);
  if (!is_mixed && state_.parts.available->is_broken()) return Route::Refused(kNotWritten);
  const bool reads_several = ReadsSeveral(session, command);
  if (is_mixed)
    return reads_several ? Route::Refused(kMixed) : Route{.kind = Route::Kind::kCoordinated};
  if (reads_several && !fetches_.HasFetched(session, command, argv))
    return Route::Parked(WaitCause::kCopies);
  const ShardState& first = state_.Of(state_.PartitionOfSlot(session.slot));
  const auto is_elsewhere = [&](const CallKey& key) {
    const int slot = KeySlot(key.text).value();
    return &state_.Of(state_.PartitionOfSlot(slot)) != &first ||
           (!reads_several && OwnerElsewhere(slot).has_value());
  };
  const bool splits = first.available.moving_ >= 0 ||
                      std::ranges::any_of(KeysOfCall(command, session.db, argv), is_elsewhere);
  return splits ? Route{.kind = Route::Kind::kCoordinated} : JudgeMemory(command);
}

// The dispatcher leaves that to the shard of the key's partition, and counts on others to make room.
Route ShardAvailable::JudgeMemory(const Command& command) {
  Eviction& eviction = state_.shard().eviction();
  if (!eviction.limited() || !command.Has(kDenyOom)) return {.kind = Route::Kind::kAvailable};
  const Eviction::Outcome outcome = eviction.MakeRoom(0);
  const size_t limit = eviction.budget().limit_bytes();
  const bool is_full =
      outcome == Eviction::Outcome::kFull ||
      (outcome == Eviction::Outcome::kLater && eviction.budget().used_bytes() > limit + limit / 32);
  if (is_full) return Route::Refused(errors::kOom);
  // The window is also full while strong writes lack a majority, for which these do not wait.
  const bool is_held = state_.shared().window.bytes_max == 0;
  if (!is_held) return {.kind = Route::Kind::kAvailable};
  state_.copy_reads.RetryAt(state_.now().value() + kHeldRetryUs);
  return Route::Parked(WaitCause::kMemory);
}

ColdReads::Need ShardAvailable::NeedOf(DbIndex db, const Command& command, Argv argv) {
  const ItemCopier& copier = vnode().values().copier();
  const auto is_busy = [&](const CallKey& key) {
    return copier.IsBusy({key.text, key.db.value()});
  };
  if (copier.is_busy() && std::ranges::any_of(KeysOfCall(command, db, argv), is_busy))
    return ColdReads::Need::kWait;
  return vnode_->tier() == nullptr ? ColdReads::Need::kNone
                                   : vnode_->tier()->NeedOf(db, command, argv);
}

Route ShardAvailable::JudgeAtShard(const Session& session, const Command& command, Argv argv) {
  const PartitionId partition = state_.PartitionOfSlot(session.slot);
  ShardAvailable& owner = state_.Of(partition).available;
  if (owner.moving_ == partition.value()) return Route::Parked(WaitCause::kAvailable);
  const ColdReads::Need need =
      state_.Holds(partition) ? owner.NeedOf(session.db, command, argv) : ColdReads::Need::kNone;
  if (need == ColdReads::Need::kWait) return Route::Parked(WaitCause::kAvailable);
  if (need == ColdReads::Need::kUnreadable) return Route::Refused(kUnreadableKeyError);
  const KeyspaceTier* const tier = state_.keyspace().tier();
  if (tier == nullptr) return {.kind = Route::Kind::kAvailable};
  // Only strong keys may be evicted, and that has not been enough.
  const bool is_full = command.Has(kDenyOom) &&
                       tier->shared().excess_bytes() > tier->shared().limit_bytes() / 16 &&
                       !MayRemoveKeys();
  return is_full ? Route::Refused(errors::kOom) : Route{.kind = Route::Kind::kAvailable};
}

// One that can be reached. If there is none this node takes the owners' place, until they are back.
std::optional<uint16_t> ShardAvailable::OwnerElsewhere(int slot) const {
  const size_t partition = state_.PartitionOfSlot(slot).value();
  if (is_owned_[partition] != 0) return std::nullopt;
  const auto is_up = [this](uint16_t at) {
    return at != ClusterMap::kNobody && !cluster_map_.nodes[at].failed &&
           !cluster_map_.nodes[at].suspect;
  };
  if (is_up(cluster_map_.primaries[partition])) return cluster_map_.primaries[partition];
  const auto replica = std::ranges::find_if(cluster_map_.replicas[partition], is_up);
  return replica == cluster_map_.replicas[partition].end() ? std::nullopt : std::optional(*replica);
}

// --- Running it

void ShardAvailable::Run(CommandContext& context) {
  const PartitionId partition = state_.PartitionOfSlot(context.session.slot);
  TORC_CHECK(state_.Holds(partition), "a command runs with the shard of its keys");
  ShardAvailable& owner = state_.Of(partition).available;
  AvailableValues& values = owner.vnode().values();
  const available::Copies copies = context.command.Has(kWrite)
                                       ? CopiesFor(context.session.write_copies, state_)
                                       : available::Copies::kOne;
  is_used_ = true;
  values.set_wants_events(HasKeyListeners(state_));
  const uint64_t jobs = values.copier().begun_count();
  KeyEvents events = owner.vnode_->Run(context, copies);
  Await({&owner, copies, values.copier().begun_count() > jobs ? values.copier().begun_count() : 0});
  if (!values.wants_events()) return;
  TellEvents(values);
  Emit(std::move(events), context.session.id);
}

std::string ShardAvailable::Serve(const Step& step) {
  const std::vector<std::string_view> argv = ViewsOf(step.args);
  const Command* const command = CommandOf(*state_.parts.commands, argv);
  if (command == nullptr || !in_use()) return EncodedError(kModeChanges);
  if (state_.parts.available->is_broken()) return EncodedError(kNotWritten);
  const WriteCopies copies = step.copies();
  if (command->Flushes()) {
    const auto slot = std::clamp<int64_t>(ParseInt64(argv.back()).value_or(0), 0, kSlotCount);
    const auto any = [](PartitionId /*partition*/) { return true; };
    return EncodedInteger(Flush(FlushedBy(*command, step.db), any, static_cast<int>(slot), copies));
  }
  if (state_.parts.available->FormOf(*command).how == nullptr ||
      !AreAllAvailable(step.db, *command, argv))
    return EncodedError(kModeChanges);
  if (const Route route = JudgeMemory(*command); route.kind == Route::Kind::kRefused)
    return EncodedError(route.error);
  const std::vector<CallKey> keys = KeysOfCall(*command, step.db, argv);
  const int slot = KeySlot(keys[0].text).value();
  const auto is_apart = [&](const CallKey& key) {
    return state_.PartitionOfSlot(KeySlot(key.text).value()) != state_.PartitionOfSlot(slot);
  };
  if (std::ranges::any_of(keys, is_apart)) return EncodedError(errors::kCrossSlot);
  // It stands in for the client, whose rights were checked where it is connected.
  Session proxy;
  proxy.id = ClientId(step.client);
  proxy.db = step.db;
  proxy.slot = slot;
  proxy.protocol = step.protocol;
  proxy.no_touch = step.no_touch;
  proxy.write_copies = copies;
  Shard& shard = state_.shard();
  RunHandler(shard.services(), proxy, *state_.parts.available->FormOf(*command).form, argv,
             shard.now());
  return std::string(proxy.replies.bytes().view());
}

}  // namespace torc::cluster

#include "node/available/shard_available.h"

#include <algorithm>

#include "base/key_slot.h"
#include "base/release_feature.h"
#include "base/text.h"
#include "command/key_extraction.h"
#include "command/tier/readiness.h"
#include "node/available/available_node.h"
#include "node/shard/call_slot.h"
#include "node/shard/shard_state.h"
#include "node/txn/call_keys.h"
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

// What read-copies says is for strong keys: here only a client asks for more than one copy.
bool ReadsSeveral(const Session& session, const Command& command) {
  const ReadLevel& level = session.reads;
  const bool takes_any = IsEventual(level.copies) && level.age_ms_max == ReadLevel::kAnyAge;
  return command.Has(kReadonly) && level.copies != ReadCopies::kConfigured && !takes_any;
}

// They do to each of their keys what they would do to it alone.
bool SplitsByKey(const Command& command) {
  constexpr std::string_view kNames[] = {"mget", "mset", "del", "unlink", "exists", "touch"};
  return std::ranges::count(kNames, command.full_name) > 0;
}

std::optional<DbIndex> FlushedBy(const Command& command, DbIndex db) {
  return command.full_name == "flushdb" ? std::optional(db) : std::nullopt;
}

}  // namespace

// --- Whether a call runs here

std::optional<KeyMode> ShardAvailable::ModeOf(DbIndex db, const Command& command, Argv argv,
                                              const KeyRef& hint) const {
  if ((command.spec.keys[0].use & kKeyNotKey) != 0) return KeyMode::kStrong;
  const AvailablePolicy& policy = *cluster_map_.policy;
  const DbIndex target = command.Has(kWrite) ? TargetDb(db, command, argv) : db;
  if (command.has_one_key && hint.text.data() != nullptr && target == db) {
    return policy.ModeOf(db, hint.text);
  }
  const auto keys = KeysOf(command, argv);
  if (!keys || keys->empty()) return KeyMode::kStrong;
  const KeyMode mode = policy.ModeOf(target, argv[keys->back().position]);
  for (const KeyArgument& key : *keys) {
    const KeyMode own = policy.ModeOf(db, argv[key.position]);
    if (own == mode) continue;
    return std::max(own, mode) == KeyMode::kChanging ? std::optional(KeyMode::kChanging)
                                                     : std::nullopt;
  }
  return mode;
}

bool ShardAvailable::AreAllStrong(DbIndex db, const Command& command, Argv argv) const {
  if (command.Has(kAllPartitions) && IsFlush(command.full_name))
    return !Flushes(FlushedBy(command, db));
  return ModeOf(db, command, argv, {}) == KeyMode::kStrong;
}

bool ShardAvailable::AreAllAvailable(DbIndex db, const Command& command, Argv argv) const {
  return ModeOf(db, command, argv, {}) == KeyMode::kAvailable;
}

Route ShardAvailable::Judge(Session& session, const Command& command, Argv argv, const KeyRef& hint,
                            int* slot) {
  const std::optional<KeyMode> mode = ModeOf(session.db, command, argv, hint);
  if (mode == KeyMode::kStrong) return JudgeStrong(session, command);
  if (!mode) return JudgeAcrossSlots(session, command, argv, true);
  // A visitor's shard has taken the key for a strong one.
  if (mode == KeyMode::kChanging || session.visiting) return Route::Refused(kModeChanges);
  *slot = kNoSlot;
  if (session.transaction != nullptr) return Route::Refused(kAvailableInTransaction);
  const AvailableCommand* const how = state_.parts.available->HowOf(command);
  if (how == nullptr || (how->parts == PartWords::kScored && HasOption(*how, argv, {"INCR"})))
    return Refuse(command, std::string(kNotOnTheseKeys).append(WhyNotAvailable(command)));
  if (!state_.parts.live->available_conditions && IsConditional(*how, argv))
    return Refuse(command, std::string(kNotOnTheseKeys).append(kOnlyOneCopy));
  if (cluster_map_.primaries.empty()) return Route::Refused(errors::kClusterDown);
  Route route = SlotOfCall(command, argv, hint, slot)
                    ? JudgeAvailable(session, command, argv, *slot)
                    : JudgeAcrossSlots(session, command, argv, false);
  if (route.kind == Route::Kind::kAvailable) route = JudgeTier(session.db, command, argv);
  if (route.kind != Route::Kind::kRetry && route.kind != Route::Kind::kAvailable) {
    session.fetch_batch = 0;
  }
  return route;
}

Route ShardAvailable::JudgeStrong(const Session& session, const Command& command) {
  if (command.Has(kRunsQueue) && session.transaction != nullptr) {
    // The policy may have changed since they were queued.
    std::vector<std::string_view> views;
    for (size_t i = 0; i < session.transaction->size(); ++i) {
      const Argv queued = session.transaction->Args(i, &views);
      if (!AreAllStrong(session.db, session.transaction->command(i), queued))
        return Route::Refused(kAvailableInTransaction);
    }
  }
  if (!command.Has(kAllPartitions) || !IsFlush(command.full_name)) return {};
  if (state_.parts.available->is_broken() && Flushes(FlushedBy(command, session.db)))
    return Route::Refused(kNotWritten);
  const bool would_remove_nothing = command.full_name == "flushdb" &&
                                    RuleOf(cluster_map_.policy->rules, session.db, "") != nullptr &&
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

Route ShardAvailable::JudgeAvailable(Session& session, const Command& command, Argv argv,
                                     int slot) {
  if (state_.parts.available->is_broken()) return SendToPrimary(slot);
  const bool reads_several = ReadsSeveral(session, command);
  // The node that a command is forwarded to would not know how many copies are wanted.
  const auto owner = reads_several && state_.parts.forwards ? std::nullopt : OwnerElsewhere(slot);
  if (!owner) return reads_several ? AwaitCopies(session, command, argv) : JudgeMemory(command);
  // A forwarded read would not be tracked.
  const bool is_tracked = session.tracking != nullptr && command.Has(kReadonly) &&
                          command.spec.group != torc::Group::kCluster && MayAskOwners(session);
  return is_tracked ? Route{.kind = Route::Kind::kCoordinated} : Route::Redirect(*owner);
}

bool ShardAvailable::MayAskOwners(const Session& session) const {
  return (session.standalone || (state_.parts.crosses_slots && session.tracking == nullptr)) &&
         session.transaction == nullptr && session.forward_round == 0 && !session.visiting &&
         !cluster_map_.primaries.empty() &&
         (cluster_map_.lacking_features & kFeatureAvailableSteps) == 0;
}

Route ShardAvailable::JudgeAcrossSlots(Session& session, const Command& command, Argv argv,
                                       bool is_mixed) {
  // An MSET of strong keys is all or nothing.
  if (!SplitsByKey(command) || !MayAskOwners(session) || (is_mixed && command.Has(kDenyOom)))
    return Route::Refused(is_mixed ? kMixed : errors::kCrossSlot);
  if (!is_mixed && state_.parts.available->is_broken()) return Route::Refused(kNotWritten);
  if (ReadsSeveral(session, command))
    return is_mixed ? Route::Refused(kMixed) : AwaitCopies(session, command, argv);
  const auto is_elsewhere = [&](const KeyArgument& key) {
    return OwnerElsewhere(KeySlot(argv[key.position]).value()).has_value();
  };
  const bool asks_others = is_mixed || std::ranges::any_of(*KeysOf(command, argv), is_elsewhere);
  return asks_others ? Route{.kind = Route::Kind::kCoordinated} : JudgeMemory(command);
}

// The dispatcher leaves that to the shard of the key's partition, and counts on others to make room.
Route ShardAvailable::JudgeMemory(const Command& command) {
  Eviction& eviction = state_.parts.shard->eviction();
  if (!eviction.limited() || !command.Has(kDenyOom)) return {.kind = Route::Kind::kAvailable};
  const Eviction::Outcome outcome = eviction.MakeRoom(0);
  const size_t limit = eviction.budget().limit_bytes();
  const bool is_full =
      outcome == Eviction::Outcome::kFull ||
      (outcome == Eviction::Outcome::kLater && eviction.budget().used_bytes() > limit + limit / 32);
  if (is_full) return Route::Refused(errors::kOom);
  // The window is also full while strong writes lack a majority, for which these do not wait.
  const bool is_held = state_.parts.shared_state->window.bytes_max == 0;
  if (!is_held) return {.kind = Route::Kind::kAvailable};
  state_.copy_reads.RetryAt(state_.parts.now().value() + kHeldRetryUs);
  return kRetryRoute;
}

Route ShardAvailable::JudgeTier(DbIndex db, const Command& command, Argv argv) {
  const KeyspaceTier* const tier = state_.parts.shard->keyspace().tier();
  if (tier == nullptr) return {.kind = Route::Kind::kAvailable};
  const ColdReads::Need need = state_.parts.available->NeedOf(db, command, argv);
  if (need == ColdReads::Need::kWait) return kRetryRoute;
  if (need == ColdReads::Need::kUnreadable) return Route::Refused(kUnreadableKeyError);
  // Only strong keys may be evicted, and that has not been enough.
  const bool is_full = command.Has(kDenyOom) &&
                       tier->shared().excess_bytes() > tier->shared().limit_bytes() / 16 &&
                       !MayRemoveKeys();
  return is_full ? Route::Refused(errors::kOom) : Route{.kind = Route::Kind::kAvailable};
}

// A read would show what is not written down, and so wait for the disk. A node whose disk fails leads
// nothing, as long as another can.
Route ShardAvailable::SendToPrimary(int slot) const {
  const PartitionId partition =
      PartitionOf(Slot(static_cast<uint16_t>(slot)), cluster_map_.partition_count);
  const uint16_t place = cluster_map_.primaries[partition.value()];
  if (place == ClusterMap::kNobody || cluster_map_.nodes[place].myself ||
      cluster_map_.nodes[place].failed) {
    return Route::Refused(kNotWritten);
  }
  return Route::Redirect(place);
}

// One that can be reached. If there is none this node takes the owners' place, until they are back.
std::optional<uint16_t> ShardAvailable::OwnerElsewhere(int slot) const {
  const size_t partition =
      PartitionOf(Slot(static_cast<uint16_t>(slot)), cluster_map_.partition_count).value();
  std::optional<uint16_t> target;
  const auto is_here = [&](uint16_t place) {
    if (place == ClusterMap::kNobody) return false;
    const ClusterNodeView& node = cluster_map_.nodes[place];
    if (!target && !node.failed && !node.suspect) target = place;
    return node.myself;
  };
  const bool is_own = is_here(cluster_map_.primaries[partition]) ||
                      std::ranges::any_of(cluster_map_.replicas[partition], is_here);
  return is_own ? std::nullopt : target;
}

Route ShardAvailable::AwaitCopies(Session& session, const Command& command, Argv argv) {
  if (session.fetch_batch == 0) {
    session.fetch_batch = state_.parts.available->Fetch(session.db, command, argv);
    state_.parts.wake_consensus();
  }
  if (session.fetch_batch <= state_.parts.available->fetched())
    return {.kind = Route::Kind::kAvailable};
  asked_ = std::max(asked_, session.fetch_batch);
  return kRetryRoute;
}

// --- Running it

void ShardAvailable::Prefetch(DbIndex db, std::span<const PreparedCommand> commands) {
  const auto is_strong = [&](const PreparedCommand& each) {
    return each.command == nullptr || cluster_map_.policy->IsPlainlyStrong(db, each.key.text);
  };
  if (!std::ranges::all_of(commands, is_strong)) state_.parts.available->Prefetch(db, commands);
}

const Command& ShardAvailable::FormOf(const Command& command) const {
  return *state_.parts.available->FormOf(command);
}

available::Copies ShardAvailable::CopiesFor(WriteCopies wanted) const {
  if (wanted == WriteCopies::kConfigured) wanted = *state_.parts.write_copies;
  if (wanted == WriteCopies::kOne) return available::Copies::kOne;
  return wanted == WriteCopies::kAll ? available::Copies::kAll : available::Copies::kMost;
}

void ShardAvailable::Await(uint64_t batch, available::Copies copies) {
  awaited_ = {std::max(awaited_.batch, batch), std::max(awaited_.copies, copies)};
}

void ShardAvailable::Run(CommandContext& context) {
  Session& session = context.session;
  session.fetch_batch = 0;
  ListenForEvents();
  // Before the read: another thread may change the key right after it.
  if (session.tracking != nullptr && context.command.Has(kReadonly)) {
    TellEvents();
    context.services.process->tracking->RememberKeys(session, context.command, context.argv);
  }
  const available::Copies copies =
      context.command.Has(kWrite) ? CopiesFor(session.write_copies) : available::Copies::kOne;
  AvailableNode::Ran ran = state_.parts.available->Run(context, copies);
  Await(ran.batch, copies);
  if (ran.wakes) state_.parts.wake_consensus();
  if (!HasListeners()) return;
  TellEvents();
  Emit(std::move(ran.events), session.id);
}

std::string ShardAvailable::Serve(const Step& step) {
  const std::vector<std::string_view> argv = ViewsOf(step.args);
  const Command* const command = CommandOf(*state_.parts.commands, argv);
  if (command == nullptr || !in_use()) return EncodedError(kModeChanges);
  if (state_.parts.available->is_broken()) return EncodedError(kNotWritten);
  const auto copies = static_cast<WriteCopies>(step.number);
  if (IsFlush(command->full_name)) {
    const auto slot = std::clamp<int64_t>(ParseInt64(argv.back()).value_or(0), 0, kSlotCount);
    const auto any = [](PartitionId /*partition*/) { return true; };
    return EncodedInteger(Flush(FlushedBy(*command, step.db), any, static_cast<int>(slot), copies));
  }
  if (state_.parts.available->FormOf(*command) == nullptr ||
      !AreAllAvailable(step.db, *command, argv))
    return EncodedError(kModeChanges);
  if (const Route route = JudgeMemory(*command); route.kind == Route::Kind::kRefused)
    return EncodedError(route.error);
  // It stands in for the client, whose rights were checked where it is connected.
  Session proxy;
  proxy.id = ClientId(step.client);
  proxy.db = step.db;
  proxy.protocol = step.protocol;
  proxy.no_touch = step.no_touch;
  proxy.write_copies = copies;
  Shard& shard = *state_.parts.shard;
  RunHandler(shard.services(), proxy, FormOf(*command), argv, shard.now());
  return std::string(proxy.replies.bytes().view());
}

ShardAvailable::Awaited ShardAvailable::TakeAwaited() {
  const Awaited awaited = Exchange({});
  return awaited.batch != 0 && awaited.batch > state_.parts.available->kept(awaited.copies)
             ? awaited
             : Awaited();
}

void ShardAvailable::Release(const std::function<void(GroupWait)>& met) {
  std::erase_if(waits_, [&](const auto& wait) {
    if (wait.first.batch > state_.parts.available->kept(wait.first.copies)) return false;
    met(wait.second);
    return true;
  });
  const uint64_t before = std::exchange(fetched_, state_.parts.available->fetched());
  const uint64_t cold_reads = state_.parts.available->cold_reads();
  has_fetched_ |= std::exchange(cold_reads_, cold_reads) != cold_reads;
  has_fetched_ |= before < asked_ && before < fetched_;
  TellEvents();
}

void ShardAvailable::NotePolicy(size_t index, size_t count) {
  const auto& policy = cluster_map_.policy;
  if (policy != nullptr) state_.parts.shard->eviction().set_others(this);
  if (policy == nullptr || policy->version == policy_version()) return;
  policy_version_.store(policy->version, std::memory_order_release);
  survey_.reset();
  if (policy->next) survey_.emplace(policy, index, count);
}

}  // namespace torc::cluster

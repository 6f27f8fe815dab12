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

constexpr int64_t kRoomRetryUs = 2000;
// The window wakes its writers when it opens. If the disk fails it stays shut, and they go elsewhere.
constexpr int64_t kWindowRetryUs = 100'000;

}  // namespace

std::optional<DbIndex> FlushedBy(const Command& command, DbIndex db) {
  return command.Is(Fanout::kFlushDatabase) ? std::optional(db) : std::nullopt;
}

bool SwapsAvailableKeys(const ShardState& state, const Command& command, Argv argv) {
  if (!command.Is(Fanout::kSwapDatabases)) return false;
  return std::ranges::any_of(state.map().policy->rules, [&](const AvailableRule& rule) {
    return (ParseUint64(argv[1]) == rule.db.value()) != (ParseUint64(argv[2]) == rule.db.value());
  });
}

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

// --- Which keys they are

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
  waits_.AwaitOwn();
  return &values.services();
}

// The dispatcher leaves that to the shard of the key's partition, and counts on others to make room.
Route ShardAvailable::JudgeMemory(const Command& command, Argv argv) {
  Eviction& eviction = state_.shard().eviction();
  if (!eviction.limited() || !command.Has(kDenyOom)) return {.kind = Route::Kind::kAvailable};
  const Eviction::Outcome outcome = eviction.MakeRoom(0);
  if (outcome == Eviction::Outcome::kLater && eviction.ExpectsRoom())
    return state_.ended_waits.ParkUntil(WaitCause::kMemory, state_.now() + kRoomRetryUs);
  const size_t limit = eviction.budget().limit_bytes();
  const bool is_full =
      outcome == Eviction::Outcome::kFull ||
      (outcome == Eviction::Outcome::kLater && eviction.budget().used_bytes() > limit + limit / 32);
  if (is_full) return Route::Refused(errors::kOom);
  if (waits_.window().Admits(ArgumentBytes(argv))) return {.kind = Route::Kind::kAvailable};
  return state_.ended_waits.ParkUntil(WaitCause::kMemory, state_.now() + kWindowRetryUs);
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
  if (context.command.Has(kDenyOom) && state_.shard().eviction().limited())
    owner.waits_.AddToWindow(ArgumentBytes(context.argv), copies);
  waits_.Await({&owner.waits_, copies,
                values.copier().begun_count() > jobs ? values.copier().begun_count() : 0});
  if (!values.wants_events()) return;
  TellEvents(values);
  Emit(std::move(events), context.session.id);
}

std::string ShardAvailable::Serve(const Step& step) {
  const std::vector<std::string_view> argv = ViewsOf(step.args);
  const Command* const command = CommandOf(*state_.parts.commands, argv);
  if (command == nullptr || !in_use()) return EncodedError(kModeChanges);
  if (state_.parts.available->is_broken()) return EncodedError(kAvailableNotWritten);
  const WriteCopies copies = step.copies();
  if (command->Flushes()) {
    const auto slot = std::clamp<int64_t>(ParseInt64(argv.back()).value_or(0), 0, kSlotCount);
    const auto any = [](PartitionId /*partition*/) { return true; };
    return EncodedInteger(Flush(FlushedBy(*command, step.db), any, static_cast<int>(slot), copies));
  }
  if (state_.parts.available->FormOf(*command).how == nullptr ||
      !AreAllAvailable(step.db, *command, argv))
    return EncodedError(kModeChanges);
  if (const Route route = JudgeMemory(*command, argv); route.kind == Route::Kind::kRefused)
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

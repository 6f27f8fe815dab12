#include "node/available/shard_available.h"

#include <absl/container/inlined_vector.h>

#include <algorithm>

#include "base/key_slot.h"
#include "base/text.h"
#include "command/key_extraction.h"
#include "node/available/available_node.h"
#include "node/shard/call_slot.h"
#include "resp/errors.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kMixed =
    "ERR a command cannot have both available keys and others (cluster-available-prefix)";
constexpr std::string_view kInTransaction =
    "ERR transactions do not work on available keys, which nodes change without agreement "
    "(cluster-available-prefix)";
constexpr std::string_view kNotWritten =
    "MISCONF Available keys cannot be written down just now: see the log of the server";
constexpr std::string_view kModeChanges = "TRYAGAIN the policy of this key is being changed";

// What read-copies says is for strong keys: here only a client asks for more than one copy.
bool ReadsSeveral(const Session& session, const Command& command) {
  const ReadLevel& level = session.reads;
  const bool takes_any = IsEventual(level.copies) && level.age_ms_max == ReadLevel::kAnyAge;
  return command.Has(kReadonly) && level.copies != ReadCopies::kConfigured && !takes_any;
}

available::Copies CopiesFor(WriteCopies wanted) {
  if (wanted == WriteCopies::kOne) return available::Copies::kOne;
  return wanted == WriteCopies::kAll ? available::Copies::kAll : available::Copies::kMost;
}

}  // namespace

// --- Whether a call runs here

std::optional<KeyMode> ShardAvailable::ModeOf(DbIndex db, const Command& command, Argv argv,
                                              const KeyRef& hint) const {
  const AvailablePolicy& policy = *parts_.cluster_map->policy;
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
  return ModeOf(db, command, argv, {}) == KeyMode::kStrong;
}

Route ShardAvailable::Judge(Session& session, const Command& command, Argv argv, const KeyRef& hint,
                            int* slot) {
  const std::optional<KeyMode> mode = ModeOf(session.db, command, argv, hint);
  if (mode == KeyMode::kStrong) return JudgeStrong(session, command);
  if (!mode) return Route::Refused(kMixed);
  // A visitor's shard has taken the key for a strong one.
  if (mode == KeyMode::kChanging || session.visiting) return Route::Refused(kModeChanges);
  *slot = kNoSlot;
  if (session.transaction != nullptr) return Route::Refused(kInTransaction);
  if (parts_.node->FormOf(command) == nullptr) {
    return Refuse(command,
                  " does not work on available keys, which nodes change without agreement "
                  "(cluster-available-prefix)");
  }
  if (!SlotOfCall(command, argv, hint, slot)) return Route::Refused(errors::kCrossSlot);
  const Route route = JudgeAvailable(session, command, argv, *slot);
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
        return Route::Refused(kInTransaction);
    }
  }
  constexpr std::string_view kOfAllKeys[] = {"scan", "keys", "dbsize", "randomkey", "flushdb"};
  const bool would_see_nothing =
      command.Has(kAllPartitions) && std::ranges::count(kOfAllKeys, command.full_name) > 0 &&
      RuleOf(parts_.cluster_map->policy->rules, session.db, "") != nullptr;
  if (!would_see_nothing) return {};
  return Refuse(command, " does not see available keys: CLUSTER SCANAVAILABLE lists them");
}

Route ShardAvailable::Refuse(const Command& command, std::string_view why) {
  refusal_ = "ERR ";
  for (const char c : command.full_name) refusal_ += c == '|' ? ' ' : ToUpper(c);
  return Route::Refused(refusal_ += why);
}

Route ShardAvailable::JudgeAvailable(Session& session, const Command& command, Argv argv,
                                     int slot) {
  if (parts_.cluster_map->primaries.empty()) return Route::Refused(errors::kClusterDown);
  if (parts_.node->is_broken()) return SendToPrimary(slot);
  const bool reads_several = ReadsSeveral(session, command);
  // The node that a command is forwarded to would not know how many copies are wanted.
  const auto owner = reads_several && parts_.forwards ? std::nullopt : OwnerElsewhere(slot);
  if (owner) return Route::Redirect(*owner);
  if (reads_several) return AwaitCopies(session, command, argv);
  return {.kind = Route::Kind::kAvailable};
}

// A read would show what is not written down, and so wait for the disk. A node whose disk fails leads
// nothing, as long as another can.
Route ShardAvailable::SendToPrimary(int slot) const {
  const ClusterMap& cluster_map = *parts_.cluster_map;
  const PartitionId partition =
      PartitionOf(Slot(static_cast<uint16_t>(slot)), cluster_map.partition_count);
  const uint16_t place = cluster_map.primaries[partition.value()];
  if (place == ClusterMap::kNobody || cluster_map.nodes[place].myself ||
      cluster_map.nodes[place].failed) {
    return Route::Refused(kNotWritten);
  }
  return Route::Redirect(place);
}

// One that can be reached. If there is none this node takes the owners' place, until they are back.
std::optional<uint16_t> ShardAvailable::OwnerElsewhere(int slot) const {
  const ClusterMap& cluster_map = *parts_.cluster_map;
  const size_t partition =
      PartitionOf(Slot(static_cast<uint16_t>(slot)), cluster_map.partition_count).value();
  std::optional<uint16_t> target;
  const auto is_here = [&](uint16_t place) {
    if (place == ClusterMap::kNobody) return false;
    const ClusterNodeView& node = cluster_map.nodes[place];
    if (!target && !node.failed && !node.suspect) target = place;
    return node.myself;
  };
  const bool is_own = is_here(cluster_map.primaries[partition]) ||
                      std::ranges::any_of(cluster_map.replicas[partition], is_here);
  return is_own ? std::nullopt : target;
}

Route ShardAvailable::AwaitCopies(Session& session, const Command& command, Argv argv) {
  if (session.fetch_batch == 0) {
    session.fetch_batch = parts_.node->Fetch(session.db, command, argv);
    parts_.wake_consensus();
  }
  if (session.fetch_batch <= parts_.node->fetched()) return {.kind = Route::Kind::kAvailable};
  asked_ = std::max(asked_, session.fetch_batch);
  return kRetryRoute;
}

// --- Running it

void ShardAvailable::Prefetch(DbIndex db, std::span<const PreparedCommand> commands) {
  constexpr size_t kCountMax = available::ItemTable::kPrefetchedMax;
  constexpr size_t kKeyBytesMax = 200;
  // The views below stay where they are.
  prefetched_names_.reserve(kCountMax * (kKeyBytesMax + available::kNameFixedBytes));
  absl::InlinedVector<std::string_view, kCountMax> names;
  for (size_t i = 0; i < commands.size(); ++i) {
    const std::string_view key = commands[i].key.text;
    if (!key.empty() && key.size() <= kKeyBytesMax &&
        parts_.cluster_map->policy->ModeOf(db, key) == KeyMode::kAvailable) {
      const size_t from = prefetched_names_.size();
      AppendName({key, db.value()}, available::Kind::kString, &prefetched_names_);
      names.push_back(std::string_view(prefetched_names_).substr(from));
    }
    if (names.empty() || (names.size() < kCountMax && i + 1 < commands.size())) continue;
    parts_.node->Prefetch(names);
    names.clear();
    prefetched_names_.clear();
  }
}

const Command& ShardAvailable::FormOf(const Command& command) const {
  return *parts_.node->FormOf(command);
}

void ShardAvailable::Run(CommandContext& context, ArgCursor args) {
  Session& session = context.session;
  session.fetch_batch = 0;
  const bool is_configured = session.write_copies == WriteCopies::kConfigured;
  const available::Copies copies =
      !context.command.Has(kWrite)
          ? available::Copies::kOne
          : CopiesFor(is_configured ? *parts_.write_copies : session.write_copies);
  const AvailableNode::Ran ran = parts_.node->Run(context, args, copies);
  awaited_ = {std::max(awaited_.batch, ran.batch), std::max(awaited_.copies, copies)};
  if (ran.wakes) parts_.wake_consensus();
}

ShardAvailable::Awaited ShardAvailable::TakeAwaited() {
  const Awaited awaited = Exchange({});
  return awaited.batch != 0 && awaited.batch > parts_.node->kept(awaited.copies) ? awaited
                                                                                 : Awaited();
}

void ShardAvailable::Release(const std::function<void(GroupWait)>& met) {
  std::erase_if(waits_, [&](const auto& wait) {
    if (wait.first.batch > parts_.node->kept(wait.first.copies)) return false;
    met(wait.second);
    return true;
  });
  const uint64_t before = std::exchange(fetched_, parts_.node->fetched());
  has_fetched_ |= before < asked_ && before < fetched_;
}

void ShardAvailable::NotePolicy(size_t index, size_t count) {
  const auto& policy = parts_.cluster_map->policy;
  if (policy == nullptr || policy->version == policy_version()) return;
  policy_version_.store(policy->version, std::memory_order_release);
  survey_.reset();
  if (policy->next) survey_.emplace(policy, index, count);
}

}  // namespace torc::cluster

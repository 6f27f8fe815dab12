#include "features/scripting/script_run.h"

#include <algorithm>

#include "base/ids.h"
#include "base/log.h"
#include "command/acl/access.h"
#include "command/cluster/cluster_router.h"
#include "command/dispatch/dispatcher.h"
#include "command/dispatch/routing.h"
#include "command/pool/pool_writes.h"
#include "command/spec/key_extraction.h"
#include "features/scripting/function_library.h"
#include "features/scripting/lua_entry.h"
#include "features/scripting/scripting.h"
#include "resp/errors.h"

namespace torc {
namespace {

constexpr const char* kKilledText = "ERR Script killed by user with SCRIPT KILL...";
constexpr const char* kStoppedText = "ERR Script stopped: the server shuts down";
constexpr const char* kTrialFailedText = "ERR The script needs all shards";
// A script that takes longer is run again with all shards, so that it can be killed and others hear BUSY.
constexpr int64_t kTrialNsMax = 5 * kNsPerMs;
// In a cluster it is run again by its client's node, where it delays no other node's requests.
constexpr int64_t kTrialAtLeaderNsMax = 100 * kNsPerMs;
constexpr std::string_view kBusyFunction =
    "BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE.";

}  // namespace

void ScriptRun::OnInstructions(lua_State* lua, lua_Debug* /*where*/) {
  LuaVm& vm = LuaVm::Of(lua);
  vm.PaceCollector();
  const char* stop = nullptr;
  if (vm.run != nullptr) {
    stop = vm.run->Look();
  } else if (vm.draft != nullptr) {
    stop = vm.draft->Look();
  }
  if (stop == nullptr) return vm.PaceLooks(lua);
  // Whoever catches this is interrupted again at its next instruction.
  lua_sethook(lua, OnInstructions, LUA_MASKCOUNT, 1);
  lua_sethook(vm.lua(), OnInstructions, LUA_MASKCOUNT, 1);
  {
    const LuaVm::Grace grace(vm);
    lua_checkstack(lua, LUA_MINSTACK);
    PushErrorTable(lua, stop);
  }
  lua_error(lua);
}

ScriptRun::ScriptRun(Scripting* scripting, CommandContext* context, Session* session,
                     const ScriptIdentity& identity, Argv keys, bool memory_full)
    : scripting_(scripting),
      context_(context),
      session_(session),
      remote_(RemoteCallsOf(context->session)),
      identity_(identity),
      keys_(keys),
      began_ns_(context->services.dispatcher->command_began_ns()),
      is_trial_(context->is_trial),
      memory_full_(memory_full && remote_ == nullptr) {
  Session& caller = context->session;
  session_->id = caller.id;
  session_->db = caller.db;
  session_->protocol = 2;
  session_->authenticated = true;
  session_->internal = caller.internal;
  session_->no_touch = caller.no_touch;
  session_->standalone = caller.standalone;
  // A larger reply would not fit into the interpreter. A log's scripts have run before.
  session_->reply_limit = {
      .bytes_max =
          caller.internal ? 0 : static_cast<size_t>(scripting_->options().memory_bytes_max)};
  session_->user = caller.user;
  session_->name = caller.name;
  session_->script_caller = &caller;
  session_->in_script = true;
  session_->unlogged = false;
}

ScriptRun::~ScriptRun() {
  session_->script_caller = nullptr;
  session_->unlogged = false;
  session_->field_sets.reset();
  session_->replies.Consume(session_->replies.bytes().size());
  if (slow_) context_->services.process->gate.busy = {};
}

// Once it has written it may go on: half of a script is worse than a little too much memory.
bool ScriptRun::may_grow() const {
  return wrote_ || session_->internal || (identity_.flags & kScriptAllowOom) != 0;
}

bool ScriptRun::KeysAreDeclared(const Command& command) const {
  if (command.reach == Reach::kProcess) return false;
  const auto keys = KeysOf(command, argv_);
  if (!keys) return true;  // the command itself complains
  return std::all_of(keys->begin(), keys->end(), [this](const KeyArgument& key) {
    return std::find(keys_.begin(), keys_.end(), argv_[key.position]) != keys_.end();
  });
}

// Whether the call concerns nothing but keys of the trial's partition, or else of this shard that nobody
// waits for or tracks. A call that the ACL refuses does not: the log of refusals names the client,
// which may live elsewhere.
bool ScriptRun::StaysInTrial(const Command& command) const {
  if (!MayDoEverything(*session_) && !CheckAccess(*session_, command, argv_).allowed())
    return false;
  if (command.reach != Reach::kKeys) {
    const std::string_view name = command.full_name;
    return name == "time" || (name == "select" && !context_->is_at_leader) || name == "ping" ||
           name == "echo";
  }
  const Services& services = context_->services;
  if (context_->is_at_leader)
    return !keys_.empty() && services.cluster_router->StaysInPartition(*session_, command, argv_);
  if (IsObserved(services, *session_, command, argv_)) return false;
  // The first declared key has brought the script here.
  const uint32_t position = command.has_one_key ? FirstKeyPosition(command, argv_.size()) : 0;
  if (position != 0 && !keys_.empty() && argv_[position] == keys_.front()) return true;
  return ShardSet::One(services.keyspace->shard_index())
      .Contains(ShardsOf(services, *session_, command, argv_, {}));
}

void ScriptRun::UncountCalls() {
  CommandStats& stats = *context_->services.stats;
  for (const Command* command : tried_) --stats.by_command[command->index].calls;
  stats.total_calls -= tried_.size();
}

std::string_view ScriptRun::RefusalOf(const Command& command) {
  if (command.Has(kNoScript) && !context_->services.process->options->scripts_may_call_all) {
    return "ERR This Redis command is not allowed from script";
  }
  if (!MayDoEverything(*session_)) {
    const AclVerdict verdict = CheckAccess(*session_, command, argv_);
    if (!verdict.allowed()) {
      NoteRefusal(context_->services, *session_, verdict, AclContext::kLua, command, argv_);
      return Keep("ERR ACL failure in script: " +
                  RefusalText(verdict, *session_->user, command, argv_, false));
    }
  }
  if (identity_.read_only && (command.spec.flags & (kWrite | kMayReplicate)) != 0) {
    return "ERR Write commands are not allowed from read-only scripts.";
  }
  const CommandGate& gate = context_->services.process->gate;
  if (gate.is_stale && !command.Has(kStale) && !session_->internal) {
    return (identity_.flags & kScriptAllowStale) != 0
               ? "ERR Can not execute the command on a stale replica"
               : errors::kMasterDown;
  }
  if (command.Has(kWrite)) {
    if (!session_->internal && !gate.snapshot_failure.empty()) return gate.snapshot_failure;
    if (!session_->internal && !gate.log_failure.empty()) return gate.log_failure;
    if (!session_->internal && !gate.replication_refusal.empty()) return gate.replication_refusal;
  }
  if (command.Has(kDenyOom) && !may_grow()) {
    const bool is_pool_full =
        !session_->internal && context_->services.eviction->limited() &&
        !RefusalOfFullPool(context_->services, session_->db, command, argv_).empty();
    if (memory_full_ || is_pool_full) return errors::kOom;
  }
  if ((identity_.flags & kScriptOnlyDeclaredKeys) != 0 && !KeysAreDeclared(command)) {
    return "ERR A script with the flag only-declared-keys can touch nothing but its KEYS";
  }
  ClusterRouter* const cluster = context_->services.cluster_router;
  return cluster == nullptr || remote_ != nullptr || context_->is_at_leader
             ? std::string_view()
             : cluster->RefusalInScript(*session_, command, argv_);
}

std::string_view ScriptRun::Execute() {
  const CommandRegistry& commands = *context_->services.process->commands;
  const Command* command = commands.Find(argv_[0]);
  if (command != nullptr && !command->subcommands.empty() && argv_.size() > 1) {
    command = CommandRegistry::FindSub(*command, argv_[1]);
  }
  std::string_view refusal;
  if (command == nullptr) {
    refusal = "ERR Unknown Redis command called from script";
  } else if (!command->ArityFits(argv_.size()) || command->handler == nullptr) {
    refusal = "ERR Wrong number of args calling Redis command from script";
  } else if (is_trial_ && (killed_ || !StaysInTrial(*command))) {
    killed_ = true;
    argv_.resize(0);
    return kTrialFailedText;
  } else {
    refusal = RefusalOf(*command);
  }
  if (command != nullptr && refusal.empty() && remote_ != nullptr) {
    killed_ = remote_->Call(*context_, *session_, *command, argv_, may_grow()) ==
              ScriptCalls::Answer::kStop;
    wrote_ |= command->Has(kWrite);
  } else if (command != nullptr && refusal.empty()) {
    wrote_ |= command->Has(kWrite);
    if (is_trial_) tried_.push_back(command);
    context_->services.dispatcher->RunForScript(*context_, *session_, *command, argv_);
  } else if (command != nullptr && context_->services.stats != nullptr) {
    ++context_->services.stats->by_command[command->index].rejected_calls;
  }
  argv_.resize(0);
  return refusal;
}

ScriptRun::KillAnswer ScriptRun::Kill() {
  if (wrote_) return KillAnswer::kHasWritten;
  killed_ = true;
  return KillAnswer::kKilled;
}

int64_t ScriptRun::duration_ms() const {
  return (context_->services.process->clock->MonoNs() - began_ns_) / kNsPerMs;
}

std::string_view ScriptRun::busy_text() const {
  return identity_.kind == ScriptIdentity::Kind::kEval ? errors::kBusyScript : kBusyFunction;
}

void ScriptRun::BecomeSlow(int64_t now_ns) {
  slow_ = true;
  context_->services.process->gate.busy = busy_text();
  const bool eval = identity_.kind == ScriptIdentity::Kind::kEval;
  Log(LogLevel::kWarning,
      "Slow script detected: still in execution after %lld milliseconds. You can try killing the "
      "script using the %s command. Script name is: %.*s.",
      static_cast<long long>((now_ns - began_ns_) / kNsPerMs),
      eval ? "SCRIPT KILL" : "FUNCTION KILL", static_cast<int>(identity_.name.size()),
      identity_.name.data());
}

const char* ScriptRun::Look() {
  if (killed_) return kKilledText;
  if (remote_ != nullptr) return remote_->MustStop() ? kKilledText : nullptr;
  const Services& services = context_->services;
  if (is_trial_) {
    killed_ = services.process->clock->MonoNs() - began_ns_ >
              (context_->is_at_leader ? kTrialAtLeaderNsMax : kTrialNsMax);
    return killed_ ? kTrialFailedText : nullptr;
  }
  const int64_t limit_ms = scripting_->options().busy_reply_threshold_ms;
  if (!slow_) {
    const int64_t now_ns = services.process->clock->MonoNs();
    if (limit_ms == 0 || session_->internal || now_ns - began_ns_ < limit_ms * kNsPerMs) {
      return nullptr;
    }
    if (services.busy_host != nullptr) services.busy_host->StopOthers();
    BecomeSlow(now_ns);
  }
  if (services.busy_host == nullptr || !services.busy_host->may_yield()) return nullptr;
  services.busy_host->Yield();
  if (killed_) return kKilledText;
  if (!services.busy_host->stop_requested()) return nullptr;
  services.feed->DropUnit();
  return kStoppedText;
}

}  // namespace torc

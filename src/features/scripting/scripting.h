#pragma once

// Scripting: the scripts and functions of a process, and how they are run. EVAL's scripts have an
// interpreter on each shard. Functions share one, since a library keeps state between calls.
//
// A script runs as one unit of effects: what it wrote is logged and told, not the script.

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/config.h"
#include "command/context.h"
#include "command/stats/info.h"
#include "features/scripting/function_library.h"
#include "features/scripting/lua_vm.h"
#include "features/scripting/script_cache.h"
#include "features/scripting/script_run.h"
#include "store/trial.h"
#include "torc/status.h"

namespace torc {

struct ScriptingOptions {
  int64_t busy_reply_threshold_ms = 5000;  // 0: scripts may take as long as they like
  int64_t memory_bytes_max = 512LL << 20;  // of each interpreter; 0: no bound
  int64_t cached_scripts_max = 500;        // of those that EVAL alone knows; 0: no bound
};
void DeclareScriptingOptions(ConfigRegistry& config, ScriptingOptions* options);

class Scripting {
 public:
  // Both must outlive it.
  Scripting(ScriptingOptions* options, const Services* services);
  ~Scripting();
  Scripting(const Scripting&) = delete;
  Scripting& operator=(const Scripting&) = delete;

  ScriptingOptions& options() { return *options_; }
  ScriptCache& scripts() { return scripts_; }
  FunctionLibraries& functions() { return functions_; }
  // What runs at this moment, or null. With all shards.
  ScriptRun* running();
  // The cached script of an EVAL or EVALSHA, if that is worth a trial (Dispatcher::TryScript); else
  // null, as for all other commands. Any shard may ask.
  const CachedScript* ScriptToTry(const Command& command, Argv argv) const;

  // --- Running
  struct Call {
    ScriptIdentity identity;
    const CachedScript* script = nullptr;  // kEval
    int function = LuaVm::kNoRef;          // kFunction; for kEval, Run finds it
    bool has_flags = false;                // it says what it does; else it is judged call by call
    bool by_read_only_command = false;
    Argv keys;
    Argv args;
  };
  // Runs it and replies.
  void Run(CommandContext& context, Call call);
  // How a session whose arguments are EVAL's or FCALL's gives its keys: the number at `args`' next
  // place, the keys, the rest. False: replied why not.
  static bool TakeKeys(CommandContext& context, ArgCursor& args, std::string_view bad_number,
                       Argv* keys, Argv* rest);

  void WriteInfo(InfoWriter& out) const;
  void WriteStatsInfo(InfoWriter& out) const;

 private:
  // What a shard needs to run scripts.
  struct Runner {
    Session session;  // what the running script's commands run in
    ScriptRun* running = nullptr;
    Trial trial;
  };
  // Runs a script that may pause (ScriptCalls::may_pause), with nothing that other runs use.
  void RunApart(CommandContext& context, Call call, bool memory_full);
  // `call.function` is of that interpreter.
  void RunIn(CommandContext& context, const Call& call, LuaVm& vm, Runner* runner,
             bool memory_full);
  // Returns whether the script has ended without an error; its result is on the interpreter's stack.
  bool Execute(CommandContext& context, const Call& call, LuaVm& vm, Runner* runner);
  bool MayRun(CommandContext& context, const Call& call, bool memory_full);
  void PushArguments(LuaVm& vm, const Call& call);
  void ReplyError(CommandContext& context, LuaVm& vm, const ScriptRun& run);

  ScriptingOptions* options_;
  ScriptCache scripts_;
  FunctionLibraries functions_;
  std::array<std::unique_ptr<Runner>, ShardSet::kShardsMax> runners_;  // each made by its shard
};

// For loaders of snapshots: adds a library. `services` must outlive it.
std::function<Status(std::string_view)> FunctionAdder(
    const Services& services,
    FunctionLibraries::Existing existing = FunctionLibraries::Existing::kReplace);

// INFO's fields of scripts and functions. `services` must outlive them.
void RegisterScriptingInfo(InfoSections& info, const Services* services);

}  // namespace torc

#pragma once

// ScriptRun: one run of a script or a function: what its calls of Redis's commands may do, what
// they did, and when it has taken so long that others are served meanwhile.

#include <absl/container/inlined_vector.h>

#include <cstdint>
#include <forward_list>
#include <string>
#include <string_view>

#include "command/cluster/script_calls.h"
#include "command/context.h"
#include "features/scripting/script_flags.h"

struct lua_State;
struct lua_Debug;

namespace torc {

class Scripting;

// What is run.
struct ScriptIdentity {
  enum class Kind : uint8_t { kEval, kFunction };
  Kind kind = Kind::kEval;
  std::string_view name;   // SHA1 or the function's name
  uint32_t flags = 0;      // ScriptFlag
  bool read_only = false;  // no-writes, or run by a command of the _RO kind
};

class ScriptRun {
 public:
  // Lua's hook: a look at the clock, which lets others be served and may raise an error.
  static void OnInstructions(lua_State* lua, lua_Debug* where);

  // All must outlive the run. `keys` is what the caller declared;
  // `memory_full`: as it was when the script began. A call that goes to a leader is judged there.
  ScriptRun(Scripting* scripting, CommandContext* context, Session* session,
            const ScriptIdentity& identity, Argv keys, bool memory_full);
  ~ScriptRun();
  ScriptRun(const ScriptRun&) = delete;
  ScriptRun& operator=(const ScriptRun&) = delete;

  // --- redis.call
  using Arguments = absl::InlinedVector<std::string_view, 16>;
  // The arguments of the next call, cleared by Execute. Numbers and other texts that Lua does not
  // hold are kept by Keep until then.
  Arguments& argv() { return argv_; }
  std::string_view Keep(std::string text) { return kept_.emplace_front(std::move(text)); }
  void ForgetArguments() {
    argv_.resize(0);  // clear() would give up its room
    kept_.clear();
  }
  // Runs the command. Empty: the reply is in session().replies. Else why it does not run; the text
  // lives until ForgetArguments.
  std::string_view Execute();

  Session& session() { return *session_; }
  CommandContext& context() const { return *context_; }
  const ScriptIdentity& identity() const { return identity_; }
  // Null unless its calls go to the nodes of a cluster.
  ScriptCalls* remote() const { return remote_; }
  // --- A run on one shard or in one slot alone (Dispatcher::RunTrial)
  bool is_trial() const { return is_trial_; }
  // It has reached beyond that or taken long, and was stopped.
  bool has_failed_trial() const { return is_trial_ && killed_; }
  // Takes its calls out of the command statistics: they will be made again.
  void UncountCalls();
  // --- Stopping it
  bool is_killed() const { return killed_; }
  enum class KillAnswer : uint8_t { kKilled, kHasWritten };
  KillAnswer Kill();
  int64_t duration_ms() const;
  // A look at the clock; why the script must stop now, or null.
  const char* Look();
  // The error that others get meanwhile.
  std::string_view busy_text() const;

 private:
  std::string_view RefusalOf(const Command& command);
  bool may_grow() const;
  bool KeysAreDeclared(const Command& command) const;
  bool StaysInTrial(const Command& command) const;
  void BecomeSlow(int64_t now_ns);

  Scripting* scripting_;
  CommandContext* context_;
  Session* session_;
  ScriptCalls* remote_;
  ScriptIdentity identity_;
  Argv keys_;
  Arguments argv_;
  std::forward_list<std::string> kept_;
  absl::InlinedVector<const Command*, 16> tried_;  // the calls of a trial
  int64_t began_ns_;
  bool is_trial_;
  bool memory_full_;
  bool wrote_ = false;
  bool slow_ = false;
  bool killed_ = false;
};

}  // namespace torc

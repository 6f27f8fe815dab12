#pragma once

// ScriptCalls: where the calls of a script go whose keys may be on any node of a cluster. Such a
// script changes nothing while it runs, and may be stopped and run again (node/coordinator/script_driver.h).

#include <cstdint>

#include "command/session/session.h"
#include "command/spec/arg_cursor.h"
#include "command/spec/command_registry.h"

namespace torc {

class CommandContext;

// EVAL, FCALL and their kin.
inline bool RunsScript(const Command& command) {
  return command.spec.group == Group::kScripting && command.container == nullptr;
}
// EVALSHA for EVAL and the other way round; likewise for their read-only forms.
inline const Command& OtherFormOf(const CommandRegistry& commands, const Command& script) {
  const bool reads = script.Has(kReadonly);
  if (script.Has(kRunsText)) return *commands.FindOwn(reads ? "evalsha_ro" : "evalsha");
  return *commands.FindOwn(reads ? "eval_ro" : "eval");
}
// For a call that is not coordinated: whether it is a script of a client of standalone-port, on this
// node or another. It runs at the leader of its declared keys, and is coordinated if it needs more.
inline bool IsTriedAtLeader(const Session& session, const Command& command) {
  return RunsScript(command) && !session.internal &&
         (session.standalone || session.stamp != nullptr);
}

class ScriptCalls {
 public:
  enum class Answer : uint8_t {
    kReplied,  // in the session's replies
    kStop,     // the script must end now
  };
  // A call that the script may make. `may_grow`: also if memory is full.
  virtual Answer Call(CommandContext& outer, Session& session, const Command& command, Argv argv,
                      bool may_grow) = 0;
  // Asked now and then while it computes.
  virtual bool MustStop() = 0;
  // It has come by here before, or may never truly do so: it writes nothing to the server's log.
  virtual bool is_repeated() const = 0;
  // Whether Call and MustStop may pause, while other scripts run. It then needs an interpreter of its own.
  virtual bool may_pause() const = 0;
  // For math.random.
  virtual uint32_t seed() const = 0;

 protected:
  ~ScriptCalls() = default;
};

// Null unless the session stands in for a client whose script is coordinated.
inline ScriptCalls* RemoteCallsOf(const Session& session) {
  return session.cluster == nullptr ? nullptr : session.cluster->script_calls;
}

}  // namespace torc

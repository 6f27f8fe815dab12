#pragma once

// The keys of a call with their databases, for locks and trials, and commands given as words.

#include <algorithm>
#include <string_view>
#include <vector>

#include "command/cluster/script_calls.h"
#include "command/context.h"
#include "command/spec/key_extraction.h"
#include "node/wire/call_message.h"

namespace torc::cluster {

struct CallKey {
  DbIndex db;
  std::string_view text;  // a view into the call
  LockMode mode;
};

// None if the arguments do not fit the command, which then answers with an error. MOVE and COPY have
// a key in their target database.
std::vector<CallKey> KeysOfCall(const Command& command, DbIndex db, Argv argv);
// The keys that an effect reads or changes.
std::vector<CallKey> KeysOfEffect(const CommandRegistry& commands, const KeptEffect& effect);
// SORT with BY or GET: which other keys it reads depends on its elements.
bool ReadsByPattern(const Command& command, Argv argv);
// The patterns of such a call.
std::vector<std::string_view> SortPatterns(Argv argv);

inline std::vector<std::string_view> ViewsOf(const Words& words) {
  return {words.begin(), words.end()};
}
// The command or subcommand of this own name; null unless it takes such arguments.
const Command* CommandOf(const CommandRegistry& commands, Argv argv);
// Runs the handler and nothing else: no checks, figures or effects. The reply is in the session.
// Returns how many changes it made.
uint64_t RunHandler(const Services& services, Session& session, const Command& command, Argv argv,
                    UnixMs now);

// Whether holds(text) for each key of the call.
bool AllKeys(const Command& command, Argv argv, const auto& holds) {
  if (command.has_one_key) return holds(argv[FirstKeyPosition(command, argv.size())]);
  const auto keys = KeysOf(command, argv);
  return keys.has_value() && std::ranges::all_of(*keys, [&](const KeyArgument& key) {
           return holds(argv[key.position]);
         });
}

}  // namespace torc::cluster

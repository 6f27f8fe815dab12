#include "node/wire/call_keys.h"

#include <algorithm>

#include "base/text.h"
#include "command/spec/key_extraction.h"

namespace torc::cluster {

std::vector<CallKey> KeysOfCall(const Command& command, DbIndex db, Argv argv) {
  std::vector<CallKey> keys;
  const auto arguments = KeysOf(command, argv);
  if (!arguments) return keys;
  const bool may_write = command.Has(kWrite) || command.Has(kMayReplicate);
  for (const KeyArgument& argument : *arguments) {
    if ((argument.use & kKeyNotKey) != 0) continue;
    const bool reads =
        !may_write || ((argument.use & kKeyReadOnly) != 0 && !command.Has(kMayReplicate));
    keys.push_back({db, argv[argument.position], reads ? LockMode::kShared : LockMode::kExclusive});
  }
  const DbIndex target = command.Has(kWrite) ? TargetDb(db, command, argv) : db;
  if (target == db || target >= kSystemDb || keys.empty()) return keys;
  if (keys.size() == 1) keys.push_back(keys.back());
  keys.back().db = target;
  return keys;
}

std::vector<CallKey> KeysOfEffect(const CommandRegistry& commands, const KeptEffect& effect) {
  const std::vector<std::string_view> argv = ViewsOf(effect.args);
  const Command* const command = CommandOf(commands, argv);
  return command == nullptr ? std::vector<CallKey>() : KeysOfCall(*command, effect.db, argv);
}

std::vector<std::string_view> SortPatterns(Argv argv) {
  std::vector<std::string_view> patterns;
  for (size_t i = 2; i + 1 < argv.size(); ++i) {
    const bool has_pattern = EqualsIgnoreCase(argv[i], "BY") || EqualsIgnoreCase(argv[i], "GET");
    if (!has_pattern && !EqualsIgnoreCase(argv[i], "STORE")) continue;
    ++i;
    if (has_pattern && argv[i].find('*') != std::string_view::npos) patterns.push_back(argv[i]);
  }
  return patterns;
}

bool ReadsByPattern(const Command& command, Argv argv) {
  return command.Is(Fanout::kSort) && !SortPatterns(argv).empty();
}

const Command* CommandOf(const CommandRegistry& commands, Argv argv) {
  const Command* const command = commands.FindOwnOfCall(argv);
  const bool fits =
      command != nullptr && command->handler != nullptr && command->ArityFits(argv.size());
  return fits ? command : nullptr;
}

uint64_t RunHandler(const Services& services, Session& session, const Command& command, Argv argv,
                    UnixMs now) {
  ChangeRecord changes;
  ReplyWriter reply(&session.replies.bytes(), session.protocol);
  CommandContext context(command, argv, session, reply, now, services, &changes);
  command.handler(context, ArgCursor(argv, command.container == nullptr ? 1 : 2));
  services.keyspace->usage().EndWrites();
  return changes.changes;
}

}  // namespace torc::cluster

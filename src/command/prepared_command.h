#pragma once

// What is found out about a batch of commands before any of them runs, so that the memory of all
// their keys can be fetched together.

#include <span>
#include <string_view>

#include "command/services.h"
#include "command/session/session.h"
#include "command/spec/arg_cursor.h"
#include "command/spec/command_registry.h"
#include "resp/request_batch.h"
#include "store/database.h"

namespace torc {

// A command, looked up, with its first key's reference.
struct PreparedCommand {
  const Command* command = nullptr;   // null: unknown, or a subcommand that must be looked up again
  KeyRef key;                         // text is null if there is none
  std::string_view part = {};         // of its value that will be looked for; null if there is none
  const EntryTable* table = nullptr;  // of the key, or a likely one; null: another shard's
  bool is_plain = false;              // the command is, and has as many arguments as it should
  bool is_in_memory = false;          // with a disk tier: its first key has just been seen there
};

// The command that the session means by this first word; null if there is none.
const Command* FindCalled(const Services& services, const Session& session, std::string_view name);
// `services` are those of the shard that has received it.
PreparedCommand Prepare(const Services& services, const Session& session, Argv argv);
// The same for the batch's commands from `first` on, as many as `prepared` has room for. Returns
// whether one of them may yield, or run a command or script that does.
bool Prepare(const Services& services, const Session& session, const RequestBatch& batch,
             size_t first, std::span<PreparedCommand> prepared);
// Brings their keys' entries into the cache, and the fields and members that they name.
void Prefetch(const Keyspace& keyspace, std::span<PreparedCommand> prepared);

}  // namespace torc

#pragma once
// What pools mean for writes: whether there is room, and how long a string lives.

#include <cstdint>
#include <string>

#include "command/context.h"

namespace torc {

// The error for a call that would grow a full pool; empty if it names no key of one.
std::string RefusalOfFullPool(const Services& services, DbIndex db, const Command& command,
                              Argv argv);
// Memory is full, and no pool has more than its floor to give. A call on one key may still replace older
// keys of its own pool: true if they have made room for it.
bool MakeRoomInOwnPool(const Services& services, DbIndex db, const Command& command, Argv argv);

// The write has changed nothing. A key that it found missing may be one that it would have removed or
// replaced, as with DELEX, EXPIRE 0 or SET XX, so its value in grace goes.
void NoteWriteInVain(CommandContext& context);

// Whether DeadlineInPool may change anything.
inline bool PoolsSetDeadlines(const CommandContext& context) {
  return context.services.keyspace->pools().sets_deadlines() && !context.session.internal;
}
// The deadline of a string that is set as a whole, given the one that the client wants. Not for NX:
// locks and counters are made that way.
int64_t DeadlineInPool(CommandContext& context, const KeyRef& key, int64_t expiry_ms);

}  // namespace torc

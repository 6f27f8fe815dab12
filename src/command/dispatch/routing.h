#pragma once

// Where a command runs when the process has several shards. A shard is known here by its index in
// the data set; which one owns a partition is the data set's explicit table.
//
// A command that touches one shard runs there: at home, or as one message there and one back.
// Anything else runs at home over shards that home has borrowed: those of its keys, or all of them.
// A command whose class is kProcess also reads or changes what all shards have in common (clients,
// subscriptions, settings); with all shards borrowed it is alone.

#include <cstddef>
#include <cstdint>

#include "command/blocking.h"
#include "command/observers/monitors.h"
#include "command/observers/tracking.h"
#include "command/services.h"
#include "command/session/shard_set.h"
#include "command/spec/arg_cursor.h"
#include "command/spec/command_registry.h"

namespace torc {

// The shards that a call touches. With `session` because EXEC touches what was queued and what is
// watched. `hint`: the reference of its first key, if it is there.
ShardSet ShardsOf(const Services& services, const Session& session, const Command& command,
                  Argv argv, const KeyRef& hint);

// Whether anybody waits for keys, has some in a cache, or monitors. It cannot begin for a key while
// the caller works on the key's shard.
inline bool AnybodyObserves(const Services& services) {
  return services.process->monitors->any() || services.process->blocking->session_count() != 0 ||
         services.process->tracking->client_count() != 0;
}

// Whether somebody waits for one of the call's keys or has one in a cache: then what the command
// does to it concerns sessions of other shards, and it must run in turn.
bool IsObserved(const Services& services, const Session& session, const Command& command,
                Argv argv);

// Whether the end of this session concerns other shards.
bool IsEntangled(const Session& session);

}  // namespace torc

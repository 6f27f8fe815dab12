#pragma once

// Whether a command can run now, as far as its keys are concerned. One whose keys are in the disk tier
// (store/tier/README.md) stands back until other threads have read them, and then runs as if they had
// always been in memory.

#include <cstdint>
#include <string_view>

#include "command/arg_cursor.h"
#include "command/services.h"

namespace torc {

enum class Readiness : uint8_t {
  kReady,
  kLater,       // they are locked, or on their way from the disk
  kUnreadable,  // the disk has failed to read one
};

inline constexpr std::string_view kUnreadableKeyError =
    "IOERR A key cannot be read from the disk tier. The server's log has the cause";

// Begins to read those of the command's keys that are on disk. `hint`: the reference of its first key,
// if it is there.
Readiness ReadinessOf(const Services& services, const Session& session, const Command& command,
                      Argv argv, const KeyRef& hint);
// The same as kUnreadable, but it begins nothing.
bool HasUnreadableKey(const Services& services, const Session& session, const Command& command,
                      Argv argv);
// Begins to read a key that a later command will need, if it is on disk.
void FetchKeyAhead(const Services& services, DbIndex db, const KeyRef& key);

}  // namespace torc

#pragma once

// In a cluster: how many copies have a write before its client gets the reply, and which may answer a read.

#include <cstdint>

#include "command/spec/arg_cursor.h"

namespace torc {

// The more the greater.
enum class WriteCopies : uint8_t {
  kConfigured,  // what write-copies says
  kOne,         // the primary's: a failover may lose the write
  kMost,        // so many that no failover loses it
  kAll,         // of those within reach, at least most
};

inline constexpr WriteCopies kUsualWriteCopies = WriteCopies::kMost;

enum class ReadCopies : uint8_t {
  kConfigured,  // what read-copies says
  kMost,        // the primary's, which most have confirmed
  kSession,     // any that has all that this client has written and read
  kOne,         // any
  kNearest,     // any, also on standalone-port; a node without one forwards to the nearest
};
constexpr bool IsEventual(ReadCopies copies) {
  return copies >= ReadCopies::kOne;
}

struct ReadLevel {
  static constexpr int32_t kAnyAge = -1;  // of a session: what read-max-age says

  ReadCopies copies = ReadCopies::kConfigured;
  int32_t age_ms_max =
      kAnyAge;  // if eventual: it has all writes that were acknowledged so long ago
};

// Takes W, R and MAXAGE with their values, as many as there are. `copies`: of each key.
void TakeQuorum(ArgCursor& args, int copies, WriteCopies* writes, ReadLevel* reads);

}  // namespace torc

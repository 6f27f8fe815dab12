#pragma once

// WAIT and WAITAOF in a cluster: how many copies have what a connection has written.

#include <cstdint>
#include <optional>

#include "command/context.h"

namespace torc {

struct ClusterWait {
  int64_t copies = 0;  // wanted, the primary's among them
  bool on_disk = false;
  bool begins = false;  // else it is looked at again
  bool ends = false;    // with whatever there is
};

// How many there are, the primary's among them; nothing if the client should go on waiting.
std::optional<int64_t> CopiesInCluster(CommandContext& context, const ClusterWait& wait);

}  // namespace torc

#pragma once

// The log that earlier releases kept for available keys (node/FORMAT.md). It is read once, at the first
// start of a later release.

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "torc/env.h"
#include "torc/status.h"

namespace torc::cluster {

struct FormerLog {
  std::vector<std::string> paths{};  // of its segments, oldest first
  uint64_t bytes = 0;
  std::string damage{};  // for the operator: where reading a segment ended before its end
};

// Gets the records of each batch, and returns whether it could read them.
using TakeRecords = std::function<bool(std::string_view records)>;
// A folder that is not there has no segments.
StatusOr<FormerLog> ReadFormerLog(Disk* disk, const std::string& directory,
                                  const TakeRecords& take);

}  // namespace torc::cluster

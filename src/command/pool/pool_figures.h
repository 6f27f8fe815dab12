#pragma once
// The figures of each pool for the whole process. Whoever asks has all shards to itself.

#include <vector>

#include "command/services.h"

namespace torc {

struct PoolFigures {
  PoolUsage usage;  // keys are those that this node serves; bytes include its copies
  PoolStats stats;
};

// By PoolId; empty if there are no rules.
std::vector<PoolFigures> FiguresOfPools(const Services& services);
void ResetPoolStats(const Services& services);

}  // namespace torc

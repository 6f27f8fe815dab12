#pragma once

// Leases on copies and on hot keys, and reads in one round, compare durations that different nodes have
// measured. They stay correct while the rates of the nodes' clocks differ by at most an eighth.

#include <cstdint>

namespace torc::cluster {

// How long a duration by another node's clock lasts at least, by this node's.
constexpr int64_t LeastLocalUs(int64_t remote_us) {
  return remote_us * 7 / 8;
}

}  // namespace torc::cluster

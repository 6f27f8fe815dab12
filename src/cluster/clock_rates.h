#pragma once

// The leases of leaders, of copies and of hot keys, and reads in one round, compare durations that
// different nodes have measured. They stay correct while one clock is at most a quarter faster than
// another. Linux lets a time daemon slew a clock by a tenth either way, which comes to 22 %; chrony
// uses up to a twelfth by default.

#include <cstdint>

namespace torc::cluster {

// How long a duration by another node's clock lasts at least, by this node's.
constexpr int64_t LeastLocalUs(int64_t remote_us) {
  return remote_us * 4 / 5;
}

}  // namespace torc::cluster

#pragma once

#include <cstdint>
#include <cstdlib>

namespace torc::cluster::sim {

// How many seeds a test plays: what TORC_SIM_SEEDS says, or else `usual`.
inline uint64_t SeedCount(uint64_t usual) {
  const char* const wanted = std::getenv("TORC_SIM_SEEDS");
  return wanted != nullptr ? std::strtoull(wanted, nullptr, 10) : usual;
}

}  // namespace torc::cluster::sim

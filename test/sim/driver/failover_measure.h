#pragma once

// How fast partitions have a leader again after a fault, in simulated time: shared by the test that
// holds the goals and the program that prints the figures.

#include <cstdint>
#include <string>
#include <vector>

namespace torc::cluster::sim {

// Microseconds from a fault until each partition that lost its leader but no quorum has one that has
// committed in its term; sorted.
struct Failovers {
  static constexpr int64_t kNeverUs = 10'000'000;  // not recovered, or a rule was broken
  std::vector<int64_t> times_us;
  int64_t Percentile(int percent) const;  // of at least one time
};

enum class Ailing : uint8_t { kKilled, kSilent };  // a killed node's connections are reset
enum class Groups : uint8_t { kBusy, kIdle };  // idle ones are quiescent by the time of the fault

// One of five nodes is struck, once in each of `clusters` clusters of 8 partitions.
Failovers StrikeOne(Ailing ailing, Groups groups, uint64_t clusters);
// Every other node is struck at once. Of 128 partitions with five copies, those on two of them keep
// their quorum.
Failovers StrikeHalf(Ailing ailing, size_t nodes, uint64_t clusters);

// Five nodes lose a tenth of all frames, and one after another is suspended for a minute.
struct FalseFailovers {
  int watched = 0;  // terms of nodes that ran, a minute each
  int replaced = 0;
  std::string violation;
};
FalseFailovers PauseForMinutes(uint32_t minutes);

}  // namespace torc::cluster::sim

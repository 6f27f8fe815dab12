#pragma once

// Generations of a group. A group that has lost its quorum is continued from one copy, or empty,
// in a term far above all earlier ones: the high bits of a term count such recoveries.
// Elections never get there, so a replica can tell that a message, or its own log, is from before.

#include <cstdint>

#include "cluster/ids.h"

namespace torc::cluster {

inline constexpr int kGenerationShift = 30;
// The version of a membership is its term and 16 more bits, and a number on the wire has 62.
inline constexpr uint64_t kGenerationMax = (uint64_t{1} << 16) - 1;

constexpr uint64_t GenerationOf(Term term) {
  return term.value() >> kGenerationShift;
}
constexpr Term FirstTermOf(uint64_t generation) {
  return Term(generation << kGenerationShift);
}

// The version of the first membership made in a term. It is above all that leaders of earlier terms
// gave to changes that came to nothing, so no two members ever have the same name.
constexpr uint64_t FirstVersionOf(Term term) {
  constexpr int kChangesPerTermBits = 16;
  return term.value() << kChangesPerTermBits;
}

}  // namespace torc::cluster

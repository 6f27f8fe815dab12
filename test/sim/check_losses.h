#pragma once

// What a partition may lose when it goes on without its quorum, or when its cluster begins anew. Such
// breaks divide its history into eras. Each era is strictly serializable by itself, from a state that
// it has inherited:
//   - After a break that keeps nothing, no write that was acknowledged before is ever seen again.
//   - After any other, what the surviving copies had is still there. What else is inherited may be
//     anything that was written, but it is the same for all reads.
// An operation that spans a break may have taken effect on either side of it, or on both.

#include <map>
#include <set>
#include <span>

#include "sim/history.h"

namespace torc::cluster::sim {

struct Break {
  SimTime at;
  bool keeps_nothing = false;
  std::map<uint32_t, std::set<uint32_t>> survivors{};  // elements of lists, by key
};

// Of one partition. `breaks` ascend.
Verdict CheckLosses(const History& history, std::span<const Break> breaks);
// Of a history without breaks: linearizable registers, and strictly serializable lists.
Verdict CheckWithoutLoss(const History& history);

}  // namespace torc::cluster::sim

#pragma once

// Which copies of a partition are wrong, by their digests of the same keys at the same index of the log.

#include <cstdint>
#include <map>
#include <vector>

#include "cluster/raft/membership.h"

namespace torc::cluster {

using CopyDigests = std::map<Member, uint64_t>;

// Whether all members that have data have given theirs.
bool HasAllDigests(const Membership& members, const CopyDigests& digests);
// Those that differ from a majority of the voters with data. If all these have answered and there is no
// majority, the leader is right, since clients have seen its keys. Else nobody is known to be wrong.
std::vector<Member> OddCopies(const Membership& members, const Member& leader,
                              const CopyDigests& digests);

}  // namespace torc::cluster

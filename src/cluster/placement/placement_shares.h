#pragma once

// How many copies each node should hold: the fair share that every cap and every measure refers to.
//
// Copies are assigned in proportion to weight, within two limits: a node holds a partition at most
// once, and a zone holds at most `zone_copies_max` copies of it. Where a node or a zone would get
// more than it can hold, it gets all it can and the rest is spread over the others, again by weight
// (water-filling). Shares within these limits can always be realised exactly: lay the nodes end to
// end on a line, zone by zone, each as long as its share, and let partition p of P take the nodes
// at p, p + P, p + 2P …; no node and no zone is hit too often.

#include <cmath>
#include <cstdint>
#include <span>
#include <vector>

namespace torc::cluster {

// Shares are sums of quotients: anything closer than this to a whole number is that number.
inline constexpr double kRounding = 1e-6;
inline int RoundedDown(double share) {
  return static_cast<int>(std::floor(share + kRounding));
}
inline int RoundedUp(double share) {
  return static_cast<int>(std::ceil(share - kRounding));
}

struct ShareNode {
  uint32_t weight = 0;  // > 0
  int zone = 0;         // dense index from 0
};

// The most copies of one partition that a zone must hold for every partition to get `copies` nodes:
// 1 if there are enough zones. Needs at least `copies` nodes.
int ZoneCopiesMax(std::span<const ShareNode> nodes, int copies);

// Each node's share of `copies` * `partition_count` copies, a real number. O(n^2) at worst.
std::vector<double> FairShares(std::span<const ShareNode> nodes, int copies, int zone_copies_max,
                               int partition_count);

// The largest load that counts as balanced at a share: max(1.05 * share, share rounded up).
int LoadMax(double share);

// The most copies a node with this share is given: LoadMax, but no more than `copies` times the
// LoadMax of its primaries. Then no set of nodes holds more partitions among itself than it may
// lead, so a balanced choice of primaries exists however the copies are placed (Hall's condition).
int CopiesMax(double share, int copies);

}  // namespace torc::cluster

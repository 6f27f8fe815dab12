// The parts of placement: ring, shares, shards.
#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <set>

#include "base/rng.h"
#include "cluster/placement/placement_measure.h"
#include "cluster/placement/placement_shares.h"
#include "cluster/placement/ring.h"

namespace torc::cluster {
namespace {

TEST_CASE("a ring's tokens follow weights, and a member's tokens do not depend on the others") {
  const std::vector<RingMember> two = {{NodeId(1), 1}, {NodeId(2), 3}};
  const Ring ring(two, 400, 7);
  CHECK(ring.token_count() == 400);
  int first = 0;
  ring.Clockwise(0, [&](int member) {
    if (member == 0) ++first;
    return true;
  });
  CHECK(first == 100);
  const std::vector<RingMember> none = {{NodeId(1), 0}, {NodeId(2), 1}};
  CHECK(Ring(none, 10, 7).Preference(5, 2) == std::vector<int>{1});
}

TEST_CASE("a preference list names distinct members and wraps round the circle") {
  const std::vector<RingMember> members = {{NodeId(1), 1}, {NodeId(2), 1}, {NodeId(3), 1}};
  const Ring ring(members, 30, 3);
  for (const Ring::Position at : {Ring::Position(0), UINT64_MAX / 2, UINT64_MAX}) {
    std::vector<int> order = ring.Preference(at, 5);
    std::sort(order.begin(), order.end());
    CHECK(order == std::vector<int>{0, 1, 2});
  }
  CHECK(ring.Preference(0, 0).empty());
}

TEST_CASE("shares follow weights until a node or a zone is full") {
  const auto near = [](double a, double b) { return std::abs(a - b) < 1e-6; };
  const std::vector<ShareNode> plain = {{1, 0}, {1, 0}, {2, 0}, {2, 0}};
  const auto by_weight = FairShares(plain, 2, 2, 300);
  CHECK(near(by_weight[0], 100));
  CHECK(near(by_weight[3], 200));
  // A node cannot hold a partition twice: its surplus goes to the others.
  const std::vector<ShareNode> heavy = {{1, 0}, {1, 0}, {10, 0}};
  const auto capped = FairShares(heavy, 2, 2, 100);
  CHECK(near(capped[2], 100));
  CHECK(near(capped[0], 50));
  // Nor can a zone: one node alone in its zone, three zones, three copies.
  const std::vector<ShareNode> zones = {{1, 0}, {1, 1}, {1, 1}, {1, 2}, {1, 2}, {1, 2}, {1, 2}};
  const auto zoned = FairShares(zones, 3, 1, 100);
  CHECK(near(zoned[0], 100));
  CHECK(near(zoned[1], 50));
  CHECK(near(zoned[3], 25));
}

TEST_CASE("a zone holds more than one copy only when there are too few zones") {
  const std::vector<ShareNode> three = {{1, 0}, {1, 1}, {1, 2}, {1, 2}};
  CHECK(ZoneCopiesMax(three, 3) == 1);
  const std::vector<ShareNode> two = {{1, 0}, {1, 0}, {1, 1}};
  CHECK(ZoneCopiesMax(two, 3) == 2);
  const std::vector<ShareNode> lopsided = {{1, 0}, {1, 1}, {1, 1}, {1, 1}, {1, 1}};
  CHECK(ZoneCopiesMax(lopsided, 5) == 4);
  const std::vector<ShareNode> one = {{1, 0}, {1, 0}, {1, 0}};
  CHECK(ZoneCopiesMax(one, 3) == 3);
}

TEST_CASE("the largest load is 5 % above the share or the share rounded up") {
  CHECK(LoadMax(3.84) == 4);
  CHECK(LoadMax(4.0) == 4);
  CHECK(LoadMax(100.0) == 105);
  CHECK(LoadMax(19.0) == 19);
  CHECK(LoadMax(20.0) == 21);
  // 56 copies in a closed group of three would force 19 primaries on one of them, and 18 is its
  // limit.
  CHECK(CopiesMax(53.89, 3) == 54);
}

TEST_CASE("the size of CLUSTER SLOTS is that of the reply written out") {
  const PlacementTable table(2, 1, {NodeId(1), NodeId(2)});
  const auto entry = [](int first, int last) {
    return "*3\r\n:" + std::to_string(first) + "\r\n:" + std::to_string(last) +
           "\r\n*4\r\n$12\r\n10.128.12.34\r\n:6379\r\n$40\r\n" + std::string(40, 'a') +
           "\r\n*0\r\n";
  };
  const std::string reply = "*2\r\n" + entry(0, 8191) + entry(8192, 16383);
  const SlotsSize size = MeasureClusterSlots(table, SlotsReplicas::kOmit);
  CHECK(size.runs == 2);
  CHECK(size.size_bytes == static_cast<int>(reply.size()));
  const PlacementTable one_run(2, 1, {NodeId(1), NodeId(1)});
  CHECK(MeasureClusterSlots(one_run, SlotsReplicas::kList).runs == 1);
}

}  // namespace
}  // namespace torc::cluster

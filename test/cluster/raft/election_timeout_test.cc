// Election timeouts follow the measured round trips (cluster/distances.h).
#include <doctest/doctest.h>

#include "cluster/raft/tiny_cluster.h"

namespace torc::cluster {
namespace {

TEST_CASE("a timeout that is running shrinks when the nodes turn out to be near") {
  for (const uint64_t voters : {1, 3}) {
    TinyCluster cluster(voters, 0, {.election_us = 7'000'000});
    cluster.Run(1'500'000);
    REQUIRE(cluster.Primary() == 0);
    for (uint64_t node = 1; node <= voters; ++node) cluster.table(node).set_options({});
    cluster.Run(1'500'000);
    CHECK(cluster.Primary() != 0);
  }
}

}  // namespace
}  // namespace torc::cluster

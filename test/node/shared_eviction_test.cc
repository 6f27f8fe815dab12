#include "node/shared_eviction.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

TEST_CASE("those whose partitions are largest evict, down to one level") {
  using Shares = std::map<NodeId, uint64_t>;
  const std::map<NodeId, Holding> holdings = {
      {NodeId(1), {1000, 10}}, {NodeId(2), {1600, 20}}, {NodeId(3), {100, 10}}};
  CHECK(ShareOutEviction(holdings, 0).empty());
  CHECK(ShareOutEviction(holdings, 100) == Shares{{NodeId(1), 100}});
  CHECK(ShareOutEviction(holdings, 500) == Shares{{NodeId(1), 300}, {NodeId(2), 200}});
  CHECK(ShareOutEviction(holdings, 9999) ==
        Shares{{NodeId(1), 1000}, {NodeId(2), 1600}, {NodeId(3), 100}});
}

}  // namespace
}  // namespace torc::cluster

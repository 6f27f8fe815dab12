#include "node/memory/node_limits.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

TEST_CASE("the lowest limit holds until its own node replaces it or it lapses") {
  NodeLimits limits;
  CHECK(limits.LowestBytes() == INT64_MAX);
  limits.Set(NodeId(1), 100, MonoUs(10));
  limits.Set(NodeId(2), 300, MonoUs(20));
  CHECK(limits.LowestBytes() == 100);
  limits.Set(NodeId(1), 200, MonoUs(10));
  CHECK(limits.LowestBytes() == 200);
  limits.DropLapsed(MonoUs(10));
  CHECK(limits.LowestBytes() == 300);
  limits.RaiseAll(-400);
  CHECK(limits.LowestBytes() == 0);
  limits.DropLapsed(MonoUs(20));
  CHECK(limits.LowestBytes() == INT64_MAX);
}

}  // namespace
}  // namespace torc::cluster

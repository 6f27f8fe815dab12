// What a node does to found a cluster, or to find its way into one; all of it together is played by
// test/sim.
#include <doctest/doctest.h>

#include <set>

#include "cluster/node.h"

namespace torc::cluster {
namespace {

NodeAddress Listed(size_t i) {
  return {.host = "10.0.0.1", .bus_port = static_cast<uint16_t>(17001 + i), .port = 7001};
}

TEST_CASE("a node that does not know its place in the list tries all founders to meet itself") {
  for (const size_t count : {3, 5}) {
    NodeSettings settings;
    for (size_t i = 0; i < count; ++i) settings.initial.push_back(Listed(i));
    NodeRecovered recovered;
    recovered.id = NodeId(1);
    recovered.incarnation = Incarnation(1);
    const GossipNow now{MonoUs(1'000'000), UnixMs(1'000'000)};
    Node node(settings, recovered, now);
    const auto tried = [&](GossipNow at) {
      NodeOutput output;
      node.TakeOutput(at, &output);
      std::set<uint16_t> ports;
      for (const NodeFrame& frame : output.frames) {
        if (frame.kind == FrameKind::kReplication) ports.insert(frame.address.bus_port);
      }
      return ports;
    };
    CHECK(tried(now).size() == count);
    const GossipNow later{now.mono + 1'000'000, now.wall};
    CHECK(tried(later).size() == count);
    node.SetPlace(1, later);
    CHECK(tried({later.mono + 1'000'000, now.wall}).empty());
  }
}

}  // namespace
}  // namespace torc::cluster

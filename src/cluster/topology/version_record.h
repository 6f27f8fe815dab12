#pragma once

// How the topology keeps the cluster's version (base/cluster_version.h), after etcd's design. Each node
// publishes the highest version that it offers. Once all members offer a higher one than the cluster
// has, the topology's leader records it, and from then on the bus refuses nodes below it.
//
// Each recorded version is a policy of its own, so a late proposal cannot lower the version.

#include <optional>

#include "base/cluster_version.h"
#include "cluster/topology/topology_state.h"

namespace torc::cluster {

// The highest version of frames that a node of that cluster version speaks.
constexpr uint8_t FrameVersionOf(ClusterVersion version) {
  return static_cast<uint8_t>(version) + 1;
}

// kOldest if none is recorded, or a lower one.
ClusterVersion RecordedVersion(const TopologyState& topology);
// The version in force: the recorded one, or the lowest that members offer if that is higher. So a new
// cluster has its features before anything is recorded.
ClusterVersion VersionOf(const TopologyState& topology);
// The command that records a higher version, if all members offer one.
std::optional<TopologyCommand> RaiseVersion(const TopologyState& topology);

}  // namespace torc::cluster

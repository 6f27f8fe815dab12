#pragma once

// The cluster's version: one number that says what all members understand. It only rises
// (cluster/topology/version_record.h). What an older node would stumble over is a feature of some
// version, and is not used before the cluster has reached that.

#include <cstdint>

namespace torc {

// The values are in the topology, and operators see them (conf/manual/UPGRADES.md). kOldest is that of
// the latest release: no older node can be a member.
enum class ClusterVersion : uint8_t { k4 = 4, k5, kOldest = k4, kNewest = k5 };

struct ClusterFeature {
  ClusterVersion since = ClusterVersion::kOldest;
  const char* name = "";  // for a client whose command is refused
};

// Also POOL RELEASE, POOL INVALIDATE with a pattern, and which node has which `pool` line.
inline constexpr ClusterFeature kFeatureFillWords{ClusterVersion::k5, "stale-ttl and expire-early"};
// The topology has the words of cluster-available-prefix that are in force.
inline constexpr ClusterFeature kFeaturePrefixRecord{ClusterVersion::k5};
// Holds on the keys of a pipeline, and SPUBLISH to all nodes.
inline constexpr ClusterFeature kFeatureKeyHolds{ClusterVersion::k5};
// Without a secret, nodes prove that they know a password.
inline constexpr ClusterFeature kFeatureNodePasses{ClusterVersion::k5};
// A forwarded command may have keys of several slots, if they are in one partition.
inline constexpr ClusterFeature kFeaturePartitionCalls{ClusterVersion::k5};
// Blocked commands do not poll.
inline constexpr ClusterFeature kFeatureWaitRenewals{ClusterVersion::k5};

}  // namespace torc

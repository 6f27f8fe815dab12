#pragma once

// The cluster's version: one number that says what all members understand. It only rises
// (cluster/topology/version_record.h). What an older node would stumble over is a feature of some
// version, and is not used before the cluster has reached that.

#include <cstdint>

namespace torc {

// The values are in the topology, and operators see them (conf/manual/UPGRADES.md).
enum class ClusterVersion : uint8_t { k1 = 1, k2, k3, k4, k5, kNewest = k5 };

struct ClusterFeature {
  ClusterVersion since = ClusterVersion::k1;
  const char* name = "";  // for a client whose command is refused
};

inline constexpr ClusterFeature kFeatureSketches{ClusterVersion::k2, "filters and sketches"};
inline constexpr ClusterFeature kFeatureJson{ClusterVersion::k2, "JSON"};
inline constexpr ClusterFeature kFeatureIndexes{ClusterVersion::k2, "indexes and vector sets"};
inline constexpr ClusterFeature kFeatureItems{ClusterVersion::k2, "memcached's protocol"};
// The standalone port, and with it a link's change of caller within a round.
inline constexpr ClusterFeature kFeatureTransactions{ClusterVersion::k2};
// Roles, leader zones, extended leases, nearest reads, and moves between threads.
inline constexpr ClusterFeature kFeatureSites{ClusterVersion::k2};
// Available keys: steps on them, increments of reals, and frames between shards.
inline constexpr ClusterFeature kFeatureVnodes{ClusterVersion::k2};
// Transactions on the streams between shards, reads without locks, and scripts at their leader.
inline constexpr ClusterFeature kFeatureShardCalls{ClusterVersion::k3};
// Also the notes on fills in replies to other nodes.
inline constexpr ClusterFeature kFeaturePools{ClusterVersion::k3, "pools, limits and TTLs in sets"};
// Messages of transactions that go by a third node.
inline constexpr ClusterFeature kFeatureDetours{ClusterVersion::k4};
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

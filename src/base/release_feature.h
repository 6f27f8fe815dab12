#pragma once

// What a release knows that an earlier one would stumble over. A cluster does not use it until all
// members have it. The values are bits in a node's metadata (cluster/FORMAT.md).

#include <cstdint>

namespace torc {

enum ReleaseFeature : uint16_t {
  kFeatureSketches = 4,
  kFeatureJson = 8,
  kFeatureIndexes = 16,
  kFeatureItems = 32,
  kFeatureSites = 64,  // roles, leader zones, extended leases and nearest reads
  kFeatureAvailableSteps = 128,
  kFeatureVnodes = 256,      // available keys: increments of reals, and frames between shards
  kFeatureLongRounds = 512,  // a link changes its caller within a round
  // Transactions on the streams between shards, reads without locks, and scripts at their leader.
  kFeatureShardCalls = 1024,
  kFeaturePools = 2048,  // their shared rules, and the notes on fills in replies to other nodes
};
inline constexpr uint16_t kAllReleaseFeatures =
    kFeatureSketches | kFeatureJson | kFeatureIndexes | kFeatureItems | kFeatureSites |
    kFeatureAvailableSteps | kFeatureVnodes | kFeatureLongRounds | kFeatureShardCalls |
    kFeaturePools;

}  // namespace torc

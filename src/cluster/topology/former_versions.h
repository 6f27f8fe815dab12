#pragma once

// How nodes of cluster versions 1 to 3 tell what they can do. They know no number: their metadata has a
// bit for each feature (cluster/FORMAT.md), and their hellos the versions of frames that they speak.

#include <cstdint>

#include "base/cluster_version.h"
#include "cluster/wire/wire_frame.h"

namespace torc::cluster {

constexpr uint16_t FeatureBitsOf(ClusterVersion version) {
  constexpr uint16_t kOfVersion2 = 0x03fe;
  constexpr uint16_t kOfVersion3 = 0x0ffe;
  if (version == ClusterVersion::k1) return 0;
  return version == ClusterVersion::k2 ? kOfVersion2 : kOfVersion3;
}

constexpr ClusterVersion VersionOfFeatureBits(uint16_t bits) {
  for (const ClusterVersion version : {ClusterVersion::k3, ClusterVersion::k2}) {
    if ((bits & FeatureBitsOf(version)) == FeatureBitsOf(version)) return version;
  }
  return ClusterVersion::k1;
}

// The highest version of frames that a node of that cluster version speaks.
constexpr uint8_t FrameVersionOf(ClusterVersion version) {
  if (version == ClusterVersion::k1) return 1;
  return version <= ClusterVersion::k3 ? kVersionWithCompression
                                       : static_cast<uint8_t>(version) + 1;
}

// Hellos do not tell version 3 from 2, so it cannot be made a condition of membership.
constexpr ClusterVersion EnforceableVersion(ClusterVersion version) {
  return version == ClusterVersion::k3 ? ClusterVersion::k2 : version;
}

}  // namespace torc::cluster

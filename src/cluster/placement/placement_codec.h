#pragma once

// The encoding of a placement in the topology log (FORMAT.md, section 4). Adjacent partitions with
// the same owners are written once.

#include <optional>
#include <string>
#include <string_view>

#include "cluster/placement/placement.h"

namespace torc::cluster {

std::string EncodePlacement(const PlacementTable& table);
// Returns nullopt unless the bytes are exactly one placement within the limits.
std::optional<PlacementTable> DecodePlacement(std::string_view bytes);

}  // namespace torc::cluster

#pragma once

// The bytes of a placement, as the topology log carries it (FORMAT.md, section 4). Neighbouring
// partitions with the same owners are written once.

#include <optional>
#include <string>
#include <string_view>

#include "cluster/placement/placement.h"

namespace torc::cluster {

std::string EncodePlacement(const PlacementTable& table);
// Nothing if the bytes are not exactly one placement within the limits.
std::optional<PlacementTable> DecodePlacement(std::string_view bytes);

}  // namespace torc::cluster

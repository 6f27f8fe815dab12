#pragma once

// The points and polygons of GEOSHAPE fields. A shape is a string of bytes, so an index keeps it as it
// keeps a tag, and a query compares its own with each distinct shape of the field. Most are told apart
// by their bounding circles; the others take time in the product of their edges.
//
// On the sphere an edge is an arc of a great circle. The gnomonic projection turns those into straight
// lines, but shows only a hemisphere: hence the limit to a shape's radius.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace torc {

enum class ShapeSurface : uint8_t { kSpherical, kFlat };
enum class ShapeRelation : uint8_t { kWithin, kContains, kIntersects, kDisjoint };
inline constexpr std::string_view kShapeRelationNames[] = {"WITHIN", "CONTAINS", "INTERSECTS",
                                                           "DISJOINT"};

inline constexpr size_t kShapeEdgesMax = 1024;
inline constexpr double kShapeRadiusDegreesMax = 44;
inline constexpr const char* kInvalidShape =
    "Invalid shape: expected a POINT, or a POLYGON of closed rings with at most 1024 edges, which "
    "on "
    "the sphere lies within 44 degrees of its centre";

// From well-known text.
std::optional<std::string> ParseShape(std::string_view text, ShapeSurface surface);
// Both are of ParseShape, on the same surface. A point on a polygon's edge is not within it.
bool AreShapesRelated(std::string_view one, ShapeRelation relation, std::string_view other);
// What that takes, as Pace counts.
uint64_t UnitsOfRelatingShapes(std::string_view one, std::string_view other);

}  // namespace torc

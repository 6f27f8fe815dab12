#include "types/search/query/shape.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <vector>

#include "base/earth.h"
#include "base/text.h"

namespace torc {
namespace {

// Products of two coordinates stay finite.
constexpr double kShapeCoordinateMax = 1e100;
// Of the largest coordinate: what is nearer to an edge lies on it.
constexpr double kShapeTolerance = 1e-12;

struct ShapePoint {
  bool operator==(const ShapePoint&) const = default;
  double x = 0;
  double y = 0;
};
struct ShapeEdge {
  ShapePoint from;
  ShapePoint to;
};
// Of all rings, in any order. A point is one edge without length.
using ShapeEdges = std::vector<ShapeEdge>;
using ShapeVector = std::array<double, 3>;

// A shape's bytes are this and its edges.
struct ShapeCircle {
  ShapeVector centre{};  // on the sphere a unit vector
  double radius = 0;     // on the sphere in radians
  uint64_t is_spherical = 0;
};

// --- Bounding circles and the projection

double DotOfShapeVectors(const ShapeVector& a, const ShapeVector& b) {
  return a[0] * b[0] + a[1] * b[1] + a[2] * b[2];
}

ShapeVector CrossOfShapeVectors(const ShapeVector& a, const ShapeVector& b) {
  return {a[1] * b[2] - a[2] * b[1], a[2] * b[0] - a[0] * b[2], a[0] * b[1] - a[1] * b[0]};
}

ShapeVector UnitShapeVector(const ShapeVector& v) {
  const double length = std::hypot(v[0], v[1], v[2]);
  return length == 0 ? ShapeVector{1, 0, 0}
                     : ShapeVector{v[0] / length, v[1] / length, v[2] / length};
}

ShapeVector ShapeVectorOf(ShapePoint point, bool is_spherical) {
  if (!is_spherical) return {point.x, point.y, 0};
  const double longitude = point.x * kRadiansPerDegree;
  const double latitude = point.y * kRadiansPerDegree;
  return {std::cos(latitude) * std::cos(longitude), std::cos(latitude) * std::sin(longitude),
          std::sin(latitude)};
}

double DistanceFromShapeCentre(const ShapeCircle& circle, const ShapeVector& v) {
  const ShapeVector& c = circle.centre;
  const double chord = std::hypot(v[0] - c[0], v[1] - c[1], v[2] - c[2]);
  return circle.is_spherical != 0 ? 2 * std::asin(std::min(chord / 2, 1.0)) : chord;
}

ShapeCircle CircleAroundShape(const ShapeEdges& edges, bool is_spherical) {
  ShapeVector low = ShapeVectorOf(edges[0].from, is_spherical);
  ShapeVector high = low;
  for (const ShapeEdge& edge : edges) {
    const ShapeVector v = ShapeVectorOf(edge.from, is_spherical);
    for (size_t i = 0; i < v.size(); ++i) {
      low[i] = std::min(low[i], v[i]);
      high[i] = std::max(high[i], v[i]);
    }
  }
  ShapeCircle circle{.is_spherical = is_spherical ? 1U : 0U};
  for (size_t i = 0; i < low.size(); ++i) circle.centre[i] = (low[i] + high[i]) / 2;
  if (is_spherical) circle.centre = UnitShapeVector(circle.centre);
  for (const ShapeEdge& edge : edges) {
    circle.radius = std::max(
        circle.radius, DistanceFromShapeCentre(circle, ShapeVectorOf(edge.from, is_spherical)));
  }
  return circle;
}

ShapeCircle CircleOfShape(std::string_view shape) {
  ShapeCircle circle;
  std::memcpy(&circle, shape.data(), sizeof(circle));
  return circle;
}

size_t EdgeCountOfShape(std::string_view shape) {
  return (shape.size() - sizeof(ShapeCircle)) / sizeof(ShapeEdge);
}

bool DoShapeCirclesMeet(const ShapeCircle& a, const ShapeCircle& b) {
  const double rounding = 1e-9 * (a.radius + std::hypot(a.centre[0], a.centre[1], a.centre[2]));
  return DistanceFromShapeCentre(a, b.centre) <= a.radius + b.radius + rounding;
}

// The centre of the least circle around two that meet, whose radius is at most the sum of theirs.
ShapeVector CentreOfShapeCircles(const ShapeCircle& a, const ShapeCircle& b) {
  const double apart = DistanceFromShapeCentre(a, b.centre);
  const double from_a = std::clamp((apart + b.radius - a.radius) / 2, 0.0, apart);
  if (from_a == 0) return a.centre;
  ShapeVector sum;
  for (size_t i = 0; i < sum.size(); ++i)
    sum[i] = a.centre[i] * std::sin(apart - from_a) + b.centre[i] * std::sin(from_a);
  return UnitShapeVector(sum);
}

// With a centre, projected onto the plane that touches the sphere there.
ShapeEdges EdgesOfShape(std::string_view shape, const std::optional<ShapeVector>& centre) {
  ShapeEdges edges(EdgeCountOfShape(shape));
  std::memcpy(edges.data(), shape.data() + sizeof(ShapeCircle), edges.size() * sizeof(ShapeEdge));
  if (!centre) return edges;
  const ShapeVector axis =
      std::abs((*centre)[2]) < 0.9 ? ShapeVector{0, 0, 1} : ShapeVector{1, 0, 0};
  const ShapeVector right = UnitShapeVector(CrossOfShapeVectors(axis, *centre));
  const ShapeVector up = CrossOfShapeVectors(*centre, right);
  for (ShapeEdge& edge : edges) {
    for (ShapePoint* point : {&edge.from, &edge.to}) {
      const ShapeVector v = ShapeVectorOf(*point, true);
      const double depth = DotOfShapeVectors(v, *centre);
      *point = {DotOfShapeVectors(v, right) / depth, DotOfShapeVectors(v, up) / depth};
    }
  }
  return edges;
}

// --- Shapes in the plane

class ShapePlane {
 public:
  explicit ShapePlane(double tolerance) : tolerance_(tolerance) {}

  bool Intersect(const ShapeEdges& a, const ShapeEdges& b) const {
    const auto has_corner_in = [&](const ShapeEdges& one, const ShapeEdges& other) {
      return std::ranges::any_of(
          one, [&](const ShapeEdge& edge) { return Locate(edge.from, other) != Place::kOutside; });
    };
    return has_corner_in(a, b) || has_corner_in(b, a) || EdgesCross(a, b);
  }

  bool IsWithin(const ShapeEdges& inner, const ShapeEdges& outer) const {
    if (outer.size() == 1) return inner.size() == 1 && IsOn(inner[0].from, outer[0]);
    if (inner.size() == 1) return Locate(inner[0].from, outer) == Place::kInside;
    // The last condition tells a polygon from a hole of the same outline.
    return !EdgesCross(inner, outer) && !RunsThrough(inner, Place::kOutside, outer) &&
           !RunsThrough(outer, Place::kInside, inner) &&
           Locate(PointInside(inner), outer) != Place::kOutside;
  }

 private:
  enum class Place : uint8_t { kOutside, kOnEdge, kInside };

  // 1 to the left of the edge's line, -1 to its right, 0 on it.
  int SideOf(ShapePoint p, const ShapeEdge& edge) const {
    const double dx = edge.to.x - edge.from.x;
    const double dy = edge.to.y - edge.from.y;
    const double area = dx * (p.y - edge.from.y) - dy * (p.x - edge.from.x);
    if (std::abs(area) <= tolerance_ * (std::abs(dx) + std::abs(dy))) return 0;
    return area > 0 ? 1 : -1;
  }

  bool IsOn(ShapePoint p, const ShapeEdge& edge) const {
    const auto is_between = [&](double value, double a, double b) {
      return value >= std::min(a, b) - tolerance_ && value <= std::max(a, b) + tolerance_;
    };
    return is_between(p.x, edge.from.x, edge.to.x) && is_between(p.y, edge.from.y, edge.to.y) &&
           SideOf(p, edge) == 0;
  }

  static std::optional<double> CrossingAtHeight(const ShapeEdge& edge, double y) {
    if ((edge.from.y > y) == (edge.to.y > y)) return std::nullopt;
    return edge.from.x + (y - edge.from.y) / (edge.to.y - edge.from.y) * (edge.to.x - edge.from.x);
  }

  // By the even-odd rule, which takes care of holes.
  Place Locate(ShapePoint p, const ShapeEdges& edges) const {
    bool is_inside = false;
    for (const ShapeEdge& edge : edges) {
      if (IsOn(p, edge)) return Place::kOnEdge;
      if (const auto x = CrossingAtHeight(edge, p.y); x && *x > p.x) is_inside = !is_inside;
    }
    return is_inside ? Place::kInside : Place::kOutside;
  }

  // Touching is not crossing.
  bool EdgesCross(const ShapeEdges& a, const ShapeEdges& b) const {
    const auto straddles = [&](const ShapeEdge& one, const ShapeEdge& line) {
      return SideOf(one.from, line) * SideOf(one.to, line) < 0;
    };
    for (const ShapeEdge& one : a) {
      for (const ShapeEdge& other : b) {
        if (straddles(one, other) && straddles(other, one)) return true;
      }
    }
    return false;
  }

  // Whether a part of an outline has this place in a polygon whose edges it does not cross. The place
  // can change only at that polygon's corners.
  bool RunsThrough(const ShapeEdges& outline, Place place, const ShapeEdges& polygon) const {
    // Only rings that lie on themselves have more pieces, and they would take cubic time.
    size_t pieces_left = 4 * (outline.size() + polygon.size());
    std::vector<ShapePoint> cuts;
    for (const ShapeEdge& edge : outline) {
      cuts = {edge.from, edge.to};
      for (const ShapeEdge& other : polygon) {
        if (IsOn(other.from, edge)) cuts.push_back(other.from);
      }
      const bool is_wide = std::abs(edge.to.x - edge.from.x) > std::abs(edge.to.y - edge.from.y);
      std::ranges::sort(cuts, {}, is_wide ? &ShapePoint::x : &ShapePoint::y);
      for (size_t i = 1; i < cuts.size(); ++i) {
        if (cuts[i] == cuts[i - 1]) continue;
        const ShapePoint middle{(cuts[i - 1].x + cuts[i].x) / 2, (cuts[i - 1].y + cuts[i].y) / 2};
        if (pieces_left-- == 0 || Locate(middle, polygon) == place) return true;
      }
    }
    return false;
  }

  static ShapePoint PointInside(const ShapeEdges& edges) {
    std::vector<double> values;
    for (const ShapeEdge& edge : edges) values.push_back(edge.from.y);
    std::ranges::sort(values);
    size_t widest = 1;
    for (size_t i = 2; i < values.size(); ++i) {
      if (values[i] - values[i - 1] > values[widest] - values[widest - 1]) widest = i;
    }
    const double y = (values[widest - 1] + values[widest]) / 2;
    values.clear();
    for (const ShapeEdge& edge : edges) {
      if (const auto x = CrossingAtHeight(edge, y)) values.push_back(*x);
    }
    std::ranges::sort(values);
    return values.size() < 2 ? edges[0].from : ShapePoint{(values[0] + values[1]) / 2, y};
  }

  double tolerance_;
};

// --- Well-known text

class ShapeReader {
 public:
  ShapeReader(std::string_view text, bool is_spherical)
      : rest_(text), is_spherical_(is_spherical) {}

  // Empty if the text is no shape.
  ShapeEdges Read() && {
    const bool is_point = Take("POINT");
    if (!(is_point || Take("POLYGON")) || !Take("(")) return {};
    if (is_point) {
      const std::optional<ShapePoint> point = TakePoint();
      if (point) edges_.push_back({*point, *point});
    } else {
      do {
        if (!TakeRing()) return {};
      } while (Take(","));
    }
    return Take(")") && Take("") && rest_.empty() ? std::move(edges_) : ShapeEdges();
  }

 private:
  bool Take(std::string_view word) {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t\r\n"), rest_.size()));
    if (!EqualsIgnoreCase(rest_.substr(0, word.size()), word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }

  std::optional<double> TakeNumber(double spherical_max) {
    Take("");
    const std::string_view text = rest_.substr(0, rest_.find_first_of(" \t\r\n,)"));
    rest_.remove_prefix(text.size());
    const std::optional<double> number = ParseDouble(text);
    const double max = is_spherical_ ? spherical_max : kShapeCoordinateMax;
    return number && std::abs(*number) <= max ? number : std::nullopt;
  }

  std::optional<ShapePoint> TakePoint() {
    const std::optional<double> x = TakeNumber(180);
    const std::optional<double> y = TakeNumber(90);
    return x && y ? std::optional(ShapePoint{*x, *y}) : std::nullopt;
  }

  bool TakeRing() {
    const size_t first = edges_.size();
    std::optional<ShapePoint> last = Take("(") ? TakePoint() : std::nullopt;
    while (last && edges_.size() < kShapeEdgesMax && Take(",")) {
      const std::optional<ShapePoint> next = TakePoint();
      if (next) edges_.push_back({*last, *next});
      last = next;
    }
    return last && edges_.size() >= first + 3 && edges_[first].from == *last && Take(")");
  }

  std::string_view rest_;
  bool is_spherical_;
  ShapeEdges edges_;
};

}  // namespace

std::optional<std::string> ParseShape(std::string_view text, ShapeSurface surface) {
  const bool is_spherical = surface == ShapeSurface::kSpherical;
  const ShapeEdges edges = ShapeReader(text, is_spherical).Read();
  if (edges.empty()) return std::nullopt;
  const ShapeCircle circle = CircleAroundShape(edges, is_spherical);
  if (is_spherical && circle.radius > kShapeRadiusDegreesMax * kRadiansPerDegree)
    return std::nullopt;
  return std::string(reinterpret_cast<const char*>(&circle), sizeof(circle))
      .append(reinterpret_cast<const char*>(edges.data()), edges.size() * sizeof(ShapeEdge));
}

bool AreShapesRelated(std::string_view one, ShapeRelation relation, std::string_view other) {
  const ShapeCircle circles[] = {CircleOfShape(one), CircleOfShape(other)};
  if (!DoShapeCirclesMeet(circles[0], circles[1])) return relation == ShapeRelation::kDisjoint;
  std::optional<ShapeVector> centre;
  if (circles[0].is_spherical != 0) centre = CentreOfShapeCircles(circles[0], circles[1]);
  const ShapeEdges a = EdgesOfShape(one, centre);
  const ShapeEdges b = EdgesOfShape(other, centre);
  double largest = centre ? 1 : 0;
  for (const ShapeEdges* edges : {&a, &b}) {
    for (const ShapeEdge& edge : *edges)
      largest = std::max({largest, std::abs(edge.from.x), std::abs(edge.from.y)});
  }
  const ShapePlane plane(largest * kShapeTolerance);
  if (relation == ShapeRelation::kWithin) return plane.IsWithin(a, b);
  if (relation == ShapeRelation::kContains) return plane.IsWithin(b, a);
  return plane.Intersect(a, b) == (relation == ShapeRelation::kIntersects);
}

uint64_t UnitsOfRelatingShapes(std::string_view one, std::string_view other) {
  if (!DoShapeCirclesMeet(CircleOfShape(one), CircleOfShape(other))) return 0;
  return (EdgeCountOfShape(one) + 10) * (EdgeCountOfShape(other) + 10);
}

}  // namespace torc

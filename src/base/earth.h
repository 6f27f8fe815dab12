#pragma once

// Places on the Earth, and distances between them. The sphere and the arithmetic are Redis's to the
// last bit.

#include <algorithm>
#include <cmath>
#include <numbers>

namespace torc {

// In degrees.
struct GeoPoint {
  double longitude = 0;
  double latitude = 0;
};

inline constexpr double kLongitudeMax = 180;
inline constexpr double kLatitudeMax = 85.05112878;  // of the Mercator projection
inline constexpr double kEarthRadiusMetres = 6372797.560856;
inline constexpr double kRadiansPerDegree = std::numbers::pi / 180;

// In metres, along a meridian.
inline double LatitudeDistance(double a, double b) {
  return kEarthRadiusMetres * std::fabs(b * kRadiansPerDegree - a * kRadiansPerDegree);
}

// In metres, by the haversine formula.
inline double GeoDistance(const GeoPoint& a, const GeoPoint& b) {
  const auto radians = [](double degrees) { return degrees * kRadiansPerDegree; };
  const double v = std::sin((radians(b.longitude) - radians(a.longitude)) / 2);
  if (v == 0) return LatitudeDistance(a.latitude, b.latitude);
  const double latitude_a = radians(a.latitude);
  const double latitude_b = radians(b.latitude);
  const double u = std::sin((latitude_b - latitude_a) / 2);
  const double h = u * u + std::cos(latitude_a) * std::cos(latitude_b) * v * v;
  return 2.0 * kEarthRadiusMetres * std::asin(std::sqrt(std::min(h, 1.0)));
}

}  // namespace torc

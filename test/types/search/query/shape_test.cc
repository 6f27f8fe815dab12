#include "types/search/query/shape.h"

#include <doctest/doctest.h>

#include <string>

namespace torc {
namespace {

// The first letters of the relations that hold, in the order of ShapeRelation.
std::string RelationsOfShapes(const char* one, const char* other, ShapeSurface surface) {
  const auto a = ParseShape(one, surface);
  const auto b = ParseShape(other, surface);
  REQUIRE((a && b));
  std::string letters;
  for (size_t i = 0; i < std::size(kShapeRelationNames); ++i) {
    if (AreShapesRelated(*a, static_cast<ShapeRelation>(i), *b))
      letters += kShapeRelationNames[i][0];
  }
  return letters;
}

struct ShapeCase {
  const char* one;
  const char* other;
  const char* relations;
};

TEST_CASE("flat shapes are related by their areas, with edges, bays and holes") {
  const char* square = "POLYGON((0 0,9 0,9 9,0 9,0 0))";
  const char* frame = "POLYGON((0 0,9 0,9 9,0 9,0 0),(3 3,6 3,6 6,3 6,3 3))";
  const char* bay = "POLYGON((0 0,9 0,9 9,6 9,6 3,3 3,3 9,0 9,0 0))";
  const ShapeCase cases[] = {{"POINT(1 1)", square, "WI"},
                             {"POINT(9 5)", square, "I"},
                             {"POINT(10 5)", square, "D"},
                             {"POINT(1 1)", " point ( 1.0  1 ) ", "WCI"},
                             {"POINT(4 4)", frame, "D"},
                             {square, square, "WCI"},
                             {frame, square, "WI"},
                             {square, bay, "CI"},
                             {"POLYGON((3 3,6 3,6 6,3 6,3 3))", frame, "I"},
                             {"POLYGON((2 2,7 2,7 7,2 7,2 2))", frame, "I"},
                             {"POLYGON((4 4,5 4,5 5,4 4))", frame, "D"},
                             {"POLYGON((1 8,8 8,8 1,1 8))", bay, "I"},
                             {"POLYGON((0 0,9 0,6 3,3 3,0 0))", bay, "WI"},
                             {"POLYGON((-1 4,10 4,10 5,-1 5,-1 4))", square, "I"}};
  for (const auto& [one, other, relations] : cases)
    CHECK_MESSAGE(RelationsOfShapes(one, other, ShapeSurface::kFlat) == relations,
                  std::string(one));
}

TEST_CASE("on the sphere edges are great circles, also over the date line and around a pole") {
  const char* wide = "POLYGON((-30 50,30 50,30 60,-30 60,-30 50))";
  const ShapeCase cases[] = {
      {"POINT(0 62)", wide, "WI"},
      {"POINT(0 52)", wide, "D"},
      {"POINT(30 55)", wide, "I"},
      {"POINT(180 -55)", wide, "D"},
      {wide, wide, "WCI"},
      {"POINT(-179 0)", "POLYGON((170 -5,-170 -5,-170 5,170 5,170 -5))", "WI"},
      {"POINT(77 89)", "POLYGON((0 70,120 70,-120 70,0 70))", "WI"}};
  for (const auto& [one, other, relations] : cases) {
    CHECK_MESSAGE(RelationsOfShapes(one, other, ShapeSurface::kSpherical) == relations,
                  std::string(one));
  }
}

TEST_CASE("a shape that is malformed or beyond a limit is refused") {
  for (const char* text :
       {"", "POINT()", "POINT(1)", "POINT(1 2 3)", "POINT(1 2)x", "POINT(181 0)", "POINT(nan 0)",
        "LINESTRING(0 0,1 1)", "POLYGON((0 0,1 0,1 1,0 1))", "POLYGON((0 0,1 1,0 0))",
        "POLYGON((0 0,1 0,1 1,0 0),)", "POLYGON((-44.1 0,44.1 0,0 1,-44.1 0))"})
    CHECK_MESSAGE(!ParseShape(text, ShapeSurface::kSpherical), std::string(text));
  CHECK(ParseShape("POLYGON((-43.9 0,43.9 0,0 1,-43.9 0))", ShapeSurface::kSpherical));
  std::string ring = "POLYGON((0 0";
  for (size_t i = 1; i < kShapeEdgesMax; ++i)
    ring += "," + std::to_string(i) + " " + std::to_string(i * i);
  CHECK(ParseShape(ring + ",0 0))", ShapeSurface::kFlat));
  CHECK(!ParseShape(ring + ",-1 5,0 0))", ShapeSurface::kFlat));
}

}  // namespace
}  // namespace torc

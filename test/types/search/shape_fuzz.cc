// Two shapes in well-known text, with a semicolon between them.

#include <cstdint>
#include <string_view>

#include "types/search/query/shape.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using torc::ShapeRelation;
  using torc::ShapeSurface;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  for (const ShapeSurface surface : {ShapeSurface::kFlat, ShapeSurface::kSpherical}) {
    const auto one = torc::ParseShape(text.substr(0, text.find(';')), surface);
    const auto other = torc::ParseShape(text.substr(text.find(';') + 1), surface);
    if (!one || !other) continue;
    for (const ShapeRelation relation :
         {ShapeRelation::kWithin, ShapeRelation::kContains, ShapeRelation::kIntersects})
      torc::AreShapesRelated(*one, relation, *other);
  }
  return 0;
}

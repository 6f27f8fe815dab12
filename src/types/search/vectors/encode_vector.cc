// EncodeVector: a JSON document's numbers as the bytes that a client would send.

#include <cmath>
#include <cstring>
#include <limits>

#include "base/half_float.h"
#include "types/search/vectors/vector_index.h"

namespace torc {
namespace {

template <class Element>
bool StoreElement(double value, char* to) {
  using Limits = std::numeric_limits<Element>;
  if (!(value >= Limits::lowest() && value <= Limits::max())) return false;
  if (Limits::is_integer && value != std::trunc(value)) return false;
  const auto element = static_cast<Element>(value);
  std::memcpy(to, &element, sizeof(element));
  return true;
}

bool StoreHalfElement(double value, uint16_t (*narrow)(float), float (*widen)(uint16_t), char* to) {
  if (!(std::abs(value) <= std::numeric_limits<float>::max())) return false;
  const uint16_t half = narrow(static_cast<float>(value));
  std::memcpy(to, &half, sizeof(half));
  return std::isfinite(widen(half));
}

bool StoreElementAs(VectorOptions::Element element, double value, char* to) {
  using enum VectorOptions::Element;
  if (element == kFloat32) return StoreElement<float>(value, to);
  if (element == kFloat64) return StoreElement<double>(value, to);
  if (element == kFloat16) return StoreHalfElement(value, FloatToFp16, Fp16ToFloat, to);
  if (element == kBfloat16) return StoreHalfElement(value, FloatToBf16, Bf16ToFloat, to);
  return element == kInt8 ? StoreElement<int8_t>(value, to) : StoreElement<uint8_t>(value, to);
}

}  // namespace

std::optional<std::string> EncodeVector(std::span<const double> elements,
                                        const VectorOptions& options) {
  if (elements.size() != options.dimensions) return std::nullopt;
  std::string bytes(options.vector_bytes(), '\0');
  for (size_t i = 0; i < elements.size(); ++i) {
    char* to = bytes.data() + i * options.element_bytes();
    if (!StoreElementAs(options.element, elements[i], to)) return std::nullopt;
  }
  return bytes;
}

}  // namespace torc

#pragma once

#include <string_view>

namespace torc {

// The order of texts in B-trees. Abseil's own would compare them by way of its own string_view.
struct TextLess {
  bool operator()(std::string_view a, std::string_view b) const { return a < b; }
};

}  // namespace torc

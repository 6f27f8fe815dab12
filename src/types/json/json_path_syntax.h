#pragma once

// The tree that a JsonPath is parsed into.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "types/json/json_value.h"

namespace re2 {
class RE2;
}  // namespace re2

namespace torc {

enum class JsonOp : uint8_t {
  // Values. These five follow RFC 9535 in comparisons; the others never match if they are Nothing.
  kRootQuery,
  kCurrentQuery,
  kLength,
  kCount,
  kValue,
  kLiteral,
  kAdd,
  kSubtract,
  kMultiply,
  kDivide,
  kModulo,
  kMinus,
  kPlus,
  kAbs,
  kCeiling,
  kFloor,
  kKeys,
  kConcat,
  kFirst,
  kLast,
  kIndex,
  kAppend,
  kMin,
  kMax,
  kSum,
  kAvg,
  kStddev,
  // Conditions
  kMiscalled,  // a function with the wrong number of arguments: Nothing, or false
  kOr,
  kAnd,
  kNot,
  kEqual,
  kNotEqual,
  kLess,
  kLessOrEqual,
  kGreater,
  kGreaterOrEqual,
  kSizeOf,
  kEmpty,
  kIn,
  kNotIn,
  kSubsetOf,
  kAnyOf,
  kNoneOf,
  kMatch,
  kSearch,
  kRegex,  // =~
};

struct JsonExpression;

struct JsonSelector {
  enum class Kind : uint8_t { kName, kIndex, kWildcard, kSlice, kFilter };
  Kind kind = Kind::kWildcard;
  std::string name = {};
  std::optional<int64_t> start = {};  // of kIndex: the index
  std::optional<int64_t> end = {};
  int64_t step = 1;
  std::shared_ptr<const JsonExpression> filter = {};
};

struct JsonSegment {
  bool descends = false;
  std::vector<JsonSelector> selectors = {};

  bool is_singular() const {
    return !descends && selectors.size() == 1 && selectors[0].kind <= JsonSelector::Kind::kIndex;
  }
};

struct JsonExpression {
  JsonOp op = JsonOp::kMiscalled;
  std::vector<JsonExpression> operands = {};
  std::vector<JsonSegment> segments = {};        // of a query
  JsonValue literal = {};                        // of kLiteral
  std::shared_ptr<const re2::RE2> pattern = {};  // of a regular expression that is a literal
  size_t height = 1;                             // of the tree, filters included
  // It yields a list of nodes, even if that has one node or none.
  bool is_list = false;

  bool is_query() const { return op <= JsonOp::kCurrentQuery; }
  bool is_condition() const { return op >= JsonOp::kMiscalled; }
};

// For kMatch, kSearch or kRegex. An invalid pattern compiles to one that matches nothing.
std::shared_ptr<const re2::RE2> CompileJsonPattern(JsonOp op, std::string_view pattern);

// Whether a byte may be part of a name after a dot.
constexpr bool IsJsonNameByte(char byte) {
  const auto code = static_cast<uint8_t>(byte);
  return code > ' ' && code != 0x7f &&
         std::string_view(R"(.[](){}*,'"?!=<>&|~\)").find(byte) == std::string_view::npos;
}

}  // namespace torc

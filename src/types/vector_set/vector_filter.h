#pragma once

// VectorFilter: the expression of VSIM's FILTER, over the JSON attributes of an element.
//
//     .year >= 1980 and (.genre in ["action", "crime"] or not .seen)
//
// It is compiled to postfix form by the shunting-yard algorithm, so nothing recurses. The rules are
// Redis's (conf/manual/VECTOR_SETS.md), and so is the place that a syntax error names.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/pace.h"
#include "torc/status.h"
#include "types/json/json.h"

namespace torc {

class VectorFilter {
 public:
  static constexpr size_t kBytesMax = 128 << 10;

  // The filter views `text`. A status's message is an error reply.
  static StatusOr<VectorFilter> Parse(std::string_view text);

  // False for an element without attributes, and for one that lacks a field which is named
  // anywhere in the expression, or has an object there.
  bool Passes(std::string_view attributes, Pace& pace);

 private:
  class Parser;
  enum class Operator : uint8_t {
    kOpen,
    kClose,
    kOr,
    kAnd,
    kLess,
    kLessOrEqual,
    kGreater,
    kGreaterOrEqual,
    kEqual,
    kUnequal,
    kIn,
    kAdd,
    kSubtract,
    kMultiply,
    kDivide,
    kModulo,
    kPower,
    kNot
  };
  struct Value {
    enum class Kind : uint8_t { kNumber, kString, kNull, kList, kArray };
    Kind kind = Kind::kNumber;
    double number = 0;           // what it counts as in arithmetic
    std::string_view text = {};  // kString
    uint32_t first = 0;          // kList: its part of list_items_
    uint32_t count = 0;
    JsonView array = {};  // kArray
  };
  struct Step {
    enum class Kind : uint8_t { kConstant, kField, kOperator };
    Kind kind;
    Operator operation = Operator::kOpen;
    Value value = {};  // of a field: its name
  };

  static Value StringValue(std::string_view text);
  static Value ValueOf(JsonView json);
  static bool AreEqual(const Value& a, const Value& b);
  bool Contains(const Value& whole, const Value& part, Pace& pace) const;
  double Apply(Operator operation, const Value& a, const Value& b, Pace& pace) const;
  static bool IsTrue(const Value& value);

  std::vector<Step> steps_;
  std::vector<Value> list_items_;
  std::vector<Value> stack_;
};

}  // namespace torc

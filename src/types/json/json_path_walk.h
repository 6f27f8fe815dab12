#pragma once

// JsonWalk: evaluates a path over one document, within a limit of work. Selection is in
// json_path_walk.cc; filters and projections are in json_path_expressions.cc.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/pace.h"
#include "types/json/json_path_syntax.h"

namespace torc {

struct JsonMatches {
  std::vector<JsonView> values;
  std::vector<JsonValue> computed;  // what a projection's values view
  // If asked for: all locations in a row, and where each one ends.
  bool wants_locations = false;
  std::vector<uint32_t> positions;
  std::vector<size_t> ends;

  JsonLocation location(size_t i) const {
    const size_t begin = i == 0 ? 0 : ends[i - 1];
    return JsonLocation(positions).subspan(begin, ends[i] - begin);
  }
};

// The steps that a path may take in a document; a step is about one value visited.
uint64_t JsonWorkLimit(JsonView root);

// The position that an index means, which counts from the end if it is negative. Nothing unless
// this is an array that has it.
inline std::optional<uint32_t> JsonPositionOf(JsonView array, int64_t index) {
  if (array.kind() != JsonKind::kArray) return std::nullopt;
  if (index < 0) index += array.size();
  if (index < 0 || index >= array.size()) return std::nullopt;
  return static_cast<uint32_t>(index);
}

// kAdd, kSubtract, kMultiply, kDivide or kModulo of two numbers. Integers give an integer, except
// by division. Holds nothing if the result is out of range.
JsonValue JsonArithmetic(JsonOp op, JsonView left, JsonView right);

class JsonWalk {
 public:
  // The pace must outlive it.
  JsonWalk(JsonView root, uint64_t steps_max, Pace* pace)
      : root_(root), steps_left_(steps_max), pace_(pace) {}

  // Call it once. Returns false if the limit was passed.
  bool Run(const JsonExpression& path, JsonMatches* matches);

 private:
  using Segments = std::span<const JsonSegment>;
  // A range of stack_.
  struct Nodes {
    size_t begin;
    size_t end;
    size_t size() const { return end - begin; }
  };

  // Returns false once the limit is passed.
  bool Charge(uint64_t steps);

  // `out` null: the matches go on the stack.
  void Select(Segments segments, JsonView value, JsonMatches* out);
  void SelectChild(Segments rest, JsonView child, uint32_t position, JsonMatches* out);
  void SelectBy(const JsonSelector& selector, Segments rest, JsonView value, JsonMatches* out);
  void SelectSlice(const JsonSelector& slice, Segments rest, JsonView array, JsonMatches* out);
  JsonView ElementAt(JsonView array, uint32_t position);

  // Leaves the stack as it was.
  bool Test(const JsonExpression& test, JsonView current);
  bool Holds(const JsonExpression& test, JsonView current);
  bool Compare(const JsonExpression& test, JsonView current);
  bool ComparePair(const JsonExpression& test, JsonView left, JsonView right);
  bool Equal(JsonView left, JsonView right);
  bool MatchesPattern(const JsonExpression& test, JsonView text, JsonView pattern);
  bool TestMembership(const JsonExpression& test, JsonView current);

  // These push their results, none for Nothing, and may leave others below them.
  Nodes Evaluate(const JsonExpression& expression, JsonView current);
  Nodes Keys(Nodes objects);
  Nodes Append(const JsonExpression& call, JsonView current);
  // The elements of one array, or else the nodes of a list.
  std::optional<Nodes> List(const JsonExpression& expression, JsonView current);
  // An array of the nodes.
  JsonValue Gathered(Nodes nodes);
  bool IsOneArray(Nodes nodes) const {
    return nodes.size() == 1 && stack_[nodes.begin].kind() == JsonKind::kArray;
  }

  std::optional<JsonView> One(const JsonExpression& expression, JsonView current);
  std::optional<JsonView> Compute(const JsonExpression& call, JsonView current);
  std::optional<JsonView> Calculate(const JsonExpression& call, JsonView current);
  std::optional<JsonView> Concat(const JsonExpression& call, JsonView current);
  std::optional<JsonView> Pick(const JsonExpression& call, JsonView current);
  std::optional<JsonView> Aggregate(const JsonExpression& call, JsonView current);
  std::optional<int64_t> LengthOf(JsonView value);
  // The view is valid until the enclosing test ends.
  std::optional<JsonView> Keep(JsonValue value);

  JsonView root_;
  uint64_t steps_left_;  // 0: the limit is passed
  Pace* pace_;
  std::vector<uint32_t> trail_;  // the location that Select has reached
  std::vector<JsonView> stack_;
  std::vector<JsonValue> computed_;
  // The last regular expression that came from the document.
  JsonOp pattern_op_ = JsonOp::kMiscalled;
  std::string pattern_text_;
  std::shared_ptr<const re2::RE2> pattern_;
};

}  // namespace torc

// Conditions, operators and functions of paths. What cannot be computed is Nothing, never an error.

#include <re2/re2.h>

#include <algorithm>
#include <cmath>

#include "types/json/json_builder.h"
#include "types/json/json_path_walk.h"

namespace torc {
namespace {

JsonValue FiniteNumber(double value) {
  return std::isfinite(value) ? JsonValue::Number(value) : JsonValue();
}

JsonValue IntegerArithmetic(JsonOp op, int64_t left, int64_t right) {
  int64_t result = 0;
  const bool fails = op == JsonOp::kAdd        ? __builtin_add_overflow(left, right, &result)
                     : op == JsonOp::kSubtract ? __builtin_sub_overflow(left, right, &result)
                     : op == JsonOp::kMultiply ? __builtin_mul_overflow(left, right, &result)
                                               : right == 0;
  if (fails) return {};
  if (op == JsonOp::kModulo && right != -1) result = left % right;
  return JsonValue::Integer(result);
}

JsonValue UnaryArithmetic(JsonOp op, JsonView value) {
  const double number = value.number();
  if (op == JsonOp::kMinus || (op == JsonOp::kAbs && std::signbit(number))) {
    if (value.kind() != JsonKind::kInteger) return JsonValue::Number(-number);
    return IntegerArithmetic(JsonOp::kSubtract, 0, value.integer());
  }
  if (op == JsonOp::kPlus || op == JsonOp::kAbs || value.kind() == JsonKind::kInteger)
    return JsonValue::CopyOf(value);
  return JsonValue::Number(op == JsonOp::kCeiling ? std::ceil(number) : std::floor(number));
}

// Toward zero. No size or index is beyond the bounds.
int64_t TruncatedNumber(JsonView value) {
  return static_cast<int64_t>(std::clamp(value.number(), -1e15, 1e15));
}

}  // namespace

JsonValue JsonArithmetic(JsonOp op, JsonView left, JsonView right) {
  if (left.kind() == JsonKind::kInteger && right.kind() == JsonKind::kInteger &&
      op != JsonOp::kDivide) {
    return IntegerArithmetic(op, left.integer(), right.integer());
  }
  const double a = left.number();
  const double b = right.number();
  if (op == JsonOp::kAdd) return FiniteNumber(a + b);
  if (op == JsonOp::kSubtract) return FiniteNumber(a - b);
  if (op == JsonOp::kMultiply) return FiniteNumber(a * b);
  if (b == 0) return {};
  return FiniteNumber(op == JsonOp::kDivide ? a / b : std::fmod(a, b));
}

std::shared_ptr<const RE2> CompileJsonPattern(JsonOp op, std::string_view pattern) {
  constexpr size_t kPatternBytesMax = 16 << 10;
  if (pattern.size() > kPatternBytesMax) pattern = "(";
  // In match() and search() a dot stands for neither line end (RFC 9485).
  std::string text;
  bool is_in_class = false;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const char byte = pattern[i];
    if (byte == '[' || byte == ']') is_in_class = byte == '[';
    if (byte == '.' && !is_in_class && op != JsonOp::kRegex) {
      text += "[^\\n\\r]";
    } else {
      text += byte == '\\' ? pattern.substr(i++, 2) : pattern.substr(i, 1);
    }
  }
  RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(1 << 20);
  return std::make_shared<const RE2>(text, options);
}

bool JsonWalk::Test(const JsonExpression& test, JsonView current) {
  const size_t stack_size = stack_.size();
  const size_t computed_count = computed_.size();
  const bool holds = Charge(1) && Holds(test, current);
  stack_.resize(stack_size);
  computed_.resize(computed_count);
  return holds;
}

bool JsonWalk::Holds(const JsonExpression& test, JsonView current) {
  const auto holds = [&](const JsonExpression& operand) { return Test(operand, current); };
  if (test.is_query()) return Evaluate(test, current).size() > 0;
  if (test.op == JsonOp::kMiscalled) return false;
  if (test.op == JsonOp::kOr) return std::ranges::any_of(test.operands, holds);
  if (test.op == JsonOp::kAnd) return std::ranges::all_of(test.operands, holds);
  if (test.op == JsonOp::kNot) return !holds(test.operands[0]);
  if (test.op >= JsonOp::kIn && test.op <= JsonOp::kNoneOf) return TestMembership(test, current);
  return Compare(test, current);
}

// Of several nodes, any may satisfy it.
bool JsonWalk::Compare(const JsonExpression& test, JsonView current) {
  using enum JsonOp;
  const Nodes left = Evaluate(test.operands[0], current);
  const Nodes right = Evaluate(test.operands[1], current);
  if (left.size() == 0 || right.size() == 0) {
    if (left.size() == 0 && test.operands[0].op > kValue) return false;
    if (right.size() == 0 && test.operands[1].op > kValue) return false;
    if (left.size() != right.size()) return test.op == kNotEqual;
    return test.op == kEqual || test.op == kLessOrEqual || test.op == kGreaterOrEqual;
  }
  for (size_t j = right.begin; j < right.end; ++j) {
    for (size_t i = left.begin; i < left.end; ++i) {
      if (!Charge(1)) return false;
      if (ComparePair(test, stack_[i], stack_[j])) return true;
    }
  }
  return false;
}

bool JsonWalk::ComparePair(const JsonExpression& test, JsonView left, JsonView right) {
  using enum JsonOp;
  if (test.op >= kMatch) return MatchesPattern(test, left, right);
  if (test.op == kEqual || test.op == kNotEqual) return Equal(left, right) == (test.op == kEqual);
  if (test.op == kSizeOf) return right.is_number() && LengthOf(left) == TruncatedNumber(right);
  if (test.op == kEmpty) {
    const std::optional<int64_t> length = LengthOf(left);
    return length && right.kind() == JsonKind::kBoolean && (*length == 0) == right.boolean();
  }
  const bool takes_equal = test.op == kLessOrEqual || test.op == kGreaterOrEqual;
  int order = 0;
  if (left.is_number() && right.is_number()) {
    order = CompareJsonNumbers(left, right);
  } else if (left.kind() == JsonKind::kString && right.kind() == JsonKind::kString) {
    Charge(std::min(left.packed_bytes(), right.packed_bytes()) / 64);
    order = left.string().compare(right.string());
  } else {
    return takes_equal && Equal(left, right);
  }
  return order == 0 ? takes_equal : (order < 0) == (test.op == kLess || test.op == kLessOrEqual);
}

bool JsonWalk::Equal(JsonView left, JsonView right) {
  const uint64_t bytes = std::min(left.packed_bytes(), right.packed_bytes());
  return Charge(bytes / (left.is_container() ? 4 : 64)) &&
         JsonEquals(left, right, JsonNumbers::kByValue);
}

bool JsonWalk::MatchesPattern(const JsonExpression& test, JsonView text, JsonView pattern) {
  if (text.kind() != JsonKind::kString || pattern.kind() != JsonKind::kString) return false;
  if (test.pattern == nullptr) {
    Charge(pattern.packed_bytes() / 64);
    if (pattern_op_ != test.op || pattern_text_ != pattern.string()) {
      pattern_op_ = test.op;
      pattern_text_ = pattern.string();
      pattern_ = CompileJsonPattern(test.op, pattern_text_);
      // One that failed may have done so only at the limit of its memory.
      Charge(pattern_->ok() ? 100 + 10 * static_cast<uint64_t>(pattern_->ProgramSize()) : 50'000);
    }
  }
  const RE2& regex = test.pattern != nullptr ? *test.pattern : *pattern_;
  if (!regex.ok()) return false;
  // At worst a match takes the product of the two sizes.
  const uint64_t factor = 8 + static_cast<uint64_t>(regex.ProgramSize());
  if (!Charge(4 + text.packed_bytes() * factor / 64)) return false;
  const re2::StringPiece piece(text.string().data(), text.string().size());
  return test.op == JsonOp::kMatch ? RE2::FullMatch(piece, regex) : RE2::PartialMatch(piece, regex);
}

bool JsonWalk::TestMembership(const JsonExpression& test, JsonView current) {
  using enum JsonOp;
  const bool is_of_values = test.op == kIn || test.op == kNotIn;
  const std::optional<Nodes> left =
      is_of_values ? Evaluate(test.operands[0], current) : List(test.operands[0], current);
  const std::optional<Nodes> right = List(test.operands[1], current);
  if (!left || !right) return test.op == kNotIn;
  const bool seeks_stranger = test.op == kSubsetOf;
  bool is_found = false;
  for (size_t i = left->begin; i < left->end && !is_found && Charge(1); ++i) {
    size_t j = right->begin;
    while (j < right->end && Charge(1) && !Equal(stack_[i], stack_[j])) ++j;
    is_found = (j == right->end) == seeks_stranger;
  }
  return is_found == (test.op == kIn || test.op == kAnyOf);
}

JsonWalk::Nodes JsonWalk::Evaluate(const JsonExpression& expression, JsonView current) {
  if (!Charge(1)) return {stack_.size(), stack_.size()};
  if (expression.op == JsonOp::kKeys) return Keys(Evaluate(expression.operands[0], current));
  if (expression.op == JsonOp::kAppend) return Append(expression, current);
  const std::optional<JsonView> value =
      expression.is_query() ? std::nullopt : Compute(expression, current);
  const size_t begin = stack_.size();
  if (value) stack_.push_back(*value);
  if (expression.is_query())
    Select(expression.segments, expression.op == JsonOp::kRootQuery ? root_ : current, nullptr);
  return {begin, stack_.size()};
}

JsonWalk::Nodes JsonWalk::Keys(Nodes objects) {
  const size_t begin = stack_.size();
  for (size_t i = objects.begin; i < objects.end; ++i) {
    for (JsonCursor at(stack_[i]); at.is_object() && !at.done() && Charge(1); at.Next())
      stack_.push_back(at.name_value());
  }
  return {begin, stack_.size()};
}

JsonWalk::Nodes JsonWalk::Append(const JsonExpression& call, JsonView current) {
  std::vector<JsonView> added;
  for (const JsonExpression& operand : std::span(call.operands).subspan(1)) {
    const Nodes nodes = Evaluate(operand, current);
    std::optional<JsonView> value;
    if (nodes.size() == 1) value = stack_[nodes.begin];
    if (nodes.size() > 1) value = Keep(Gathered(nodes));
    if (!value) return {stack_.size(), stack_.size()};
    added.push_back(*value);
  }
  const std::optional<Nodes> list = List(call.operands[0], current);
  if (!list) return {stack_.size(), stack_.size()};
  stack_.insert(stack_.end(), added.begin(), added.end());
  return {list->begin, stack_.size()};
}

JsonValue JsonWalk::Gathered(Nodes nodes) {
  JsonBuilder builder;
  const JsonBuilder::Mark mark = builder.Begin();
  for (size_t i = nodes.begin; i < nodes.end; ++i) {
    if (!Charge(1 + stack_[i].item().size() / 8)) return {};
    builder.Value(stack_[i]);
  }
  builder.End(mark, JsonKind::kArray, static_cast<uint32_t>(nodes.size()), *pace_);
  return builder.Finish();
}

std::optional<JsonWalk::Nodes> JsonWalk::List(const JsonExpression& expression, JsonView current) {
  const Nodes nodes = Evaluate(expression, current);
  if (!IsOneArray(nodes)) return expression.is_list ? std::optional(nodes) : std::nullopt;
  for (JsonCursor at(stack_[nodes.begin]); !at.done() && Charge(1); at.Next())
    stack_.push_back(at.value());
  return Nodes{nodes.end, stack_.size()};
}

std::optional<JsonView> JsonWalk::One(const JsonExpression& expression, JsonView current) {
  const Nodes nodes = Evaluate(expression, current);
  return nodes.size() == 1 ? std::optional(stack_[nodes.begin]) : std::nullopt;
}

std::optional<JsonView> JsonWalk::Compute(const JsonExpression& call, JsonView current) {
  using enum JsonOp;
  if (call.op == kLiteral) return call.literal.view();
  if (call.op == kMiscalled) return std::nullopt;
  if (call.is_condition()) return Keep(JsonValue::Boolean(Test(call, current)));
  if (call.op >= kAdd && call.op <= kFloor) return Calculate(call, current);
  if (call.op == kConcat) return Concat(call, current);
  if (call.op >= kFirst && call.op <= kIndex) return Pick(call, current);
  if (call.op >= kMin) return Aggregate(call, current);
  if (call.op == kValue) return One(call.operands[0], current);
  const Nodes nodes = Evaluate(call.operands[0], current);
  std::optional<int64_t> count;
  if (call.op == kCount || call.operands[0].op == kKeys || call.operands[0].op == kAppend) {
    count = nodes.size();
  } else if (nodes.size() == 1) {
    count = LengthOf(stack_[nodes.begin]);
  }
  return count ? Keep(JsonValue::Integer(*count)) : std::nullopt;
}

std::optional<JsonView> JsonWalk::Calculate(const JsonExpression& call, JsonView current) {
  const std::optional<JsonView> left = One(call.operands[0], current);
  if (!left || !left->is_number()) return std::nullopt;
  if (call.operands.size() == 1) return Keep(UnaryArithmetic(call.op, *left));
  const std::optional<JsonView> right = One(call.operands[1], current);
  if (!right || !right->is_number()) return std::nullopt;
  return Keep(JsonArithmetic(call.op, *left, *right));
}

std::optional<JsonView> JsonWalk::Concat(const JsonExpression& call, JsonView current) {
  std::string text;
  for (const JsonExpression& operand : call.operands) {
    const std::optional<JsonView> part = One(operand, current);
    if (!part || part->kind() != JsonKind::kString) return std::nullopt;
    if (text.size() + part->string().size() > kJsonBytesMax) return std::nullopt;
    if (!Charge(part->packed_bytes() / 8)) return std::nullopt;
    text += part->string();
  }
  return Keep(JsonValue::String(text));
}

std::optional<JsonView> JsonWalk::Pick(const JsonExpression& call, JsonView current) {
  int64_t index = call.op == JsonOp::kLast ? -1 : 0;
  if (call.op == JsonOp::kIndex) {
    const std::optional<JsonView> given = One(call.operands[1], current);
    if (!given || !given->is_number()) return std::nullopt;
    index = TruncatedNumber(*given);
  }
  const Nodes nodes = Evaluate(call.operands[0], current);
  if (IsOneArray(nodes)) {
    const std::optional<uint32_t> position = JsonPositionOf(stack_[nodes.begin], index);
    return position ? std::optional(ElementAt(stack_[nodes.begin], *position)) : std::nullopt;
  }
  const size_t position = static_cast<size_t>(index) + (index < 0 ? nodes.size() : 0);
  if (!call.operands[0].is_list || position >= nodes.size()) return std::nullopt;
  return stack_[nodes.begin + position];
}

std::optional<JsonView> JsonWalk::Aggregate(const JsonExpression& call, JsonView current) {
  const std::optional<Nodes> list = List(call.operands[0], current);
  if (!list || list->size() == 0 || !Charge(list->size())) return std::nullopt;
  const auto numbers = std::span(stack_).subspan(list->begin, list->size());
  if (!std::ranges::all_of(numbers, &JsonView::is_number)) return std::nullopt;
  const auto is_less = [](JsonView a, JsonView b) { return CompareJsonNumbers(a, b) < 0; };
  if (call.op == JsonOp::kMin) return *std::ranges::min_element(numbers, is_less);
  if (call.op == JsonOp::kMax) return *std::ranges::max_element(numbers, is_less);
  double sum = 0;
  int64_t exact_sum = 0;
  bool is_exact = true;
  for (const JsonView number : numbers) {
    sum += number.number();
    is_exact = is_exact && number.kind() == JsonKind::kInteger &&
               !__builtin_add_overflow(exact_sum, number.integer(), &exact_sum);
  }
  if (call.op == JsonOp::kSum)
    return Keep(is_exact ? JsonValue::Integer(exact_sum) : FiniteNumber(sum));
  const auto count = static_cast<double>(numbers.size());
  const double mean = sum / count;
  if (call.op == JsonOp::kAvg) return Keep(FiniteNumber(mean));
  double squares = 0;
  for (const JsonView number : numbers)
    squares += (number.number() - mean) * (number.number() - mean);
  return Keep(FiniteNumber(std::sqrt(squares / count)));
}

// A string's length is in code points.
std::optional<int64_t> JsonWalk::LengthOf(JsonView value) {
  if (value.is_container()) return value.size();
  if (value.kind() != JsonKind::kString || !Charge(value.packed_bytes() / 32)) return std::nullopt;
  return std::ranges::count_if(value.string(), [](char byte) { return (byte & 0xc0) != 0x80; });
}

std::optional<JsonView> JsonWalk::Keep(JsonValue value) {
  if (!value) return std::nullopt;
  Charge(3);
  return computed_.emplace_back(std::move(value)).view();
}

}  // namespace torc

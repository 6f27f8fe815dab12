#include "types/vector_set/vector_filter.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <utility>

namespace torc {
namespace {

constexpr std::string_view kFilterSpaces = " \t\n\v\f\r";

bool IsFilterDigit(char c) {
  return c >= '0' && c <= '9';
}

bool IsFilterLetter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

bool IsAmong(char c, std::string_view characters) {
  return characters.find(c) != std::string_view::npos;
}

// Longer texts are no numbers.
constexpr size_t kFilterNumberBytesMax = 255;

// Unlike ParseDouble, this takes leading spaces and numbers that overflow.
std::optional<double> ParseFilterNumber(std::string_view text) {
  if (text.empty() || text.size() > kFilterNumberBytesMax) return std::nullopt;
  char terminated[kFilterNumberBytesMax + 1];
  terminated[text.copy(terminated, text.size())] = '\0';
  char* end = nullptr;
  const double number = std::strtod(terminated, &end);
  return end == terminated + text.size() ? std::optional(number) : std::nullopt;
}

bool HoldsJsonObject(JsonView value, Pace& pace) {
  pace.Step(1);
  if (value.kind() == JsonKind::kObject) return true;
  for (JsonCursor at(value); !at.done(); at.Next()) {
    if (HoldsJsonObject(at.value(), pace)) return true;
  }
  return false;
}

}  // namespace

class VectorFilter::Parser {
 public:
  Parser(std::string_view text, VectorFilter* filter) : rest_(text), filter_(filter) {}

  // Nothing if all is well, else the text from where a token is wrong; an empty one if the tokens
  // make no expression.
  std::optional<std::string_view> Run() {
    while (SkipSpaces()) {
      if (!ReadToken()) return rest_;
    }
    while (!pending_.empty() && pending_.back() != Operator::kOpen) EmitPending();
    if (is_malformed_ || !pending_.empty() || depth_ != 1) return "";
    return std::nullopt;
  }

 private:
  struct Spelling {
    std::string_view text;
    Operator operation;
  };
  // A spelling comes before those that it begins with.
  static constexpr Spelling kSpellings[] = {
      {"(", Operator::kOpen},         {")", Operator::kClose},    {"or", Operator::kOr},
      {"||", Operator::kOr},          {"and", Operator::kAnd},    {"&&", Operator::kAnd},
      {"<=", Operator::kLessOrEqual}, {"<", Operator::kLess},     {">=", Operator::kGreaterOrEqual},
      {">", Operator::kGreater},      {"==", Operator::kEqual},   {"!=", Operator::kUnequal},
      {"in", Operator::kIn},          {"+", Operator::kAdd},      {"-", Operator::kSubtract},
      {"**", Operator::kPower},       {"*", Operator::kMultiply}, {"/", Operator::kDivide},
      {"%", Operator::kModulo},       {"not", Operator::kNot},    {"!", Operator::kNot}};

  static int PrecedenceOf(Operator operation) {
    if (operation <= Operator::kAnd || operation >= Operator::kPower) {
      return static_cast<int>(operation);
    }
    if (operation <= Operator::kIn) return static_cast<int>(Operator::kIn);
    return static_cast<int>(operation <= Operator::kSubtract ? Operator::kAdd : Operator::kModulo);
  }

  // False at the end.
  bool SkipSpaces() {
    TakeWhile([](char c) { return IsAmong(c, kFilterSpaces); });
    return !rest_.empty();
  }
  bool Take(std::string_view word) {
    if (!rest_.starts_with(word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }
  template <class Predicate>
  std::string_view TakeWhile(Predicate is_taken) {
    const auto count =
        static_cast<size_t>(std::ranges::find_if_not(rest_, is_taken) - rest_.begin());
    return std::exchange(rest_, rest_.substr(count)).substr(0, count);
  }

  bool ReadToken() {
    const bool is_negative =
        !follows_operand_ && rest_.size() > 1 && rest_[0] == '-' && IsFilterDigit(rest_[1]);
    if (is_negative || IsFilterDigit(rest_[0]) || IsAmong(rest_[0], "\"'[")) {
      const std::optional<Value> value = Take("[") ? ReadList() : ReadScalar();
      if (value) EmitOperand(Step::Kind::kConstant, *value);
      return value.has_value();
    }
    if (Take(".")) {
      const std::string_view name = TakeWhile(
          [](char c) { return IsFilterLetter(c) || IsFilterDigit(c) || IsAmong(c, "_-"); });
      EmitOperand(Step::Kind::kField, {.text = name});
      return true;
    }
    if (Take("null")) {
      EmitOperand(Step::Kind::kConstant, {.kind = Value::Kind::kNull});
      return true;
    }
    for (const Spelling& spelling : kSpellings) {
      if (!Take(spelling.text)) continue;
      PushOperator(spelling.operation);
      return true;
    }
    TakeWhile([](char c) { return IsFilterLetter(c) || IsAmong(c, "+-*%/!()<>=|&"); });
    return false;
  }

  std::optional<Value> ReadScalar() {
    const std::string_view from = rest_;
    if (IsAmong(from[0], "\"'")) {
      // A backslash keeps the next character from ending the string, and stays in it.
      size_t end = 1;
      while (end < from.size() && from[end] != from[0]) end += from[end] == '\\' ? 2U : 1U;
      rest_.remove_prefix(std::min(end + 1, from.size()));
      if (end >= from.size()) return std::nullopt;
      return StringValue(from.substr(1, end - 1));
    }
    if (!Take("-") && !IsFilterDigit(from[0])) return std::nullopt;
    TakeWhile([](char c) { return IsFilterDigit(c) || IsAmong(c, ".eE"); });
    const auto number = ParseFilterNumber(from.substr(0, from.size() - rest_.size()));
    return number ? std::optional(Value{.number = *number}) : std::nullopt;
  }

  std::optional<Value> ReadList() {
    std::vector<Value>& items = filter_->list_items_;
    Value list{.kind = Value::Kind::kList, .first = static_cast<uint32_t>(items.size())};
    while (SkipSpaces()) {
      if (Take("]")) return list;
      const std::optional<Value> item = ReadScalar();
      if (!item) break;
      items.push_back(*item);
      ++list.count;
      if (!SkipSpaces() || (rest_[0] != ']' && !Take(","))) break;
    }
    return std::nullopt;
  }

  void EmitOperand(Step::Kind kind, const Value& value) {
    filter_->steps_.push_back({.kind = kind, .value = value});
    ++depth_;
    follows_operand_ = true;
  }

  void EmitPending() {
    const Operator operation = pending_.back();
    pending_.pop_back();
    if (operation != Operator::kNot) --depth_;
    if (depth_ < 1) is_malformed_ = true;
    filter_->steps_.push_back({.kind = Step::Kind::kOperator, .operation = operation});
  }

  // Only ** groups to the right.
  void PushOperator(Operator operation) {
    follows_operand_ = operation == Operator::kClose;
    const int lowest = PrecedenceOf(operation) + (operation == Operator::kPower ? 1 : 0);
    while (operation != Operator::kOpen && !pending_.empty() &&
           PrecedenceOf(pending_.back()) >= lowest) {
      EmitPending();
    }
    if (operation != Operator::kClose) return pending_.push_back(operation);
    if (pending_.empty()) {
      is_malformed_ = true;
    } else {
      pending_.pop_back();
    }
  }

  std::string_view rest_;
  VectorFilter* filter_;
  std::vector<Operator> pending_;
  int64_t depth_ = 0;  // of the stack, after the steps so far
  bool follows_operand_ = false;
  bool is_malformed_ = false;
};

StatusOr<VectorFilter> VectorFilter::Parse(std::string_view text) {
  if (text.size() > kBytesMax) {
    return Status::InvalidArgument("ERR a FILTER expression may have 128 KB at most");
  }
  VectorFilter filter;
  const std::optional<std::string_view> wrong = Parser(text, &filter).Run();
  if (!wrong) return filter;
  return Status::InvalidArgument(std::string("ERR syntax error in FILTER expression near: ")
                                     .append(wrong->empty() ? text : *wrong));
}

VectorFilter::Value VectorFilter::StringValue(std::string_view text) {
  return {
      .kind = Value::Kind::kString, .number = ParseFilterNumber(text).value_or(0), .text = text};
}

VectorFilter::Value VectorFilter::ValueOf(JsonView json) {
  if (json.is_number()) return {.number = json.number()};
  if (json.kind() == JsonKind::kBoolean) return {.number = json.boolean() ? 1. : 0.};
  if (json.kind() == JsonKind::kString) return StringValue(json.string());
  if (json.kind() == JsonKind::kNull) return {.kind = Value::Kind::kNull};
  return {.kind = Value::Kind::kArray, .array = json};
}

bool VectorFilter::IsTrue(const Value& value) {
  if (value.kind == Value::Kind::kNumber) return value.number != 0;
  return value.kind == Value::Kind::kString ? !value.text.empty()
                                            : value.kind != Value::Kind::kNull;
}

bool VectorFilter::AreEqual(const Value& a, const Value& b) {
  if (a.kind == Value::Kind::kNull || b.kind == Value::Kind::kNull) return a.kind == b.kind;
  if (a.kind == Value::Kind::kString && b.kind == Value::Kind::kString) return a.text == b.text;
  return a.number == b.number;
}

bool VectorFilter::Contains(const Value& whole, const Value& part, Pace& pace) const {
  if (whole.kind == Value::Kind::kString && part.kind == Value::Kind::kString) {
    pace.Step(whole.text.size() / 16);
    return part.text.empty() || memmem(whole.text.data(), whole.text.size(), part.text.data(),
                                       part.text.size()) != nullptr;
  }
  pace.Step(whole.count);
  for (uint32_t i = 0; i < whole.count; ++i) {
    if (AreEqual(list_items_[whole.first + i], part)) return true;
  }
  for (JsonCursor at(whole.array); !at.done(); at.Next()) {
    pace.Step(4);
    if (AreEqual(ValueOf(at.value()), part)) return true;
  }
  return false;
}

double VectorFilter::Apply(Operator operation, const Value& a, const Value& b, Pace& pace) const {
  switch (operation) {
    case Operator::kOr:
      return IsTrue(a) || IsTrue(b);
    case Operator::kAnd:
      return IsTrue(a) && IsTrue(b);
    case Operator::kLess:
      return a.number < b.number;
    case Operator::kLessOrEqual:
      return a.number <= b.number;
    case Operator::kGreater:
      return a.number > b.number;
    case Operator::kGreaterOrEqual:
      return a.number >= b.number;
    case Operator::kEqual:
      return AreEqual(a, b);
    case Operator::kUnequal:
      return !AreEqual(a, b);
    case Operator::kIn:
      return Contains(b, a, pace);
    case Operator::kAdd:
      return a.number + b.number;
    case Operator::kSubtract:
      return a.number - b.number;
    case Operator::kMultiply:
      return a.number * b.number;
    case Operator::kDivide:
      return a.number / b.number;
    case Operator::kModulo:
      return std::fmod(a.number, b.number);
    case Operator::kPower:
      return std::pow(a.number, b.number);
    default:
      return !IsTrue(b);
  }
}

bool VectorFilter::Passes(std::string_view attributes, Pace& pace) {
  if (attributes.empty()) return false;
  std::optional<ParsedJson> parsed;
  stack_.clear();
  for (const Step& step : steps_) {
    pace.Step(2);
    if (step.kind == Step::Kind::kConstant) {
      stack_.push_back(step.value);
    } else if (step.kind == Step::Kind::kField) {
      if (!parsed) parsed = ParseJson(attributes, pace);
      if (!parsed->value) return false;
      const std::optional<JsonMember> member = parsed->value.view().Find(step.value.text);
      if (!member || HoldsJsonObject(member->value, pace)) return false;
      stack_.push_back(ValueOf(member->value));
    } else {
      const Value right = stack_.back();
      if (step.operation != Operator::kNot) stack_.pop_back();
      stack_.back() = {.number = Apply(step.operation, stack_.back(), right, pace)};
    }
  }
  return IsTrue(stack_.back());
}

}  // namespace torc

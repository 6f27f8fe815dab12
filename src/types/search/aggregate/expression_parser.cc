// Expression::Parse, by precedence climbing. Each method fills the node that it is given, which
// keeps the frames of the recursion small.

#include <algorithm>
#include <charconv>
#include <limits>
#include <utility>

#include "base/text.h"
#include "types/search/aggregate/expression.h"
#include "types/search/quoted.h"

namespace torc {
namespace {

class ExpressionParser {
 public:
  ExpressionParser(std::string_view text, const Expression::Resolver& resolve)
      : text_(text), resolve_(resolve) {}

  Status Parse(ExpressionNode* root) {
    ParseChain(0, root);
    if (Peek() != '\0' || at_ != text_.size()) FailSyntax();
    return error_;
  }

 private:
  using Kind = ExpressionNode::Kind;
  using Operator = ExpressionNode::Operator;
  struct Infix {
    std::string_view symbol;
    Operator joint;
    int precedence;
  };
  static constexpr int kPowerPrecedence = 6;
  // A symbol precedes those that it begins with.
  static constexpr Infix kInfixes[] = {
      {"||", Operator::kOr, 0},          {"&&", Operator::kAnd, 1},
      {"==", Operator::kEqual, 2},       {"!=", Operator::kUnequal, 2},
      {"<=", Operator::kLessOrEqual, 3}, {">=", Operator::kGreaterOrEqual, 3},
      {"<", Operator::kLess, 3},         {">", Operator::kGreater, 3},
      {"+", Operator::kAdd, 4},          {"-", Operator::kSubtract, 4},
      {"*", Operator::kMultiply, 5},     {"/", Operator::kDivide, 5},
      {"%", Operator::kModulo, 5},       {"^", Operator::kPower, kPowerPrecedence}};

  static bool IsDigit(char c) { return c >= '0' && c <= '9'; }
  static bool IsNameByte(char c) {
    return IsDigit(c) || (ToLower(c) >= 'a' && ToLower(c) <= 'z') || c == '_' || (c & 0x80) != 0;
  }

  void Fail(std::string message) {
    if (error_.ok()) error_ = Status::InvalidArgument(std::move(message));
  }
  void FailSyntax() {
    Fail(Format("Syntax error at offset %zu near ", at_) + QuotedWord(text_.substr(at_)));
  }

  char ByteAt(size_t at) const { return at < text_.size() ? text_[at] : '\0'; }
  // Skips white space.
  char Peek() {
    while (ByteAt(at_) == ' ' || (ByteAt(at_) >= '\t' && ByteAt(at_) <= '\r')) ++at_;
    return ByteAt(at_);
  }
  bool Take(char c) {
    if (Peek() != c) return false;
    ++at_;
    return true;
  }
  const Infix* TakeInfix(int precedence_min) {
    Peek();
    for (const Infix& infix : kInfixes) {
      if (!text_.substr(at_).starts_with(infix.symbol)) continue;
      if (infix.precedence < precedence_min) return nullptr;
      at_ += infix.symbol.size();
      return &infix;
    }
    return nullptr;
  }
  // A backslash makes any byte part of a name.
  std::string TakeName() {
    std::string name;
    for (; at_ < text_.size(); name += text_[at_++]) {
      if (text_[at_] == '\\' && at_ + 1 < text_.size()) {
        ++at_;
      } else if (!IsNameByte(text_[at_]) && (text_[at_] != '.' || name.empty())) {
        break;
      }
    }
    if (name.empty()) FailSyntax();
    return name;
  }

  void ParseChain(int precedence_min, ExpressionNode* node) {
    if (depth_ > Expression::kDepthMax) {
      return Fail(
          Format("Syntax error: the expression is nested deeper than %zu", Expression::kDepthMax));
    }
    ++depth_;
    std::vector<ExpressionNode> operands(1);
    ParseOperand(&operands.back());
    for (const Infix* infix; error_.ok() && (infix = TakeInfix(precedence_min)) != nullptr;) {
      ParseChain(std::min(infix->precedence + 1, kPowerPrecedence), &operands.emplace_back());
      operands.back().joint = infix->joint;
    }
    --depth_;
    if (operands.size() == 1) {
      *node = std::move(operands[0]);
    } else {
      node->kind = Kind::kChain;
      node->children = std::move(operands);
    }
  }

  void ParseOperand(ExpressionNode* node) {
    const char first = Peek();
    if (TakeNumber(node)) return;
    if (Take('(')) {
      ParseChain(0, node);
      if (!Take(')')) FailSyntax();
    } else if (Take('!')) {
      node->kind = Kind::kNot;
      ParseChain(kPowerPrecedence, &node->children.emplace_back());
    } else if (Take('-') || Take('+')) {
      node->kind = Kind::kChain;
      node->children.resize(2);
      node->children[0].value = RowValue::Number(0);
      ParseChain(kPowerPrecedence, &node->children[1]);
      node->children[1].joint = first == '-' ? Operator::kSubtract : Operator::kAdd;
    } else if (Take('"') || Take('\'')) {
      ParseString(first, node);
    } else if (Take('@')) {
      ParseProperty(node);
    } else if (Take('$')) {
      node->kind = Kind::kParameter;
      node->value = RowValue::String(TakeName());
    } else {
      ParseCall(node);
    }
  }

  // A sign is part of the number, so -2^2 is 4, as in Redis.
  bool TakeNumber(ExpressionNode* node) {
    const bool negative = ByteAt(at_) == '-';
    const size_t begin = at_ + (negative || ByteAt(at_) == '+' ? 1 : 0);
    const std::string_view rest = text_.substr(begin);
    const bool infinite =
        EqualsIgnoreCase(rest.substr(0, 3), "inf") && !IsNameByte(ByteAt(begin + 3));
    if (!infinite && !IsDigit(ByteAt(begin + (ByteAt(begin) == '.' ? 1 : 0)))) return false;
    double number = 0;
    const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), number);
    if (error != std::errc()) FailSyntax();
    at_ = static_cast<size_t>(end - text_.data());
    node->value = RowValue::Number(negative ? -number : number);
    return true;
  }

  // A backslash escapes punctuation and spaces; before anything else it stands for itself.
  void ParseString(char quote, ExpressionNode* node) {
    std::string text;
    for (; at_ < text_.size() && text_[at_] != quote; text += text_[at_++]) {
      const char next = ByteAt(at_ + 1);
      if (text_[at_] == '\\' && next != '\0' && (next == '_' || !IsNameByte(next))) ++at_;
    }
    if (!Take(quote)) FailSyntax();
    node->value = RowValue::String(std::move(text));
  }

  void ParseProperty(ExpressionNode* node) {
    const std::string name = TakeName();
    if (!error_.ok()) return;
    const StatusOr<size_t> column = resolve_(name);
    if (!column.ok()) return Fail(column.status().message());
    node->kind = Kind::kProperty;
    node->column = *column;
  }

  void ParseCall(ExpressionNode* node) {
    const std::string name = Lowercase(TakeName());
    if (name == "null") {
      node->value = RowValue::Null();
      return;
    }
    if (!Take('(')) return Fail("Unknown symbol " + QuotedWord(name));
    if (!Take(')')) {
      do {
        ParseChain(0, &node->children.emplace_back());
      } while (error_.ok() && Take(','));
      if (!Take(')')) FailSyntax();
    }
    ResolveCall(name, node);
  }

  void ResolveCall(const std::string& name, ExpressionNode* node) {
    const size_t count = node->children.size();
    bool fits = false;
    if (name == "exists" || name == "case") {
      node->kind = name == "case" ? Kind::kCase : Kind::kExists;
      fits = count == (name == "case" ? 3 : 1);
    } else if (node->function = FindExpressionFunction(name); node->function != nullptr) {
      node->kind = Kind::kCall;
      fits = count >= node->function->arguments_min && count <= node->function->arguments_max;
    } else if (name == "matched_terms") {
      Fail("The function matched_terms is not supported");
    } else {
      Fail("Unknown function name " + QuotedWord(name));
    }
    if (!fits) Fail("Wrong number of arguments for function " + QuotedWord(name));
  }

  std::string_view text_;
  const Expression::Resolver& resolve_;
  size_t at_ = 0;
  size_t depth_ = 0;
  Status error_;
};

}  // namespace

StatusOr<Expression> Expression::Parse(std::string_view text, const Resolver& resolve) {
  if (text.size() > kTextBytesMax) {
    return Status::InvalidArgument(
        Format("Syntax error: the expression has more than %zu bytes", kTextBytesMax));
  }
  ExpressionNode root;
  TORC_RETURN_IF_ERROR(ExpressionParser(text, resolve).Parse(&root));
  return Expression(std::move(root));
}

}  // namespace torc

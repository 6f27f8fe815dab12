// The grammar of paths, from the loosest binding to the tightest:
//
//   ||   &&   !   == != < <= > >= =~ in nin subsetof anyof noneof size sizeof empty
//   + -   * / %   unary + -   .method(...) ~   query, literal, function(...), (...)
//
// A whole path is an expression of the level of + and -.

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "base/text.h"
#include "types/json/json_parser.h"
#include "types/json/json_path.h"
#include "types/json/json_path_syntax.h"

namespace torc {
namespace {

struct OperatorName {
  std::string_view text;
  JsonOp op;
};
constexpr OperatorName kComparisonSigns[] = {
    {"==", JsonOp::kEqual},          {"!=", JsonOp::kNotEqual}, {"<=", JsonOp::kLessOrEqual},
    {">=", JsonOp::kGreaterOrEqual}, {"<", JsonOp::kLess},      {">", JsonOp::kGreater},
    {"=~", JsonOp::kRegex}};
constexpr OperatorName kComparisonWords[] = {
    {"in", JsonOp::kIn},         {"nin", JsonOp::kNotIn},     {"subsetof", JsonOp::kSubsetOf},
    {"anyof", JsonOp::kAnyOf},   {"noneof", JsonOp::kNoneOf}, {"size", JsonOp::kSizeOf},
    {"sizeof", JsonOp::kSizeOf}, {"empty", JsonOp::kEmpty}};
constexpr OperatorName kSumSigns[] = {{"+", JsonOp::kAdd}, {"-", JsonOp::kSubtract}};
constexpr OperatorName kProductSigns[] = {
    {"*", JsonOp::kMultiply}, {"/", JsonOp::kDivide}, {"%", JsonOp::kModulo}};

struct PathFunction {
  std::string_view name;
  JsonOp op;
  size_t arguments_min = 1;
  size_t arguments_max = arguments_min;
};
constexpr PathFunction kPathFunctions[] = {{"length", JsonOp::kLength},
                                           {"count", JsonOp::kCount},
                                           {"value", JsonOp::kValue},
                                           {"keys", JsonOp::kKeys},
                                           {"match", JsonOp::kMatch, 2},
                                           {"search", JsonOp::kSearch, 2},
                                           {"abs", JsonOp::kAbs},
                                           {"ceiling", JsonOp::kCeiling},
                                           {"floor", JsonOp::kFloor},
                                           {"first", JsonOp::kFirst},
                                           {"last", JsonOp::kLast},
                                           {"index", JsonOp::kIndex, 2},
                                           {"min", JsonOp::kMin},
                                           {"max", JsonOp::kMax},
                                           {"sum", JsonOp::kSum},
                                           {"avg", JsonOp::kAvg},
                                           {"stddev", JsonOp::kStddev},
                                           {"subsetof", JsonOp::kSubsetOf, 2},
                                           {"anyof", JsonOp::kAnyOf, 2},
                                           {"noneof", JsonOp::kNoneOf, 2},
                                           {"concat", JsonOp::kConcat, 1, SIZE_MAX},
                                           {"append", JsonOp::kAppend, 2, SIZE_MAX}};

constexpr std::string_view kFewerLevels = "at most 32 levels of expressions";

bool IsPathDigit(char byte) {
  return byte >= '0' && byte <= '9';
}

// After a failure it is at the end of the text, so every loop ends.
class PathParser {
 public:
  explicit PathParser(std::string_view text) : text_(text) {}

  StatusOr<JsonExpression> Modern() { return Finished(Sum()); }
  StatusOr<JsonExpression> Legacy() {
    JsonExpression query = {.op = JsonOp::kRootQuery};
    if (text_ == ".") return query;
    if (Peek() != '.' && Peek() != '[') query.segments.push_back({.selectors = {DotSelector()}});
    Segments(&query);
    return Finished(std::move(query));
  }

 private:
  StatusOr<JsonExpression> Finished(JsonExpression expression) {
    if (at_ < text_.size()) Fail("the end of the path");
    if (error_.empty()) return expression;
    return Status::InvalidArgument(error_);
  }
  void Fail(std::string_view expected) {
    if (error_.empty())
      error_ = Format("Error occurred on position %zu, expected ", at_ + 1).append(expected);
    at_ = text_.size();
  }
  char Peek(size_t ahead = 0) const {
    return at_ + ahead < text_.size() ? text_[at_ + ahead] : '\0';
  }
  void SkipBlanks() { at_ = std::min(text_.find_first_not_of(" \t\n\r", at_), text_.size()); }
  // Skips blanks only if the sign follows them.
  bool Take(std::string_view sign) {
    const size_t before = at_;
    SkipBlanks();
    const bool is_there = text_.substr(at_).starts_with(sign);
    at_ = is_there ? at_ + sign.size() : before;
    return is_there;
  }
  void Expect(std::string_view sign) {
    if (!Take(sign)) Fail(Format("'%c'", sign[0]));
  }
  std::optional<JsonOp> TakeOneOf(std::span<const OperatorName> signs) {
    for (const auto& [text, op] : signs) {
      if (Take(text)) return op;
    }
    return std::nullopt;
  }
  template <class Belongs>
  std::string_view TakeWhile(Belongs&& belongs) {
    const size_t begin = at_;
    while (belongs(Peek())) ++at_;
    return text_.substr(begin, at_ - begin);
  }
  std::string_view Word() {
    return TakeWhile([](char byte) { return byte >= 'a' && byte <= 'z'; });
  }

  void NoteChild(JsonExpression* parent, const JsonExpression& child) {
    parent->height = std::max(parent->height, child.height + 1);
    if (parent->height > kJsonPathDepthMax) Fail(kFewerLevels);
  }
  void AddOperand(JsonExpression* parent, JsonExpression operand) {
    NoteChild(parent, operand);
    parent->operands.push_back(std::move(operand));
  }
  JsonExpression Applied(JsonOp op, JsonExpression operand) {
    JsonExpression result = {.op = op, .is_list = op == JsonOp::kKeys};
    AddOperand(&result, std::move(operand));
    return result;
  }
  // Every cycle of the grammar passes through this.
  JsonExpression Nested(JsonExpression (PathParser::*rule)()) {
    if (++nesting_ > kJsonPathDepthMax) Fail(kFewerLevels);
    JsonExpression result = error_.empty() ? (this->*rule)() : JsonExpression();
    --nesting_;
    return result;
  }
  JsonExpression Tested(JsonExpression expression) {
    if (!expression.is_query() && !expression.is_condition()) Fail("a comparison");
    return expression;
  }
  JsonExpression Compared(JsonExpression expression) {
    if (expression.is_condition() && expression.op != JsonOp::kMiscalled)
      Fail("a value to compare, not a condition");
    return expression;
  }

  JsonExpression Or() { return Junction("||", JsonOp::kOr, &PathParser::And); }
  JsonExpression And() { return Junction("&&", JsonOp::kAnd, &PathParser::Not); }
  JsonExpression Junction(std::string_view sign, JsonOp op, JsonExpression (PathParser::*rule)()) {
    JsonExpression first = (this->*rule)();
    if (!Take(sign)) return first;
    JsonExpression all = Applied(op, Tested(std::move(first)));
    do {
      AddOperand(&all, Tested((this->*rule)()));
    } while (Take(sign));
    return all;
  }
  JsonExpression Not() {
    return Take("!") ? Applied(JsonOp::kNot, Tested(Nested(&PathParser::Not))) : Comparison();
  }
  JsonExpression Comparison() {
    JsonExpression left = Sum();
    std::optional<JsonOp> op = TakeOneOf(kComparisonSigns);
    if (!op) {
      SkipBlanks();
      const std::string_view word = Word();
      const auto* const found = std::ranges::find(kComparisonWords, word, &OperatorName::text);
      if (found == std::end(kComparisonWords)) {
        at_ -= word.size();
        return left;
      }
      op = found->op;
    }
    JsonExpression comparison = Applied(*op, Compared(std::move(left)));
    AddOperand(&comparison, Compared(Sum()));
    CompilePattern(&comparison);
    return comparison;
  }
  JsonExpression Sum() { return Chain(kSumSigns, &PathParser::Product); }
  JsonExpression Product() { return Chain(kProductSigns, &PathParser::Unary); }
  JsonExpression Chain(std::span<const OperatorName> signs, JsonExpression (PathParser::*rule)()) {
    JsonExpression left = (this->*rule)();
    while (const std::optional<JsonOp> op = TakeOneOf(signs)) {
      left = Applied(*op, std::move(left));
      AddOperand(&left, (this->*rule)());
    }
    return left;
  }
  JsonExpression Unary() {
    SkipBlanks();
    if (Take("+")) return Applied(JsonOp::kPlus, Nested(&PathParser::Unary));
    if (!IsPathDigit(Peek(1)) && Take("-"))
      return Applied(JsonOp::kMinus, Nested(&PathParser::Unary));
    JsonExpression value = Primary();
    while (Take(".")) value = Call(Word(), std::move(value));
    if (!value.is_query() || !Take("~")) return value;
    return Applied(JsonOp::kKeys, std::move(value));
  }

  JsonExpression Primary() {
    if (Take("(")) {
      JsonExpression inner = Nested(&PathParser::Or);
      Expect(")");
      return inner;
    }
    const char first = Peek();
    if (first == '$' || (first == '@' && open_filters_ > 0)) {
      ++at_;
      JsonExpression query = {.op = first == '$' ? JsonOp::kRootQuery : JsonOp::kCurrentQuery};
      Segments(&query);
      return query;
    }
    if (first == '"' || first == '\'' || first == '[' || first == '{') return Literal(Bracketed());
    if (first == '-' || IsPathDigit(first)) return Literal(NumberText());
    const std::string_view word = Word();
    return Peek() == '(' ? Call(word, std::nullopt) : Literal(word);
  }

  JsonExpression Call(std::string_view name, std::optional<JsonExpression> receiver) {
    const auto* const function = std::ranges::find(kPathFunctions, name, &PathFunction::name);
    if (function == std::end(kPathFunctions)) {
      Fail("the name of a function");
      return {};
    }
    JsonExpression call = {.op = function->op};
    call.is_list = call.op == JsonOp::kKeys || call.op == JsonOp::kAppend;
    if (receiver) AddOperand(&call, *std::move(receiver));
    Expect("(");
    if (!Take(")")) {
      do {
        AddOperand(&call, Nested(&PathParser::Or));
      } while (Take(","));
      Expect(")");
    }
    const size_t count = call.operands.size();
    if (count < function->arguments_min || count > function->arguments_max) return {};
    if (call.op == JsonOp::kCount && call.operands[0].op == JsonOp::kLiteral)
      Fail("a query to count");
    CompilePattern(&call);
    return call;
  }

  void CompilePattern(JsonExpression* test) {
    if (test->op < JsonOp::kMatch || test->operands[1].op != JsonOp::kLiteral) return;
    const JsonView pattern = test->operands[1].literal.view();
    if (pattern.kind() != JsonKind::kString) return;
    if (++pattern_count_ > kJsonPathPatternsMax) return Fail("at most 32 regular expressions");
    test->pattern = CompileJsonPattern(test->op, pattern.string());
  }

  // --- Literals are copied as JSON text, which the parser of documents reads.
  JsonExpression Literal(std::string_view json) {
    JsonValue value = ParseJson(json).value;
    if (value) return {.op = JsonOp::kLiteral, .literal = std::move(value)};
    Fail("a query or a JSON value");
    return {};
  }
  std::string_view NumberText() {
    char previous = 'e';
    return TakeWhile([&](char byte) {
      const bool takes_sign = std::exchange(previous, ToLower(byte)) == 'e';
      return IsPathDigit(byte) || previous == 'e' || (byte == '.' && IsPathDigit(Peek(1))) ||
             (takes_sign && (byte == '-' || byte == '+'));
    });
  }
  // A string, an array or an object. Strings may have either kind of quotes.
  std::string Bracketed() {
    std::string json;
    size_t depth = 0;
    do {
      const char byte = text_[at_++];
      if (byte == '[' || byte == '{') ++depth;
      if (byte == ']' || byte == '}') --depth;
      byte == '"' || byte == '\'' ? CopyString(byte, &json) : json.push_back(byte);
    } while (depth > 0 && at_ < text_.size());
    return json;
  }
  void CopyString(char quote, std::string* json) {
    json->push_back('"');
    while (at_ < text_.size()) {
      char byte = text_[at_++];
      if (byte == quote) return json->push_back('"');
      const bool is_escaped = byte == '\\' && at_ < text_.size();
      if (is_escaped) byte = text_[at_++];
      if (is_escaped && byte == (quote == '"' ? '\'' : '"')) return Fail("a valid escape");
      if (byte == '"' || (is_escaped && byte != '\'')) json->push_back('\\');
      json->push_back(byte);
    }
    Fail("the end of a string");
  }
  // A name may become part of a document, so it must be valid UTF-8.
  JsonSelector NameSelector(const std::string& json) {
    JsonSelector selector = {.kind = JsonSelector::Kind::kName};
    if (!error_.empty()) return selector;
    if (std::ranges::all_of(json, [](char c) { return c >= ' ' && c <= '~' && c != '\\'; })) {
      selector.name = json.substr(1, json.size() - 2);
    } else if (const JsonValue name = ParseJson(json).value) {
      selector.name = name.view().string();
    } else {
      Fail("a name in UTF-8 with valid escapes");
    }
    return selector;
  }

  // --- Queries
  void Segments(JsonExpression* query) {
    for (size_t before = at_;; before = at_) {
      JsonSegment segment = {.descends = Take("..")};
      const bool has_dot = segment.descends || Take(".");
      if (has_dot && Peek() != '[') {
        segment.selectors.push_back(DotSelector());
        if (Peek() == '(' && !segment.descends) {
          at_ = before;  // a method
          break;
        }
      } else if (Take("[")) {
        do {
          segment.selectors.push_back(BracketSelector());
          if (const auto& filter = segment.selectors.back().filter) NoteChild(query, *filter);
        } while (Take(","));
        Expect("]");
      } else {
        break;
      }
      if (!segment.is_singular()) query->is_list = true;
      query->segments.push_back(std::move(segment));
    }
  }
  JsonSelector DotSelector() {
    if (Peek() == '*' && Take("*")) return {};
    const std::string_view name = TakeWhile(IsJsonNameByte);
    if (name.empty()) Fail("a name");
    return NameSelector(std::string("\"").append(name).append("\""));
  }
  JsonSelector BracketSelector() {
    SkipBlanks();
    if (Take("*")) return {};
    if (Peek() == '"' || Peek() == '\'') return NameSelector(Bracketed());
    if (Take("?")) {
      ++open_filters_;
      auto filter = std::make_shared<JsonExpression>(Tested(Nested(&PathParser::Or)));
      --open_filters_;
      return {.kind = JsonSelector::Kind::kFilter, .filter = std::move(filter)};
    }
    JsonSelector selector = {.kind = JsonSelector::Kind::kIndex, .start = Index()};
    if (Take(":")) {
      selector.kind = JsonSelector::Kind::kSlice;
      selector.end = Index();
      if (Take(":")) selector.step = Index().value_or(1);
    } else if (!selector.start) {
      Fail("a selector");
    }
    return selector;
  }
  std::optional<int64_t> Index() {
    constexpr int64_t kIndexMax = (int64_t{1} << 53) - 1;
    SkipBlanks();
    const std::string_view digits = TakeWhile([](char c) { return c == '-' || IsPathDigit(c); });
    if (digits.empty()) return std::nullopt;
    const std::optional<int64_t> index = ParseInt64(digits);
    if (!index || *index < -kIndexMax || *index > kIndexMax) Fail("an index");
    return index;
  }

  std::string_view text_;
  size_t at_ = 0;
  size_t nesting_ = 0;
  size_t open_filters_ = 0;
  size_t pattern_count_ = 0;
  std::string error_;
};

// `$name` is a legacy path, and so is all else that does not begin as an expression.
bool BeginsAsExpression(std::string_view text) {
  if (text.starts_with('$')) return text.size() == 1 || !IsJsonNameByte(text[1]);
  if (text.starts_with("-$") || text.starts_with("+$")) return true;
  if (text.starts_with('.') || text.starts_with('[') || text.starts_with(' ')) return false;
  const auto end =
      std::ranges::find_if_not(text, [](char c) { return c == '.' || IsJsonNameByte(c); });
  return end != text.end() && (*end == '(' || *end == ' ') &&
         text.find('$') != std::string_view::npos;
}

}  // namespace

bool IsLegacyJsonPath(std::string_view text) {
  return !BeginsAsExpression(text);
}

StatusOr<JsonPath> JsonPath::Parse(std::string_view text) {
  if (text.size() > kJsonPathBytesMax)
    return Status::InvalidArgument("a path may have 1 MB at most");
  JsonPath path;
  path.is_legacy_ = IsLegacyJsonPath(text);
  StatusOr<JsonExpression> parsed =
      path.is_legacy_ ? PathParser(text).Legacy() : PathParser(text).Modern();
  if (!parsed.ok()) return parsed.status();
  path.expression_ = std::make_shared<JsonExpression>(std::move(parsed).value());
  return path;
}

bool JsonPath::is_projection() const {
  return !expression_->is_query();
}

bool JsonPath::is_singular() const {
  return expression_->is_query() && !expression_->is_list;
}

}  // namespace torc

#pragma once

// Expression: the language of APPLY and FILTER.
//
// From the loosest to the tightest: ||, &&, == !=, < <= > >=, + -, * / %, the prefixes ! - +, and ^,
// which alone groups from the right. Operands are numbers, quoted strings, NULL, @properties,
// $parameters, calls and parentheses. Conditions are 1 or 0.
//
// Where Redis fails the whole command for a document that lacks a property, arithmetic gives null
// and a comparison with anything but NULL is false.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "torc/status.h"
#include "types/search/aggregate/expression_functions.h"
#include "types/search/aggregate/pipeline_row.h"

namespace torc {

struct ExpressionNode {
  enum class Kind : uint8_t {
    kLiteral,    // value
    kParameter,  // value is its name
    kProperty,   // column
    kChain,      // children, each joined to all before it by its `joint`: long sums are not deep
    kNot,        // one child
    kCall,       // function, children
    kExists,     // one child
    kCase,       // three children
  };
  enum class Operator : uint8_t {
    kOr,
    kAnd,
    kEqual,
    kUnequal,
    kLess,
    kLessOrEqual,
    kGreater,
    kGreaterOrEqual,
    kAdd,
    kSubtract,
    kMultiply,
    kDivide,
    kModulo,
    kPower,
  };
  Kind kind = Kind::kLiteral;
  Operator joint = Operator::kOr;
  size_t column = 0;
  const ExpressionFunction* function = nullptr;
  RowValue value{};
  std::vector<ExpressionNode> children{};
};

class Expression {
 public:
  static constexpr size_t kTextBytesMax = size_t{64} << 10;
  static constexpr size_t kDepthMax = 64;  // parentheses, calls and operators within one another
  static constexpr size_t kParameterBytesMax = size_t{1} << 20;  // counted at each use

  // Gives a property's column.
  using Resolver = std::function<StatusOr<size_t>(std::string_view name)>;
  using Parameters = std::map<std::string, std::string, std::less<>>;

  // An error's message is the client's reply.
  static StatusOr<Expression> Parse(std::string_view text, const Resolver& resolve);
  // Puts in the parameters' values, as strings. It has to precede Evaluate.
  Status Bind(const Parameters& parameters);
  // Never absent. An error goes to the ledger; of the row only work_bytes changes.
  RowValue Evaluate(PipelineRow& row, PipelineLedger& ledger) const;

 private:
  explicit Expression(ExpressionNode root) : root_(std::move(root)) {}

  ExpressionNode root_;
};

}  // namespace torc

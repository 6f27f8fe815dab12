#include "types/search/aggregate/expression.h"

#include <cmath>
#include <limits>
#include <utility>

#include "types/search/quoted.h"

namespace torc {
namespace {

class ExpressionEvaluator {
 public:
  ExpressionEvaluator(PipelineRow& row, PipelineLedger& ledger) : row_(row), ledger_(ledger) {}

  RowValue Evaluate(const ExpressionNode& node) {
    if (!ledger_.ok()) return RowValue::Null();
    RowValue value = Compute(node);
    ledger_.Spend(row_, value.bytes());
    return value;
  }

 private:
  using Kind = ExpressionNode::Kind;
  using Operator = ExpressionNode::Operator;

  RowValue Compute(const ExpressionNode& node) {
    switch (node.kind) {
      case Kind::kLiteral:
      case Kind::kParameter:
        return node.value;
      case Kind::kProperty:
        return row_.cell(node.column);
      case Kind::kChain:
        return Fold(node.children);
      case Kind::kNot:
        return RowValue::Number(!IsTrue(node.children[0]));
      case Kind::kExists:
        return RowValue::Number(!Evaluate(node.children[0]).is_nothing());
      case Kind::kCase:
        return Evaluate(node.children[IsTrue(node.children[0]) ? 1 : 2]);
      case Kind::kCall:
        break;
    }
    std::vector<RowValue> arguments;
    arguments.reserve(node.children.size());
    for (const ExpressionNode& child : node.children) arguments.push_back(Evaluate(child));
    return node.function->Call(arguments, ledger_);
  }

  bool IsTrue(const ExpressionNode& node) { return Evaluate(node).IsTrue(); }

  RowValue Fold(std::span<const ExpressionNode> operands) {
    RowValue left = Evaluate(operands[0]);
    for (const ExpressionNode& right : operands.subspan(1)) {
      if (right.joint == Operator::kOr) {
        left = RowValue::Number(left.IsTrue() || IsTrue(right));
      } else if (right.joint == Operator::kAnd) {
        left = RowValue::Number(left.IsTrue() && IsTrue(right));
      } else if (right.joint < Operator::kAdd) {
        left = RowValue::Number(Holds(left, right.joint, Evaluate(right)));
      } else {
        left = Calculate(left, right.joint, Evaluate(right));
      }
    }
    return left;
  }

  static bool HoldsBetween(double a, Operator relation, double b) {
    if (relation == Operator::kEqual) return a == b;
    if (relation == Operator::kUnequal) return a != b;
    if (relation == Operator::kLess) return a < b;
    if (relation == Operator::kLessOrEqual) return a <= b;
    return relation == Operator::kGreater ? a > b : a >= b;
  }

  // A string is compared with a number as the number that it spells.
  bool Holds(const RowValue& a, Operator relation, const RowValue& b) {
    const bool is_equality = relation == Operator::kEqual || relation == Operator::kUnequal;
    if (a.is_nothing() || b.is_nothing()) {
      const bool has_null = a.kind() == RowValue::Kind::kNull || b.kind() == RowValue::Kind::kNull;
      return is_equality && has_null && HoldsBetween(CompareValues(a, b), relation, 0);
    }
    if (a.kind() != RowValue::Kind::kNumber && b.kind() != RowValue::Kind::kNumber) {
      return HoldsBetween(CompareValues(a, b), relation, 0);
    }
    const std::optional<double> x = a.ToNumber();
    const std::optional<double> y = b.ToNumber();
    if (x && y) return HoldsBetween(*x, relation, *y);
    if (a.has_text() && b.has_text()) return HoldsBetween(a.text().compare(b.text()), relation, 0);
    if (!is_equality) ledger_.Fail("Error converting string to a number for a comparison");
    return relation == Operator::kUnequal;
  }

  RowValue Calculate(const RowValue& a, Operator operation, const RowValue& b) {
    if (a.is_nothing() || b.is_nothing()) return RowValue::Null();
    const std::optional<double> x = a.ToNumber();
    const std::optional<double> y = b.ToNumber();
    if (!x || !y) return ledger_.Fail("Could not convert value to a number");
    if (operation == Operator::kAdd) return RowValue::Number(*x + *y);
    if (operation == Operator::kSubtract) return RowValue::Number(*x - *y);
    if (operation == Operator::kMultiply) return RowValue::Number(*x * *y);
    if (operation == Operator::kPower) return RowValue::Number(std::pow(*x, *y));
    if (*y == 0) return RowValue::Number(std::numeric_limits<double>::quiet_NaN());
    return RowValue::Number(operation == Operator::kDivide ? *x / *y : std::fmod(*x, *y));
  }

  PipelineRow& row_;
  PipelineLedger& ledger_;
};

Status BindExpressionNode(ExpressionNode& node, const Expression::Parameters& parameters,
                          size_t* bound_bytes) {
  for (ExpressionNode& child : node.children) {
    TORC_RETURN_IF_ERROR(BindExpressionNode(child, parameters, bound_bytes));
  }
  if (node.kind != ExpressionNode::Kind::kParameter) return Status::Ok();
  const auto found = parameters.find(node.value.text());
  if (found == parameters.end()) {
    return Status::InvalidArgument("No such parameter " + QuotedWord(node.value.text()));
  }
  *bound_bytes += found->second.size();
  if (*bound_bytes > Expression::kParameterBytesMax) {
    return Status::InvalidArgument(
        Format("The parameters of an expression have more than %zu bytes",
               Expression::kParameterBytesMax));
  }
  node.kind = ExpressionNode::Kind::kLiteral;
  node.value = RowValue::String(found->second);
  return Status::Ok();
}

}  // namespace

Status Expression::Bind(const Parameters& parameters) {
  size_t bound_bytes = 0;
  return BindExpressionNode(root_, parameters, &bound_bytes);
}

RowValue Expression::Evaluate(PipelineRow& row, PipelineLedger& ledger) const {
  RowValue value = ExpressionEvaluator(row, ledger).Evaluate(root_);
  if (value.is_absent()) value = RowValue::Null();
  return value;
}

}  // namespace torc

#include "types/search/aggregate/document_filter.h"

#include <algorithm>
#include <utility>

#include "types/search/aggregate/expression.h"

namespace torc {

StatusOr<DocumentFilter> DocumentFilter::Parse(std::string_view text) {
  DocumentFilter filter;
  std::map<std::string, size_t> columns;
  StatusOr<Expression> expression = Expression::Parse(text, [&](std::string_view name) {
    const auto [entry, is_new] = columns.emplace(name, columns.size());
    if (is_new) filter.names_.emplace_back(name);
    return StatusOr<size_t>(entry->second);
  });
  if (!expression.ok()) return expression.status();
  TORC_RETURN_IF_ERROR(expression->Bind({}));
  filter.expression_ = std::make_shared<const Expression>(std::move(expression).value());
  return filter;
}

bool DocumentFilter::Passes(std::span<const std::optional<std::string>> values) const {
  PipelineRow row;
  row.cells.reserve(values.size());
  for (const auto& value : values)
    row.cells.push_back(value ? RowValue::String(*value) : RowValue());
  PipelineLedger ledger;
  return expression_->Evaluate(row, ledger).IsTrue() && ledger.ok();
}

}  // namespace torc

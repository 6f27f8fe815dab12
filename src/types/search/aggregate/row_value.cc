#include "types/search/aggregate/row_value.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>
#include <utility>

#include "base/text.h"

namespace torc {

struct RowValue::Items {
  std::vector<RowValue> values;
  size_t bytes = 0;
};

std::string FormatRowNumber(double number) {
  if (std::abs(number) < 0x1p63 && number == std::trunc(number)) {
    return std::string(DecimalText(static_cast<int64_t>(number)).view());
  }
  char digits[32];
  return {digits,
          std::to_chars(digits, std::end(digits), number, std::chars_format::general, 12).ptr};
}

RowValue RowValue::Number(double number, std::string spelling) {
  RowValue value(Kind::kNumber);
  value.number_ = number;
  value.text_ = std::move(spelling);
  return value;
}

RowValue RowValue::String(std::string text) {
  RowValue value(Kind::kString);
  value.text_ = std::move(text);
  return value;
}

RowValue RowValue::List(std::vector<RowValue> items, Kind kind) {
  auto shared = std::make_shared<Items>();
  for (const RowValue& item : items) shared->bytes += item.bytes();
  shared->values = std::move(items);
  RowValue value(kind);
  value.items_ = std::move(shared);
  return value;
}

void RowValue::ShowAs(std::string text) {
  std::vector<RowValue> shown;
  shown.push_back(String(std::move(text)));
  items_ = List(std::move(shown)).items_;
}

std::span<const RowValue> RowValue::Flattened() const {
  return kind_ == Kind::kList ? std::span<const RowValue>(items_->values) : std::span(this, 1);
}

size_t RowValue::bytes() const {
  return sizeof(RowValue) + text_.size() + (items_ ? sizeof(Items) + items_->bytes : 0);
}

std::optional<double> RowValue::ToNumber() const {
  if (kind_ == Kind::kNumber) return number_;
  if (kind_ != Kind::kString) return std::nullopt;
  return text_.empty() ? 0 : ParseDouble(text_);
}

std::string RowValue::ToText() const {
  if (has_text()) return text_;
  if (kind_ == Kind::kNumber) return FormatRowNumber(number_);
  if (!is_list()) return "(null)";
  std::string text = "[";
  for (const RowValue& item : items_->values) {
    if (&item != items_->values.data()) text += ", ";
    text += item.ToText();
  }
  return text + "]";
}

bool RowValue::IsTrue() const {
  if (kind_ == Kind::kNumber) return number_ != 0;
  return is_list() ? !items_->values.empty() : !text_.empty();
}

void RowValue::AppendIdentity(std::string* to) const {
  const auto append = [to](auto word) {
    to->append(reinterpret_cast<const char*>(&word), sizeof(word));
  };
  append(std::min(kind_, Kind::kNull));
  if (kind_ == Kind::kNumber) {
    // Adding zero turns -0 into 0.
    append(std::isnan(number_) ? std::numeric_limits<double>::quiet_NaN() : number_ + 0.0);
  } else if (kind_ == Kind::kString) {
    append(static_cast<uint32_t>(text_.size()));
    to->append(text_);
  } else if (is_list()) {
    append(static_cast<uint32_t>(items_->values.size()));
    for (const RowValue& item : items_->values) item.AppendIdentity(to);
  }
}

void RowValue::Write(ReplyWriter& reply) const {
  if (items_) {
    if (kind_ == Kind::kList) reply.Array(items_->values.size());
    if (kind_ == Kind::kMap) reply.Map(items_->values.size() / 2);
    for (const RowValue& item : items_->values) item.Write(reply);
  } else if (is_nothing()) {
    reply.Null();
  } else if (has_text()) {
    reply.Bulk(text_);
  } else {
    reply.Bulk(FormatRowNumber(number_));
  }
}

int CompareValues(const RowValue& a, const RowValue& b) {
  if (a.is_nothing() && b.is_nothing()) return 0;
  if (a.kind_ != b.kind_) return a.kind_ < b.kind_ ? -1 : 1;
  if (a.kind_ == RowValue::Kind::kString) return std::clamp(a.text_.compare(b.text_), -1, 1);
  if (a.kind_ == RowValue::Kind::kNumber) {
    if (a.number_ < b.number_) return -1;
    if (a.number_ > b.number_) return 1;
    return int{std::isnan(a.number_)} - int{std::isnan(b.number_)};
  }
  const std::vector<RowValue>& left = a.items_->values;
  const std::vector<RowValue>& right = b.items_->values;
  for (size_t i = 0; i < std::min(left.size(), right.size()); ++i) {
    if (const int order = CompareValues(left[i], right[i]); order != 0) return order;
  }
  return int{left.size() > right.size()} - int{left.size() < right.size()};
}

}  // namespace torc

#pragma once

// RowValue: a value in a row of an aggregation, or in an expression.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "resp/reply_writer.h"

namespace torc {

class RowValue {
 public:
  // In the order in which values of different kinds sort. A reply leaves an absent value out. A map
  // is a list of names and values in turn.
  enum class Kind : uint8_t { kNumber, kString, kList, kMap, kNull, kAbsent };

  RowValue() = default;
  static RowValue Null() { return RowValue(Kind::kNull); }
  // A number with a `spelling` is returned that way, and string functions accept it.
  static RowValue Number(double number, std::string spelling = {});
  static RowValue String(std::string text);
  static RowValue List(std::vector<RowValue> items, Kind kind = Kind::kList);
  // Makes a value that is not a list appear as `text` in a reply, and changes nothing else.
  void ShowAs(std::string text);

  Kind kind() const { return kind_; }
  bool is_absent() const { return kind_ == Kind::kAbsent; }
  bool is_nothing() const { return kind_ >= Kind::kNull; }
  bool has_text() const { return kind_ == Kind::kString || !text_.empty(); }
  double number() const { return number_; }
  const std::string& text() const { return text_; }
  // Of a list its items; of any other value that value alone.
  std::span<const RowValue> Flattened() const;
  // What keeping it costs. Shared items count for each owner.
  size_t bytes() const;

  // Of a number, or of a string that spells one. The empty string is 0.
  std::optional<double> ToNumber() const;
  std::string ToText() const;
  bool IsTrue() const;
  // Appends bytes that are equal exactly for equal values, and delimit themselves.
  void AppendIdentity(std::string* to) const;
  // Numbers are strings in a reply, in either protocol.
  void Write(ReplyWriter& reply) const;

  // A total order: negative, zero or positive. NaN follows the other numbers.
  friend int CompareValues(const RowValue& a, const RowValue& b);

 private:
  struct Items;
  explicit RowValue(Kind kind) : kind_(kind) {}
  bool is_list() const { return kind_ == Kind::kList || kind_ == Kind::kMap; }

  Kind kind_ = Kind::kAbsent;
  double number_ = 0;
  std::string text_;
  std::shared_ptr<const Items> items_;  // of a list; of another value, what ShowAs was given
};

// An integer in full, any other number with 12 significant digits.
std::string FormatRowNumber(double number);

}  // namespace torc

#pragma once

// JSON values as text. Strings escape only what they must. A floating-point number has the fewest
// digits that identify it, and always a point or an exponent: 1.0, 1e16, 1.5e-7.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "base/pace.h"
#include "types/json/json_view.h"

namespace torc {

// Appends the compact text.
void AppendJsonText(JsonView value, std::string* out);
void AppendJsonText(JsonView value, Buffer* out);
// Appends the inside of a string, without quotes.
void AppendJsonEscaped(std::string_view text, Buffer* out);

struct JsonStyle {
  std::string_view indent = {};
  std::string_view newline = {};
  std::string_view space = {};

  bool is_compact() const { return indent.empty() && newline.empty() && space.empty(); }
};

// Writes text in a style, at a pace, and stops soon after the buffer has passed a size.
class JsonPrinter {
 public:
  // The buffer, the pace and the style's texts must outlive it.
  JsonPrinter(Buffer* out, const JsonStyle& style, size_t bytes_max, Pace* pace)
      : out_(out), style_(style), bytes_max_(bytes_max), pace_(pace) {}

  void Value(JsonView value);
  // For a container that is not stored: Open, then Element or Member before each value, then Close.
  void Open(char bracket);
  void Element();
  void Member(std::string_view name);
  void Close(char bracket);

  // The text is incomplete then.
  bool is_too_long() const { return out_->size() > bytes_max_; }

 private:
  void BreakLine();
  void String(std::string_view text);

  Buffer* out_;
  JsonStyle style_;
  size_t bytes_max_;
  Pace* pace_;
  size_t depth_ = 0;
  bool is_first_ = true;  // the innermost open container is still empty
};

}  // namespace torc

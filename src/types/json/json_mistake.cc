#include "types/json/json_mistake.h"

#include <simdjson.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <cstdint>

#include "base/text.h"

namespace torc {
namespace {

// Each step returns what it expected at at(), or null if that was there.
class JsonChecker {
 public:
  explicit JsonChecker(std::string_view text) : text_(text) {}

  size_t at() const { return at_; }

  const char* Check() {
    do {
      const size_t depth = closers_.size();
      if (const char* const expected = BeginValue()) return expected;
      if (closers_.size() == depth) {
        if (const char* const expected = EndValue()) return expected;
      }
      if (!closers_.ends_with('}')) continue;
      if (const char* const expected = Name()) return expected;
    } while (!closers_.empty());
    return at_ == text_.size() ? nullptr : "the end of the text";
  }

 private:
  bool Take(std::string_view word) {
    if (!text_.substr(at_).starts_with(word)) return false;
    at_ += word.size();
    return true;
  }
  bool TakeOneOf(std::string_view characters) {
    if (at_ == text_.size() || characters.find(text_[at_]) == std::string_view::npos) return false;
    ++at_;
    return true;
  }
  bool TakeAll(std::string_view characters) {
    const size_t from = at_;
    at_ = std::min(text_.find_first_not_of(characters, at_), text_.size());
    return at_ > from;
  }
  bool TakeDigits() { return TakeAll("0123456789"); }
  void SkipSpace() { TakeAll(" \t\r\n"); }

  // Takes a scalar or an empty container, or opens one that has elements.
  const char* BeginValue() {
    SkipSpace();
    if (TakeOneOf("[{")) {
      const std::string_view closer = text_[at_ - 1] == '[' ? "]" : "}";
      SkipSpace();
      if (!Take(closer)) closers_ += closer;
      return nullptr;
    }
    if (Take("\"")) return RestOfString();
    return Take("true") || Take("false") || Take("null") ? nullptr : Number();
  }

  // Closes containers until one goes on.
  const char* EndValue() {
    for (SkipSpace(); !closers_.empty() && !Take(","); SkipSpace()) {
      if (!Take({&closers_.back(), 1})) return closers_.back() == ']' ? "',' or ']'" : "',' or '}'";
      closers_.pop_back();
    }
    return nullptr;
  }

  const char* Name() {
    SkipSpace();
    if (!Take("\"")) return "a name in double quotes";
    if (const char* const expected = RestOfString()) return expected;
    SkipSpace();
    return Take(":") ? nullptr : "':'";
  }

  const char* Number() {
    const size_t from = at_;
    const bool is_negative = Take("-");
    bool may_be_tiny = Take("0");
    if (!may_be_tiny && !TakeDigits()) return is_negative ? "a digit" : "a value";
    if (Take(".") && !TakeDigits()) return "a digit";
    if (TakeOneOf("eE")) {
      may_be_tiny = !Take("+") && Take("-");
      if (!TakeDigits()) return "a digit";
    }
    double value = 0;
    const auto read = std::from_chars(text_.data() + from, text_.data() + at_, value);
    if (read.ec == std::errc() || may_be_tiny) return nullptr;
    at_ = from;
    return "a number in the range of a double";
  }

  const char* RestOfString() {
    while (!Take("\"")) {
      if (at_ == text_.size()) return "the end of a string";
      const size_t from = at_;
      const auto byte = static_cast<uint8_t>(text_[at_]);
      if (byte < ' ') return "an escape in place of a control character";
      if (byte == '\\' ? TakeEscape() : TakeCharacter(byte)) continue;
      at_ = from;
      return byte == '\\' ? "valid escapes in a string" : "text in UTF-8";
    }
    return nullptr;
  }

  bool TakeCharacter(uint8_t first) {
    const auto size_bytes = static_cast<size_t>(std::max(std::countl_one(first), 1));
    const std::string_view character = text_.substr(at_, size_bytes);
    at_ += character.size();
    return first < 0x80 || simdjson::validate_utf8(character.data(), character.size());
  }

  bool TakeEscape() {
    constexpr uint32_t kHighSurrogates = 0xd800 >> 10;
    constexpr uint32_t kLowSurrogates = 0xdc00 >> 10;
    if (!text_.substr(at_).starts_with("\\u")) return Take("\\") && TakeOneOf("\"\\/bfnrt");
    const std::optional<uint32_t> unit = TakeCodeUnit();
    if (!unit || *unit >> 10 == kLowSurrogates) return false;
    return *unit >> 10 != kHighSurrogates || TakeCodeUnit().value_or(0) >> 10 == kLowSurrogates;
  }

  std::optional<uint32_t> TakeCodeUnit() {
    constexpr size_t kDigits = 4;
    if (!Take("\\u") || text_.size() - at_ < kDigits) return std::nullopt;
    const char* const digits = text_.data() + at_;
    uint32_t unit = 0;
    if (std::from_chars(digits, digits + kDigits, unit, 16).ptr != digits + kDigits)
      return std::nullopt;
    at_ += kDigits;
    return unit;
  }

  std::string_view text_;
  size_t at_ = 0;
  std::string closers_;  // of the open containers, innermost last
};

}  // namespace

std::optional<std::string> DescribeJsonMistake(std::string_view text) {
  JsonChecker checker(text);
  const char* const expected = checker.Check();
  if (expected == nullptr) return std::nullopt;
  const std::string_view before = text.substr(0, checker.at());
  const size_t line_begin = before.rfind('\n') + 1;  // 0 if there is none
  return Format("expected %s at line %zu column %zu", expected,
                static_cast<size_t>(std::ranges::count(before, '\n')) + 1,
                before.size() - line_begin + 1);
}

}  // namespace torc

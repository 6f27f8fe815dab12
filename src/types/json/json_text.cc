#include "types/json/json_text.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

#include "resp/decimal.h"

namespace torc {
namespace {

// No packed item takes more text for each of its bytes, the comma after it included.
constexpr size_t kTextPerPackedByteMax = 9;
constexpr size_t kTextPieceBytes = 16 << 10;

// The letter after the backslash, or 0 for a byte that needs no escape.
constexpr std::array<char, 256> kEscapeLetters = [] {
  std::array<char, 256> letters{};
  std::fill_n(letters.begin(), 0x20, 'u');
  letters['"'] = '"';
  letters['\\'] = '\\';
  letters['\b'] = 'b';
  letters['\f'] = 'f';
  letters['\n'] = 'n';
  letters['\r'] = 'r';
  letters['\t'] = 't';
  return letters;
}();

bool AnyNeedsEscape(uint64_t word) {
  constexpr uint64_t kOnes = 0x0101010101010101;
  const uint64_t borrows =
      (word - kOnes * 0x20) | ((word ^ kOnes * '"') - kOnes) | ((word ^ kOnes * '\\') - kOnes);
  return (borrows & ~word & kOnes * 0x80) != 0;
}

char* WriteEscaped(char* to, std::string_view text) {
  const char* at = text.data();
  const char* const end = at + text.size();
  while (at < end) {
    if (end - at >= 8 && !AnyNeedsEscape(LoadLe<uint64_t>(at))) {
      to = std::copy_n(std::exchange(at, at + 8), 8, to);
      continue;
    }
    const auto byte = static_cast<uint8_t>(*at++);
    const char letter = kEscapeLetters[byte];
    if (letter == 0) [[likely]] {
      *to++ = static_cast<char>(byte);
      continue;
    }
    *to++ = '\\';
    *to++ = letter;
    if (letter != 'u') continue;
    to = std::copy_n(byte < 0x10 ? "000" : "001", 3, to);
    *to++ = "0123456789abcdef"[byte & 15];
  }
  return to;
}

char* WriteQuoted(char* to, std::string_view text) {
  *to = '"';
  to = WriteEscaped(to + 1, text);
  *to = '"';
  return to + 1;
}

char* WriteFloat(char* to, double value) {
  constexpr size_t kBytesMax = 25;
  const double size = std::abs(value);
  if (size == 0 || (size >= 1e-5 && size < 1e16)) {
    char* const end = std::to_chars(to, to + kBytesMax, value, std::chars_format::fixed).ptr;
    return std::find(to, end, '.') == end ? std::copy_n(".0", 2, end) : end;
  }
  // The exponent loses its plus sign and its leading zero.
  char* const end = std::to_chars(to, to + kBytesMax, value, std::chars_format::scientific).ptr;
  char* out = std::find(to, end, 'e') + 1;
  const char* digits = out + 1;
  if (*out == '-') ++out;
  if (*digits == '0') ++digits;
  while (digits < end) *out++ = *digits++;
  return out;
}

char* WritePacked(char* to, JsonView value);

[[gnu::noinline]] char* WritePackedContainer(char* to, JsonView value) {
  const bool is_object = value.kind() == JsonKind::kObject;
  const char* at = value.item().data() + JsonHeadBytes(value.item().data());
  *to++ = is_object ? '{' : '[';
  for (uint32_t left = value.size(); left > 0; at += JsonItemBytes(at)) {
    if (is_object) {
      to = WriteQuoted(to, JsonView(at).string());
      *to++ = ':';
      at += JsonItemBytes(at);
    }
    to = WritePacked(to, JsonView(at));
    if (--left > 0) *to++ = ',';
  }
  *to = is_object ? '}' : ']';
  return to + 1;
}

char* WritePacked(char* to, JsonView value) {
  switch (value.kind()) {
    case JsonKind::kNull:
      return std::copy_n("null", 4, to);
    case JsonKind::kBoolean:
      return value.boolean() ? std::copy_n("true", 4, to) : std::copy_n("false", 5, to);
    case JsonKind::kInteger:
      return WriteSignedDecimal(to, value.integer());
    case JsonKind::kNumber:
      if (value.tag() != JsonTag::kUnsigned) return WriteFloat(to, value.number());
      return WriteDecimal(to, LoadLe<uint64_t>(value.item().data() + 1));
    case JsonKind::kString:
      return WriteQuoted(to, value.string());
    default:
      return WritePackedContainer(to, value);
  }
}

}  // namespace

void AppendJsonEscaped(std::string_view text, Buffer* out) {
  char* const begin = out->Reserve(text.size() * 6 + 1);
  out->Commit(static_cast<size_t>(WriteEscaped(begin, text) - begin));
}

void AppendJsonText(JsonView value, Buffer* out) {
  if (value.is_node()) [[unlikely]] {
    SteadyPace steady;
    return JsonPrinter(out, {}, SIZE_MAX, &steady).Value(value);
  }
  constexpr size_t kSlackBytes = 32;  // numbers are written with room for the longest
  char* const begin = out->Reserve(value.item().size() * kTextPerPackedByteMax + kSlackBytes);
  out->Commit(static_cast<size_t>(WritePacked(begin, value) - begin));
}

void AppendJsonText(JsonView value, std::string* out) {
  Buffer text;
  AppendJsonText(value, &text);
  out->append(text.view());
}

void JsonPrinter::Value(JsonView value) {
  const bool is_small = !value.is_node() && value.item().size() <= kJsonPackedBytesMax;
  if (is_small && (!value.is_container() || style_.is_compact())) {
    AppendJsonText(value, out_);
    return pace_->Step(1 + value.item().size() / 4);
  }
  if (value.kind() == JsonKind::kString) return String(value.string());
  JsonCursor at(value);
  Open(at.is_object() ? '{' : '[');
  for (; !at.done() && !is_too_long(); at.Next()) {
    at.is_object() ? Member(at.name()) : Element();
    Value(at.value());
  }
  Close(at.is_object() ? '}' : ']');
}

void JsonPrinter::Open(char bracket) {
  out_->Append({&bracket, 1});
  ++depth_;
  is_first_ = true;
}

void JsonPrinter::Element() {
  if (!std::exchange(is_first_, false)) out_->Append(",");
  BreakLine();
}

void JsonPrinter::Member(std::string_view name) {
  Element();
  String(name);
  out_->Append(":");
  if (!is_too_long()) out_->Append(style_.space);
}

void JsonPrinter::Close(char bracket) {
  --depth_;
  if (!std::exchange(is_first_, false)) BreakLine();
  out_->Append({&bracket, 1});
}

void JsonPrinter::BreakLine() {
  if (style_.is_compact() || is_too_long()) return;
  out_->Append(style_.newline);
  for (size_t i = 0; i < depth_ && !is_too_long(); ++i) out_->Append(style_.indent);
  pace_->Step(1 + (style_.newline.size() + depth_ * style_.indent.size()) / 32);
}

void JsonPrinter::String(std::string_view text) {
  out_->Append("\"");
  for (size_t at = 0; at < text.size() && !is_too_long(); at += kTextPieceBytes) {
    const std::string_view piece = text.substr(at, kTextPieceBytes);
    AppendJsonEscaped(piece, out_);
    pace_->Step(1 + piece.size() / 16);
  }
  out_->Append("\"");
}

}  // namespace torc

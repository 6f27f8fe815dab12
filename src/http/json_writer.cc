#include "http/json_writer.h"

#include <algorithm>

#include "base/text.h"

namespace torc {
namespace {

// How many bytes the character takes that begins the text; 0 if UTF-8 has none like that.
size_t Utf8Bytes(std::string_view text) {
  const auto at = [text](size_t i) { return static_cast<uint8_t>(text[i]); };
  if (at(0) < 0x80) return 1;
  const size_t size = at(0) >= 0xf0 ? 4 : at(0) >= 0xe0 ? 3 : 2;
  if (at(0) < 0xc2 || at(0) > 0xf4 || text.size() < size) return 0;
  for (size_t i = 1; i < size; ++i) {
    if ((at(i) & 0xc0) != 0x80) return 0;
  }
  // Longer than need be, half of a UTF-16 pair, beyond the last character.
  const bool wrong = (at(0) == 0xe0 && at(1) < 0xa0) || (at(0) == 0xed && at(1) >= 0xa0) ||
                     (at(0) == 0xf0 && at(1) < 0x90) || (at(0) == 0xf4 && at(1) >= 0x90);
  return wrong ? 0 : size;
}

bool IsDecimal(std::string_view text) {
  const size_t point = text.find('.');
  const std::string_view whole = text.substr(0, point);
  if (!ParseInt64(whole) && !ParseUint64(whole) && whole != "-0") return false;
  if (point == std::string_view::npos) return true;
  const std::string_view digits = text.substr(point + 1);
  return !digits.empty() && digits.find_first_not_of("0123456789") == std::string_view::npos;
}

}  // namespace

std::string JsonName(std::string_view name) {
  std::string out(name);
  std::replace(out.begin(), out.end(), '-', '_');
  return out;
}

void JsonWriter::BeginValue() {
  if (follows_) out_ += ',';
  follows_ = true;
}

void JsonWriter::Open(char bracket) {
  BeginValue();
  out_ += bracket;
  follows_ = false;
}

void JsonWriter::Close(char bracket) {
  out_ += bracket;
  follows_ = true;
}

void JsonWriter::Name(std::string_view name) {
  Text(name);
  out_ += ':';
  follows_ = false;
}

void JsonWriter::Text(std::string_view text) {
  BeginValue();
  out_ += '"';
  while (!text.empty()) {
    const size_t size = Utf8Bytes(text);
    const auto first = static_cast<uint8_t>(text[0]);
    if (size == 0) {
      out_ += Format("\\\\x%02x", first);
    } else if (first < 0x20) {
      out_ += Format("\\u%04x", first);
    } else {
      if (first == '"' || first == '\\') out_ += '\\';
      out_ += text.substr(0, size);
    }
    text.remove_prefix(std::max<size_t>(size, 1));
  }
  out_ += '"';
}

void JsonWriter::Number(int64_t value) {
  BeginValue();
  out_ += DecimalText(value).view();
}

void JsonWriter::Null() {
  BeginValue();
  out_ += "null";
}

void JsonWriter::Figure(std::string_view text) {
  if (!IsDecimal(text)) return Text(text);
  BeginValue();
  out_ += text;
}

}  // namespace torc

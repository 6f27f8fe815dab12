#include "http/json_writer.h"

#include <algorithm>

#include "base/text.h"
#include "resp/utf8.h"

namespace torc {
namespace {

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

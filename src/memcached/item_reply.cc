#include "memcached/item_reply.h"

#include <iterator>

namespace torc::memcached {
namespace {

// Reads the number and the line end that follow a type byte. Returns the position after them, or
// null. A negative number comes back in two's complement.
const char* ReadNumberLine(const char* at, const char* end, uint64_t* number) {
  const bool is_negative = at != end && *at == '-';
  if (is_negative) ++at;
  uint64_t value = 0;
  for (; at != end && *at != '\r'; ++at) value = 10 * value + static_cast<uint8_t>(*at - '0');
  *number = is_negative ? 0 - value : value;
  return end - at < 2 ? nullptr : at + 2;
}

const char* ReadValue(const char* at, const char* end, ItemReply* reply) {
  uint64_t size_bytes = 0;
  at = ReadNumberLine(at + 1, end, &size_bytes);
  if (at == nullptr || size_bytes == UINT64_MAX) return at;
  if (end - at < 2 || static_cast<uint64_t>(end - at - 2) < size_bytes) return nullptr;
  reply->has_value = true;
  reply->text = {at, size_bytes};
  return at + size_bytes + 2;
}

const char* ReadFields(const char* at, const char* end, ItemReply* reply) {
  uint64_t count = 0;
  at = ReadNumberLine(at + 1, end, &count);
  if (at == nullptr || at == end) return nullptr;
  at = ReadValue(at, end, reply);
  uint64_t numbers[] = {0, 0, UINT64_MAX, 0, 0, 0};
  for (size_t i = 0; i + 1 < count && i < std::size(numbers); ++i) {
    if (at == nullptr || at == end) return nullptr;
    at = ReadNumberLine(at + 1, end, &numbers[i]);
  }
  reply->flags = numbers[0];
  reply->cas = numbers[1];
  reply->ttl_s = static_cast<int64_t>(numbers[2]);
  reply->size_bytes = numbers[3];
  reply->idle_s = numbers[4];
  reply->state = numbers[5];
  return at;
}

size_t ReadStatus(std::string_view bytes, ItemReply* reply) {
  using Outcome = ItemReply::Outcome;
  constexpr std::string_view kOk = "+OK\r\n";
  if (bytes.starts_with(kOk)) return kOk.size();
  const size_t line_end = bytes.find("\r\n", 1);
  if (line_end == std::string_view::npos) return 0;
  reply->text = bytes.substr(1, line_end - 1);
  reply->outcome = reply->text == kExistsStatus       ? Outcome::kExists
                   : reply->text == kNotStoredStatus  ? Outcome::kNotStored
                   : reply->text == kNonNumericStatus ? Outcome::kNonNumeric
                                                      : Outcome::kError;
  return line_end + 2;
}

}  // namespace

size_t ReadItemReply(std::string_view bytes, ItemReply* reply) {
  if (bytes.empty()) return 0;
  const char* const end = bytes.data() + bytes.size();
  const char* after = nullptr;
  if (bytes[0] == '*') {
    after = ReadFields(bytes.data(), end, reply);
  } else if (bytes[0] == '$') {
    after = ReadValue(bytes.data(), end, reply);
    if (!reply->has_value) reply->outcome = ItemReply::Outcome::kMissing;
  } else {
    return ReadStatus(bytes, reply);
  }
  return after == nullptr ? 0 : static_cast<size_t>(after - bytes.data());
}

}  // namespace torc::memcached

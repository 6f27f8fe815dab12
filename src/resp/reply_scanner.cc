#include "resp/reply_scanner.h"

#include <algorithm>
#include <optional>

#include "base/text.h"

namespace torc {
namespace {

// Beyond these a length is a mistake, not a reply.
constexpr int64_t kBulkBytesMax = int64_t{1} << 40;
constexpr int64_t kCountMax = int64_t{1} << 32;

// The usual reply, a string below 100 kB that has come whole: its size. Otherwise 0.
size_t WholeString(std::string_view bytes) {
  constexpr size_t kDigitsMax = 5;
  if (bytes.size() < kDigitsMax + 3 || bytes[0] != '$' || bytes[1] < '1' || bytes[1] > '9')
    return 0;
  size_t length = 0;
  size_t at = 1;
  for (; at <= kDigitsMax && bytes[at] >= '0' && bytes[at] <= '9'; ++at) {
    length = 10 * length + static_cast<size_t>(bytes[at] - '0');
  }
  const size_t size_bytes = at + 2 + length + 2;
  return bytes[at] == '\r' && bytes[at + 1] == '\n' && size_bytes <= bytes.size() ? size_bytes : 0;
}

}  // namespace

void ReplyScanner::TakeLine(std::string_view line) {
  constexpr std::string_view kLineTypes = "+-:_#,(";
  const char type = line.empty() ? '\0' : line[0];
  if (type != '|') --wanted_;  // attributes stand before the value they belong to
  if (kLineTypes.find(type) != std::string_view::npos) return;
  const std::optional<int64_t> count = ParseInt64(line.substr(std::min<size_t>(line.size(), 1)));
  const bool has_bytes = type == '$' || type == '=' || type == '!';
  const bool has_values = type == '*' || type == '~' || type == '>';
  const bool has_pairs = type == '%' || type == '|';
  if (!count || *count < -1 || !(has_bytes || has_values || has_pairs) ||
      *count > (has_bytes ? kBulkBytesMax : kCountMax) || wanted_ > uint64_t{1} << 62) {
    broken_ = true;
  } else if (*count > 0 && !has_bytes) {
    wanted_ += static_cast<uint64_t>(*count) * (has_pairs ? 2 : 1);
  } else if (*count >= 0 && has_bytes) {
    at_ += static_cast<size_t>(*count) + 2;
  }
}

size_t ReplyScanner::Find(std::string_view bytes) {
  if (at_ == 0 && searched_ == 0) {
    if (const size_t size_bytes = WholeString(bytes)) return size_bytes;
  }
  while (wanted_ > 0 && !broken_) {
    const size_t end = bytes.find("\r\n", std::max(at_, searched_));
    if (end == std::string_view::npos) {
      // Its first half may be there.
      searched_ = bytes.size() - std::min<size_t>(bytes.size(), 1);
      return 0;
    }
    const std::string_view line = bytes.substr(at_, end - at_);
    at_ = end + 2;
    TakeLine(line);
  }
  if (broken_ || at_ > bytes.size()) return 0;
  const size_t size_bytes = at_;
  *this = ReplyScanner();
  return size_bytes;
}

}  // namespace torc

#include "resp/reply_parts.h"

#include <algorithm>

#include "base/text.h"
#include "resp/reply_scanner.h"

namespace torc {
namespace {

// Behind the type byte, up to the line's end.
std::string_view FirstLineOf(std::string_view reply) {
  return reply.empty() ? reply : reply.substr(1, reply.find("\r\n") - 1);
}

}  // namespace

int64_t IntegerOf(std::string_view reply) {
  return reply.starts_with(':') ? ParseInt64(FirstLineOf(reply)).value_or(0) : 0;
}

std::string_view TextOf(std::string_view reply) {
  const std::string_view line = FirstLineOf(reply);
  if (reply.starts_with('+')) return line;
  const size_t frame_bytes = line.size() + 5;
  if (!reply.starts_with('$') || reply.size() < frame_bytes) return {};
  return reply.substr(line.size() + 3, reply.size() - frame_bytes);
}

std::vector<std::string_view> ElementsOf(std::string_view reply) {
  std::vector<std::string_view> elements;
  if (!reply.starts_with('*') && !reply.starts_with('%')) return elements;
  std::string_view rest = reply.substr(std::min(reply.size(), FirstLineOf(reply).size() + 3));
  ReplyScanner scanner;
  while (const size_t size_bytes = scanner.Find(rest)) {
    elements.push_back(rest.substr(0, size_bytes));
    rest.remove_prefix(size_bytes);
  }
  return elements;
}

}  // namespace torc

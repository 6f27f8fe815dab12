#pragma once

// Counts complete HTTP replies in a stream of bytes. Input is trusted to be as Torc writes it: a body
// has a Content-Length.

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

namespace torc::bench {

class HttpReplyCounter {
 public:
  // Returns how many replies became complete within `bytes`.
  size_t Feed(std::string_view bytes) {
    unfinished_ += bytes;
    size_t replies = 0;
    for (; TakeReply(); ++replies) {
    }
    return replies;
  }

  // Replies so far whose status was not 200.
  uint64_t errors() const { return errors_; }

 private:
  bool TakeReply() {
    constexpr std::string_view kHeadEnd = "\r\n\r\n";
    constexpr std::string_view kLength = "\nContent-Length: ";
    const size_t head_bytes = unfinished_.find(kHeadEnd);
    if (head_bytes == std::string::npos) return false;
    const size_t length_at = unfinished_.find(kLength);
    size_t size_bytes = head_bytes + kHeadEnd.size();
    if (length_at < head_bytes)
      size_bytes += std::strtoul(&unfinished_[length_at + kLength.size()], nullptr, 10);
    if (unfinished_.size() < size_bytes) return false;
    if (!unfinished_.starts_with("HTTP/1.1 200")) ++errors_;
    unfinished_.erase(0, size_bytes);
    return true;
  }

  std::string unfinished_;
  uint64_t errors_ = 0;
};

}  // namespace torc::bench

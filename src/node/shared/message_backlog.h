#pragma once

// MessageBacklog: the memory of published messages queued between the shards and the consensus
// thread, in one direction. Writes wait in the same queue. Thread-safe.

#include <atomic>
#include <cstddef>

namespace torc::cluster {

class MessageBacklog {
 public:
  explicit MessageBacklog(size_t bytes_max) : bytes_max_(bytes_max) {}

  void Add(size_t text_bytes) { bytes_ += kMessageBytes + text_bytes; }
  // Returns true if the backlog was full and now has room.
  bool Remove(size_t text_bytes) {
    const size_t bytes = kMessageBytes + text_bytes;
    const size_t before = bytes_.fetch_sub(bytes);
    return before > bytes_max_ && before - bytes <= bytes_max_;
  }
  bool is_full() const { return bytes_ > bytes_max_; }

 private:
  static constexpr size_t kMessageBytes = 256;  // approximate overhead per message
  const size_t bytes_max_;
  std::atomic<size_t> bytes_ = 0;
};

}  // namespace torc::cluster

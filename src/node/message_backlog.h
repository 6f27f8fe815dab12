#pragma once

// MessageBacklog: the bytes of published messages that shards have accepted and the consensus thread
// has not sent yet. The shards are quicker, and writes wait in the same line: so PUBLISH waits when
// there are many. Any thread.

#include <atomic>
#include <cstddef>

namespace torc::cluster {

class MessageBacklog {
 public:
  static constexpr size_t kBytesMax = size_t{8} << 20;

  void Add(size_t bytes) { bytes_ += bytes; }
  // True if it was full, and is no longer.
  bool Remove(size_t bytes) {
    const size_t before = bytes_.fetch_sub(bytes);
    return before > kBytesMax && before - bytes <= kBytesMax;
  }
  bool is_full() const { return bytes_ > kBytesMax; }

 private:
  std::atomic<size_t> bytes_ = 0;
};

}  // namespace torc::cluster

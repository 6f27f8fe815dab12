#pragma once

// TrafficWatch: when a connection's bytes have last moved. It compares the counters now and then, so
// that reading and writing need no clock.

#include <cstdint>
#include <utility>

namespace torc {

class TrafficWatch {
 public:
  struct Counts {
    uint64_t read_bytes = 0;      // from the peer, ever
    uint64_t written_bytes = 0;   // for the peer, ever
    uint64_t waiting_bytes = 0;   // part of written_bytes that the kernel has not taken
    bool is_mid_request = false;  // a part of one has arrived
  };
  void Look(const Counts& counts, int64_t now_ms) {
    const auto read = static_cast<uint32_t>(counts.read_bytes);
    const auto taken = static_cast<uint32_t>(counts.written_bytes - counts.waiting_bytes);
    const bool has_sent = std::exchange(read_bytes_, read) != read;
    const bool has_taken = std::exchange(taken_bytes_, taken) != taken;
    if (has_taken || counts.waiting_bytes == 0) taken_at_ms_ = now_ms;
    if ((has_sent && counts.is_mid_request) || (has_taken && counts.waiting_bytes > 0))
      moved_at_ms_ = now_ms;
  }

  // For how long the peer has taken none of the bytes that wait for it.
  int64_t StalledMs(int64_t now_ms) const { return now_ms - taken_at_ms_; }
  // When a part of a request or reply has last moved.
  int64_t moved_at_ms() const { return moved_at_ms_; }

 private:
  // Only the low bits, which tell a change.
  uint32_t read_bytes_ = 0;
  uint32_t taken_bytes_ = 0;
  int64_t taken_at_ms_ = 0;
  int64_t moved_at_ms_ = 0;
};

}  // namespace torc

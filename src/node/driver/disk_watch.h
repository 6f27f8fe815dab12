#pragma once

// DiskWatch: finds a slow disk by the time that appends to the log take. They run on the threads that have
// the replicas, so a node whose disk is slow stalls every partition that it leads. One long append, such as
// that of a suspended process, proves nothing.

#include <cstdint>

#include "base/ids.h"

namespace torc::cluster {

class DiskWatch {
 public:
  void NoteAppend(uint64_t size_bytes, MonoUs began, MonoUs ended) {
    const int64_t took_us = ended - began;
    if (took_us < kLongUs + static_cast<int64_t>(size_bytes) / kBytesInUs) return;
    if (began >= window_began_ + kWindowUs) {
      window_began_ = began;
      long_us_ = long_count_ = 0;
    }
    long_us_ += took_us;
    if (++long_count_ >= kLongCountMin && 2 * long_us_ >= kWindowUs) slow_until_ = ended + kStaysUs;
  }

  // Whether slow appends have recently taken half of the time.
  bool IsSlow(MonoUs now) const { return now < slow_until_; }

 private:
  static constexpr int64_t kLongUs = 30'000;
  static constexpr int64_t kBytesInUs = 20;  // what any sound disk takes: 20 MB/s
  static constexpr int64_t kLongCountMin = 3;
  static constexpr int64_t kWindowUs = 3'000'000;
  static constexpr int64_t kStaysUs = 10'000'000;

  MonoUs window_began_{INT64_MIN / 2};
  int64_t long_us_ = 0;
  int64_t long_count_ = 0;
  MonoUs slow_until_{INT64_MIN};
};

}  // namespace torc::cluster

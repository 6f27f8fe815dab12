#pragma once

// GainWatch: whether a family's new values still pack as well as they did when its dictionary was new.
// It compares windows of some megabytes.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace torc {

class GainWatch {
 public:
  // Counts a value. True if another dictionary is worth a try: they pack much worse, or the last gained nothing. Each
  // try that was in vain doubles the wait for the next.
  bool WantsTraining(size_t plain_bytes, size_t stored_bytes) {
    constexpr size_t kWindowBytes = size_t{1} << 20;
    constexpr uint32_t kWindowValues = 256;
    constexpr double kWorseTimes = 1.35;
    constexpr double kNoGain = 0.875;
    constexpr uint32_t kPatienceMax = 1024;
    failures_ = stored_bytes < plain_bytes ? 0 : failures_ + 1;
    window_.plain_bytes += plain_bytes;
    window_.stored_bytes += stored_bytes;
    if (++window_.value_count < kWindowValues || window_.plain_bytes < kWindowBytes) return false;
    const Window window = std::exchange(window_, {});
    const double left =
        static_cast<double>(window.stored_bytes) / static_cast<double>(window.plain_bytes);
    if (first_left_ == 0) {
      first_left_ = left;
      patience_ = left < last_left_ * kNoGain ? 2 : std::min(2 * patience_, kPatienceMax);
    }
    last_left_ = left;
    const bool is_bad = std::max(left, first_left_) > kNoGain || left > first_left_ * kWorseTimes;
    bad_windows_ = is_bad ? bad_windows_ + 1 : 0;
    return bad_windows_ >= patience_;
  }
  void NoteTrained() {
    window_ = {};
    first_left_ = 0;
    bad_windows_ = 0;
    failures_ = 0;
  }
  // After a run of values that did not shrink, only one in so many is tried.
  bool PassesOver() {
    constexpr uint32_t kRun = 32;
    return failures_ >= kRun && ++passed_ % kRun != 0;
  }

 private:
  struct Window {
    size_t plain_bytes = 0;
    size_t stored_bytes = 0;
    uint32_t value_count = 0;
  };

  Window window_;
  // Stored ÷ plain in the first window since the training; 0: not known yet.
  double first_left_ = 0;
  double last_left_ = 1;
  uint32_t patience_ = 2;  // in bad windows
  uint32_t bad_windows_ = 0;
  uint32_t failures_ = 0;
  uint32_t passed_ = 0;
};

}  // namespace torc

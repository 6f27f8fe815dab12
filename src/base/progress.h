#pragma once

// How far a long task has come, in the same words for all of them. The rate is the mean since the
// task began. Pure: the time comes in.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace torc {

struct Progress {
  enum class Unit : uint8_t { kBytes, kKeys, kSlots };

  Unit unit = Unit::kBytes;
  uint64_t done = 0;
  uint64_t total = 0;  // 0: unknown
  int64_t elapsed_ms = 0;

  // Nothing while the total is unknown.
  std::optional<double> Percent() const;
  uint64_t PerSecond() const;
  // Rounded up. Nothing while the total is unknown, or no work is done yet.
  std::optional<int64_t> SecondsLeft() const;

  // For the log: "25.0% of 400 keys, 50 keys/s, 6 seconds left".
  std::string Text() const;
  // The value of an INFO field progress_<task>; what is unknown is left out:
  // "unit=keys,done=100,per_second=50,total=400,percent=25.0,seconds_left=6".
  std::string InfoValue() const;
};

// Logs the progress of one task every two seconds, so a short task logs nothing.
class ProgressLog {
 public:
  static constexpr int64_t kIntervalMs = 2000;

  void Note(std::string_view task, const Progress& progress);

 private:
  int64_t logged_ms_ = 0;  // since the task began
};

}  // namespace torc

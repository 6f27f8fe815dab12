#pragma once

// BuildWatch: tells whether the build of an index makes progress. Work alone is none: a scan that
// begins anew again and again is stalled, too.

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "base/ids.h"

namespace torc {

class BuildWatch {
 public:
  static constexpr int64_t kStallMs = 5000;
  // So often a partition's scan may begin anew within one build, as after a flush or a move.
  static constexpr int kRestartsMax = 3;

  void NoteStep() { has_stepped_ = true; }
  void NoteRestart(PartitionId partition) { is_set_back_ |= ++restarts_[partition] > kRestartsMax; }
  // Call it after work was tried. True if the build is stalled.
  bool Look(bool is_building, int64_t now_ms) {
    // After a setback, steps do not count for so long.
    constexpr int64_t kSetbackMs = 1000;
    if (!is_building) {
      *this = {};
      return false;
    }
    if (std::exchange(is_set_back_, false)) counts_from_ms_ = now_ms + kSetbackMs;
    const bool has_progressed = std::exchange(has_stepped_, false) && now_ms >= counts_from_ms_;
    if (has_progressed || !progress_at_ms_) progress_at_ms_ = now_ms;
    return now_ms - *progress_at_ms_ >= kStallMs;
  }

 private:
  std::map<PartitionId, int> restarts_;
  bool has_stepped_ = false;
  bool is_set_back_ = false;
  int64_t counts_from_ms_ = INT64_MIN;
  std::optional<int64_t> progress_at_ms_;
};

}  // namespace torc

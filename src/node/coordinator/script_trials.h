#pragma once

// ScriptTrials: which scripts are worth a trial at the leader of their declared keys. One that keeps
// reaching further goes without for more and more runs. Scripts are known by their text or digest.

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "base/hash.h"

namespace torc::cluster {

class ScriptTrials {
 public:
  static constexpr int kSkipsMax = 255;

  // Asked whenever a run is routed, which for one that has to wait is a few times.
  bool Admits(std::string_view script) {
    const auto found = scripts_.empty() ? scripts_.end() : scripts_.find(HashBytes(script, 0));
    if (found == scripts_.end()) return true;
    if (found->second.skips_left > 0) return false;
    if (++found->second.admissions > kAdmissionsToForget) scripts_.erase(found);
    return true;
  }
  // A run is coordinated, because it was not admitted or its trial has failed.
  void NoteCoordinated(std::string_view script) {
    if (scripts_.size() >= kScriptsMax) scripts_.clear();
    const auto [found, is_new] = scripts_.try_emplace(HashBytes(script, 0));
    Failing& it = found->second;
    if (it.skips_left > 0) {
      --it.skips_left;
    } else if (!is_new) {
      it.skips_left = it.skips = std::min(2 * it.skips + 1, kSkipsMax);
      it.admissions = 0;
    }
  }

 private:
  static constexpr size_t kScriptsMax = 1024;
  static constexpr int kAdmissionsToForget = 8;
  struct Failing {
    int skips = 0;  // after the last failure
    int skips_left = 0;
    int admissions = 0;  // since the last failure
  };

  absl::flat_hash_map<uint64_t, Failing> scripts_;
};

}  // namespace torc::cluster

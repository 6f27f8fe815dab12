#pragma once

// EvictionPatience: how long a leader leaves a full disk to others. They may have nothing to evict: their
// keys are in their memory, or the policy spares them.

#include <cstdint>

#include "base/ids.h"

namespace torc {

class EvictionPatience {
 public:
  explicit EvictionPatience(int64_t patience_ms) : patience_ms_(patience_ms) {}

  void Renew() { *this = EvictionPatience(patience_ms_); }
  // The disk has not been too full for long, so that was another time.
  void RenewIfUnasked(UnixMs now) {
    if (IsAfterGap(now)) Renew();
  }
  // Call it some times a second while the disk is too full. True until Renew once it has not shrunk for long.
  bool HasEnded(uint64_t cold_bytes, UnixMs now) {
    const bool has_shrunk = cold_bytes < first_bytes_ - first_bytes_ / 128;
    if (has_shrunk || IsAfterGap(now)) {
      first_bytes_ = cold_bytes;
      first_at_ = now;
    }
    last_at_ = now;
    has_ended_ |= now >= first_at_ + patience_ms_;
    return has_ended_;
  }

 private:
  bool IsAfterGap(UnixMs now) const { return now > last_at_ + patience_ms_; }

  int64_t patience_ms_;
  uint64_t first_bytes_ = UINT64_MAX;
  UnixMs first_at_;
  UnixMs last_at_;
  bool has_ended_ = false;
};

}  // namespace torc

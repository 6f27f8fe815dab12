#include "node/transfer/move_progress.h"

#include <algorithm>
#include <utility>

#include "base/text.h"

namespace torc::cluster {

std::optional<std::string> MoveProgress::Look(uint64_t moving, uint64_t bytes_sent, MonoUs now) {
  constexpr int64_t kSecondUs = 1'000'000;
  constexpr int64_t kSayUs = 5 * kSecondUs;
  if (std::exchange(moving_, moving) == 0) {
    total_ = 0;
    began_at_ = rate_at_ = said_at_ = now;
    began_bytes_ = rate_bytes_ = view_.bytes_sent;
  }
  view_.bytes_sent = bytes_sent;
  total_ = std::max(total_, moving);
  const auto passed_us = static_cast<uint64_t>(now - began_at_);
  if (moving == 0) {
    view_ = {.bytes_sent = bytes_sent};
    if (said_at_ == began_at_) return std::nullopt;
    return Format("all partitions that this node leads are in place: %s sent in %zu s",
                  HumanBytes(bytes_sent - began_bytes_).c_str(), passed_us / kSecondUs);
  }
  const uint64_t done = total_ - moving;
  view_.percent = done * 100 / total_;
  view_.seconds_left = done == 0 ? -1 : static_cast<int64_t>(passed_us * moving / done / kSecondUs);
  if (now >= rate_at_ + kSecondUs) {
    view_.bytes_per_s = (bytes_sent - std::exchange(rate_bytes_, bytes_sent)) * kSecondUs /
                        static_cast<uint64_t>(now - std::exchange(rate_at_, now));
  }
  // A stalled move is logged less often.
  if (now < said_at_ + (view_.bytes_per_s > 0 ? kSayUs : 12 * kSayUs)) return std::nullopt;
  said_at_ = now;
  const std::string left =
      done == 0 ? "" : ", about " + std::to_string(view_.seconds_left) + " s left";
  return Format("moving partitions: %zu of %zu in place (%zu %%), %s/s%s", done, total_,
                view_.percent, HumanBytes(view_.bytes_per_s).c_str(), left.c_str());
}

}  // namespace torc::cluster

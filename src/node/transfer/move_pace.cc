#include "node/transfer/move_pace.h"

#include <algorithm>
#include <utility>

namespace torc::cluster {
namespace {

// Timed writes that total less than this are too few to judge by, or to slow a move down for.
constexpr double kTimedUsMin = 2'000;
// Added latency that no client notices.
constexpr double kUnnoticedUs = 200;
// Added latency that clients bear for an urgent move.
constexpr double kBearableUs = 2'000;
// A write that takes longer may never commit: its leader may have been deposed.
constexpr int64_t kTimedUsMax = 100'000;
// Weights of a new sample in the moving average of the usual latency. A faster sample weighs more,
// so that a bulk load or a bad moment does not excuse the next move. A sample weighs little during
// a move at the minimum rate: the latency then is not the move's fault, and must not keep it
// crawling for hours.
constexpr double kLearnedPart = 1.0 / 16;
constexpr double kLearnedPartOfQuicker = 1.0 / 4;
constexpr double kLearnedPartInMove = 1.0 / 128;
// Each Look raises the rate by 1/kFirstGrowth until clients first notice, then by 1/kLaterGrowth:
// from then on the rate keeps hitting their limit and delaying them, which should be rare.
constexpr uint64_t kFirstGrowth = 8;
constexpr uint64_t kLaterGrowth = 32;

uint64_t LowestRate(const MovePace::Sight& sight) {
  return MovePace::kBytesPerSMin * (sight.is_urgent ? MovePace::kUrgentFactor : 1);
}

}  // namespace

void WriteTimer::End(MonoUs now) {
  const auto wait_us = static_cast<double>(now - timed_->since);
  waits_us_ += wait_us;
  squared_waits_ += wait_us * wait_us;
  timed_.reset();
}

std::optional<double> MovePace::TakeWaitUs(MonoUs now) {
  double waits_us = 0;
  double squared_waits = 0;
  for (WriteTimer& timer : timers_) {
    if (timer.is_timing() && now - timer.timed_->since >= kTimedUsMax) timer.End(now);
    waits_us += std::exchange(timer.waits_us_, 0);
    squared_waits += std::exchange(timer.squared_waits_, 0);
  }
  if (waits_us < kTimedUsMin) return std::nullopt;
  return squared_waits / waits_us;
}

void MovePace::Learn(double wait_us, const Sight& sight) {
  if (sight.moves && bytes_per_s_ != LowestRate(sight)) return;
  const double usual_us = usual_us_.value_or(wait_us);
  const double part_at_rest = wait_us < usual_us ? kLearnedPartOfQuicker : kLearnedPart;
  usual_us_ = usual_us + (wait_us - usual_us) * (sight.moves ? kLearnedPartInMove : part_at_rest);
}

void MovePace::Look(const Sight& sight, MonoUs now) {
  const std::optional<double> wait_us = TakeWaitUs(now);
  const auto elapsed_us = static_cast<uint64_t>(std::max<int64_t>(now - looked_at_, 1));
  const uint64_t sent_per_s = (sight.bytes_sent - bytes_sent_) * 1'000'000 / elapsed_us;
  looked_at_ = now;
  bytes_sent_ = sight.bytes_sent;
  was_noticed_ &= sight.moves;
  if (wait_us.has_value()) Learn(*wait_us, sight);
  if (!wait_us.has_value() || !usual_us_.has_value() || sight.slowdown_percent == 0) {
    bytes_per_s_ = 0;
    return;
  }
  if (!sight.moves) {
    bytes_per_s_ = 2 * LowestRate(sight);
    return;
  }
  const double allowed_us = *usual_us_ * static_cast<double>(100 + sight.slowdown_percent) / 100 +
                            (sight.is_urgent ? kBearableUs : kUnnoticedUs);
  // A limit far above the actual rate would take long to have an effect again.
  const uint64_t present = bytes_per_s_ == 0 ? sent_per_s : std::min(bytes_per_s_, 2 * sent_per_s);
  const bool is_noticed = *wait_us > allowed_us;
  was_noticed_ |= is_noticed;
  const uint64_t grown = present + present / (was_noticed_ ? kLaterGrowth : kFirstGrowth);
  bytes_per_s_ = std::max(is_noticed ? present / 2 : grown, LowestRate(sight));
}

}  // namespace torc::cluster

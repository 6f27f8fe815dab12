#include "types/search/run/query_job.h"

#include <algorithm>
#include <utility>

#include "base/ids.h"
#include "command/long_calls.h"
#include "command/tier/readiness.h"

namespace torc {

QueryJob::QueryJob(Clock* clock, std::shared_ptr<const IndexSpec> spec, Argv argv,
                   std::span<ShardIndexes* const> shards, PartitionSet mask, UnixMs now)
    : clock_(clock),
      spec_(std::move(spec)),
      words_(argv.begin(), argv.end()),
      argv_(words_.begin(), words_.end()),
      mask_(std::move(mask)),
      began_ns_(clock->MonoNs()),
      last_run_ns_(began_ns_) {
  for (ShardIndexes* shard : shards) {
    views_.emplace_back(shard, *spec_, &mask_, now).set_on_unreadable([this] {
      StopAs(State::kFailed, kUnreadableKeyError);
    });
  }
}

void QueryJob::Begin(std::unique_ptr<Fiber> fiber, Body body) {
  fiber_ = std::move(fiber);
  body_ = std::move(body);
  fiber_->Begin([this] {
    if (!is_stopped_) body_(*this);
    CloseViews();
  });
}

QueryJob::State QueryJob::RunSlice(int64_t slice_us) {
  // So much work between two looks at the clock, at most and for each microsecond of the slice.
  constexpr int64_t kUnitsMax = 1000;
  if (has_returned_) return state_;
  if (has_paused_) {
    last_run_ns_ = clock_->MonoNs();
    if (reads_views_ && !std::ranges::all_of(views_, &IndexView::Resume)) StopAs(State::kLost);
  }
  if (state_ == State::kHasPiece) state_ = State::kRunning;
  slice_end_ns_ = slice_us == 0 ? INT64_MAX : last_run_ns_ + slice_us * kNsPerUs;
  left_ = slice_units_ = slice_us == 0 ? kUnitsMax : std::min(kUnitsMax, slice_us * kUnitsPerUs);
  has_returned_ = fiber_->Resume();
  if (has_returned_) return state_ = is_stopped_ ? state_ : State::kDone;
  has_paused_ = true;
  earlier_ns_ += clock_->MonoNs() - last_run_ns_;
  return state_;
}

int64_t QueryJob::Rest() {
  const int64_t now_ns = clock_->MonoNs();
  if (now_ns >= deadline_ns_) StopAs(State::kFailed, kQueryTimedOut);
  if (now_ns >= slice_end_ns_) fiber_->Pause();
  return slice_units_;
}

void QueryJob::StopAs(State state, std::string_view error) {
  if (std::exchange(is_stopped_, true)) return;
  state_ = state;
  error_ = error;
  for (IndexView& view : views_) view.Lose();
}

void QueryJob::CloseViews() {
  reads_views_ = false;
  for (; !views_.empty(); views_.pop_back()) views_.back().Release(*this);
}

void QueryJob::SetTimeout(int64_t timeout_ms) {
  constexpr int64_t kTimeoutMsMax = int64_t{1} << 40;
  if (timeout_ms > 0) deadline_ns_ = began_ns_ + std::min(timeout_ms, kTimeoutMsMax) * kNsPerMs;
}

void QueryJob::HandOverOutput() {
  if (is_stopped_) return output_.Clear();
  state_ = State::kHasPiece;
  fiber_->Pause();
}

}  // namespace torc

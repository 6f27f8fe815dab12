#pragma once

// QueryJob: the work of one query, done in slices between which the process serves everybody else.
// It runs on a fiber, and reads views of the index, so it locks nothing and sees one instant.
// Whoever runs a slice has borrowed the shards of the views.

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "command/spec/arg_cursor.h"
#include "command/yield/fiber.h"
#include "torc/env.h"
#include "types/search/call_scope.h"
#include "types/search/index/index_view.h"

namespace torc {

inline constexpr std::string_view kQueryTimedOut = "Timeout limit was reached";

class QueryJob final : public Pace {
 public:
  enum class State : uint8_t {
    kRunning,
    kHasPiece,  // output() is to be taken and emptied, and more follows
    kDone,
    // --- It is stopped, and has yet to be wound up
    kFailed,  // error() says why
    kLost,    // a view is
  };
  using Body = std::function<void(QueryJob& job)>;

  // Opens the views at once. The clock must outlive it.
  QueryJob(Clock* clock, std::shared_ptr<const IndexSpec> spec, Argv argv,
           std::span<ShardIndexes* const> shards = {}, PartitionSet mask = {}, UnixMs now = {});
  QueryJob(const QueryJob&) = delete;
  QueryJob& operator=(const QueryJob&) = delete;
  // Its body has returned.
  ~QueryJob() = default;

  void Begin(std::unique_ptr<Fiber> fiber, Body body);
  // `slice_us` 0: without a pause.
  State RunSlice(int64_t slice_us);
  // Slices then only wind it up.
  void Stop() { StopAs(State::kLost); }
  State state() const { return state_; }
  std::string_view error() const { return error_; }
  bool has_returned() const { return has_returned_; }
  std::unique_ptr<Fiber> TakeFiber() { return std::move(fiber_); }
  int64_t last_run_ns() const { return last_run_ns_; }
  // Of all slices but the last.
  int64_t earlier_ns() const { return earlier_ns_; }
  const PartitionSet& mask() const { return mask_; }
  Buffer& output() { return output_; }

  // The query has begun earlier than its job.
  void CountFrom(int64_t began_ns) { scope.began_ns = began_ns_ = began_ns; }

  // --- For the body
  const IndexSpec& spec() const { return *spec_; }
  Argv argv() const { return argv_; }
  std::deque<IndexView>& views() { return views_; }
  // From now on it needs no shard.
  void CloseViews();
  // Counted from its beginning. 0: none.
  void SetTimeout(int64_t timeout_ms);
  // Pauses until the output has been taken.
  void HandOverOutput();
  CallScope scope;  // set before it begins

  // --- For a node of a cluster
  std::vector<uint64_t> terms;  // by partition, in which it was led when the job began
  uint64_t run = 0;             // tells its pieces from those of other jobs
  uint32_t piece_count = 0;

 private:
  int64_t Rest() override;
  void StopAs(State state, std::string_view error = {});

  Clock* clock_;
  std::shared_ptr<const IndexSpec> spec_;
  std::vector<std::string> words_;
  std::vector<std::string_view> argv_;
  PartitionSet mask_;
  std::deque<IndexView> views_;
  std::unique_ptr<Fiber> fiber_;
  Body body_;
  Buffer output_;
  State state_ = State::kRunning;
  std::string_view error_;
  bool reads_views_ = true;
  bool has_paused_ = false;
  bool has_returned_ = false;
  int64_t began_ns_;
  int64_t last_run_ns_;
  int64_t earlier_ns_ = 0;
  int64_t slice_units_ = 0;
  int64_t slice_end_ns_ = 0;
  int64_t deadline_ns_ = INT64_MAX;
};

}  // namespace torc

#pragma once

// WriteWindow: back pressure on clients. A write that is not committed yet is in memory several
// times: as a value, an undo image, a log entry and frames. So only so many bytes of writes are in
// flight on a node, and none begins while some node with copies is above its maxmemory. Large and
// small writes have a window each: a small one never waits for large ones.

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace torc::cluster {

// What all threads of a node see of it.
struct SharedWindow {
  static constexpr int64_t kBytesMax = int64_t{16} << 20;

  std::atomic<int64_t> bytes_max = kBytesMax;  // by the consensus thread; 0: all writers wait
  std::array<std::atomic<int64_t>, 2> bytes{};
  std::array<std::atomic<bool>, 2> is_awaited{};
};

// A shard's part in it.
class WriteWindow {
 public:
  // `shared` must outlive it.
  explicit WriteWindow(SharedWindow* shared) : shared_(shared) {}

  // A unit of this size was proposed; it was committed, or its term has ended.
  void Add(size_t unit_bytes) { unshared_[KindOf(unit_bytes)] += CostOf(unit_bytes); }
  void Remove(size_t unit_bytes) { unshared_[KindOf(unit_bytes)] -= CostOf(unit_bytes); }
  // Other shards see it: once for many units.
  void Share() {
    for (size_t kind = 0; kind < unshared_.size(); ++kind) {
      if (unshared_[kind] != 0) shared_->bytes[kind] += std::exchange(unshared_[kind], 0);
    }
  }

  // If not, some shard's TakeOpened says when to ask again.
  bool Admits(size_t request_bytes) {
    const size_t kind = KindOf(request_bytes);
    if (IsOpen(kind)) [[likely]]
      return true;
    shared_->is_awaited[kind] = true;
    return IsOpen(kind);  // who has opened it just now did not know that anybody waits
  }
  bool is_awaited() const { return shared_->is_awaited[0] || shared_->is_awaited[1]; }
  bool TakeOpened() {
    Share();
    bool has_opened = false;
    for (size_t kind = 0; kind < unshared_.size(); ++kind) {
      has_opened |=
          shared_->is_awaited[kind] && IsOpen(kind) && shared_->is_awaited[kind].exchange(false);
    }
    return has_opened;
  }

 private:
  static constexpr size_t kLargeBytesMin = size_t{16} << 10;
  // A small write may be behind so much on a link.
  static constexpr int64_t kLargeInFlightBytesMax = int64_t{4} << 20;
  static constexpr size_t kUnitOverheadBytes = 256;

  static size_t KindOf(size_t bytes) { return bytes < kLargeBytesMin ? 0 : 1; }
  static int64_t CostOf(size_t bytes) { return static_cast<int64_t>(bytes + kUnitOverheadBytes); }
  bool IsOpen(size_t kind) const {
    const int64_t bytes_max =
        std::min<int64_t>(shared_->bytes_max, kind == 0 ? INT64_MAX : kLargeInFlightBytesMax);
    return bytes_max > 0 && shared_->bytes[kind] + unshared_[kind] < bytes_max;
  }

  SharedWindow* shared_;
  std::array<int64_t, 2> unshared_{};
};

}  // namespace torc::cluster

#pragma once

// WriteWindow: back pressure on clients. An uncommitted write is in memory several times: as a
// value, an undo image, a log entry and frames. So the bytes of writes in flight on a node are
// limited, and no write starts while a node with copies is above its maxmemory. Large and small
// writes have separate windows, so a small one never waits for large ones.

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace torc::cluster {

// The part of the window that all threads of a node share.
struct SharedWindow {
  static constexpr int64_t kBytesMax = int64_t{16} << 20;

  std::atomic<int64_t> bytes_max = kBytesMax;  // set by the consensus thread; 0: all writers wait
  std::array<std::atomic<int64_t>, 2> bytes{};
  std::array<std::atomic<bool>, 2> is_awaited{};

  bool has_waiters() const { return is_awaited[0] || is_awaited[1]; }
};

// A shard's side of the window.
class WriteWindow {
 public:
  // `shared` must outlive it.
  explicit WriteWindow(SharedWindow* shared) : shared_(shared) {}

  // Add: a unit of this size was proposed. Remove: it was committed, or its term has ended.
  void Add(size_t unit_bytes) { unshared_[KindOf(unit_bytes)] += CostOf(unit_bytes); }
  void Remove(size_t unit_bytes) { unshared_[KindOf(unit_bytes)] -= CostOf(unit_bytes); }
  // Publishes this shard's changes to the other shards, once for many units.
  void Share() {
    for (size_t kind = 0; kind < unshared_.size(); ++kind) {
      if (unshared_[kind] != 0) shared_->bytes[kind] += std::exchange(unshared_[kind], 0);
    }
  }

  // Whether a write may start. If not, some shard's TakeOpened signals when to retry.
  bool Admits(size_t request_bytes) {
    const size_t kind = KindOf(request_bytes);
    if (IsOpen(kind)) [[likely]]
      return true;
    shared_->is_awaited[kind] = true;
    return IsOpen(kind);  // it may have opened just before is_awaited was set
  }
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
  // Bounds the bytes of large writes that a small write may queue behind on a link.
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

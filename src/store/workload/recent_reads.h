#pragma once
// RecentReads: a shard's reads in the present window of time and the one before, by pool and by prefix.
// Older ones are forgotten.

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "store/keyspace.h"
#include "store/workload/hit_curve.h"
#include "store/workload/prefix_tree.h"

namespace torc {

class RecentReads {
 public:
  explicit RecentReads(Keyspace* keyspace);

  // --- By prefix: one read in `stride` is counted. The stride grows with the reads of a window.

  void CountByPrefix(DbIndex db, std::string_view key, bool is_hit, int64_t weight);
  int64_t stride(bool is_hit) const { return strides_[is_hit]; }
  // At random, since a fixed gap could keep meeting the same prefix.
  int64_t DrawGap(int64_t stride) { return rng_.Between(1, 2 * stride - 1); }
  void AddRowsTo(std::vector<PrefixRow>* rows) const;
  int64_t covered_ms() const { return keyspace_->now() - before_.began; }

  // --- By pool

  struct SampledRead {
    PoolId pool;
    uint64_t hash;
    double weight;
    ScaleSet hit_scales;             // the simulated caches that had the key
    std::optional<MissCause> cause;  // nothing: it was a real hit
  };
  void CountSampled(const SampledRead& read);
  // As ScaledCaches::RoomDeviations. They widen the error of the curves.
  void set_room_deviations(const std::array<double, kScaleCount>& deviations) {
    room_deviations_ = deviations;
  }
  CurveTally Tally();
  // Adds each pool's tally to the element of its PoolId.
  void AddTalliesTo(std::span<CurveTally> by_pool);

  // Returns whether a window of time has ended. The curves' window also ends once `key_count` keys were
  // read many times over, and sooner after the start.
  bool EndWindowIfDue(int64_t window_ms, double key_count);
  // For when the memory or the pools have changed.
  void RestartCurves();
  void Restart();

 private:
  // The spread between groups of keys tells how much another sample would differ.
  static constexpr size_t kGroupCount = 16;
  struct RealReads {
    int64_t hits = 0;
    int64_t misses = 0;
  };
  struct PoolWindow {
    RealReads real;
    std::array<std::array<double, kScaleCount>, kGroupCount> gains{};
    std::array<double, kMissCauseNames.size()> causes{};
    double weight_max = 0;
  };
  struct CurveWindow {
    RealReads real;
    std::vector<PoolWindow> pools;
  };
  struct PrefixWindow {
    UnixMs began;
    PrefixTree tree{};
  };

  // Adds what the keyspace has counted since the last call.
  void CatchUp();
  PoolWindow& WindowOf(PoolId pool);
  CurveTally TallyOf(PoolId pool) const;

  Keyspace* keyspace_;
  Rng rng_;
  std::array<int64_t, 2> strides_ = {1, 1};  // of misses, of hits
  std::array<int64_t, 2> counted_{};         // at that stride
  PrefixWindow present_;
  PrefixWindow before_;
  std::array<CurveWindow, 2> curves_;  // the present one first
  std::array<double, kScaleCount> room_deviations_{};
  // The counters at the last CatchUp.
  RealReads seen_;
  std::vector<RealReads> seen_by_pool_;
  bool counts_from_start_ = true;  // the counters have not been reset
};

}  // namespace torc

#include "store/workload/recent_reads.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace torc {
namespace {

// The hits that a cache of this scale gains for each fraction of more room.
double SlopeAt(const CurveTally& tally, size_t scale) {
  const size_t below = std::max<size_t>(scale, 1) - 1;
  const size_t above = std::min(scale + 1, kScaleCount - 1);
  return (tally.gains[above] - tally.gains[below]) / std::log(kScales[above] / kScales[below]);
}

}  // namespace

RecentReads::RecentReads(Keyspace* keyspace)
    : keyspace_(keyspace),
      rng_(keyspace->options().hash_seed + 3),
      present_{keyspace->now()},
      before_{keyspace->now()} {}

// --- By prefix

// Misses cost the application far more than hits, so they are counted more closely.
void RecentReads::CountByPrefix(DbIndex db, std::string_view key, bool is_hit, int64_t weight) {
  constexpr std::array<int64_t, 2> kCountedPerStride = {8192, 256};
  constexpr std::array<int64_t, 2> kStridesMax = {64, 256};
  PrefixFigures& figures = present_.tree.Of(db, key);
  (is_hit ? figures.hits : figures.misses) += static_cast<double>(weight);
  if (++counted_[is_hit] < kCountedPerStride[is_hit]) return;
  counted_[is_hit] = 0;
  strides_[is_hit] = std::min(2 * strides_[is_hit], kStridesMax[is_hit]);
}

void RecentReads::AddRowsTo(std::vector<PrefixRow>* rows) const {
  present_.tree.AddRowsTo(rows);
  before_.tree.AddRowsTo(rows);
}

// --- By pool

RecentReads::PoolWindow& RecentReads::WindowOf(PoolId pool) {
  std::vector<PoolWindow>& pools = curves_[0].pools;
  if (pool >= pools.size()) pools.resize(pool + size_t{1});
  return pools[pool];
}

void RecentReads::CountSampled(const SampledRead& read) {
  PoolWindow& window = WindowOf(read.pool);
  window.weight_max = std::max(window.weight_max, read.weight);
  if (read.cause) window.causes[static_cast<size_t>(*read.cause)] += read.weight;
  auto& gains = window.gains[read.hash % kGroupCount];
  for (size_t scale = 0; scale < kScaleCount; ++scale)
    gains[scale] +=
        read.weight * ((HasScale(read.hit_scales, scale) ? 1 : 0) - (read.cause ? 0 : 1));
}

void RecentReads::CatchUp() {
  const auto advance = [](RealReads now, RealReads* seen, RealReads* window) {
    window->hits += std::max<int64_t>(now.hits - seen->hits, 0);
    window->misses += std::max<int64_t>(now.misses - seen->misses, 0);
    *seen = now;
  };
  const KeyspaceStats& stats = keyspace_->stats();
  advance({static_cast<int64_t>(stats.hits), static_cast<int64_t>(stats.misses)}, &seen_,
          &curves_[0].real);
  const std::span<const KeyspacePools::Pool> pools = keyspace_->pools().all();
  Keyspace* const twin = keyspace_->partitions().twin();
  if (twin != nullptr) twin->pools().FollowAtOnce();
  seen_by_pool_.resize(pools.size());
  for (PoolId id = 0; id < static_cast<PoolId>(pools.size()); ++id) {
    RealReads now{pools[id].stats.hits, pools[id].stats.misses};
    if (twin != nullptr && twin->pools().all().size() == pools.size()) {
      now.hits += twin->pools().all()[id].stats.hits;
      now.misses += twin->pools().all()[id].stats.misses;
    }
    if (now.hits + now.misses > 0) advance(now, &seen_by_pool_[id], &WindowOf(id).real);
  }
}

CurveTally RecentReads::TallyOf(PoolId pool) const {
  CurveTally tally;
  std::array<std::array<double, kScaleCount>, kGroupCount> gains{};
  double weight_max = 0;
  for (const CurveWindow& curve : curves_) {
    if (pool >= curve.pools.size()) continue;
    const PoolWindow& window = curve.pools[pool];
    tally.Add({.reads = static_cast<double>(window.real.hits + window.real.misses),
               .hits = static_cast<double>(window.real.hits),
               .causes = window.causes});
    weight_max = std::max(weight_max, window.weight_max);
    for (size_t group = 0; group < kGroupCount; ++group) {
      for (size_t scale = 0; scale < kScaleCount; ++scale) {
        gains[group][scale] += window.gains[group][scale];
        tally.gains[scale] += window.gains[group][scale];
      }
    }
  }
  // All groups share the room, so their spread does not show that it is too small or too large.
  const auto variance_of_room = [&](size_t scale) {
    return std::pow(SlopeAt(tally, scale) * room_deviations_[scale], 2);
  };
  for (size_t scale = 0; scale < kScaleCount; ++scale) {
    if (scale == kPresentScale) continue;
    const double mean = (tally.gains[scale] - tally.gains[kPresentScale]) / kGroupCount;
    // Where no group differs, the next sampled read might.
    tally.variances[scale] =
        weight_max * weight_max + variance_of_room(scale) + variance_of_room(kPresentScale);
    for (const auto& group : gains) {
      const double off = group[scale] - group[kPresentScale] - mean;
      tally.variances[scale] += off * off * kGroupCount / (kGroupCount - 1);
    }
  }
  return tally;
}

void RecentReads::AddTalliesTo(std::span<CurveTally> by_pool) {
  CatchUp();
  for (PoolId id = 0; id < static_cast<PoolId>(by_pool.size()); ++id) by_pool[id].Add(TallyOf(id));
}

CurveTally RecentReads::Tally() {
  CatchUp();
  CurveTally all;
  const size_t pool_count = std::max(curves_[0].pools.size(), curves_[1].pools.size());
  for (PoolId id = 0; id < static_cast<PoolId>(pool_count); ++id) all.Add(TallyOf(id));
  all.hits = static_cast<double>(curves_[0].real.hits + curves_[1].real.hits);
  all.reads = all.hits + static_cast<double>(curves_[0].real.misses + curves_[1].real.misses);
  return all;
}

// --- Windows

// A larger cache takes longer to get warm, so a curve that includes the start understates it. The first
// windows are therefore short, and grow with the reads so far: the curve covers their last third at most.
bool RecentReads::EndWindowIfDue(int64_t window_ms, double key_count) {
  constexpr double kReadsPerKey = 10;
  constexpr double kReadsMin = 500'000;
  constexpr double kEarlyReadsMin = 50'000;
  constexpr double kEarlyParts = 6;
  CatchUp();
  const UnixMs now = keyspace_->now();
  // The time of day may have been set back.
  const bool is_over = now - present_.began >= window_ms || now < present_.began;
  const auto reads = static_cast<double>(curves_[0].real.hits + curves_[0].real.misses);
  double reads_max = std::max(kReadsMin, kReadsPerKey * key_count);
  if (counts_from_start_) {
    const auto all_reads = static_cast<double>(seen_.hits + seen_.misses);
    reads_max = std::min(reads_max, std::max(kEarlyReadsMin, all_reads / kEarlyParts));
  }
  if (is_over || reads >= reads_max) curves_[1] = std::exchange(curves_[0], {});
  if (!is_over) return false;
  before_ = std::exchange(present_, {now});
  before_.began = std::min(before_.began, now);
  for (int64_t& stride : strides_) stride = std::max<int64_t>(stride / 4, 1);
  return true;
}

void RecentReads::RestartCurves() {
  CatchUp();
  curves_ = {};
}

void RecentReads::Restart() {
  counts_from_start_ = false;
  seen_by_pool_.clear();
  RestartCurves();
  present_ = {keyspace_->now()};
  before_ = {keyspace_->now()};
  strides_ = {1, 1};
  counted_ = {};
}

}  // namespace torc

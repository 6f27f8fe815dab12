// What the sample predicts, beside keyspaces that have the memory and evict by the real policies.
#include "store/workload/key_sample.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <numeric>
#include <optional>
#include <string>
#include <vector>

#include "base/rng.h"
#include "store/victim_picker.h"

namespace torc {
namespace {

struct SampledRequest {
  int key;
  size_t value_bytes = 100;
  DbIndex db{};
};

// A cache whose application writes each key that it misses.
class SampledCache {
 public:
  SampledCache(EvictionPolicy policy, double limit_bytes, uint64_t hash_seed = 0)
      : policy_(policy), limit_bytes_(limit_bytes) {
    options_.hash_seed += hash_seed;
    options_.partition_count = 4;
    types_.fill(&ops_);
    keyspace_.emplace(&options_, &types_, &feed_);
    picker_.emplace(&*keyspace_, &samples_);
    workload().Start();
    Tick();
  }

  Keyspace& keyspace() { return *keyspace_; }
  // What was read since the last call.
  CurveTally TakeTally() {
    const CurveTally tally = workload().reads().Tally();
    workload().ResetStats();
    return tally;
  }
  void Read(const std::vector<SampledRequest>& requests) {
    for (size_t i = 0; i < requests.size(); ++i) {
      if (i % 200 == 0) Tick();
      Read(requests[i]);
    }
  }
  // The shard is one of 32, so that a small cache has a sample of the usual size.
  void Tick(int64_t ms = 100) {
    now_ms_ += ms;
    keyspace_->SetNow(UnixMs(now_ms_), ClockKindOf(policy_));
    workload().Tick({.policy = policy_,
                     .limit_bytes = static_cast<size_t>(32 * limit_bytes_),
                     .share = 1.0 / 32},
                    kWindowMs);
  }

  static constexpr int64_t kWindowMs = 1'000'000;

 private:
  Workload& workload() { return keyspace_->pools().workload(); }

  void Read(const SampledRequest& request) {
    const std::string text = "key:" + std::to_string(request.key);
    const KeyRef key = keyspace_->Ref(text);
    if (Entry* const entry = keyspace_->Peek(request.db, key).entry) {
      ++keyspace_->stats().hits;
      keyspace_->access_clock().Touch(entry);
      return workload().NoteHit(request.db, key, *entry);
    }
    ++keyspace_->stats().misses;
    workload().NoteMiss(request.db, key);
    if (!MakeRoom()) return workload().sample().NoteRefused(request.db, key, request.value_bytes);
    keyspace_->Put(
        request.db, key, keyspace_->Peek(request.db, key),
        {.inline_bytes = request.value_bytes, .clock = keyspace_->access_clock().Fresh()});
  }

  bool MakeRoom() {
    while (static_cast<double>(workload().CountHeld()) > limit_bytes_) {
      if (policy_ == EvictionPolicy::kNoEviction) return false;
      const SampledKey victim = picker_->Pick({.policy = policy_}).value().key;
      const std::string text(victim.entry->key());
      const KeyRef key = keyspace_->Ref(text);
      keyspace_->Remove(victim.db, key, keyspace_->Peek(victim.db, key), Removal::kEviction);
    }
    return true;
  }

  EvictionPolicy policy_;
  double limit_bytes_;
  int64_t now_ms_ = 1'700'000'000'000;
  int64_t samples_ = 5;
  KeyspaceOptions options_;
  TypeOps ops_{};
  TypeTable types_{};
  EffectFeed feed_;
  std::optional<Keyspace> keyspace_;
  std::optional<VictimPicker> picker_;
};

enum class ValueSizes : bool { kEqual, kMixed };

// Zipf(0.85) over 30,000 keys.
std::vector<SampledRequest> PopularKeys(size_t count, ValueSizes sizes, Rng& rng) {
  std::vector<double> cumulated(30'000);
  for (size_t rank = 0; rank < cumulated.size(); ++rank)
    cumulated[rank] = std::pow(static_cast<double>(rank + 1), -0.85);
  std::partial_sum(cumulated.begin(), cumulated.end(), cumulated.begin());
  std::vector<SampledRequest> requests;
  while (requests.size() < count) {
    const auto rank =
        std::ranges::lower_bound(cumulated, rng.Unit() * cumulated.back()) - cumulated.begin();
    requests.push_back(
        {static_cast<int>(rank), sizes == ValueSizes::kEqual ? 100 : size_t{16} << rank % 6});
  }
  return requests;
}

std::vector<SampledRequest> KeysInTurn(int count, DbIndex db = DbIndex()) {
  std::vector<SampledRequest> requests;
  while (std::ssize(requests) < count)
    requests.push_back({.key = static_cast<int>(requests.size()), .db = db});
  return requests;
}

void CheckCurveOf(EvictionPolicy policy, ValueSizes sizes) {
  constexpr double kLimitBytes = 400'000;
  Rng rng(1);
  const std::vector<SampledRequest> warming = PopularKeys(80'000, sizes, rng);
  const std::vector<SampledRequest> counted = PopularKeys(60'000, sizes, rng);
  const auto tally_at = [&](size_t scale) {
    SampledCache cache(policy, kLimitBytes * kScales[scale]);
    cache.Read(warming);
    cache.TakeTally();
    cache.Read(counted);
    return cache.TakeTally();
  };
  const CurveTally present = tally_at(kPresentScale);
  for (const size_t scale : {kPresentScale - 1, kPresentScale + 1}) {
    const CurveTally real = tally_at(scale);
    const double truth = real.hits / real.reads;
    const double predicted = PointOf(present, scale).hit_ratio;
    INFO(NameOf(policy), " at ", kScales[scale], ": ", predicted, " for ", truth);
    CHECK(std::abs(truth - present.hits / present.reads) > 0.05);
    CHECK(std::abs(predicted - truth) < 0.02);
  }
}

double ShareOfMisses(const CurveTally& tally, MissCause cause) {
  return tally.MissesBy(cause) / tally.misses();
}

TEST_CASE("the curve is right within two points under each kind of policy") {
  using enum EvictionPolicy;
  for (const EvictionPolicy policy :
       {kAllkeysS3Fifo, kAllkeysLru, kAllkeysLfu, kAllkeysFifo, kAllkeysRandom, kNoEviction})
    CheckCurveOf(policy, ValueSizes::kEqual);
}

TEST_CASE("the curve of S3-FIFO is right within two points where sizes differ") {
  CheckCurveOf(EvictionPolicy::kAllkeysS3Fifo, ValueSizes::kMixed);
}

TEST_CASE("the stated error seldom misses the truth where a few keys have most of the bytes") {
  constexpr double kLimitBytes = 100'000;
  constexpr size_t kHalf = kPresentScale - 1;
  Rng rng(1);
  std::vector<SampledRequest> requests = PopularKeys(20'000, ValueSizes::kEqual, rng);
  for (SampledRequest& request : requests) request.value_bytes = request.key % 20 == 19 ? 1000 : 1;
  const auto tally_at = [&](size_t scale, uint64_t seed) {
    SampledCache cache(EvictionPolicy::kNoEviction, kLimitBytes * kScales[scale], seed);
    cache.Read(requests);
    return cache.TakeTally();
  };
  const CurveTally real = tally_at(kHalf, 0);
  int beyond_count = 0;
  for (uint64_t seed = 0; seed < 40; ++seed) {
    const CurvePoint point = PointOf(tally_at(kPresentScale, seed), kHalf);
    beyond_count += std::abs(point.hit_ratio - real.hits / real.reads) > point.error ? 1 : 0;
    CHECK(point.error < 0.2);
  }
  CHECK(beyond_count <= 5);
}

TEST_CASE("the curve soon forgets the start, in which a larger cache was not yet warm") {
  SampledCache cache(EvictionPolicy::kAllkeysS3Fifo, 3'000'000);
  for (int round = 0; round < 4; ++round) cache.Read(KeysInTurn(40'000));
  const CurveTally tally = cache.TakeTally();
  CHECK(PointOf(tally, kPresentScale).hit_ratio < 0.7);
  CHECK(PointOf(tally, kPresentScale + 1).hit_ratio > 0.98);
}

TEST_CASE("a key whose write was refused is missed for that cause") {
  SampledCache cache(EvictionPolicy::kNoEviction, 100'000);
  cache.Read(KeysInTurn(10'000));
  CHECK(ShareOfMisses(cache.TakeTally(), MissCause::kFirstUse) == 1);
  cache.Read(KeysInTurn(10'000));
  CHECK(ShareOfMisses(cache.TakeTally(), MissCause::kRefused) == 1);
}

TEST_CASE("a miss at a copy that is reported after its refused fill is still a first use") {
  SampledCache cache(EvictionPolicy::kNoEviction, 100'000);
  cache.Read(KeysInTurn(10'000));
  cache.TakeTally();
  Keyspace& keyspace = cache.keyspace();
  KeySample& sample = keyspace.pools().workload().sample();
  for (int i = 0; i < 1000; ++i) {
    const std::string text = "new:" + std::to_string(i);
    ++keyspace.stats().misses;
    sample.NoteRefused(DbIndex(), keyspace.Ref(text), 100);
    sample.NoteMissAtCopy(DbIndex(), keyspace.Ref(text), nullptr);
  }
  const CurveTally tally = cache.TakeTally();
  CHECK(ShareOfMisses(tally, MissCause::kFirstUse) == 1);
  CHECK(PointOf(tally, kScaleCount - 1).hit_ratio == 0);
}

TEST_CASE("a flush deletes the keys of its own database only") {
  SampledCache cache(EvictionPolicy::kAllkeysLru, 100'000);
  cache.Read(KeysInTurn(2000));
  cache.Read(KeysInTurn(300, DbIndex(1)));
  cache.TakeTally();
  cache.keyspace().Flush(DbIndex(1), Keyspace::FlushMode::kNow);
  cache.Read(KeysInTurn(2000));
  CHECK(ShareOfMisses(cache.TakeTally(), MissCause::kEvicted) == 1);
  cache.Read(KeysInTurn(300, DbIndex(1)));
  CHECK(ShareOfMisses(cache.TakeTally(), MissCause::kDeleted) == 1);
}

TEST_CASE(
    "the past of a partition that has been elsewhere is unknown, and that of the others stays") {
  SampledCache cache(EvictionPolicy::kAllkeysLru, 100'000);
  cache.Read(KeysInTurn(3000));
  cache.TakeTally();
  KeyspacePartitions& partitions = cache.keyspace().partitions();
  partitions.PutPartition(PartitionId(1), partitions.TakePartition(PartitionId(1)));
  cache.Read(KeysInTurn(3000));
  const CurveTally tally = cache.TakeTally();
  CHECK(ShareOfMisses(tally, MissCause::kDeleted) == 0);
  CHECK(ShareOfMisses(tally, MissCause::kUnknown) == doctest::Approx(0.25).epsilon(0.08));
  CHECK(ShareOfMisses(tally, MissCause::kEvicted) == doctest::Approx(0.75).epsilon(0.08));
  CHECK(PointOf(tally, kPresentScale + 1).error > ShareOfMisses(tally, MissCause::kUnknown));

  cache.Tick(SampledCache::kWindowMs);
  cache.Read(KeysInTurn(3000, DbIndex(1)));
  CHECK(ShareOfMisses(cache.TakeTally(), MissCause::kFirstUse) == 1);
}

}  // namespace
}  // namespace torc

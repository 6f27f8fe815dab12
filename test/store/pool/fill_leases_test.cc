#include "store/pool/fill_leases.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/rng.h"
#include "store/keyspace.h"

namespace torc {
namespace {

// One key, its readers and the database behind it. A value is the version that its filler has read.
class FillRace {
 public:
  static constexpr int64_t kLeaseMs = 100;

  explicit FillRace(bool tells_deletions) : tells_deletions_(tells_deletions) {}

  // Plays until so many fills have crossed a change. Returns the longest that a stale value was served.
  int64_t LongestStaleMs(int race_count) {
    while (race_count_ < race_count) {
      now_ms_ += static_cast<int64_t>(rng_.Below(rng_.Chance(0.02) ? 1000 : 30));
      keyspace_.SetNow(UnixMs(now_ms_), ClockKind::kLru);
      std::erase_if(fills_, [&](const Fill& fill) { return fill.at_ms <= now_ms_ && Store(fill); });
      rng_.Chance(0.3) ? Change() : Read();
      if (rng_.Chance(0.1)) leases_.Tidy();
    }
    return longest_stale_ms_;
  }

 private:
  struct Fill {
    int64_t version;
    int64_t at_ms;
    int64_t latest_ms;  // a filler that takes more than four leases is not covered
  };

  void Read() {
    if (now_ms_ <= expiry_ms_) {
      if (cached_ != version_)
        longest_stale_ms_ = std::max(longest_stale_ms_, now_ms_ - stored_at_ms_);
      return;
    }
    // One that could wait may have to go on without.
    if (leases_.NoteMiss({}, key_, rule_).verdict == FillLeases::Verdict::kFilling &&
        rng_.Chance(0.7))
      return;
    fills_.push_back({version_, now_ms_ + static_cast<int64_t>(rng_.Below(4 * kLeaseMs)),
                      now_ms_ + 4 * kLeaseMs});
  }
  void Change() {
    ++version_;
    expiry_ms_ = 0;
    if (!tells_deletions_) return;
    rng_.Chance(0.9) ? leases_.NoteDeleted({}, key_)
                     : leases_.NoteCleared(DbIndex(), key_.partition);
  }
  bool Store(const Fill& fill) {
    if (now_ms_ > fill.latest_ms) return true;
    race_count_ += fill.version != version_ ? 1 : 0;
    expiry_ms_ = leases_.DeadlineOfFill({}, key_, rule_, now_ms_ + 50 * kLeaseMs);
    leases_.NoteFilled({}, key_, rule_);
    cached_ = fill.version;
    stored_at_ms_ = now_ms_;
    return true;
  }

  const bool tells_deletions_;
  const KeyspaceOptions options_{};
  const TypeTable types_{};
  const PoolRule rule_{.fill_wait_ms = kLeaseMs, .stale_ttl_ms = kLeaseMs};
  EffectFeed feed_;
  Keyspace keyspace_{&options_, &types_, &feed_};
  FillLeases leases_{&keyspace_};
  const KeyRef key_ = keyspace_.Ref("page");
  Rng rng_{95};
  std::vector<Fill> fills_;
  int64_t now_ms_ = 1000;
  int64_t version_ = 0;
  int64_t cached_ = 0;
  int64_t stored_at_ms_ = 0;
  int64_t expiry_ms_ = 0;
  int64_t longest_stale_ms_ = 0;
  int race_count_ = 0;
};

TEST_CASE("in a million races of a fill with a deletion, no stale value outlives a lease") {
  CHECK(FillRace(true).LongestStaleMs(1'000'000) <= FillRace::kLeaseMs);
  CHECK(FillRace(false).LongestStaleMs(10'000) > FillRace::kLeaseMs);
}

// One key in a pool with `fill-wait 1000`.
class AwaitedKey {
 public:
  AwaitedKey() { Pass(1000); }
  void Pass(int64_t ms) { keyspace_.SetNow(UnixMs(now_ms_ += ms), ClockKind::kLru); }
  // Two readers miss it; returns how long the second is to wait.
  int64_t WaitOfSecond() {
    lease_ = leases_.NoteMiss({}, key_, rule_).lease;
    return leases_.NoteMiss({}, key_, rule_).awaited_ms;
  }
  void Set() { leases_.NoteFilled({}, key_, rule_); }
  void Delete() { leases_.NoteDeleted({}, key_); }
  void Disconnect() { leases_.Release({}, key_, lease_); }
  void Expire() {
    Entry* const entry = Entry::New(key_.text, {.expiry_ms = now_ms_ - 1});
    leases_.NoteExpiring({}, key_, *entry, rule_);
    Entry::Delete(entry);
  }

 private:
  const KeyspaceOptions options_{};
  const TypeTable types_{};
  const PoolRule rule_{.fill_wait_ms = 1000};
  EffectFeed feed_;
  Keyspace keyspace_{&options_, &types_, &feed_};
  FillLeases leases_{&keyspace_};
  const KeyRef key_ = keyspace_.Ref("page");
  int64_t now_ms_ = 0;
  uint64_t lease_ = 0;
};

TEST_CASE("nobody waits for a key that was never seen, or that stayed missing before it was set") {
  AwaitedKey key;
  for (int lease = 0; lease < 3; ++lease) {
    CHECK(key.WaitOfSecond() == 0);
    key.Pass(1000);
  }
  key.Set();
  key.Expire();
  CHECK(key.WaitOfSecond() == 0);
}

TEST_CASE("readers of an expired key wait until its one lease ends") {
  AwaitedKey key;
  key.Expire();
  CHECK(key.WaitOfSecond() == 1000);
  key.Pass(700);
  CHECK(key.WaitOfSecond() == 300);
  key.Pass(300);
  CHECK(key.WaitOfSecond() == 0);
}

TEST_CASE("readers of a deleted key wait little longer than its last fill took") {
  AwaitedKey key;
  key.WaitOfSecond();
  key.Pass(20);
  key.Set();
  key.Delete();
  CHECK(key.WaitOfSecond() == 130);
  key.Pass(1000);
  CHECK(key.WaitOfSecond() == 0);
}

TEST_CASE("the lease of a reader that disconnects passes on once") {
  AwaitedKey key;
  key.Expire();
  key.WaitOfSecond();
  key.Pass(10);
  key.Disconnect();
  CHECK(key.WaitOfSecond() == 1000);
  key.Pass(10);
  key.Disconnect();
  CHECK(key.WaitOfSecond() == 0);
}

}  // namespace
}  // namespace torc

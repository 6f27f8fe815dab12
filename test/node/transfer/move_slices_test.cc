#include "node/transfer/move_slices.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

// A shard with a turn every 250 microseconds, of which a slice takes 200.
class SlicedShard {
 public:
  int SlicesIn(int turns, bool has_work, bool is_written) {
    int count = 0;
    for (int turn = 0; turn < turns; ++turn, now_ = now_ + 250) {
      writes_ += is_written ? 1 : 0;
      if (!slices_.Begin(has_work, writes_, now_)) continue;
      slices_.End(now_, now_ + 200);
      ++count;
    }
    return count;
  }
  bool is_spread() const { return slices_.is_spread(); }

 private:
  MoveSlices slices_;
  MonoUs now_;
  uint64_t writes_ = 0;
};

TEST_CASE("the slices of a move are spread out while clients write") {
  SlicedShard shard;
  CHECK(shard.SlicesIn(100, false, true) == 0);
  CHECK(shard.SlicesIn(100, true, true) == 20);
  CHECK(shard.is_spread());
  SUBCASE("but not when they have stopped") {
    shard.SlicesIn(20, true, false);
    CHECK(shard.SlicesIn(100, true, false) == 100);
    CHECK_FALSE(shard.is_spread());
  }
  SUBCASE("and not while the work has no end") {
    shard.SlicesIn(300, true, true);
    CHECK(shard.SlicesIn(100, true, true) == 100);
    CHECK_FALSE(shard.is_spread());
    shard.SlicesIn(5, false, true);
    CHECK(shard.SlicesIn(100, true, true) == 20);
  }
}

}  // namespace
}  // namespace torc::cluster

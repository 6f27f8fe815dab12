#include "cluster/raft/lost_tail.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

struct Doubting {
  explicit Doubting(MonoUs until) : lost_tail(until) {
    members.version = 9;
    members.voters = {self, short_one, long_one};
  }
  bool Confirms(const LostTail::Candidacy& candidacy, MonoUs now = MonoUs(0)) const {
    return lost_tail.Confirms(candidacy, members, self, now);
  }

  const Member self{NodeId(1), Incarnation(1), 0};
  const Member short_one{NodeId(2), Incarnation(1), 0};
  const Member long_one{NodeId(3), Incarnation(1), 0};
  const LostTail::Candidacy of_short{Term(5), {Term(4), LogIndex(10)}, 9};
  const LostTail::Candidacy of_long{Term(5), {Term(4), LogIndex(20)}, 9};
  Membership members;
  LostTail lost_tail;
};

TEST_CASE("a replica in doubt votes for the longest log, once it has heard of all") {
  for (const MonoUs until : {MonoUs(100), LostTail::kKnownLoss}) {
    Doubting it(until);
    it.lost_tail.Hear(it.short_one, it.of_short);
    CHECK(!it.Confirms(it.of_short));
    it.lost_tail.Hear({NodeId(3), Incarnation(2), 7},
                      it.of_short);  // not the voter: that node's next life
    CHECK(!it.Confirms(it.of_short));
    it.lost_tail.Hear(it.long_one, it.of_long);
    CHECK(!it.Confirms(it.of_short));
    CHECK(it.Confirms(it.of_long));
  }
}

TEST_CASE("doubt ends after a while only for a loss that is merely suspected") {
  const Doubting suspected(MonoUs(100));
  CHECK(suspected.Confirms(suspected.of_short, MonoUs(100)));
  const Doubting known(LostTail::kKnownLoss);
  CHECK(!known.Confirms(known.of_short, MonoUs(INT64_MAX - 1)));
}

TEST_CASE("a suspected loss may have taken a change of membership along") {
  Doubting it(MonoUs(100));
  it.lost_tail.Hear(it.short_one, it.of_short);
  it.lost_tail.Hear(it.long_one, it.of_long);
  // The voter that was added may have the longest log of all.
  CHECK(!it.Confirms({Term(5), it.of_long.end, 10}));
  CHECK(it.Confirms({Term(5), it.of_long.end, 10}, MonoUs(100)));
}

TEST_CASE("a known loss may have taken votes and changes of membership along") {
  Doubting it(LostTail::kKnownLoss);
  it.lost_tail.Hear(it.short_one, {Term(6), it.of_short.end, 9});
  it.lost_tail.Hear(it.long_one, it.of_long);
  CHECK(!it.Confirms(it.of_long));
  CHECK(it.Confirms({Term(6), it.of_long.end, 9}));
  CHECK(!it.Confirms({Term(6), it.of_long.end, 10}));
  it.members.voters.clear();
  CHECK(!it.Confirms({Term(6), it.of_long.end, 9}));
}

}  // namespace
}  // namespace torc::cluster

#include "cluster/raft/log_doubt.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

struct Doubting {
  explicit Doubting(MonoUs until) : doubt(until) {
    members.version = 9;
    members.voters = {self, short_one, long_one};
  }
  bool Vouches(const LogDoubt::Candidacy& candidacy, MonoUs now = MonoUs(0)) const {
    return doubt.Vouches(candidacy, members, self, now);
  }

  const Member self{NodeId(1), Incarnation(1), 0};
  const Member short_one{NodeId(2), Incarnation(1), 0};
  const Member long_one{NodeId(3), Incarnation(1), 0};
  const LogDoubt::Candidacy of_short{Term(5), {Term(4), LogIndex(10)}, 9};
  const LogDoubt::Candidacy of_long{Term(5), {Term(4), LogIndex(20)}, 9};
  Membership members;
  LogDoubt doubt;
};

TEST_CASE("a replica in doubt votes for the longest log, once it has heard of all") {
  for (const MonoUs until : {MonoUs(100), LogDoubt::kKnownLoss}) {
    Doubting it(until);
    it.doubt.Hear(it.short_one, it.of_short);
    CHECK(!it.Vouches(it.of_short));
    it.doubt.Hear({NodeId(3), Incarnation(2), 7},
                  it.of_short);  // not the voter: that node's next life
    CHECK(!it.Vouches(it.of_short));
    it.doubt.Hear(it.long_one, it.of_long);
    CHECK(!it.Vouches(it.of_short));
    CHECK(it.Vouches(it.of_long));
  }
}

TEST_CASE("doubt ends after a while only for a loss that is merely suspected") {
  const Doubting suspected(MonoUs(100));
  CHECK(suspected.Vouches(suspected.of_short, MonoUs(100)));
  const Doubting known(LogDoubt::kKnownLoss);
  CHECK(!known.Vouches(known.of_short, MonoUs(INT64_MAX - 1)));
}

TEST_CASE("a known loss may have taken votes and changes of membership along") {
  Doubting it(LogDoubt::kKnownLoss);
  it.doubt.Hear(it.short_one, {Term(6), it.of_short.end, 9});
  it.doubt.Hear(it.long_one, it.of_long);
  CHECK(!it.Vouches(it.of_long));
  CHECK(it.Vouches({Term(6), it.of_long.end, 9}));
  CHECK(!it.Vouches({Term(6), it.of_long.end, 10}));
  it.members.voters.clear();
  CHECK(!it.Vouches({Term(6), it.of_long.end, 9}));
}

}  // namespace
}  // namespace torc::cluster

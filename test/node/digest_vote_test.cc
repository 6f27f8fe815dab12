#include "node/integrity/digest_vote.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

Member VoterOn(uint64_t node) {
  return {NodeId(node), Incarnation(1), 0};
}

TEST_CASE("the copy that differs from a majority is the odd one, also if it leads") {
  const Member a = VoterOn(1);
  const Member b = VoterOn(2);
  const Member c = VoterOn(3);
  const Member reader = VoterOn(4);
  Membership members;
  members.voters = {a, b, c};
  CHECK(OddCopies(members, a, {{a, 7}, {b, 7}, {c, 7}}).empty());
  CHECK(OddCopies(members, a, {{a, 7}, {b, 8}, {c, 7}}) == std::vector{b});
  CHECK(OddCopies(members, a, {{a, 8}, {b, 7}, {c, 7}}) == std::vector{a});
  CHECK(OddCopies(members, a, {{a, 7}, {b, 8}, {c, 9}}) == std::vector{b, c});

  SUBCASE("one against one decides nothing while the third is silent") {
    CHECK(!HasAllDigests(members, {{a, 7}, {b, 8}}));
    CHECK(OddCopies(members, a, {{a, 7}, {b, 8}}).empty());
  }
  SUBCASE("of two copies and a witness the leader's counts") {
    members.witnesses = {c};
    CHECK(HasAllDigests(members, {{a, 7}, {b, 8}}));
    CHECK(OddCopies(members, a, {{a, 7}, {b, 8}}) == std::vector{b});
  }
  SUBCASE("a reader is judged, and has no vote") {
    members.learners = {reader};
    CHECK(OddCopies(members, a, {{a, 7}, {b, 7}, {reader, 8}}) == std::vector{reader});
    CHECK(OddCopies(members, a, {{a, 7}, {b, 8}, {reader, 8}}).empty());
  }
}

}  // namespace
}  // namespace torc::cluster

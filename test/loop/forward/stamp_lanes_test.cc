#include "loop/forward/stamp_lanes.h"

#include <doctest/doctest.h>

#include <string>

namespace torc {
namespace {

TEST_CASE("a stamp tells which replies its sender still lacks") {
  StampLanes lanes(100);
  StampLane* const lane = lanes.Take();
  LanePlace first;
  LanePlace second;
  LanePlace third;
  CHECK(StampLanes::Open(lane, 7, &first).number == 1);
  CHECK(StampLanes::Open(lane, 7, &second).number == 2);
  lanes.Close(&second);
  CHECK(StampLanes::Open(lane, 7, &third).oldest == 1);
  lanes.Close(&first);
  CHECK(StampLanes::Open(lane, 7, &first).oldest == 3);
}

TEST_CASE("a write in doubt keeps its name on any link, in a round that voids the old one") {
  StampLanes lanes(100);
  StampLane* const broken = lanes.Take();
  LanePlace one;
  LanePlace other;
  const Stamp sent = StampLanes::Open(broken, 7, &one);
  StampLanes::Open(broken, 8, &other);
  StampLanes::Doubt(&one);
  StampLanes::Doubt(&other);
  lanes.GiveBack(broken);
  StampLane* const next = lanes.Take();
  CHECK(next != broken);
  const Stamp again = StampLanes::Open(next, 7, &one);
  CHECK(again.is_repeat == 1);
  CHECK(again.sender == sent.sender);
  CHECK(again.number == sent.number);
  CHECK(again.round == sent.round + 1);
  lanes.Close(&one);
  lanes.Close(&other);
  CHECK(lanes.Take() == broken);
}

TEST_CASE("only a stamp is taken for one") {
  const Stamp stamp{.slot = 16383, .sender = 5, .number = 9, .oldest = 3};
  CHECK(ParseStamp(WordOf(stamp))->number == 9);
  CHECK(!ParseStamp(WordOf(stamp).substr(1)).has_value());
  CHECK(!ParseStamp(std::string(sizeof(Stamp), 'a')).has_value());
  CHECK(!ParseStamp(WordOf({.slot = 16384, .number = 1, .oldest = 1})).has_value());
  CHECK(!ParseStamp(WordOf({.number = 1, .oldest = 2})).has_value());
  CHECK(!ParseStamp(WordOf({})).has_value());
}

}  // namespace
}  // namespace torc

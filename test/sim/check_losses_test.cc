// Hand-made histories of a partition that goes on without its quorum at 100 us.
#include "sim/check_losses.h"

#include <doctest/doctest.h>

#include <array>

namespace torc::cluster::sim {
namespace {

Operation Done(int64_t called, Access::Kind kind, uint32_t value, std::vector<uint32_t> list = {}) {
  return {.id = static_cast<uint32_t>(called),
          .client = 0,
          .called = SimTime(called),
          .ended = SimTime(called + 5),
          .ending = Ending::kOk,
          .accesses = {{kind, kind < Access::Kind::kAppend ? 0U : 3U, value, std::move(list)}}};
}
Operation Appends(int64_t called, uint32_t value) {
  return Done(called, Access::Kind::kAppend, value);
}
Operation Lists(int64_t called, std::vector<uint32_t> list) {
  return Done(called, Access::Kind::kReadList, 0, std::move(list));
}
Operation Gets(int64_t called, uint32_t value) {
  return Done(called, Access::Kind::kGet, value);
}

// Before the break 1 and 2 are appended to a list, and a register is set to 11 and then to 12.
bool Allows(const Break& at, History later) {
  later.insert(later.begin(), {Appends(10, 1), Appends(20, 2), Done(30, Access::Kind::kSet, 11),
                               Done(40, Access::Kind::kSet, 12)});
  return CheckLosses(later, std::array{at}).ok();
}

TEST_CASE("the best copy may lack the latest writes, but nothing that a survivor had") {
  const Break best{.at = SimTime(100), .survivors = {{3, {1}}}};
  CHECK(Allows(best, {Lists(110, {1}), Appends(120, 3), Lists(130, {1, 3}), Gets(140, 11)}));
  CHECK(Allows(best, {Lists(110, {1, 2}), Gets(120, 12)}));
  CHECK(!Allows(best, {Lists(110, {})}));
}

TEST_CASE("what was lost at a break stays lost, and nothing is lost at another time") {
  const Break best{.at = SimTime(100)};
  CHECK(!Allows(best, {Lists(110, {1}), Lists(120, {1, 2})}));
  CHECK(!Allows(best, {Gets(110, 11), Gets(120, 12)}));
  CHECK(!Allows(best, {Lists(50, {1})}));
  CHECK(!Allows(best, {Appends(110, 3), Lists(120, {1, 2})}));
  CHECK(!Allows(best, {Appends(110, 3), Lists(120, {3, 1})}));
}

TEST_CASE("a partition that goes on empty shows nothing from before") {
  const Break empty{.at = SimTime(100), .keeps_nothing = true};
  CHECK(Allows(empty, {Lists(110, {}), Gets(120, 0), Appends(130, 3), Lists(140, {3})}));
  CHECK(!Allows(empty, {Lists(110, {1})}));
  CHECK(!Allows(empty, {Gets(110, 12)}));
}

TEST_CASE("a write that spans a break may be lost or kept") {
  const Break empty{.at = SimTime(100), .keeps_nothing = true};
  CHECK(Allows(empty, {Appends(98, 3), Lists(110, {})}));
  CHECK(Allows(empty, {Appends(98, 3), Lists(110, {3})}));
}

}  // namespace
}  // namespace torc::cluster::sim

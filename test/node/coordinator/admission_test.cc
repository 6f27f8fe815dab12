#include "node/coordinator/admission.h"

#include <doctest/doctest.h>

#include <set>

namespace torc::cluster {
namespace {

using Numbers = std::set<uint64_t>;

// It has two places, which commands 1 and 2 have taken at time 0, and 4 and 3 queue.
struct FullAdmission {
  FullAdmission() {
    for (const uint64_t number : {1U, 2U}) REQUIRE(admission.Admits(number, MonoUs(0)));
    for (const uint64_t number : {4U, 3U}) REQUIRE_FALSE(admission.Admits(number, MonoUs(0)));
  }
  Numbers AdmitAt(int64_t us) {
    Numbers admitted;
    admission.AdmitQueued(MonoUs(us), &admitted);
    return admitted;
  }

  Admission admission{{.count_max = 2, .place_us = 100}};
};

TEST_CASE_FIXTURE(FullAdmission, "a free place goes to the oldest command, and to no newcomer") {
  CHECK(AdmitAt(1).empty());
  admission.Leave(2);
  CHECK_FALSE(admission.Admits(5, MonoUs(1)));
  CHECK(admission.due() <= MonoUs(1));
  CHECK(AdmitAt(1) == Numbers{3});
  CHECK(admission.Admits(3, MonoUs(1)));
}

TEST_CASE_FIXTURE(FullAdmission, "commands that take long lose their places") {
  CHECK(admission.due() == MonoUs(100));
  CHECK(AdmitAt(100) == Numbers{3, 4});
  CHECK(admission.due() == MonoUs(INT64_MAX));
}

TEST_CASE_FIXTURE(FullAdmission, "a command that has left the queue is not admitted") {
  admission.Leave(3);
  CHECK(AdmitAt(100) == Numbers{4});
}

TEST_CASE_FIXTURE(FullAdmission, "nobody is admitted while it is closed") {
  admission.set_closed(true);
  CHECK(admission.due() == MonoUs(INT64_MAX));
  CHECK(AdmitAt(1000).empty());
  admission.set_closed(false);
  CHECK(AdmitAt(1000) == Numbers{3, 4});
}

TEST_CASE_FIXTURE(FullAdmission, "far nodes get more commands at once") {
  admission.set_distance_us(30'000);
  CHECK(AdmitAt(1) == Numbers{3, 4});
}

}  // namespace
}  // namespace torc::cluster

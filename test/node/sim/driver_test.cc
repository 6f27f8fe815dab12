#include <doctest/doctest.h>

#include "base/log.h"
#include "node/sim/driver_run.h"
#include "sim/seed_count.h"

namespace torc::cluster::sim {
namespace {

class Quiet {
 public:
  Quiet() { SetLogLevel(LogLevel::kNothing); }
  ~Quiet() { SetLogLevel(before_); }
  Quiet(const Quiet&) = delete;
  Quiet& operator=(const Quiet&) = delete;

 private:
  LogLevel before_ = CurrentLogLevel();
};

TEST_CASE_FIXTURE(Quiet, "the shipped driver breaks no rule under random faults") {
  uint64_t operations = 0;
  uint64_t operations_ok = 0;
  for (uint64_t seed = 1; seed <= SeedCount(3); ++seed) {
    const DriverResult result = RunDriver(seed);
    INFO("seed ", seed, ": ", result.story);
    CHECK(result.violation == "");
    operations += result.operations;
    operations_ok += result.operations_ok;
  }
  CHECK(operations_ok > operations / 2);
}

TEST_CASE_FIXTURE(Quiet, "transactions over several partitions break no rule under random faults") {
  uint64_t operations = 0;
  uint64_t operations_ok = 0;
  for (uint64_t seed = 1; seed <= SeedCount(3); ++seed) {
    const DriverResult result = RunDriver(seed, Workload::kTransactions);
    INFO("seed ", seed, ": ", result.story);
    CHECK(result.violation == "");
    operations += result.operations;
    operations_ok += result.operations_ok;
  }
  CHECK(operations_ok > operations / 3);
}

TEST_CASE_FIXTURE(Quiet, "a seed of the shipped driver gives one trace") {
  const uint64_t trace = RunDriver(6).trace;
  CHECK(RunDriver(7).trace != trace);
  CHECK(RunDriver(6).trace == trace);
}

}  // namespace
}  // namespace torc::cluster::sim

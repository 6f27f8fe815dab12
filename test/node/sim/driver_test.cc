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
  uint64_t watched_ok = 0;
  uint64_t operations = 0;
  uint64_t operations_ok = 0;
  for (uint64_t seed = 1; seed <= SeedCount(3); ++seed) {
    const DriverResult result = RunDriver(seed, Workload::kTransactions);
    watched_ok += result.watched_ok;
    INFO("seed ", seed, ": ", result.story);
    CHECK(result.violation == "");
    operations += result.operations;
    operations_ok += result.operations_ok;
  }
  CHECK(operations_ok > operations / 3);
  CHECK(watched_ok > 0);
}

TEST_CASE_FIXTURE(Quiet, "logs that get checkpoint records break no rule under random faults") {
  for (uint64_t seed = 1; seed <= SeedCount(1); ++seed) {
    const DriverResult result = RunDriver(seed, Workload::kLongLogs);
    INFO("seed ", seed, ": ", result.story);
    CHECK(result.violation == "");
  }
}

void PlayTrap(TxnMessage::Kind kind, Ambush::Blow blow) {
  uint64_t ambushes = 0;
  for (uint64_t seed = 1; seed <= SeedCount(1); ++seed) {
    const DriverResult result = RunDriver(seed, {kind, blow});
    INFO("seed ", seed, ": ", result.story);
    CHECK(result.violation == "");
    ambushes += result.ambushes;
  }
  CHECK(ambushes > 0);
}

TEST_CASE_FIXTURE(Quiet, "a coordinator that dies after some PREPAREs") {
  PlayTrap(TxnMessage::Kind::kPrepare, Ambush::Blow::kEndSender);
}

TEST_CASE_FIXTURE(Quiet, "a participant that moves or loses its lead between lock and PREPARE") {
  PlayTrap(TxnMessage::Kind::kAnswer, Ambush::Blow::kRestartSender);
  PlayTrap(TxnMessage::Kind::kPrepare, Ambush::Blow::kKillReceiver);
}

TEST_CASE_FIXTURE(Quiet, "a lock of an old term") {
  PlayTrap(TxnMessage::Kind::kAnswer, Ambush::Blow::kIsolateSender);
}

TEST_CASE_FIXTURE(Quiet, "a lock that runs out before PREPARE") {
  PlayTrap(TxnMessage::Kind::kPrepare, Ambush::Blow::kStallLink);
}

TEST_CASE_FIXTURE(Quiet, "a cold start of all nodes with undecided transactions") {
  PlayTrap(TxnMessage::Kind::kAnswer, Ambush::Blow::kKillAll);
  PlayTrap(TxnMessage::Kind::kCommit, Ambush::Blow::kKillAll);
}

TEST_CASE_FIXTURE(Quiet, "a seed of the shipped driver gives one trace") {
  const uint64_t trace = RunDriver(6).trace;
  CHECK(RunDriver(7).trace != trace);
  CHECK(RunDriver(6).trace == trace);
}

}  // namespace
}  // namespace torc::cluster::sim

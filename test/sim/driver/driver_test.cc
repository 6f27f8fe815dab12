#include <doctest/doctest.h>

#include "sim/driver/driver_run.h"
#include "sim/driver/quiet.h"
#include "sim/seed_count.h"

namespace torc::cluster::sim {
namespace {

// Returns the sums of the counts.
DriverResult Play(Workload workload, uint64_t usual_seed_count) {
  DriverResult sum;
  for (uint64_t seed = 1; seed <= SeedCount(usual_seed_count); ++seed) {
    const DriverResult result = RunDriver(seed, workload);
    INFO("seed ", seed, ": ", result.story);
    CHECK(result.violation == "");
    sum.operations += result.operations;
    sum.operations_ok += result.operations_ok;
    sum.watched_ok += result.watched_ok;
    sum.queries_ok += result.queries_ok;
    sum.jobs_delivered += result.jobs_delivered;
    sum.pages_evicted += result.pages_evicted;
    sum.forwarded += result.forwarded;
    sum.hot_key_hits += result.hot_key_hits;
    sum.copy_reads += result.copy_reads;
    sum.cold_reads += result.cold_reads;
    sum.thread_moves += result.thread_moves;
    sum.breaks += result.breaks;
  }
  return sum;
}

TEST_CASE_FIXTURE(Quiet, "the shipped driver breaks no rule under random faults") {
  const DriverResult sum = Play(Workload::kOneSlot, 8);
  CHECK(sum.operations_ok > sum.operations / 2);
}

TEST_CASE_FIXTURE(Quiet, "transactions over several partitions break no rule under random faults") {
  const DriverResult sum = Play(Workload::kTransactions, 3);
  CHECK(sum.operations_ok > sum.operations / 3);
  CHECK(sum.watched_ok > 0);
  CHECK(sum.thread_moves > 0);
}

TEST_CASE_FIXTURE(Quiet, "a query has no stale, missing or double hit under random faults") {
  CHECK(Play(Workload::kQueries, 1).queries_ok > 10);
}

TEST_CASE_FIXTURE(Quiet, "logs that get checkpoint records break no rule under random faults") {
  CHECK(Play(Workload::kLongLogs, 1).operations_ok > 0);
}

TEST_CASE_FIXTURE(Quiet, "forwarded commands run once and in order under random faults") {
  const DriverResult sum = Play(Workload::kForwarding, 2);
  CHECK(sum.operations_ok > sum.operations / 2);
  CHECK(sum.forwarded > sum.operations_ok / 4);
}

TEST_CASE_FIXTURE(Quiet, "nodes in far zones, with witnesses and readers, break no rule") {
  const DriverResult sum = Play(Workload::kSites, 2);
  CHECK(sum.operations_ok > sum.operations / 3);
}

TEST_CASE_FIXTURE(Quiet, "no read under the lease of a hot key is stale under random faults") {
  CHECK(Play(Workload::kHotKeys, 2).hot_key_hits > 50);
}

TEST_CASE_FIXTURE(Quiet, "no read without locks is stale or torn under random faults") {
  CHECK(Play(Workload::kCopyReads, 2).copy_reads > 50);
}

TEST_CASE_FIXTURE(Quiet,
                  "a full cache stays full, and its workers get each job, under random faults") {
  const DriverResult sum = Play(Workload::kFullCache, 2);
  CHECK(sum.pages_evicted > 50);
  CHECK(sum.jobs_delivered > 20);
}

TEST_CASE_FIXTURE(Quiet, "keys in a disk tier break no rule under random faults") {
  const DriverResult sum = Play(Workload::kTier, 3);
  CHECK(sum.operations_ok > sum.operations / 3);
  CHECK(sum.cold_reads > 1000);
}

TEST_CASE_FIXTURE(Quiet, "available keys lose no write and converge under random faults") {
  const DriverResult sum = Play(Workload::kAvailable, 3);
  CHECK(sum.operations_ok > 100);
  CHECK(sum.thread_moves > 0);
}

TEST_CASE_FIXTURE(Quiet, "lost and late frames, and members that change, break no rule") {
  CHECK(Play(Workload::kElections, 2).operations_ok > 0);
}

TEST_CASE_FIXTURE(Quiet, "a cache loses no more than its way of healing allows") {
  CHECK(Play(Workload::kHealing, 3).breaks > 0);
}

TEST_CASE_FIXTURE(Quiet, "an operator's recovery keeps what the surviving copies had") {
  CHECK(Play(Workload::kRecovery, 2).breaks > 0);
}

TEST_CASE_FIXTURE(Quiet, "a rollout with empty disks or a damaged file loses nothing") {
  CHECK(Play(Workload::kOperators, 2).operations_ok > 0);
}

TEST_CASE_FIXTURE(Quiet,
                  "nodes join and are drained and lost under faults, and all comes to rest") {
  const DriverResult sum = Play(Workload::kMembers, 2);
  CHECK(sum.operations_ok > sum.operations / 2);
}

TEST_CASE_FIXTURE(Quiet, "an orphaned learner is elected, and a deposed leader answers no read") {
  CHECK(Play(Workload::kSchemes, 1).operations_ok > 0);
}

void PlayTrap(CallMessage::Kind kind, Ambush::Blow blow) {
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
  PlayTrap(CallMessage::Kind::kPrepare, Ambush::Blow::kEndSender);
}

TEST_CASE_FIXTURE(Quiet, "a participant that moves or loses its lead between lock and PREPARE") {
  PlayTrap(CallMessage::Kind::kAnswer, Ambush::Blow::kRestartSender);
  PlayTrap(CallMessage::Kind::kPrepare, Ambush::Blow::kKillReceiver);
}

TEST_CASE_FIXTURE(Quiet, "a lock of an old term") {
  PlayTrap(CallMessage::Kind::kAnswer, Ambush::Blow::kIsolateSender);
}

TEST_CASE_FIXTURE(Quiet, "a lock that runs out before PREPARE") {
  PlayTrap(CallMessage::Kind::kPrepare, Ambush::Blow::kStallLink);
}

TEST_CASE_FIXTURE(Quiet, "a cold start of all nodes with undecided transactions") {
  PlayTrap(CallMessage::Kind::kAnswer, Ambush::Blow::kKillAll);
  PlayTrap(CallMessage::Kind::kCommit, Ambush::Blow::kKillAll);
}

TEST_CASE_FIXTURE(Quiet, "a seed of the shipped driver gives one trace") {
  const uint64_t trace = RunDriver(6, Workload::kForwarding).trace;
  CHECK(RunDriver(7, Workload::kForwarding).trace != trace);
  CHECK(RunDriver(6, Workload::kForwarding).trace == trace);
}

}  // namespace
}  // namespace torc::cluster::sim

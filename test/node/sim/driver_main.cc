// The shipped driver in simulation: sim_driver [SEEDS [FIRST [transactions | logs]]]. A seed that fails is
// printed with its faults, and makes the exit status 1. A single seed is played with the nodes' log.

#include <cinttypes>
#include <cstdio>
#include <cstdlib>
#include <string_view>

#include "base/log.h"
#include "node/sim/driver_run.h"

int main(int argc, char** argv) {
  const uint64_t seeds = argc > 1 ? std::strtoull(argv[1], nullptr, 10) : 1000;
  const uint64_t first = argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 1;
  using torc::cluster::sim::Workload;
  const std::string_view name = argc > 3 ? argv[3] : "";
  Workload workload = name == "logs" ? Workload::kLongLogs : Workload::kOneSlot;
  if (name == "transactions") workload = Workload::kTransactions;
  if (seeds > 1) torc::SetLogLevel(torc::LogLevel::kNothing);
  uint64_t failures = 0;
  uint64_t operations = 0;
  uint64_t operations_ok = 0;
  uint64_t traces = 0;
  for (uint64_t seed = first; seed < first + seeds; ++seed) {
    std::fprintf(stderr, "seed %" PRIu64 "\r", seed);  // a failed check ends the process
    const torc::cluster::sim::DriverResult result = torc::cluster::sim::RunDriver(seed, workload);
    operations += result.operations;
    operations_ok += result.operations_ok;
    traces ^= result.trace;
    if (result.violation.empty()) continue;
    ++failures;
    std::printf("seed %" PRIu64 ": %s\n%s\n", seed, result.violation.c_str(), result.story.c_str());
    std::fflush(stdout);
  }
  std::printf("%" PRIu64 " seeds, %" PRIu64 " failed; %" PRIu64 " operations, %" PRIu64
              " ok; trace %016" PRIx64 "\n",
              seeds, failures, operations, operations_ok, traces);
  return failures == 0 ? 0 : 1;
}

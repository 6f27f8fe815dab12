// The shipped driver in simulation: sim_driver [SEEDS [FIRST [WORKLOAD]]]. A seed that fails is printed
// with its faults, and makes the exit status 1. A single seed is played with the nodes' log.

#include <algorithm>
#include <array>
#include <cinttypes>
#include <cstdio>
#include <cstdlib>
#include <string_view>

#include "base/log.h"
#include "sim/driver/driver_run.h"

int main(int argc, char** argv) {
  const uint64_t seeds = argc > 1 ? std::strtoull(argv[1], nullptr, 10) : 1000;
  const uint64_t first = argc > 2 ? std::strtoull(argv[2], nullptr, 10) : 1;
  // In the order of Workload.
  constexpr std::array<std::string_view, 17> kNames = {
      "driver",   "transactions", "logs",      "forwarding", "elections", "healing",
      "recovery", "operators",    "members",   "schemes",    "queries",   "sites",
      "hot",      "tier",         "available", "copies",     "full"};
  const auto* const name = std::ranges::find(kNames, argc > 3 ? argv[3] : kNames[0]);
  if (name == kNames.end()) {
    std::fprintf(stderr, "There is no workload '%s'\n", argv[3]);
    return 2;
  }
  const auto workload = static_cast<torc::cluster::sim::Workload>(name - kNames.begin());
  if (seeds > 1) torc::SetLogLevel(torc::LogLevel::kNothing);
  uint64_t failures = 0;
  uint64_t operations = 0;
  uint64_t operations_ok = 0;
  uint64_t breaks = 0;
  uint64_t leased_reads = 0;
  uint64_t thread_moves = 0;
  uint64_t traces = 0;
  for (uint64_t seed = first; seed < first + seeds; ++seed) {
    std::fprintf(stderr, "seed %" PRIu64 "\r", seed);  // a failed check ends the process
    const torc::cluster::sim::DriverResult result = torc::cluster::sim::RunDriver(seed, workload);
    operations += result.operations;
    operations_ok += result.operations_ok;
    breaks += result.breaks;
    leased_reads += result.hot_key_hits + result.copy_reads;
    thread_moves += result.thread_moves;
    traces ^= result.trace;
    if (result.violation.empty()) continue;
    ++failures;
    std::printf("seed %" PRIu64 ": %s\n%s\n", seed, result.violation.c_str(), result.story.c_str());
    std::fflush(stdout);
  }
  std::printf("%" PRIu64 " seeds, %" PRIu64 " failed; %" PRIu64 " operations, %" PRIu64
              " ok; %" PRIu64 " breaks; %" PRIu64 " leased reads; %" PRIu64
              " moves between threads; trace %016" PRIx64 "\n",
              seeds, failures, operations, operations_ok, breaks, leased_reads, thread_moves,
              traces);
  return failures == 0 ? 0 : 1;
}

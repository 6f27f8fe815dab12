// POOL TALLY between nodes of different releases.
#include "command/pool/workload_report.h"

#include <doctest/doctest.h>

#include <array>
#include <optional>
#include <string>

namespace torc {
namespace {

// A report whose pool has so many numbers, all 1.
std::string ReportWithNumbers(int count) {
  std::string text =
      "*5\r\n$1\r\n0\r\n$1\r\n0\r\n*" + std::to_string(2 + count) + "\r\n$0\r\n\r\n$0\r\n\r\n";
  for (int i = 0; i < count; ++i) text += "$1\r\n1\r\n";
  return text + "*0\r\n*0\r\n";
}

TEST_CASE("a report with four causes of misses and no use of memory is added") {
  const std::optional<WorkloadReport> older = ParseWorkloadReport(ReportWithNumbers(23));
  REQUIRE(older.has_value());
  WorkloadReport sum{.memory = MemoryUse{.key_bytes = 5, .copy_bytes = 7}};
  sum.Add(older.value_or(WorkloadReport()));
  CHECK(sum.all.curve.causes == std::array<double, 6>{1, 1, 1, 1, 0, 0});
  CHECK_FALSE(sum.memory.has_value());
  CHECK_FALSE(ParseWorkloadReport(ReportWithNumbers(22)).has_value());
}

}  // namespace
}  // namespace torc

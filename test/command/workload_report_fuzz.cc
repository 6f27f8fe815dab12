// Another node's reply to POOL TALLY: what is accepted can be added, folded and sent on.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "command/pool/workload_report.h"

namespace torc {
namespace {

void TryWorkloadReport(std::string_view reply) {
  std::optional<WorkloadReport> report = ParseWorkloadReport(reply);
  if (!report) return;
  Buffer bytes;
  ReplyWriter writer(&bytes, 2);
  WriteWorkloadReport(*report, writer);
  const std::optional<WorkloadReport> again = ParseWorkloadReport(bytes.view());
  TORC_CHECK(again.has_value(), "a written report is read");
  report->Add(*again);
  FoldRows(&report->rows);
  KeepLargestRows(3, &report->rows);
  for (size_t scale = 0; scale < kScaleCount; ++scale) {
    const CurvePoint point = PointOf(report->all.curve, scale);
    TORC_CHECK(point.hit_ratio >= 0 && point.hit_ratio <= 1 && point.error <= 1,
               "ratios are ratios");
  }
}

}  // namespace
}  // namespace torc

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  torc::TryWorkloadReport({reinterpret_cast<const char*>(data), size});
  return 0;
}

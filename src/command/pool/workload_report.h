#pragma once
// WorkloadReport: what POOL CURVE, POOL PREFIXES and POOL STATS tell, of one process or of several added up
// (store/workload/README.md).

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "command/services.h"
#include "resp/reply_writer.h"
#include "store/workload/hit_curve.h"
#include "store/workload/key_survey.h"

namespace torc {

struct PoolReport {
  std::string name{};
  std::string policy{};
  double keys = 0;
  double bytes = 0;
  double evicted_keys = 0;
  double limit_bytes = 0;      // its max, or else maxmemory
  double unlimited_nodes = 0;  // that hold keys, and have neither
  CurveTally curve{};
};

// Parts of used_memory.
struct MemoryUse {
  double key_bytes = 0;   // with their values
  double copy_bytes = 0;  // of keys that another node leads
};

struct WorkloadReport {
  // Pools that only the other has are left out: their rule is on its way, or going.
  void Add(const WorkloadReport& other);

  double nodes = 1;
  double tiered_nodes = 0;
  double covered_ms = 0;
  std::optional<MemoryUse> memory{};  // nothing if a node is too old to report it
  PoolReport all{};                   // its bytes are used_memory
  std::vector<PoolReport> pools{};    // none without rules
  std::vector<PrefixRow> rows{};      // folded
};

// --- With all shards borrowed

enum class WithPrefixes : bool { kNo, kYes };
WorkloadReport ReportWorkload(const Services& services, WithPrefixes with_prefixes);
// By PoolId.
std::vector<CurveTally> TalliesOfPools(const Services& services, size_t pool_count);
// Of the keys in memory that this process serves. Its rows are not folded.
SurveyedKeys SurveyKeys(const Services& services);
// Does a slice of the work of SurveyKeys. True once little is left.
bool PrepareSurvey(const Services& services);
void ResetWorkload(const Services& services);

// --- Between nodes, as the reply of POOL TALLY

void WriteWorkloadReport(const WorkloadReport& report, ReplyWriter& reply);
// Nothing if the reply is none.
std::optional<WorkloadReport> ParseWorkloadReport(std::string_view reply);

}  // namespace torc

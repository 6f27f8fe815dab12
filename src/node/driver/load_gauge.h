#pragma once

// LoadGauge: turns what the shards have measured (load_meter.h) into this node's load, once a
// second: in detail for the node that balances, and as a summary for all nodes.

#include <vector>

#include "node/driver/driver_context.h"
#include "node/wire/messages.h"

namespace torc::cluster {

class LoadGauge {
 public:
  explicit LoadGauge(const DriverContext* context) : context_(context) {}

  void Measure(MonoUs now);

  const LoadDetail& detail() const { return detail_; }
  // By partition: the CPU time that would move with it to another thread; 1 is a whole core.
  const std::vector<double>& partition_cpu() const { return partition_cpu_; }
  const ReportedLoad& summary() const { return summary_; }
  // Smoothed, for all shards together; 1 is a whole core.
  double cpu() const { return cpu_; }

 private:
  // Returns the bytes of all partitions here.
  uint64_t MeasurePartitions(double passed_us);
  void Summarize(uint64_t data_bytes, MonoUs now);

  const DriverContext* context_;
  LoadDetail detail_;
  std::vector<double> partition_cpu_;
  std::vector<double> bound_us_;  // by partition, smoothed
  ReportedLoad summary_;
  double cpu_ = 0;
  double evictions_per_s_ = 0;
  MonoUs measured_at_{INT64_MIN / 2};
  MonoUs summarize_at_{INT64_MIN};
};

}  // namespace torc::cluster

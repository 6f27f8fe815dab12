#pragma once

// BulkWriter: makes the logs long, so that they get checkpoint records and new bases. It counts in
// bursts, consumes streams, and writes values that take several log entries, in the slots of
// DriverClients' keys.

#include <string>
#include <vector>

#include "sim/driver/driver_world.h"

namespace torc::cluster::sim {

class BulkWriter {
 public:
  explicit BulkWriter(DriverWorld* world) : world_(world) {}

  // All that it may write.
  static std::vector<std::string> Keys();
  // `large_share`: of its calls, which come 20 times a second.
  void Start(double large_share);
  void Stop() { is_stopped_ = true; }

 private:
  void Write(double large_share);

  DriverWorld* world_;
  bool is_stopped_ = false;
};

}  // namespace torc::cluster::sim

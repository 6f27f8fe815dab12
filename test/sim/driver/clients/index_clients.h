#pragma once

// IndexClients: count in a few hashes and query an index over them, at any node. A query has to return
// each hash once, with a count no lower than any that was acknowledged or returned before it began.
// So a count that is returned and then lost shows too. Some queries fetch enough to come in pieces.

#include <array>
#include <cstdint>

#include "sim/driver/clients/client_call.h"

namespace torc::cluster::sim {

class IndexClients {
 public:
  explicit IndexClients(DriverWorld* world) : world_(world) {}

  // Makes the index and the hashes first, while there are no faults.
  void Start();
  // When the faults are over: waits for one more query that is answered.
  void Stop();
  uint64_t answered_count() const { return answered_count_; }

 private:
  static constexpr size_t kHashes = 10;
  using Counts = std::array<int64_t, kHashes>;

  void GoOn();
  void Count();
  void Query();
  void Check(const testing::RespValue& reply, const Counts& least);

  DriverWorld* world_;
  Counts sent_{};
  Counts known_{};
  uint64_t answered_count_ = 0;
  bool is_stopped_ = false;
};

}  // namespace torc::cluster::sim

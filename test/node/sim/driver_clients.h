#pragma once

// DriverClients: cluster clients that set and get strings, and append to and read lists in
// transactions. They follow MOVED, give up after a while, and record what they saw.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "node/sim/driver_world.h"
#include "sim/history.h"

namespace torc::cluster::sim {

class DriverClients {
 public:
  static constexpr uint32_t kKeys = 12;  // the first half are strings
  static std::string NameOfKey(uint32_t key);

  explicit DriverClients(DriverWorld* world) : world_(world) {}

  // Each sends one operation after the other, until Stop.
  void Start(uint32_t count);
  void Stop() { is_stopped_ = true; }
  // One operation beside those; returns its place in the history.
  size_t Read(uint32_t key);
  const History& history() const { return history_; }

 private:
  void GoOn(uint32_t client);
  size_t Begin(uint32_t client, std::vector<Access> accesses);
  void Send(size_t id, size_t machine, int hops_left);
  void TakeReplies(size_t id, const std::string& bytes, int hops_left);
  void End(size_t id, Ending ending);

  DriverWorld* world_;
  History history_;
  std::vector<bool> is_open_;                 // by operation
  std::vector<std::vector<size_t>> leaders_;  // by client and key: where it was served last
  uint32_t last_value_ = 0;
  bool is_stopped_ = false;
};

}  // namespace torc::cluster::sim

#pragma once

// DriverClients: cluster clients that set and get strings, and append to and read lists in
// transactions. They follow MOVED, give up after a while, and record what they saw. With
// DriverWorld::has_standalone they also use the standalone port of any node, for transactions over
// lists in several partitions, by MULTI or by a script. Others WATCH two lists, read them, think, and
// append: if EXEC succeeds, all of that counts as one transaction.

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
  // One transaction of a client that does nothing else.
  void BeginOneOff();
  bool IsWatched(const Operation& operation) const {
    return forms_[operation.id] == Form::kWatched;
  }
  const History& history() const { return history_; }

 private:
  enum class Form : uint8_t { kCluster, kMulti, kScript, kWatched };

  void GoOn(uint32_t client);
  void BeginStandalone(uint32_t client);
  void GoOnWatching();
  size_t Begin(uint32_t client, std::vector<Access> accesses, Form form = Form::kCluster);
  void Send(size_t id, size_t machine, int hops_left);
  void TakeReplies(size_t id, const std::string& bytes, int hops_left);
  void End(size_t id, Ending ending);

  DriverWorld* world_;
  History history_;
  std::vector<Form> forms_;                   // by operation
  std::vector<bool> is_open_;                 // by operation
  std::vector<std::vector<size_t>> leaders_;  // by client and key: where it was served last
  uint32_t last_value_ = 0;
  uint32_t one_off_count_ = 0;
  bool is_stopped_ = false;
};

}  // namespace torc::cluster::sim

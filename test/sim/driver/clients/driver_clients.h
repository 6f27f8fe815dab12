#pragma once

// DriverClients: clients that set and get strings, and append to and read lists in transactions. They
// follow MOVED, give up after a while, and record what they saw. With Mix::forwarded some of them use the
// standalone port of any node, also for pipelines. With Mix::across_slots some run transactions over
// lists in several partitions there, by MULTI or by a script; others WATCH two lists, read them, think,
// and append: if EXEC succeeds, all of that counts as one transaction.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/driver/clients/client_call.h"
#include "sim/history.h"

namespace torc::cluster::sim {

class DriverClients {
 public:
  static constexpr uint32_t kKeys = 12;  // the first half are strings
  static std::string NameOfKey(uint32_t key);

  explicit DriverClients(DriverWorld* world) : world_(world) {}

  PartitionId PartitionOfKey(uint32_t key) const;

  // Shares of the operations.
  struct Mix {
    double across_slots = 0;
    double forwarded = 0;  // of the others
    int64_t think_us_max = 60'000;
    // Lists are strings that grow by APPEND. They are read at any standalone port, also by MGET, and most
    // of all around each write. Scripts declare their first key.
    bool reads_everywhere = false;
  };
  // Each sends one operation after the other, until Stop.
  void Start(uint32_t count, Mix mix);
  // Reads of one string and one list at any standalone port, some 150 a second, until Stop.
  void StartHotReads();
  void Stop() { is_stopped_ = true; }
  // After Stop, one more operation; returns its place in the history.
  size_t Read(uint32_t key);
  // One operation of a client that does nothing else, and asks that machine first.
  void ReadAt(size_t machine, uint32_t key) { SendOneOff(machine, AccessOf(key, false)); }
  void WriteAt(size_t machine, uint32_t key) { SendOneOff(machine, AccessOf(key, true)); }
  // One transaction of a client that does nothing else.
  void BeginOneOff();
  // Within 60 ms, and without waiting for replies: a write of the first list, a script that reads both,
  // a write of the second, and reads of both at any nodes.
  void BeginChain(uint32_t first, uint32_t second);
  // One pipeline over several lists, likewise. The commands for each must take effect in their order.
  void BeginPipeline();
  bool IsWatched(const Operation& operation) const {
    return forms_[operation.id] == Form::kWatched;
  }
  const History& history() const { return history_; }

 private:
  enum class Form : uint8_t { kCluster, kForwarded, kMulti, kScript, kWatched, kGetMany };

  Access AccessOf(uint32_t key, bool writes);
  void SendOneOff(size_t machine, Access access);
  void GoOn(uint32_t client);
  void BeginStandalone(uint32_t client);
  void GoOnWatching();
  void GoOnReading();
  // A read of that operation's first and last key, or of one of them, some time within `us_max`.
  void ReadSoon(size_t id, int64_t us_max);
  void ReadAnywhere(uint32_t key, uint32_t other_key);
  size_t Record(uint32_t client, std::vector<Access> accesses, Form form);
  size_t Begin(uint32_t client, std::vector<Access> accesses, Form form = Form::kCluster);
  void Send(size_t id, size_t machine, int hops_left);
  void TakeReplies(size_t id, Replies replies, int hops_left);
  void TakePipeline(size_t first_id, size_t count, const Replies& replies);
  void CheckRefusal(const std::string& error);
  void End(size_t id, Ending ending);

  DriverWorld* world_;
  Mix mix_;
  History history_;
  std::vector<Form> forms_;                   // by operation
  std::vector<std::vector<size_t>> leaders_;  // by client and key: where it was served last
  uint32_t last_value_ = 0;
  uint32_t one_off_count_ = 0;
  bool is_stopped_ = false;
};

}  // namespace torc::cluster::sim

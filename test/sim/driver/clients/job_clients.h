#pragma once

// JobClients: push numbered jobs to two queues, each of which has one worker that blocks on it, at any
// node. No job may be delivered twice, or stay in its queue. One may be lost only with a worker's connection.

#include <array>
#include <cstdint>
#include <vector>

#include "sim/driver/clients/client_call.h"

namespace torc::cluster::sim {

class JobClients {
 public:
  explicit JobClients(DriverWorld* world) : world_(world) {}

  void Start();
  // When the faults are over: pushes no more, and waits until the queues are empty.
  void Finish();
  uint64_t delivered_count() const { return delivered_count_; }

 private:
  static constexpr size_t kQueues = 2;
  struct Job {
    bool is_pushed = false;
    bool is_delivered = false;
  };
  struct Worker {
    uint64_t call_count = 0;
    bool is_blocked = false;
    size_t machine = 0;
    uint32_t life = 0;  // of the machine's process
  };

  void GoOn();
  void Push();
  void Block(size_t queue);
  void Take(const Replies& replies, bool is_standalone);
  bool AreQueuesEmpty();

  DriverWorld* world_;
  std::vector<Job> jobs_;
  std::array<Worker, kQueues> workers_;
  uint64_t delivered_count_ = 0;
  uint64_t broken_count_ = 0;  // calls of workers that got no reply
  bool pushes_ = true;
  bool is_stopped_ = false;
};

}  // namespace torc::cluster::sim

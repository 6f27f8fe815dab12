#pragma once

// MemoryWatch: a full cache stays full, and within its maxmemory, whatever happens to its nodes.

#include <cstdint>
#include <vector>

#include "sim/driver/driver_world.h"

namespace torc::cluster::sim {

class MemoryWatch {
 public:
  explicit MemoryWatch(DriverWorld* world) : world_(world) {}

  // The cache is full by now. With three copies it must keep that much of its keys.
  void Start(uint64_t kept_percent_min);
  void Stop() { is_stopped_ = true; }

 private:
  void Look();
  // Of one copy of each partition, with intents. Keys make room for a prepared write also if it is aborted
  // later, so that room counts until keys or intents have filled it again.
  uint64_t KeyBytes();

  DriverWorld* world_;
  std::vector<uint64_t> key_bytes_;  // by partition, as their leaders have last said
  std::vector<uint64_t> intent_bytes_;
  uint64_t last_key_bytes_ = 0;
  uint64_t intent_room_bytes_ = 0;
  uint64_t full_bytes_ = 0;
  uint64_t kept_percent_min_ = 0;
  bool is_stopped_ = false;
};

}  // namespace torc::cluster::sim

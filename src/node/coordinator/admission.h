#pragma once

// Admission: lets a bounded number of a shard's commands be under way, and has the others begin in the
// order of their numbers. A crowd then queues here, where waiting costs nothing and no time-out runs.
//
// A command keeps its place only for a while, since it may be waiting for a lock or a failed node.

#include <cstddef>
#include <cstdint>
#include <set>
#include <vector>

#include "cluster/ids.h"

namespace torc::cluster {

class Admission {
 public:
  struct Limits {
    size_t count_max = 0;
    int64_t place_us = 0;  // how long a command counts
  };
  explicit Admission(Limits limits) : limits_(limits) {}

  // Far nodes need more commands under way to be kept busy.
  void set_distance_us(int64_t distance_us) { distance_us_ = distance_us; }
  // While it is closed, nobody is admitted.
  void set_closed(bool is_closed) { is_closed_ = is_closed; }

  // Whether the command has a place. If not, it queues for one.
  bool Admits(uint64_t number, MonoUs now);
  // It gives up its place, or leaves the queue.
  void Leave(uint64_t number);
  // Gives the free places to those that queue, and adds these to `admitted`.
  void AdmitQueued(MonoUs now, std::set<uint64_t>* admitted);
  // When AdmitQueued has work at the latest.
  MonoUs due() const;

 private:
  struct Place {
    uint64_t number;
    MonoUs until;
  };

  bool has_room() const;
  void Seat(uint64_t number, MonoUs now);

  Limits limits_;
  int64_t distance_us_ = 0;
  bool is_closed_ = false;
  std::vector<Place> places_;  // oldest first
  std::set<uint64_t> queue_;
};

// Each kind has its own, so that paused writes hold up no read, and large reads no small one.
struct Admissions {
  Admission reads{{.count_max = 64, .place_us = 200'000}};
  Admission large_reads{{.count_max = 2, .place_us = 2'000'000}};
  Admission attempts{{.count_max = 128, .place_us = 200'000}};
};

}  // namespace torc::cluster

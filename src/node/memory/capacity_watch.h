#pragma once

// CapacityWatch: log lines on how much the cluster can hold, and on a node that is almost full.
// Pure: stats in, a line out.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace torc::cluster {

class CapacityWatch {
 public:
  struct Figures {
    uint64_t data_bytes_max = 0;  // ClusterCapacity
    size_t node_bytes_max = 0;    // maxmemory; 0: no limit
    size_t node_bytes = 0;        // used here
    int copies = 1;
    bool may_evict = false;
  };

  struct News {
    std::string text;
    bool is_warning = false;
  };

  // Returns a line for the operator once, and nothing more until the stats change.
  std::optional<News> Look(const Figures& figures);

 private:
  std::string said_;
  bool is_tight_ = false;
};

}  // namespace torc::cluster

#pragma once

// CapacityWatch: what the log says of how much a cluster can hold, and of a node that is almost
// full. Pure: figures in, a line out.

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

  // News for the operator: once, until the figures are others.
  std::optional<News> Look(const Figures& figures);

 private:
  std::string said_;
  bool is_tight_ = false;
};

}  // namespace torc::cluster

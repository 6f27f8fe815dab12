#pragma once

// PrimaryPast: tells from a primary's INFO whether it has restarted with less than its replica has. A full
// copy from it would destroy the only copy of those writes. Redis and Valkey have the same fields, but for one.

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace torc {

class PrimaryPast {
 public:
  void ReadLine(std::string_view line);

  struct Replica {
    std::string_view history_id;
    uint64_t position = 0;
    int64_t away_s = 0;  // since it last followed this primary
  };
  // False also if no INFO was read.
  bool HasGoneBack(const Replica& replica) const;

 private:
  std::string_view Text(std::string_view name) const;
  int64_t Number(std::string_view name) const;

  std::map<std::string, std::string, std::less<>> fields_;
};

}  // namespace torc

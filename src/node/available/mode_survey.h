#pragma once

// ModeSurvey: looks for keys whose mode a change of the policy would change, and which it would so put
// out of reach. A slice at a time, over the partitions of one shard.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "command/cluster/available_policy.h"
#include "store/keyspace.h"

namespace torc::cluster {

class ModeSurvey {
 public:
  // `policy` has next rules.
  explicit ModeSurvey(const AvailablePolicy& policy);

  uint64_t version() const { return version_; }
  // Nothing while there is more to do; then the objection, empty if there is none. A partition's strong
  // keys are in one of the first two keyspaces.
  std::optional<std::string> Step(const Keyspace& led, const Keyspace& copies,
                                  const Keyspace& available);

 private:
  uint64_t version_;
  RuleTable rules_;
  std::vector<std::pair<DbIndex, KeyMode>> dbs_;  // left; the walk is in the last one
  size_t partition_ = 0;
  uint64_t position_ = 0;
};

}  // namespace torc::cluster

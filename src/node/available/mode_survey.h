#pragma once

// ModeSurvey: looks for strong keys that a change of the policy would make available ones, and so put
// out of reach. A slice at a time, over the partitions of one shard, wherever they are at the moment.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "command/cluster/available_policy.h"
#include "store/keyspace.h"

namespace torc::cluster {

// What a node says of such a key, of either mode.
std::string ObjectionTo(std::string_view mode, DbIndex db, std::string_view key);

class ModeSurvey {
 public:
  // `policy` has next rules. The partitions are `first`, and every `stride`th behind it.
  ModeSurvey(std::shared_ptr<const AvailablePolicy> policy, size_t first, size_t stride);

  uint64_t version() const { return policy_->version; }
  // Nothing while there is more to do; then the objection, empty if there is none. A partition is in
  // one of the two keyspaces.
  std::optional<std::string> Step(const Keyspace& led, const Keyspace& copies);

 private:
  std::shared_ptr<const AvailablePolicy> policy_;
  std::vector<DbIndex> dbs_;  // left; the walk is in the last one
  const size_t first_;
  const size_t stride_;
  size_t partition_;
  uint64_t position_ = 0;
};

}  // namespace torc::cluster

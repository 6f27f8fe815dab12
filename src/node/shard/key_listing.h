#pragma once

// KeyListing: makes the answer to a step kList, which has at least three arguments.

#include <absl/functional/function_ref.h>

#include <span>
#include <string>

#include "node/shard/shard_state.h"
#include "node/wire/call_message.h"
#include "torc/status.h"

namespace torc::cluster {

class KeyListing {
 public:
  // `args`: the step's. They and the state, which is that of the partition's shard, must outlive it.
  KeyListing(const ShardState* state, std::span<const std::string> args, UnixMs now)
      : state_(state), args_(args), now_(now) {}

  // Looks at the partition's keys from the step's position on, but for those that `is_replaced`.
  // `failure` is set if the disk tier cannot be read.
  void Walk(DbIndex db, PartitionId partition, absl::FunctionRef<bool(const Entry&)> is_replaced,
            Status* failure);
  void LookAt(const Entry& entry);
  KeyList& list() { return list_; }

 private:
  const ShardState* state_;
  std::span<const std::string> args_;
  UnixMs now_;
  KeyList list_;
};

}  // namespace torc::cluster

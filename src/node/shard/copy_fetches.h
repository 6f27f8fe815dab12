#pragma once

// CopyFetches: a shard's part in reads of several copies of available keys. The client waits at its own
// shard, while the vnodes of its keys ask the other nodes.

#include <absl/container/flat_hash_map.h>

#include <deque>
#include <string>

#include "command/context.h"

namespace torc::cluster {

class ShardState;

class CopyFetches {
 public:
  explicit CopyFetches(ShardState* state) : state_(*state) {}

  // Asks for what the call will read, unless that is done. True once the answers are there.
  bool HasFetched(Session& session, const Command& command, Argv argv);
  // Tells the clients' shards what the vnode has been answered.
  void Release();
  bool has_asked() const { return !asked_.empty(); }

 private:
  struct Asked {
    ShardState* home = nullptr;
    uint64_t number = 0;  // there
    uint64_t batch = 0;
  };

  void Ask(std::string scope, Asked asked);
  void NoteAnswered(uint64_t number);

  ShardState& state_;
  uint64_t last_number_ = 0;
  absl::flat_hash_map<uint64_t, size_t> missing_;  // of its own clients' reads: how many keys
  std::deque<Asked> asked_;                        // by its vnode
};

}  // namespace torc::cluster

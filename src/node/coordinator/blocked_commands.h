#pragma once

// BlockedCommands: a shard's coordinated commands that wait for keys. One message a second for each
// partition renews all their interests (txn/key_interests.h). Its leader wakes those that it does not
// know, or whose wake-up was lost, so no command has to poll.

#include <absl/container/btree_set.h>
#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <map>

#include "node/calls/call_link.h"

namespace torc::cluster {

class BlockedCommands {
 public:
  // The link must outlive it.
  BlockedCommands(CallLink* link, uint64_t origin) : link_(link), origin_(origin) {}

  // `awaited`: the command's TxnRequest::awaited.
  void Add(uint64_t number, const Words& awaited);
  void Remove(uint64_t number, const Words& awaited);
  // Whether a command waits for the same first key, which is then likely to be missing.
  bool HasAlike(const Words& awaited) const { return counts_.contains(HashOf(awaited)); }

  void Renew(MonoUs now);
  MonoUs due() const { return due_; }

 private:
  uint64_t HashOf(const Words& awaited) const {
    return link_->state().keyspace().HashOf(awaited.front());
  }

  CallLink* link_;
  uint64_t origin_;
  std::map<PartitionId, absl::btree_set<uint64_t>> numbers_;  // none is empty
  absl::flat_hash_map<uint64_t, size_t> counts_;              // by the first key's hash
  MonoUs due_{INT64_MAX};
};

}  // namespace torc::cluster

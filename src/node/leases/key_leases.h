#pragma once

// KeyLeases: the leader's side of hot keys (README.md).

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "node/txn/participant.h"
#include "node/wire/typed_calls.h"

namespace torc::cluster {

// Whether the command's reply depends on nothing but its arguments and the value of its one key.
bool IsLeasable(const Command& command);
// Whether the command is on a type whose reads depend on nothing but the value and its deadlines.
bool IsOfTimelessType(const Command& command);

class KeyLeases {
 public:
  static constexpr size_t kLeasesMax = 256;
  static constexpr size_t kReplyBytesMax = size_t{256} << 10;
  // A key that was recalled is left to its writers for this long.
  static constexpr int64_t kRestUs = 5'000;

  // All three must outlive it.
  KeyLeases(CallLink* link, Scratch* scratch, Participant* participant);

  // Revokes what is in somebody's way, and ends what has lapsed.
  void Look(MonoUs now);
  MonoUs due() const { return due_; }

  // Recalls the partition's leases, and grants none until Reopen or Follow. `then` runs when the last
  // has ended, which may be at once.
  void Close(PartitionId partition, std::function<void()> then);
  bool IsClosed(PartitionId partition) const { return closed_.contains(partition); }
  void Reopen(PartitionId partition) { closed_.erase(partition); }
  void Follow(PartitionId partition);
  // No shard of the node grants or renews a lease for a while, so that a command which needs many
  // partitions finds them all free at one moment.
  static void Suspend(const ShardState& state);

 private:
  struct Lease {
    enum class Phase : uint8_t { kHeld, kRecalled, kResting };
    TxnId id;
    PartitionId partition;
    MonoUs until;  // the end of the phase
    Phase phase = Phase::kHeld;
    std::vector<std::pair<ShardAddress, MonoUs>> readers{};  // and until when
  };

  // Until when the key may be leased; not after `now` if it may not.
  MonoUs EndOfLease(DbIndex db, const KeyRef& key, MonoUs now) const;
  void Grant(ShardAddress from, const KeyLeaseAsk& ask);
  void TakeBack(ShardAddress from, const KeyLeaseReturn& returned);
  // An empty reply stands for a read that has to be forwarded.
  Words RunReads(const KeyLeaseAsk& ask, PartitionId partition);
  void Recall(const Scratch::Key& key, Lease* lease);
  void Release(Lease* lease);
  void TellIfFree(PartitionId partition);

  CallLink* link_;
  Scratch* scratch_;
  Participant* participant_;
  std::map<Scratch::Key, Lease> leases_;
  std::map<PartitionId, std::function<void()>> closed_;  // null once it has run
  uint64_t last_number_ = 0;
  MonoUs due_{INT64_MAX};
};

}  // namespace torc::cluster

#pragma once

// Receipts: what lets a forwarded write run exactly once (README.md). The unit with the effects of a
// stamped write also sets a record with its number and its reply, so whoever leads the partition next
// has both or neither. These are the client sessions of Raft, with a forwarder's lane as the client.

#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "command/session/stamp.h"
#include "node/txn/txn_store.h"

namespace torc::cluster {

// A record is named by its sender and an index.
inline constexpr size_t kReceiptNameBytes = sizeof(uint64_t) + sizeof(uint32_t);
// A longer reply is not kept: if it is lost, its client loses the connection.
inline constexpr size_t kReceiptBytesMax = size_t{1} << 20;

class Receipts {
 public:
  // `state` must outlive it.
  explicit Receipts(ShardState* state) : state_(state), store_(state) {}

  void Lead(PartitionId partition);
  void Follow(PartitionId partition);

  // --- For a partition that the shard leads. `feed`: of the shard that runs the command
  struct Recalled {
    enum class Kind : uint8_t {
      kNew,   // it is to run
      kVoid,  // its sender has given up the link that brought it
      kRan,
    };
    Kind kind = Kind::kNew;
    std::string reply{};  // of kRan; empty if it was not kept
  };
  Recalled Recall(PartitionId partition, const Stamp& stamp, EffectFeed* feed);
  // Within the unit of the write.
  void Keep(PartitionId partition, const Stamp& stamp, std::string_view reply, bool has_effects,
            EffectFeed* feed);

  // Deletes the records that nobody will ask for.
  void Look(MonoUs now);
  MonoUs due() const { return oldest_.empty() ? MonoUs(INT64_MAX) : look_at_; }

 private:
  struct Record {
    uint32_t index = 0;  // in its key
    uint32_t size_bytes = 0;
  };
  // Of one sender in one partition.
  struct Account {
    uint32_t round = 0;
    uint32_t next_index = 0;
    size_t size_bytes = 0;
    int idle_looks = 0;
    absl::btree_map<uint64_t, Record> records;  // by number; 0 has only the round
    // Replies of writes without effects. They are logged only if one with effects follows, behind which
    // they could not be had again.
    absl::btree_map<uint64_t, std::string> unlogged;
  };
  using Accounts = absl::btree_map<uint64_t, Account>;  // by sender
  struct Place {
    PartitionId partition;
    uint64_t sender;
    uint64_t oldest;
    Account* account;
  };

  Accounts& AccountsOf(PartitionId partition);
  Place Open(PartitionId partition, const Stamp& stamp);
  // Takes the key of a record that is not needed any more, if there is one.
  void Write(const Place& place, uint64_t number, std::string_view reply, EffectFeed* feed);
  void Tidy(const Place& place, bool is_expired);

  ShardState* state_;
  TxnStore store_;
  std::vector<Accounts> accounts_;                  // by partition; empty until one is needed
  absl::flat_hash_map<uint64_t, uint64_t> oldest_;  // by sender: Stamp::oldest
  MonoUs look_at_{0};
  std::string value_;
};

}  // namespace torc::cluster

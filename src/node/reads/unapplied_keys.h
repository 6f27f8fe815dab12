#pragma once

// UnappliedKeys: the keys for which a leased copy may be out of date. These are the keys of entries that
// it has logged and not applied, and those of intents. Keys are known by their hashes, in any database.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "command/spec/command_registry.h"
#include "node/reads/key_ages.h"
#include "node/shard/pending_keys.h"
#include "node/shared/shard_link.h"
#include "node/wire/unit_codec.h"
#include "store/keyspace.h"

namespace torc::cluster {

class UnappliedKeys {
 public:
  // Both must outlive it.
  UnappliedKeys(const CommandRegistry* commands, const Keyspace* copies)
      : commands_(commands), copies_(copies) {}

  // Each takes the message of that name. For kLeased all earlier units must be applied.
  void OnLeased(const ToShard& message);
  void OnLogged(const ToShard& message);
  // Only needed if HasLogged.
  void OnApply(const ToShard& message, KeyAges* ages, MonoUs now);
  bool HasLogged(PartitionId partition) const {
    return !partitions_.empty() && !partitions_[partition.value()].logged.empty();
  }

  // The number of the last kLeased or kLogged; 0 if there was none.
  uint64_t last_notice(PartitionId partition) const {
    return partitions_.empty() ? 0 : partitions_[partition.value()].last_notice;
  }
  // For a partition that has had a kLeased.
  bool MayHave(const KeyRef& key) const;

 private:
  static constexpr uint64_t kEveryKey = PendingKeys::kEveryKey;
  static constexpr size_t kKeysMax = PendingKeys::kKeysOfChangeMax;
  using Hashes = std::vector<uint64_t>;
  struct Intent {
    std::string record_key;
    Hashes hashes;
  };
  struct OfPartition {
    uint64_t last_notice = 0;
    PendingKeys logged;  // by log index
    std::vector<Intent> intents;
  };

  void AddKeysOf(Argv effect, Hashes* hashes) const;
  // For an effect in kSystemDb.
  void FollowRecords(Argv effect, OfPartition* of) const;

  const CommandRegistry* commands_;
  const Keyspace* copies_;
  std::vector<OfPartition> partitions_;  // empty until the first lease
  // Scratch space.
  UnitView unit_;
  Hashes hashes_;
};

}  // namespace torc::cluster

#pragma once

// Scratch: an engine shard without clients in which commands are tried. It holds copies of a few keys
// from Begin to End, and records the effects of what runs. A copy shares its value with the original
// until one of them is written, so a try costs what the command changes.

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "node/shard/shard_state.h"
#include "node/wire/call_keys.h"

namespace torc::cluster {

// Applies effects as a follower does: nothing expires, and no new effects come of it.
class EffectReplayer {
 public:
  // `shard` must outlive it.
  explicit EffectReplayer(Shard* shard);
  // Returns the reply, which lives until the next call.
  std::string_view Apply(DbIndex db, Argv argv);

 private:
  Shard* shard_;
  Session session_;
};

class Scratch final : private EffectSink {
 public:
  using Key = std::pair<DbIndex, std::string>;
  struct Result {
    std::string reply;
    std::vector<KeptEffect> effects;  // a miss is an effect without arguments
    std::vector<Cause> causes;        // of each
    bool is_reply_too_large = false;  // `reply` is an error in its place
  };

  explicit Scratch(const ShardGroupsParts& parts);
  ~Scratch() override;
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;

  void Begin(UnixMs now);
  // Removes all keys.
  void End();

  Keyspace& keyspace() { return shard_.keyspace(); }
  // The key may be here from now on. False if that was known.
  bool Admit(DbIndex db, std::string_view key) { return keys_.emplace(db, key).second; }
  const std::set<Key>& keys() const { return keys_; }
  void Remove(const Key& key);
  // Removes it, and takes its admission back.
  void Dismiss(const Key& key) {
    Remove(key);
    keys_.erase(key);
  }
  // All keys must be in this partition.
  void Swap(DbIndex a, DbIndex b, PartitionId partition);

  // As in MULTI, so that it never waits. Its keys must have been admitted.
  // `user`: whose rights SORT's patterns are checked against; null: all.
  Result Run(const Command& command, const Step& step, const AclUser* user = nullptr);
  std::string_view Replay(DbIndex db, Argv argv);

 private:
  void OnEffect(const Effect& effect) override;
  void OnUnitEnd(uint64_t /*unit*/) override {}

  const EngineOptions* options_;
  Shard* served_;
  CommandLogOptions no_log_options_{.threshold = -1};
  CommandLog no_log_{&no_log_options_};
  Shard shard_;
  EffectReplayer replayer_{&shard_};
  Session session_;
  UnixMs now_;
  std::set<Key> keys_;
  Result result_;
};

}  // namespace torc::cluster

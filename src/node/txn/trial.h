#pragma once

// Trial: a participant tries steps on one partition as the transaction sees it, with its earlier
// effects applied. The partition itself stays as it is.

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/txn/scratch.h"
#include "node/txn/tried_keys.h"

namespace torc::cluster {

// An effect that is applied if its transaction commits.
struct PendingEffect {
  uint64_t step = 0;
  KeptEffect effect;
};

class Trial {
 public:
  struct Parts {
    ShardState* state = nullptr;
    Scratch* scratch = nullptr;
    PartitionId partition;
    UnixMs now;
    const LockSet* locks = nullptr;                 // that the transaction holds there
    std::vector<PendingEffect>* effects = nullptr;  // its earlier ones; new ones are appended
    std::unique_ptr<TriedKeys>* kept = nullptr;     // null: none are, from one trial to the next
  };
  // All parts must outlive it.
  explicit Trial(Parts parts);
  ~Trial();
  Trial(const Trial&) = delete;
  Trial& operator=(const Trial&) = delete;

  // A step of kCommand, kCount, kList or kFlush. Returns its answer.
  std::string Run(const Step& step);
  // The disk tier has failed to read a key, so the answers are of no use.
  bool has_failed() const { return !failure_.ok(); }
  // A reply has exceeded kTxnBytesMax, and an error stands in its place.
  bool has_too_large_reply() const { return has_too_large_reply_; }

 private:
  // Copies the key into the scratch shard, unless it has been or is flushed.
  void Load(DbIndex db, std::string_view key, ValueNeed need = ValueNeed::kValue);
  // For a step that looks at all keys of the partition.
  void LoadAllKept();
  void KeepKeys();
  // Puts an empty string there in place of a key whose value stays on disk.
  void StandIn(DbIndex db, std::string_view key, int64_t expiry_ms);
  // After the command for which they were made.
  void RemoveStandIns();
  // The database of the partition whose keys the transaction sees in `db`; nothing: it was flushed.
  std::optional<DbIndex> SourceOf(DbIndex db) const;
  Entry* OriginalOf(DbIndex db, std::string_view key) const;
  void ApplyToAll(const KeptEffect& effect);
  void RunOnAll(const Step& step);
  bool IsTooLargeToCopy(const Step& step);
  std::string RunCommand(const Step& step);
  void Keep(const Step& step, Scratch::Result* result);
  size_t Count(DbIndex db);
  KeyList List(const Step& step);

  Parts parts_;
  Keyspace* served_;
  TriedKeys* kept_;  // may be null
  size_t earlier_effect_count_;
  std::vector<Scratch::Key> stand_ins_;
  Status failure_;
  bool has_too_large_reply_ = false;
  bool is_all_flushed_ = false;
  std::map<DbIndex, std::optional<DbIndex>> sources_;  // where it is not the same
};

// Tells the shard's sinks of an effect that has been applied, or of a miss.
void EmitKept(EffectFeed* feed, const KeptEffect& effect, PartitionId partition);

}  // namespace torc::cluster

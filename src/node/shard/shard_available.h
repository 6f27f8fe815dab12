#pragma once

// ShardAvailable: a shard's side of the available keys, which any owner serves to its clients. It says
// which keys they are and who owns them, runs calls on the vnode of their partition, and gives that its turns.

#include <array>
#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "command/cluster/cluster_interface.h"
#include "node/available/mode_survey.h"
#include "node/available/vnode.h"
#include "node/shard/available_waits.h"
#include "node/shard/copy_fetches.h"
#include "node/wire/call_message.h"

namespace torc::cluster {

class ShardState;

inline constexpr std::string_view kAvailableInTransaction =
    "ERR transactions do not work on available keys, which nodes change without agreement "
    "(cluster-available-prefix)";
inline constexpr std::string_view kAvailableNotWritten =
    "MISCONF Available keys cannot be written down just now: see the log of the server";
inline constexpr std::string_view kModeChanges = "TRYAGAIN the policy of this key is being changed";

class ShardAvailable final : public OtherKeys {
 public:
  // A member of `state`, as the cluster map is.
  ShardAvailable(ShardState* state, const ClusterMap* cluster_map)
      : state_(*state), cluster_map_(*cluster_map) {}

  // Whether the shard knows of a policy. Without one all keys are strong.
  bool in_use() const { return cluster_map_.policy != nullptr; }
  // The shard's vnode. Use it only once some shard has a policy.
  Vnode& vnode() { return vnode_ != nullptr ? *vnode_ : MakeVnode(); }
  AvailableWaits& waits() { return waits_; }
  CopyFetches& fetches() { return fetches_; }

  // --- Which keys they are
  // Whether the key is strong, and stays so. Most reads ask.
  bool IsPlainlyStrong(DbIndex db, std::string_view key) const {
    return !in_use() || (!key.empty() && !may_begin_[static_cast<uint8_t>(key[0])]) ||
           (!cluster_map_.policy->next && !pools_->rules().Find(db, key).is_available());
  }
  // As ClusterRouter::AdmitsRead, for all other keys.
  const Services* AdmitsRead(const Session& session, const Command& command, const KeyRef& key);
  // Whether a call that runs on this node may, as far as memory goes.
  Route JudgeMemory(const Command& command, Argv argv);
  ColdReads::Need NeedOf(DbIndex db, const Command& command, Argv argv);
  bool reads_disk() const {
    return vnode_ != nullptr && vnode_->tier() != nullptr && vnode_->tier()->is_reading();
  }
  bool AreAllStrong(DbIndex db, const Command& command, Argv argv) const;
  bool AreAllAvailable(DbIndex db, const Command& command, Argv argv) const;
  // Whether running a call on available keys twice leaves what running it once does.
  bool IsIdempotent(const Command& command, Argv argv) const;
  // An index into the nodes; nothing if this node serves the slot.
  std::optional<uint16_t> OwnerElsewhere(int slot) const;

  // --- Running it
  // Whether a call on available keys has run here since the last call.
  bool TakeUsed() { return std::exchange(is_used_, false); }
  // The handler of all forms.
  void Run(CommandContext& context);
  // For a client of the standalone port, on this node or another: returns the reply. With all shards.
  std::string Serve(const Step& step);

  // --- All keys (shard_available_keys.cc). These four need the shards of the keys.
  // As ClusterInterface::VisitAvailable, and so on.
  void Visit(DbIndex db, std::optional<PartitionId> partition, const TableVisitor& visit) const;
  void VisitAll(const std::function<void(const Keyspace&)>& visit) const;
  int List(DbIndex db, int slot, size_t count_goal, std::vector<std::string>* keys);
  // A slice of a flush from `slot` on; returns the next slot. The reply waits for the last one.
  int Flush(std::optional<DbIndex> db, const std::function<bool(PartitionId)>& is_chosen, int slot,
            WriteCopies copies);
  // Whether a flush of that database, or of all, has available keys to remove.
  bool Flushes(std::optional<DbIndex> db) const;
  // What eviction can free in a partition of this shard.
  size_t EvictableBytesOf(PartitionId partition) const;
  // Looks which partitions the shard leads. Returns by how much that has changed bytes().
  int64_t Recount();
  // OtherKeys: those of these partitions.
  size_t bytes() const override { return vnode_ == nullptr ? 0 : vnode_->values().counted_bytes(); }
  bool Evict(uint64_t score_min) override;
  size_t ResidentBytes() const override;
  Spiller::Freed Spill() override;
  bool EvictCold() override;

  // --- Turns (shard_available_turns.cc)
  // True if reads of the disk tier may have ended.
  bool Work() { return vnode_ != nullptr && WorkOn(); }
  bool has_work() const { return vnode_ != nullptr && (may_release_ || vnode_->has_work()); }
  MonoUs due() const { return vnode_ == nullptr ? MonoUs(INT64_MAX) : vnode_->due(); }
  bool has_output() const { return vnode_ != nullptr && vnode_->has_output(); }
  // Call HandOver before a turn of the shard's driver, and NoteDriven after it.
  void HandOver() {
    if (vnode_ == nullptr) return;
    vnode_->HandOver();
    waits_.window().Share();
  }
  void NoteDriven() {
    may_release_ = (!waits_.empty() || fetches_.has_asked()) && waits_.HasKeptMore();
  }
  // Applies changed settings, also while no key is available. Needs all shards borrowed.
  void FollowSettings();

  // --- A move to another shard (node/groups/thread_moves.h)
  // Commands for that partition wait at their clients' shards.
  void set_moving(std::optional<PartitionId> partition) {
    moving_ = partition ? partition->value() : -1;
  }
  int moving() const { return moving_; }  // the partition; -1: none
  // MayGive and Give need all shards borrowed.
  bool MayGive(PartitionId partition, ShardAvailable* to);
  void Give(PartitionId partition, ShardAvailable* to);

  // --- A change of the policy
  void NoteClusterMap();
  // The policy's version in the last cluster map. Thread-safe.
  uint64_t policy_version() const { return policy_version_.load(std::memory_order_acquire); }
  // What this shard has still to look at.
  std::optional<ModeSurvey>& survey() { return survey_; }

 private:
  void Emit(KeyEvents events, ClientId client);
  // Tells subscribers and tracking clients of expiry, eviction and other nodes' writes.
  void TellEvents(AvailableValues& values);

  Vnode& MakeVnode();
  bool WorkOn();

  ShardState& state_;
  const ClusterMap& cluster_map_;
  Vnode* vnode_ = nullptr;
  KeyspacePools* pools_ = nullptr;  // of the strong keys; its rules include `followed_`
  std::shared_ptr<const AvailablePolicy> followed_;
  std::array<bool, 256> may_begin_{};  // by its first byte: whether a key may be other than strong
  std::vector<uint8_t> is_owned_;      // by partition: whether the node should have a copy
  std::atomic<int> moving_ = -1;
  bool is_used_ = false;
  bool may_release_ = false;
  std::vector<PartitionId> evictable_;  // as of the last Recount

  AvailableWaits waits_{&state_};
  CopyFetches fetches_{&state_};

  std::atomic<uint64_t> policy_version_ = 0;
  std::optional<ModeSurvey> survey_;
};

// Whether anybody may want the events of available keys. The feed itself always does, for the log.
bool HasKeyListeners(const ShardState& state);
// Nothing if some keys are strong and some available.
std::optional<KeyMode> ModeOfCall(const RuleTable& rules, DbIndex db, const Command& command,
                                  Argv argv, const KeyRef& hint);
// The database of a flush; nothing: all.
std::optional<DbIndex> FlushedBy(const Command& command, DbIndex db);
bool SwapsAvailableKeys(const ShardState& state, const Command& command, Argv argv);
bool ReadsSeveral(const Session& session, const Command& command);
available::Copies CopiesFor(WriteCopies wanted, const ShardState& state);

}  // namespace torc::cluster

#pragma once

// ShardAvailable: a shard's side of the available keys, which any owner serves to its clients. It
// says which calls are about them and whether they may run here, runs them, and keeps what their
// replies wait for.

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "available/copies.h"
#include "command/cluster/cluster_interface.h"
#include "command/context.h"
#include "command/dispatcher.h"
#include "node/available/mode_survey.h"
#include "node/shard/group_tail.h"
#include "node/txn/txn_message.h"
#include "store/eviction.h"

namespace torc::cluster {

struct ShardState;

inline constexpr std::string_view kAvailableInTransaction =
    "ERR transactions do not work on available keys, which nodes change without agreement "
    "(cluster-available-prefix)";

class ShardAvailable final : public OtherKeys {
 public:
  struct Awaited {
    uint64_t batch = 0;  // 0: none
    available::Copies copies = available::Copies::kOne;
  };
  // A member of `state`, as the cluster map is.
  ShardAvailable(ShardState* state, const ClusterMap* cluster_map)
      : state_(*state), cluster_map_(*cluster_map) {}

  // Else all keys are strong, and nothing below is called for a command.
  bool in_use() const { return cluster_map_.policy != nullptr; }
  // As ClusterInterface::RouteOf; local if the call's keys are strong. Else `*slot` is theirs.
  Route Judge(Session& session, const Command& command, Argv argv, const KeyRef& hint, int* slot);
  bool AreAllStrong(DbIndex db, const Command& command, Argv argv) const;
  bool AreAllAvailable(DbIndex db, const Command& command, Argv argv) const;
  // An index into the nodes; nothing if this node serves the slot.
  std::optional<uint16_t> OwnerElsewhere(int slot) const;
  // Brings the available keys that these commands name towards the cache.
  void Prefetch(DbIndex db, std::span<const PreparedCommand> commands);
  const Command& FormOf(const Command& command) const;
  // The handler of all commands in their available form.
  void Run(CommandContext& context);
  // For a client of the standalone port, on this node or another: returns the reply.
  std::string Serve(const Step& step);

  // --- All keys (shard_available_keys.cc)
  // As ClusterInterface::VisitAvailable.
  void Visit(DbIndex db, std::optional<PartitionId> partition, const TableVisitor& visit) const;
  void VisitAll(const std::function<void(const Keyspace&)>& visit) const;
  // Whether a flush of that database, or of all, has available keys to remove.
  bool Flushes(std::optional<DbIndex> db) const;
  // A slice of it from `slot` on; returns the next slot. The reply waits for the last one.
  int Flush(std::optional<DbIndex> db, const std::function<bool(PartitionId)>& is_chosen, int slot,
            WriteCopies copies);
  // What eviction can free in the partition.
  size_t EvictableBytesOf(PartitionId partition) const;
  // An equal share of all values' bytes.
  size_t ShareOfBytes() const override;
  Spiller::Freed Spill() override;
  // Looks which partitions the shard leads. Returns by how much that has changed bytes().
  int64_t Recount();
  // OtherKeys: those of these partitions.
  size_t bytes() const override;
  bool Evict(uint64_t score_min) override;
  // Tells subscribers and tracking clients of expiry and of other nodes' writes.
  void TellEvents();
  // Has them kept from now on, if this shard has such clients.
  void ListenForEvents();
  // With all shards, and also while no key is available.
  void EveryTick();

  // --- Replies
  // What those of the commands since the last call have to wait for.
  Awaited TakeAwaited();
  // For a command that lets others run in its middle.
  Awaited Exchange(Awaited awaited) { return std::exchange(awaited_, awaited); }
  bool awaits() const { return awaited_.batch != 0; }
  void Hold(Awaited awaited, GroupWait wait) { waits_.emplace_back(awaited, wait); }
  // Calls `met` for each wait that the node's progress has ended.
  void Release(const std::function<void(GroupWait)>& met);
  // Whether reads that waited for other copies or for the disk tier should be tried again; tells it once.
  bool TakeFetched() { return std::exchange(has_fetched_, false); }

  // --- A change of the policy
  // The cluster map is another. The shard is the one at `index` of `count`.
  void NotePolicy(size_t index, size_t count);
  // Of the last cluster map. Any thread.
  uint64_t policy_version() const { return policy_version_.load(std::memory_order_acquire); }
  // What this shard has still to look at.
  std::optional<ModeSurvey>& survey() { return survey_; }

 private:
  // Nothing if some keys are strong and some available.
  std::optional<KeyMode> ModeOf(DbIndex db, const Command& command, Argv argv,
                                const KeyRef& hint) const;
  Route JudgeStrong(const Session& session, const Command& command);
  Route JudgeAvailable(Session& session, const Command& command, Argv argv, int slot);
  Route JudgeAcrossSlots(Session& session, const Command& command, Argv argv, bool is_mixed);
  // Of a call that runs on this node, if it may.
  Route JudgeMemory(const Command& command);
  Route JudgeTier(DbIndex db, const Command& command, Argv argv);
  bool MayAskOwners(const Session& session) const;
  Route SendToPrimary(int slot) const;
  Route AwaitCopies(Session& session, const Command& command, Argv argv);
  Route Refuse(const Command& command, std::string_view why);
  // Logs it once if they may not.
  bool MayRemoveKeys() const;
  available::Copies CopiesFor(WriteCopies wanted) const;
  void Await(uint64_t batch, available::Copies copies);
  bool HasListeners() const;
  void Emit(std::vector<ChangeRecord::Event> events, ClientId client);

  ShardState& state_;
  const ClusterMap& cluster_map_;
  Awaited awaited_;  // since the last TakeAwaited
  std::vector<std::pair<Awaited, GroupWait>> waits_;
  uint64_t asked_ = 0;    // the last batch that a read here has waited for …
  uint64_t fetched_ = 0;  // … and the last that is known to be answered
  uint64_t cold_reads_ = 0;
  bool has_fetched_ = false;
  std::string refusal_;
  std::vector<PartitionId> evictable_;  // as of the last Recount
  std::atomic<uint64_t> policy_version_ = 0;
  std::optional<ModeSurvey> survey_;
};

}  // namespace torc::cluster

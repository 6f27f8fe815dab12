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

namespace torc::cluster {

class AvailableNode;

class ShardAvailable {
 public:
  struct Parts {
    AvailableNode* node = nullptr;
    const ClusterMap* cluster_map = nullptr;    // the shard's, with the policy
    const WriteCopies* write_copies = nullptr;  // as configured
    bool forwards = false;                      // cluster-forward
    std::function<void()> wake_consensus = {};
  };
  struct Awaited {
    uint64_t batch = 0;  // 0: none
    available::Copies copies = available::Copies::kOne;
  };
  // All parts must outlive it.
  explicit ShardAvailable(Parts parts) : parts_(std::move(parts)) {}

  // Else all keys are strong, and nothing below is called for a command.
  bool in_use() const { return parts_.cluster_map->policy != nullptr; }
  // As ClusterInterface::RouteOf; local if the call's keys are strong. Else `*slot` is theirs.
  Route Judge(Session& session, const Command& command, Argv argv, const KeyRef& hint, int* slot);
  bool AreAllStrong(DbIndex db, const Command& command, Argv argv) const;
  // Brings the available strings that these commands name towards the cache.
  void Prefetch(DbIndex db, std::span<const PreparedCommand> commands);
  const Command& FormOf(const Command& command) const;
  // The handler of all commands in their available form.
  void Run(CommandContext& context, ArgCursor args);

  // --- Replies
  // What those of the commands since the last call have to wait for.
  Awaited TakeAwaited();
  // For a command that lets others run in its middle.
  Awaited Exchange(Awaited awaited) { return std::exchange(awaited_, awaited); }
  bool awaits() const { return awaited_.batch != 0; }
  void Hold(Awaited awaited, GroupWait wait) { waits_.emplace_back(awaited, wait); }
  // Calls `met` for each wait that the node's progress has ended.
  void Release(const std::function<void(GroupWait)>& met);
  // Whether reads that waited for other copies should be tried again; tells it once.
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
  Route SendToPrimary(int slot) const;
  // An index into the nodes; nothing if this node serves the slot.
  std::optional<uint16_t> OwnerElsewhere(int slot) const;
  Route AwaitCopies(Session& session, const Command& command, Argv argv);
  Route Refuse(const Command& command, std::string_view why);

  Parts parts_;
  Awaited awaited_;  // since the last TakeAwaited
  std::vector<std::pair<Awaited, GroupWait>> waits_;
  uint64_t asked_ = 0;    // the last batch that a read here has waited for …
  uint64_t fetched_ = 0;  // … and the last that is known to be answered
  bool has_fetched_ = false;
  std::string refusal_;
  std::string prefetched_names_;  // used again
  std::atomic<uint64_t> policy_version_ = 0;
  std::optional<ModeSurvey> survey_;
};

}  // namespace torc::cluster

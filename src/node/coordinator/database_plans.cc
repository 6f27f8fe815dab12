// Plans for commands over a whole database: each partition is asked once, at its leader.
//
// A SCAN cursor is a partition and a position in the order of its keys' hashes, as on a single server
// with several threads. All nodes have one hash seed, so it is good at any node and after any move.

#include <algorithm>
#include <numeric>

#include "base/key_slot.h"
#include "base/text.h"
#include "command/key_names.h"
#include "command/scan_args.h"
#include "node/coordinator/partition_round.h"
#include "node/coordinator/plan.h"
#include "resp/errors.h"
#include "store/tier/keyspace_tier.h"

namespace torc::cluster {
namespace {

constexpr uint64_t kAllKeys = INT64_MAX;

uint64_t NumberOf(const std::string& text) {
  return ParseUint64(text).value_or(0);
}

// With the keys that the client may see.
KeyList ListOf(Stage& stage, const std::string& answer) {
  KeyList list = DecodeKeyList(answer).value_or(KeyList());
  if (stage.call().is_unseen) return list;
  std::erase_if(list.keys, [&](const std::string& key) {
    return !MaySeeKey(stage.client(), stage.call().db, key);
  });
  return list;
}

Words ListArgs(uint64_t position, uint64_t count, const ScanOptions& options) {
  Words args = {std::to_string(position), std::to_string(count), std::string(options.pattern)};
  if (options.type) args.emplace_back(*options.type);
  return args;
}

void AskForKeys(Stage& stage, size_t partition, uint64_t position, uint64_t count,
                const ScanOptions& options) {
  stage.OnPartition(Step::Op::kList, partition, ListArgs(position, count, options));
}

// The state of a plan that asks all partitions.
struct DatabaseSurvey final : PlanState {
  // In a plan's first stage and the following ones, until it returns true.
  bool HasCounted(Stage& stage) {
    if (stage.number() == 0) {
      round.Begin(stage, Step::Op::kCount, {}, 0, stage.partition_count());
    } else if (counts.empty() && round.Finish(stage)) {
      std::ranges::transform(round.answers(), std::back_inserter(counts), NumberOf);
    }
    return !counts.empty();
  }
  uint64_t Sum() const { return std::reduce(counts.begin(), counts.end()); }

  PartitionRound round;
  std::vector<uint64_t> counts;  // by partition
  int try_count = 0;             // of RANDOMKEY
};

void WriteKeys(ReplyWriter& reply, std::span<const std::string> keys) {
  reply.Array(keys.size());
  for (const std::string& key : keys) reply.Bulk(key);
}

void PlanDbsize(Stage& stage) {
  auto& survey = stage.StateAs<DatabaseSurvey>();
  if (survey.HasCounted(stage)) return stage.ReplyInteger(static_cast<int64_t>(survey.Sum()));
  if (survey.round.is_ending()) stage.EndWith(PlanDbsize);
}

void PlanListedKeys(Stage& stage) {
  PartitionRound& round = stage.StateAs<DatabaseSurvey>().round;
  if (!round.Finish(stage)) return stage.EndWith(PlanListedKeys);
  Words keys;
  for (const std::string& answer : round.answers()) {
    std::ranges::move(ListOf(stage, answer).keys, std::back_inserter(keys));
  }
  stage.ReplyBy([&](ReplyWriter& reply) { WriteKeys(reply, keys); });
}

// With a disk tier the keys are counted first.
void PlanKeys(Stage& stage) {
  auto& survey = stage.StateAs<DatabaseSurvey>();
  if (const KeyspaceTier* const tier = stage.state().keyspace().tier()) {
    if (!survey.HasCounted(stage)) return;
    const std::string refusal = tier->shared().RefusalToList(survey.Sum());
    if (!refusal.empty()) return stage.Reply(EncodedError(refusal));
  }
  survey.round.Begin(stage, Step::Op::kList,
                     ListArgs(0, kAllKeys, {.pattern = stage.argv()[1], .type = {}}), 0,
                     stage.partition_count());
  survey.round.is_ending() ? stage.EndWith(PlanListedKeys) : stage.GoOnWith(PlanListedKeys);
}

// Before any lock is taken, all nodes remove the available keys that they have, some slots at a time.
// False when that is done.
bool FlushesAvailable(Stage& stage) {
  if (!stage.has_available_keys()) return false;
  if (stage.PassesOnError()) return true;
  int64_t slot = stage.answers().empty() ? 0 : kSlotCount;
  for (const std::string& next : stage.answers()) slot = std::min(slot, IntegerOf(next));
  if (slot == kSlotCount) return false;
  // A suspected node that ran it after the reply would remove later writes.
  stage.OnNodes(Stage::Nodes::kAllButFailed, Step::Op::kAvailable,
                {stage.command().full_name, std::to_string(slot)});
  stage.NoteProgress();
  return true;
}

// FLUSHDB, FLUSHALL and SWAPDB.
void PlanFlush(Stage& stage) {
  std::string reply = stage.ReplyWithoutKeys();
  if (IsError(reply)) return stage.Reply(std::move(reply));
  if (FlushesAvailable(stage)) return;
  Words args = {Uppercase(stage.command().full_name)};
  if (!stage.command().Flushes())
    args.insert(args.end(), {stage.call().args[1], stage.call().args[2]});
  for (size_t partition = 0; partition < stage.partition_count(); ++partition) {
    stage.OnPartition(Step::Op::kFlush, partition, args);
  }
  if (stage.command().Flushes())
    stage.call().drop =
        stage.command().Is(Fanout::kFlushDatabase) ? Call::Drop::kOfDatabase : Call::Drop::kAll;
  stage.EndWithReply(std::move(reply));
}

// Picks a partition in proportion to its keys, then one of a stretch of them.
void PlanRandomKey(Stage& stage) {
  constexpr int kTriesMax = 16;
  constexpr uint64_t kStretchKeys = 64;
  auto& survey = stage.StateAs<DatabaseSurvey>();
  if (!survey.HasCounted(stage)) return;
  const Words keys = survey.try_count++ == 0 ? Words() : ListOf(stage, stage.answers()[0]).keys;
  if (!keys.empty()) {
    const std::string& key = keys[stage.rng().Below(keys.size())];
    return stage.ReplyBy([&](ReplyWriter& reply) { reply.Bulk(key); });
  }
  std::vector<uint64_t>& counts = survey.counts;
  const uint64_t total = survey.Sum();
  if (total == 0 || survey.try_count > kTriesMax) {
    return stage.ReplyBy([](ReplyWriter& reply) { reply.Null(); });
  }
  size_t partition = 0;
  for (uint64_t at = stage.rng().Below(total); at >= counts[partition]; ++partition) {
    at -= counts[partition];
  }
  const bool is_small = counts[partition] <= kStretchKeys;
  const uint64_t position = is_small ? 0 : stage.rng().Below(uint64_t{1} << kTablePositionBits);
  AskForKeys(stage, partition, position, kStretchKeys, {});
  // If all of its keys have expired, the next try takes another.
  if (is_small) counts[partition] = 0;
}

void ReplyPage(Stage& stage, uint64_t partition, uint64_t position,
               std::span<const std::string> keys) {
  const bool is_over = partition >= stage.partition_count();
  stage.ReplyBy([&](ReplyWriter& reply) {
    reply.Array(2);
    reply.Bulk(std::to_string(is_over ? 0 : partition << kTablePositionBits | position));
    WriteKeys(reply, keys);
  });
}

// A SCAN that asks in turn for keys and for the sizes of the partitions that follow, so that it passes over
// empty ones as on a single server.
class ScanWalk final : public PlanState {
 public:
  void Begin(Stage& stage, const ScanOptions& options, uint64_t cursor) {
    wanted_ = static_cast<uint64_t>(options.count);
    partition_ = cursor >> kTablePositionBits;
    if (partition_ >= stage.partition_count()) return ReplyPage(stage, partition_, 0, keys_);
    AskForKeys(stage, partition_, cursor & ((uint64_t{1} << kTablePositionBits) - 1), wanted_,
               options);
  }
  void GoOn(Stage& stage, const ScanOptions& options) {
    if (!counting_.is_under_way()) return TakeKeys(stage);
    if (counting_.Finish(stage)) TakeCounts(stage, options);
  }

 private:
  // `partition_` is the last that was asked.
  void TakeKeys(Stage& stage) {
    KeyList list;
    for (const std::string& answer : stage.answers()) {
      list = ListOf(stage, answer);
      seen_ += list.seen;
      std::ranges::move(list.keys, std::back_inserter(keys_));
    }
    if (list.next != 0) return ReplyPage(stage, partition_, list.next, keys_);
    ++partition_;
    AskForWindow(stage);
  }
  // `partition_` is the first that was asked.
  void TakeCounts(Stage& stage, const ScanOptions& options) {
    const Words& counts = counting_.answers();
    uint64_t left = wanted_ - seen_;
    std::optional<uint64_t> last;
    for (size_t i = 0; i < counts.size() && left > 0; ++i) {
      const uint64_t count = NumberOf(counts[i]);
      if (count == 0) continue;
      last = partition_ + i;
      // Only the last may end in its middle, even if keys have come meanwhile.
      AskForKeys(stage, *last, 0, count > left ? left : kAllKeys, options);
      left -= std::min(left, count);
    }
    if (last.has_value()) {
      partition_ = left == 0 ? *last : partition_ + counts.size() - 1;
      return;
    }
    partition_ += counts.size();
    AskForWindow(stage);
  }
  void AskForWindow(Stage& stage) {
    const size_t partition_count = stage.partition_count();
    if (seen_ >= wanted_ || partition_ >= partition_count)
      return ReplyPage(stage, partition_, 0, keys_);
    counting_.Begin(stage, Step::Op::kCount, {}, partition_,
                    std::min(partition_count, partition_ + window_));
    window_ = std::min(4 * window_, partition_count);
  }

  uint64_t wanted_ = 0;
  uint64_t partition_ = 0;
  uint64_t seen_ = 0;
  size_t window_ = 16;  // partitions whose sizes are asked for next
  PartitionRound counting_;
  Words keys_;
};

// A SCAN whose COUNT, which is only a hint, counts the keys that match: one with a filter, or of a script
// that has scanned before. Such a script is likely to go on to the end, and runs again for each page
// (script_driver.h). So its count doubles with each page, and it looks at any number of keys.
class LongScan final : public PlanState {
 public:
  // Together with kStretchMax it stays below the 8,000 values that Lua's unpack takes.
  static constexpr uint64_t kGoalMax = 2000;

  LongScan(uint64_t cursor, uint64_t count, size_t repeat_count)
      : partition_(cursor >> kTablePositionBits),
        position_(cursor & ((uint64_t{1} << kTablePositionBits) - 1)),
        goal_(std::min(std::min(count, kGoalMax) << std::min<size_t>(repeat_count, 10), kGoalMax)),
        stretch_(goal_),
        unseen_(repeat_count == 0 ? kSeenGoal : kAllKeys) {}

  void GoOn(Stage& stage, const ScanOptions& options) {
    if (!round_.Finish(stage)) return;
    const size_t before = keys_.size();
    uint64_t seen = 0;
    for (const std::string& answer : round_.answers()) {
      KeyList list = ListOf(stage, answer);
      seen += list.seen;
      std::ranges::move(list.keys, std::back_inserter(keys_));
      position_ = list.next;
      if (position_ == 0) ++partition_;
      if (position_ != 0 || keys_.size() >= kGoalMax) break;
    }
    unseen_ -= std::min(unseen_, seen);
    if (keys_.size() >= goal_ || unseen_ == 0 || partition_ >= stage.partition_count())
      return ReplyPage(stage, partition_, position_, keys_);
    const size_t asked = round_.answers().size();
    const size_t width = position_ != 0 || asked == 0 ? 1 : seen < kRoundKeys ? 2 * asked : asked;
    if (seen > 0) {
      // As many as should have the keys that are missing, by the share that has matched.
      const uint64_t expected =
          (goal_ - keys_.size()) * seen / std::max<size_t>(keys_.size() - before, 1);
      stretch_ = std::min(std::max(2 * stretch_, expected), kStretchMax);
    }
    round_.Begin(stage, Step::Op::kList, ListArgs(position_, stretch_, options), partition_,
                 std::min(partition_ + width, stage.partition_count()));
    stage.NoteProgress();
  }

 private:
  static constexpr uint64_t kStretchMax = 4000;
  // More partitions are asked at once until a round looks at so many keys.
  static constexpr uint64_t kRoundKeys = 8000;
  static constexpr uint64_t kSeenGoal = 2 * kRoundKeys;

  uint64_t partition_;
  uint64_t position_;
  uint64_t goal_;
  uint64_t stretch_;  // keys that one partition looks at in a round
  uint64_t unseen_;   // keys that the call may still look at
  PartitionRound round_;
  Words keys_;
};

void PlanScan(Stage& stage) {
  ArgCursor args(stage.argv(), 1);
  const std::optional<uint64_t> cursor = ParseScanCursor(args.Next());
  const ScanOptions options = ParseScanOptions(args, ScanKind::kKeys);
  if (!cursor || !args.ok() || !args.AtEnd()) return stage.Reply(stage.ReplyWithoutKeys());
  Call& call = stage.call();
  const auto count = static_cast<uint64_t>(options.count);
  const size_t repeat_count = *cursor == 0 ? 0 : call.repeat_count;
  if (repeat_count > 0 || (options.filters() && count <= LongScan::kGoalMax)) {
    if (stage.number() == 0) call.state = std::make_unique<LongScan>(*cursor, count, repeat_count);
    return static_cast<LongScan&>(*call.state).GoOn(stage, options);
  }
  auto& walk = stage.StateAs<ScanWalk>();
  stage.number() == 0 ? walk.Begin(stage, options, *cursor) : walk.GoOn(stage, options);
}

}  // namespace

Plan DatabasePlanOf(const Command& command) {
  switch (command.spec.fanout) {
    case Fanout::kCountKeys:
      return PlanDbsize;
    case Fanout::kListKeys:
      return PlanKeys;
    case Fanout::kScan:
      return PlanScan;
    case Fanout::kRandomKey:
      return PlanRandomKey;
    case Fanout::kFlushDatabase:
    case Fanout::kFlushAll:
    case Fanout::kSwapDatabases:
      return PlanFlush;
    default:
      return nullptr;
  }
}

}  // namespace torc::cluster

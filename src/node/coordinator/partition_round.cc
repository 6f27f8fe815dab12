#include "node/coordinator/partition_round.h"

#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "base/check.h"
#include "command/cluster/available_keys.h"
#include "node/shard/key_listing.h"
#include "node/shard/readable_partitions.h"

namespace torc::cluster {

void PartitionRound::Begin(Stage& stage, Step::Op op, Words args, size_t first, size_t end) {
  // A node has to borrow all its shards, which is dearer than the steps for so many partitions.
  constexpr size_t kFewPartitions = 16;
  TORC_CHECK(!is_under_way() && first < end, "one round at a time, of some partition");
  op_ = op;
  args_ = args;
  first_ = first;
  answers_.assign(end - first, {});
  for (size_t i = first; i < end; ++i) open_.Add(PartitionId(static_cast<uint16_t>(i)));
  if (stage.call().is_inside || answers_.size() <= kFewPartitions) return AskOpenPartitions(stage);
  phase_ = Phase::kAsksNodes;
  args.insert(args.begin(), open_.ToBytes(stage.partition_count()));
  stage.OnNodes(Stage::Nodes::kAllThatReport, op, std::move(args));
}

void PartitionRound::AskOpenPartitions(Stage& stage) {
  phase_ = Phase::kAsksPartitions;
  for (const PartitionId partition : open_) stage.OnPartition(op_, partition.value(), args_);
}

// A partition that has moved meanwhile may be in two answers. Each was true during the call.
void PartitionRound::TakeAnswerOfNode(const std::string& answer) {
  for (PartitionAnswer& each : DecodePartitionAnswers(answer).value_or({})) {
    if (!open_.Has(each.partition)) continue;
    open_.Remove(each.partition);
    answers_[each.partition.value() - first_] = std::move(each.answer);
  }
}

bool PartitionRound::Finish(Stage& stage) {
  if (phase_ == Phase::kAsksNodes) {
    for (const std::string& answer : stage.answers()) TakeAnswerOfNode(answer);
    if (!open_.empty()) {
      AskOpenPartitions(stage);
      return false;
    }
  } else if (phase_ == Phase::kAsksPartitions) {
    TORC_CHECK(stage.answers().size() == open_.size(), "each partition has answered");
    auto answer = stage.answers().begin();
    for (const PartitionId partition : std::exchange(open_, {}))
      answers_[partition.value() - first_] = std::move(*answer++);
  }
  phase_ = Phase::kIdle;
  return true;
}

std::string AnswerRoundOfNode(ShardState& state, const Step& step) {
  // All shards wait meanwhile, for about half a millisecond.
  constexpr uint64_t kListedKeysMax = 8000;
  const bool lists = step.op == Step::Op::kList;
  if (step.args.size() < (lists ? 4 : 1) || (lists && state.keyspace().tier() != nullptr) ||
      step.db.value() >= DatabasesOfNode(state.parts.options->command))
    return {};
  const PartitionSet wanted = PartitionSet::FromBytes(step.args[0], state.groups.size());
  PartitionSet read;
  std::vector<PartitionAnswer> answers;
  uint64_t listed_count = 0;
  for (ShardState* const shard : state.shards()) {
    for (const PartitionId partition : ReadablePartitions(*shard, wanted)) {
      const uint64_t count = shard->keyspace().partitions().KeyCount(step.db, partition) +
                             CountAvailable(shard->services().cluster, step.db, partition).keys;
      KeyListing listing(shard, std::span(step.args).subspan(1), state.shard().now());
      if (lists && count > 0) {
        if (listed_count + count > kListedKeysMax) continue;
        listed_count += count;
        listing.Walk(
            step.db, partition, [](const Entry&) { return false; }, nullptr);
      }
      read.Add(partition);
      answers.push_back({partition, lists ? EncodeKeyList(listing.list()) : std::to_string(count)});
    }
  }
  state.replies.TouchAfterRead(read);
  return EncodePartitionAnswers(answers);
}

}  // namespace torc::cluster

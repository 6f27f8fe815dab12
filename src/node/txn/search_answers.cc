#include "node/txn/search_answers.h"

#include <span>
#include <utility>
#include <vector>

#include "node/wire/call_keys.h"
#include "node/wire/search_gathering.h"
#include "types/search/search_rounds.h"

namespace torc::cluster {
namespace {

AnswerPiece AnswerForPartitions(const ShardState& state, const Step& step, AskedPartitions asked) {
  if (step.args.size() < 4) return {};
  const std::vector<std::string_view> words = ViewsOf(step.args);
  return AnswerSearchRound(state.services(), step.db, std::span(words).subspan(2), words[1],
                           std::move(asked));
}

// Adds those of the `wanted` partitions that the shard serves.
void AddServedPartitions(ShardState& shard, const PartitionSet& wanted, AskedPartitions* asked) {
  const PartitionSet led = shard.groups.led() & wanted;
  for (const PartitionId partition : led)
    asked->terms[partition.value()] = shard.groups.TermOf(partition).value();
  asked->readable.AddAll(led);
  if (shard.groups.paused().empty() && shard.locks.empty()) return;
  LockSet whole;
  whole.AddWhole(LockMode::kShared);
  for (const PartitionId partition : led) {
    const bool is_paused = shard.groups.paused().Has(partition);
    if (is_paused) asked->terms[partition.value()] = 0;
    if (is_paused || (shard.locks.Has(partition) && shard.locks.BlockedSince(partition, whole)))
      asked->readable.Remove(partition);
  }
}

}  // namespace

std::string AnswerSearchOfNode(ShardState* state, const Step& step) {
  if (step.args.size() < 2) return {};  // malformed
  if (step.args.size() == 2) return AnswerCursorRequest(state->services(), step.args[1]);
  const size_t count = state->groups.size();
  const PartitionSet wanted = PartitionSet::FromBytes(step.args[0], count);
  AskedPartitions asked{std::vector<uint64_t>(count)};
  for (ShardState* shard : state->shards()) AddServedPartitions(*shard, wanted, &asked);
  AnswerPiece piece = AnswerForPartitions(*state, step, std::move(asked));
  if (piece.kind == AnswerPiece::Kind::kLast) state->replies.TouchAfterRead(piece.partitions);
  return EncodeAnswerPiece(std::move(piece), count);
}

std::string AnswerSearchOfPartition(const ShardState& state, PartitionId partition,
                                    const Step& step) {
  AskedPartitions asked{.terms = std::vector<uint64_t>(state.groups.size()), .only = partition};
  asked.terms[partition.value()] = state.GroupOf(partition).term.value();
  asked.readable.Add(partition);
  return EncodeAnswerPiece(AnswerForPartitions(state, step, std::move(asked)), state.groups.size());
}

}  // namespace torc::cluster

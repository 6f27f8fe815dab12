// Commands over the indexes of all nodes (types/search/search_rounds.h).
//
// A round goes to every node with the set of partitions that are open. Each answers for those that it
// leads, says which they are, and sends that only when they are committed and its lead is confirmed, as
// for any read. An answer that names a partition which another has covered is dropped. What is left
// open has moved or is locked, and is asked for again: a few partitions each by itself, which waits
// for the locks.

#include "node/txn/search_plans.h"

#include <algorithm>
#include <utility>

#include "node/txn/txn_times.h"
#include "types/search/search_rounds.h"

namespace torc::cluster {
namespace {

constexpr size_t kAskedSinglyMax = 32;
constexpr std::string_view kSearchUnanswered =
    "TRYAGAIN A node is still building the index, or does not answer";

// The words of a call's memory, and after them the answers of the round so far.
enum SearchWord : uint8_t { kPhaseWord, kRequestWord, kOpenWord, kDeadlineWord, kSearchWordCount };
// The phases. While the other nodes are awaited, the memory is AwaitSharedText's.
constexpr std::string_view kGathers = "gathers";
constexpr std::string_view kAwaitsLeader = "awaits leader";
constexpr std::string_view kDeletes = "deletes";
constexpr std::string_view kDrops = "drops";

// A set of partitions is a bit for each.
std::string PartitionBits(const std::vector<bool>& set) {
  std::string bits((set.size() + 7) / 8, '\0');
  for (size_t i = 0; i < set.size(); ++i) bits[i / 8] |= static_cast<char>(set[i] << i % 8);
  return bits;
}

bool HasPartitionBit(std::string_view bits, size_t i) {
  return i / 8 < bits.size() && (bits[i / 8] >> i % 8 & 1) != 0;
}

SearchClient SearchClientOf(Stage& stage) {
  return {&stage.state().parts.shard->services(), &stage.client(), stage.call().command,
          stage.argv()};
}

Words SearchStepArgs(Stage& stage, std::string partitions) {
  Words args = {std::move(partitions), stage.call().memory[kRequestWord]};
  args.insert(args.end(), stage.call().args.begin(), stage.call().args.end());
  return args;
}

void AskNodesForOpen(Stage& stage) {
  stage.call().memory[kPhaseWord] = kGathers;
  stage.OnNodes(Stage::Nodes::kAllThatAnswer, Step::Op::kSearch,
                SearchStepArgs(stage, stage.call().memory[kOpenWord]));
}

void GoOnWithRound(Stage& stage, SearchRound round) {
  Words& memory = stage.call().memory;
  if (!round.reply.empty()) return stage.Reply(std::move(round.reply));
  if (round.keys.has_value()) {
    memory = {std::string(kDeletes)};
    for (std::string& key : *round.keys) stage.Ask({"DEL", std::move(key)});
    if (round.keys->empty()) stage.OnPartition(Step::Op::kCount, 0, {});
    return;
  }
  const int64_t deadline_us = stage.state().parts.now().value() + kTxnDownUs;
  memory = {{},
            std::move(round.request),
            PartitionBits(std::vector<bool>(stage.partition_count(), true)),
            std::to_string(deadline_us)};
  AskNodesForOpen(stage);
}

// An answer is the set of its partitions and then its bytes; anything shorter says nothing.
void TakeSearchAnswers(Stage& stage) {
  Words& memory = stage.call().memory;
  for (const std::string& answer : stage.answers()) {
    std::string& open = memory[kOpenWord];
    if (answer.size() <= open.size() + 1 || answer[0] != '+') continue;
    const std::string_view covered = std::string_view(answer).substr(1, open.size());
    const auto is_open = [](char bits, char open_bits) { return (bits & ~open_bits) == 0; };
    if (!std::ranges::equal(covered, open, is_open)) continue;
    std::ranges::transform(open, covered, open.begin(), std::bit_xor<char>());
    memory.push_back(answer.substr(1 + covered.size()));
  }
}

void GatherSearch(Stage& stage) {
  if (stage.PassesOnError()) return;
  TakeSearchAnswers(stage);
  Words& memory = stage.call().memory;
  std::vector<size_t> open;
  for (size_t i = 0; i < stage.partition_count(); ++i) {
    if (HasPartitionBit(memory[kOpenWord], i)) open.push_back(i);
  }
  const SearchClient client = SearchClientOf(stage);
  if (open.empty() || IsSearchOutdated(client, memory[kRequestWord])) {
    return GoOnWithRound(stage, NextSearchRound(client, memory[kRequestWord],
                                                std::span(memory).subspan(kSearchWordCount)));
  }
  if (stage.state().parts.now().value() >= ParseInt64(memory[kDeadlineWord]))
    return stage.ReplyBy([](ReplyWriter& reply) { reply.Error(kSearchUnanswered); });
  if (open.size() <= kAskedSinglyMax) {
    for (const size_t partition : open)
      stage.OnPartition(Step::Op::kSearch, partition, SearchStepArgs(stage, {}));
    return;
  }
  // The attempt knows how to wait for a leader.
  memory[kPhaseWord] = kAwaitsLeader;
  stage.OnPartition(Step::Op::kCount, open[0], {});
}

std::string AnswerForPartitions(const ShardState& state, const Step& step,
                                const std::vector<bool>& set) {
  if (step.args.size() < 4 || std::ranges::count(set, true) == 0) return {};
  const std::vector<std::string_view> words = ViewsOf(step.args);
  const auto answer = AnswerSearchRound(state.parts.shard->services(), step.db,
                                        std::span(words).subspan(2), words[1], set);
  return answer ? "+" + PartitionBits(set) + *answer : "";
}

}  // namespace

void PlanSearch(Stage& stage) {
  Words& memory = stage.call().memory;
  if (stage.call().is_inside) {
    return stage.ReplyBy([](ReplyWriter& reply) { reply.Error(kSearchInsideTransaction); });
  }
  if (stage.number() == 0)
    return GoOnWithRound(stage, NextSearchRound(SearchClientOf(stage), {}, {}));
  if (memory[kPhaseWord] == kGathers) return GatherSearch(stage);
  if (memory[kPhaseWord] == kAwaitsLeader) return AskNodesForOpen(stage);
  if (memory[kPhaseWord] == kDeletes) {
    memory = {std::string(kDrops)};
    return stage.OnNodes(Stage::Nodes::kThis, Step::Op::kNodeCommand,
                         {"FT.DROPINDEX", stage.call().args[1]});
  }
  if (memory[kPhaseWord] != kDrops) return AwaitSharedText(stage, std::nullopt);
  if (!stage.PassesOnError()) AwaitSharedText(stage, std::move(stage.answers()[0]));
}

std::string AnswerSearchOfNode(ShardState* state, const Step& step) {
  if (step.args.empty()) return {};
  LockSet whole;
  whole.AddWhole(LockMode::kShared);
  std::vector<bool> served(state->groups.size());
  for (size_t i = 0; i < served.size(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    ShardState& owner = state->Of(partition);
    served[i] = HasPartitionBit(step.args[0], i) && owner.groups[i].leading &&
                !owner.paused.Has(partition) &&
                !(owner.locks.Has(partition) && owner.locks.BlockedSince(partition, whole));
    if (served[i]) state->touched.Add(partition);
  }
  return AnswerForPartitions(*state, step, served);
}

std::string AnswerSearchOfPartition(const ShardState& state, PartitionId partition,
                                    const Step& step) {
  std::vector<bool> one(state.groups.size());
  one[partition.value()] = true;
  return AnswerForPartitions(state, step, one);
}

}  // namespace torc::cluster

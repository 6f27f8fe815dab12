// Commands over the indexes of all nodes (types/search/search_rounds.h).
//
// A round goes to every node with the set of partitions that are open. Each answers for those that it
// leads, says which they are, and sends that only when they are committed and its lead is confirmed, as
// for any read. An answer that names a partition which another has covered is dropped. What is left
// open has moved or is locked, and is asked for again: a few partitions each by itself, which waits
// for the locks. A node whose answer takes more than a slice says that it is busy, or sends a piece, and
// is asked again.

#include "node/txn/search_plans.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/text.h"
#include "types/search/search_rounds.h"

namespace torc::cluster {
namespace {

constexpr size_t kAskedSinglyMax = 32;
constexpr size_t kSearchBytesMax = size_t{512} << 20;
constexpr std::string_view kSearchUnanswered = "TRYAGAIN A node does not answer for its partitions";
constexpr std::string_view kSearchTooLarge =
    "ERR In a cluster a query can fetch at most 512 MB from the nodes";

// The words of a call's memory, and after them the pieces of the round so far.
enum SearchWord : uint8_t { kPhaseWord, kRequestWord, kOpenWord, kDeadlineWord, kSearchWordCount };
// The phases.
constexpr std::string_view kGathers = "gathers";
constexpr std::string_view kGathersSingly = "gathers singly";
constexpr std::string_view kConcludes = "concludes";
constexpr std::string_view kAwaitsLeader = "awaits leader";
constexpr std::string_view kDeletes = "deletes";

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
          stage.argv(), stage.rng().Next()};
}

Words SearchStepArgs(Stage& stage, std::string partitions) {
  Words args = {std::move(partitions), stage.call().memory[kRequestWord]};
  args.insert(args.end(), stage.call().args.begin(), stage.call().args.end());
  return args;
}

// The attempt knows how to wait for a leader: it begins again, as a rule many times.
void AwaitLeaderOf(Stage& stage, size_t partition) {
  stage.call().memory[kPhaseWord] = kAwaitsLeader;
  stage.OnPartition(Step::Op::kCount, partition, {});
}

void AskNodesForOpen(Stage& stage) {
  stage.call().memory[kPhaseWord] = kGathers;
  stage.OnNodes(Stage::Nodes::kAllThatAnswer, Step::Op::kSearch,
                SearchStepArgs(stage, stage.call().memory[kOpenWord]));
}

void RenewSearchDeadline(Stage& stage) {
  stage.call().memory[kDeadlineWord] =
      std::to_string(stage.state().parts.now().value() + stage.state().failover_wait_us());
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
  memory.resize(kSearchWordCount);
  if (round.request.empty()) {
    memory[kPhaseWord] = kConcludes;
    return stage.Yield();
  }
  memory[kRequestWord] = std::move(round.request);
  memory[kOpenWord] = PartitionBits(std::vector<bool>(stage.partition_count(), true));
  RenewSearchDeadline(stage);
  // The other nodes would work for nothing.
  for (size_t i = 0; i < stage.partition_count(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    if (!stage.state().GroupOf(partition).leading && !stage.state().PrimaryElsewhere(partition))
      return AwaitLeaderOf(stage, i);
  }
  AskNodesForOpen(stage);
}

// A piece as it travels, and is kept (types/search/FORMAT.md).
struct SentPiece {
  static constexpr size_t kTailBytes = 13;

  static std::string Encode(AnswerPiece piece) {
    if (piece.kind == AnswerPiece::Kind::kNone) return {};
    std::string sent = std::move(piece.bytes) + PartitionBits(piece.partitions);
    ByteWriter writer(&sent);
    writer.U64(piece.run);
    writer.U32(piece.number);
    writer.U8(static_cast<uint8_t>(piece.kind));
    return sent;
  }

  SentPiece(std::string_view sent, size_t set_bytes) {
    if (sent.size() < kTailBytes) return;
    ByteReader tail(sent.substr(sent.size() - kTailBytes));
    run = tail.U64();
    number = tail.U32();
    kind = static_cast<AnswerPiece::Kind>(tail.U8());
    if (kind == AnswerPiece::Kind::kBusy) return;
    if (sent.size() <= kTailBytes + set_bytes) {
      kind = AnswerPiece::Kind::kNone;
      return;
    }
    size_bytes = sent.size() - set_bytes - kTailBytes;
    partitions = sent.substr(size_bytes, set_bytes);
  }
  bool IsOfSameAnswer(const SentPiece& other) const {
    return run == other.run && partitions == other.partitions;
  }

  AnswerPiece::Kind kind = AnswerPiece::Kind::kNone;
  uint64_t run = 0;
  uint32_t number = 0;
  std::string_view partitions;
  size_t size_bytes = 0;
};

// A last piece counts if all before it have come, and no other has covered one of its partitions.
// Returns whether a node has more to send.
bool TakeSearchAnswers(Stage& stage) {
  Words& memory = stage.call().memory;
  bool is_busy = false;
  for (std::string& answer : stage.answers()) {
    std::string& open = memory[kOpenWord];
    const SentPiece piece(answer, open.size());
    const bool is_last = piece.kind == AnswerPiece::Kind::kLast;
    is_busy |= piece.kind == AnswerPiece::Kind::kBusy || piece.kind == AnswerPiece::Kind::kMore;
    if (is_last) {
      const auto is_open = [](char bits, char open_bits) { return (bits & ~open_bits) == 0; };
      const auto is_before = [&](const std::string& kept) {
        return SentPiece(kept, open.size()).IsOfSameAnswer(piece);
      };
      if (!std::ranges::equal(piece.partitions, open, is_open) ||
          std::count_if(memory.begin() + kSearchWordCount, memory.end(), is_before) != piece.number)
        continue;
      std::ranges::transform(open, piece.partitions, open.begin(), std::bit_xor<char>());
    }
    if (is_last || piece.kind == AnswerPiece::Kind::kMore) memory.push_back(std::move(answer));
  }
  return is_busy;
}

// Of the answers that have come whole.
Words TakeWholeAnswers(Words* memory) {
  const size_t set_bytes = (*memory)[kOpenWord].size();
  const std::span<std::string> kept = std::span(*memory).subspan(kSearchWordCount);
  std::vector<SentPiece> lasts;
  for (const std::string& sent : kept) {
    const SentPiece piece(sent, set_bytes);
    if (piece.kind == AnswerPiece::Kind::kLast) lasts.push_back(piece);
  }
  std::vector<std::pair<std::string*, size_t>> counting;
  for (std::string& sent : kept) {
    const SentPiece piece(sent, set_bytes);
    if (std::ranges::any_of(lasts, [&](const auto& last) { return last.IsOfSameAnswer(piece); }))
      counting.emplace_back(&sent, piece.size_bytes);
  }
  Words pieces;
  for (const auto& [sent, size_bytes] : counting) {
    sent->resize(size_bytes);
    pieces.push_back(std::move(*sent));
  }
  return pieces;
}

void GatherSearch(Stage& stage) {
  if (stage.PassesOnError()) return;
  const bool is_busy = TakeSearchAnswers(stage);
  Words& memory = stage.call().memory;
  const SearchClient client = SearchClientOf(stage);
  if (IsSearchOutdated(client, memory[kRequestWord]))
    return GoOnWithRound(stage, FirstSearchRound(client));
  std::vector<size_t> open;
  for (size_t i = 0; i < stage.partition_count(); ++i) {
    if (HasPartitionBit(memory[kOpenWord], i)) open.push_back(i);
  }
  if (open.empty()) {
    Words pieces = TakeWholeAnswers(&memory);
    return GoOnWithRound(stage, ConcludeSearchRound(client, memory[kRequestWord], &pieces));
  }
  if (is_busy) {
    std::string timeout = TimeoutOfSearch(client, memory[kRequestWord]);
    if (!timeout.empty()) return stage.Reply(std::move(timeout));
    RenewSearchDeadline(stage);
    stage.NoteProgress();
  }
  size_t bytes = 0;
  for (const std::string& word : memory) bytes += word.size();
  if (bytes > kSearchBytesMax) return stage.Reply(EncodedError(kSearchTooLarge));
  if (stage.state().parts.now().value() >= ParseInt64(memory[kDeadlineWord]))
    return stage.Reply(EncodedError(kSearchUnanswered));
  if (is_busy && memory[kPhaseWord] == kGathers) return AskNodesForOpen(stage);
  if (open.size() <= kAskedSinglyMax) {
    memory[kPhaseWord] = kGathersSingly;
    for (const size_t partition : open)
      stage.OnPartition(Step::Op::kSearch, partition, SearchStepArgs(stage, {}));
    return;
  }
  AwaitLeaderOf(stage, open[0]);
}

AnswerPiece AnswerForPartitions(const ShardState& state, const Step& step, AskedPartitions asked) {
  if (step.args.size() < 4) return {};
  const std::vector<std::string_view> words = ViewsOf(step.args);
  return AnswerSearchRound(state.parts.shard->services(), step.db, std::span(words).subspan(2),
                           words[1], std::move(asked));
}

AskedPartitions NoPartitionsOf(const ShardState& state) {
  return {std::vector<uint64_t>(state.groups.size()), std::vector<bool>(state.groups.size())};
}

}  // namespace

void PlanSearch(Stage& stage) {
  Words& memory = stage.call().memory;
  if (stage.call().is_inside) {
    return stage.ReplyBy([](ReplyWriter& reply) { reply.Error(kSearchInsideTransaction); });
  }
  if (stage.number() == 0) return GoOnWithRound(stage, FirstSearchRound(SearchClientOf(stage)));
  if (memory[kPhaseWord] == kGathers || memory[kPhaseWord] == kGathersSingly)
    return GatherSearch(stage);
  if (memory[kPhaseWord] == kConcludes)
    return GoOnWithRound(stage,
                         ConcludeSearchRound(SearchClientOf(stage), memory[kRequestWord], nullptr));
  if (memory[kPhaseWord] == kAwaitsLeader) return AskNodesForOpen(stage);
  stage.call().drop = Call::Drop::kNamed;
  stage.ReplyBy([](ReplyWriter& reply) { reply.Ok(); });
}

void PlanDeleteDocument(Stage& stage) {
  Call& call = stage.call();
  if (stage.PassesOnError()) return;
  if (call.is_last_stage) return stage.Reply(std::move(stage.answers()[0]));
  if (stage.number() > 0) {
    if (TextOf(stage.answers()[0]) != call.memory[0]) return stage.ReplyInteger(0);
    stage.Ask({"DEL", call.args[2]});
    return stage.IsLast();
  }
  if (call.args.size() > 4 || (call.args.size() == 4 && !EqualsIgnoreCase(call.args[3], "DD")))
    return stage.Reply(stage.ReplyWithoutKeys());
  const StatusOr<std::string_view> type = TypeOfDocument(SearchClientOf(stage), call.db);
  if (!type.ok()) return stage.Reply(EncodedError(type.status().message()));
  if (type->empty()) return stage.ReplyInteger(0);
  call.memory = {std::string(*type)};
  stage.Ask({"TYPE", call.args[2]});
}

// Ids are random, so one node at most has the cursor.
void PlanCursor(Stage& stage) {
  if (stage.call().is_inside) return stage.Reply(EncodedError(kSearchInsideTransaction));
  const SearchClient client = SearchClientOf(stage);
  Words& memory = stage.call().memory;
  if (stage.number() == 0) {
    SearchRound round = FirstCursorRound(client);
    if (round.request.empty()) return stage.Reply(std::move(round.reply));
    memory = {std::move(round.request)};
    return stage.OnNodes(Stage::Nodes::kAllThatAnswer, Step::Op::kSearch, {"", memory[0]});
  }
  std::erase(stage.answers(), "");
  stage.Reply(stage.answers().empty() ? UnansweredCursorRequest(*client.services, memory[0])
                                      : std::move(stage.answers()[0]));
}

std::string AnswerSearchOfNode(ShardState* state, const Step& step) {
  if (step.args.empty()) return {};
  if (step.args.size() == 2)
    return AnswerCursorRequest(state->parts.shard->services(), step.args[1]);
  LockSet whole;
  whole.AddWhole(LockMode::kShared);
  AskedPartitions asked = NoPartitionsOf(*state);
  for (size_t i = 0; i < asked.terms.size(); ++i) {
    const PartitionId partition(static_cast<uint16_t>(i));
    ShardState& owner = state->Of(partition);
    if (!HasPartitionBit(step.args[0], i) || !owner.groups[i].leading ||
        owner.paused.Has(partition))
      continue;
    asked.terms[i] = owner.groups[i].term.value();
    asked.readable[i] = !(owner.locks.Has(partition) && owner.locks.BlockedSince(partition, whole));
  }
  AnswerPiece piece = AnswerForPartitions(*state, step, std::move(asked));
  for (size_t i = 0; piece.kind == AnswerPiece::Kind::kLast && i < piece.partitions.size(); ++i) {
    if (piece.partitions[i]) state->touched.Add(PartitionId(static_cast<uint16_t>(i)));
  }
  return SentPiece::Encode(std::move(piece));
}

std::string AnswerSearchOfPartition(const ShardState& state, PartitionId partition,
                                    const Step& step) {
  AskedPartitions asked = NoPartitionsOf(state);
  asked.terms[partition.value()] = state.GroupOf(partition).term.value();
  asked.readable[partition.value()] = true;
  asked.only = partition;
  return SentPiece::Encode(AnswerForPartitions(state, step, std::move(asked)));
}

}  // namespace torc::cluster

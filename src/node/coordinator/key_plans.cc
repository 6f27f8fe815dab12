// Plans for commands with keys. A call within one partition is sent there as it is. MGET, MSET, DEL
// and their kin are split by key. Any other runs on the coordinator, over copies of its values
// (copied_keys.h).

#include <algorithm>
#include <array>

#include "base/text.h"
#include "node/coordinator/plan.h"
#include "resp/resp_text.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kOkReply = "+OK\r\n";

void JoinElements(Stage& stage) {
  constexpr size_t kArrayHeadBytes = std::string_view("*1\r\n").size();
  if (stage.PassesOnError()) return;
  std::string reply = EncodedArrayHead(stage.answers().size());
  for (const std::string& one : stage.answers())
    reply.append(one, std::min(one.size(), kArrayHeadBytes));
  stage.Reply(std::move(reply));
}

// An argument behind the keys, such as JSON.MGET's path, goes with each of them.
void PlanGetMany(Stage& stage) {
  if (SendsWhole(stage)) return;
  const Words& args = stage.call().args;
  const bool has_path = stage.command().spec.keys[0].last != -1;
  for (size_t i = 1; i < args.size() - (has_path ? 1 : 0); ++i) {
    Words one = {args[0], args[i]};
    if (has_path) one.push_back(args.back());
    stage.AskForClient(std::move(one));
  }
  stage.EndWith(JoinElements);
}

// Asks each partition once, for `name` with its share of the call's arguments. Each key begins so many
// words. A call with available keys goes key by key.
void AskEachPartition(Stage& stage, const std::string& name, size_t words_per_key) {
  const Words& args = stage.call().args;
  std::vector<std::pair<PartitionId, size_t>> places;
  places.reserve(args.size() / words_per_key);
  for (size_t i = 1; i < args.size(); i += words_per_key)
    places.emplace_back(stage.PartitionOf(args[i]), i);
  std::ranges::sort(places);
  Words share;
  for (size_t i = 0; i < places.size(); ++i) {
    if (share.empty()) share.push_back(name);
    for (size_t word = 0; word < words_per_key; ++word)
      share.push_back(args[places[i].second + word]);
    if (i + 1 == places.size() || places[i + 1].first != places[i].first ||
        stage.has_available_keys())
      stage.Ask(std::exchange(share, {}));
  }
}

// False if the call has no key of that mode.
bool AskForKeysThatAre(KeyMode mode, Stage& stage) {
  const Call& call = stage.call();
  bool has_asked = false;
  for (const std::string_view key : stage.argv().subspan(1)) {
    const std::array<std::string_view, 2> one = {call.args[0], key};
    const bool is_strong = stage.state().available.AreAllStrong(call.db, *call.command, one);
    if (is_strong != (mode == KeyMode::kStrong)) continue;
    stage.AskForClient({one.begin(), one.end()});
    has_asked = true;
  }
  return has_asked;
}

int64_t SumOfAnswers(Stage& stage) {
  int64_t sum = 0;
  for (const std::string& one : stage.answers()) sum += IntegerOf(one);
  return sum;
}

void ReplySum(Stage& stage) {
  if (!stage.PassesOnError()) stage.ReplyInteger(SumOfAnswers(stage) + stage.removed().value_or(0));
}

void PlanSum(Stage& stage) {
  if (SendsWhole(stage) || stage.PassesOnError()) return;
  std::optional<int64_t>& removed = stage.removed();
  if (!stage.command().Has(kWrite) || !(removed || stage.has_available_keys())) {
    AskEachPartition(stage, stage.call().args[0], 1);
    return stage.EndWith(ReplySum);
  }
  // Available keys stay removed if the attempt fails. So they come before any lock, and only once.
  if (stage.number() > 0) removed = SumOfAnswers(stage);
  if (!removed && AskForKeysThatAre(KeyMode::kAvailable, stage)) return;
  AskForKeysThatAre(KeyMode::kStrong, stage) ? stage.EndWith(ReplySum)
                                             : stage.ReplyInteger(removed.value_or(0));
}

// MSET and MSETNX.
void PlanSetMany(Stage& stage) {
  const Words& args = stage.call().args;
  if (args.size() % 2 == 0) return stage.Reply(stage.ReplyWithoutKeys());
  if (SendsWhole(stage)) return;
  const bool only_if_absent = stage.command().Is(Fanout::kSetEachIfAbsent);
  if (only_if_absent && stage.number() == 0) {
    for (size_t i = 1; i < args.size(); i += 2) stage.Ask({"EXISTS", args[i]});
    return;
  }
  if (SumOfAnswers(stage) > 0) return stage.ReplyInteger(0);
  AskEachPartition(stage, "MSET", 2);
  stage.EndWithReply(only_if_absent ? EncodedInteger(1) : std::string(kOkReply),
                     Stage::Holds::kUnlessError);
}

void PlanMove(Stage& stage) {
  const Words& args = stage.call().args;
  if (SendsWhole(stage)) return;
  if (stage.number() == 0) {
    stage.Ask({"SISMEMBER", args[1], args[3]});
    stage.Ask({"SCARD", args[1]});
    stage.Ask({"SCARD", args[2]});
    return;
  }
  if (stage.answers()[1] == ":0\r\n") return stage.ReplyInteger(0);
  if (stage.PassesOnError()) return;
  if (IntegerOf(stage.answers()[0]) == 0) return stage.ReplyInteger(0);
  stage.Ask({"SREM", args[1], args[3]});
  stage.Ask({"SADD", args[2], args[3]});
  stage.EndWithReply(EncodedInteger(1));
}

}  // namespace

bool SendsWhole(Stage& stage) {
  if (stage.number() > 0 || ReadsByPattern(*stage.call().command, stage.argv())) return false;
  const std::vector<CallKey> keys =
      KeysOfCall(*stage.call().command, stage.call().db, stage.argv());
  if (keys.empty()) {
    stage.Reply(stage.ReplyWithoutKeys());
    return true;
  }
  const PartitionId first = stage.PartitionOf(keys[0].text);
  const auto is_there = [&](const CallKey& key) { return stage.PartitionOf(key.text) == first; };
  if (!std::ranges::all_of(keys, is_there)) return false;
  const bool has_both_kinds =
      stage.has_available_keys() && !stage.state().available.AreAllAvailable(
                                        stage.call().db, *stage.call().command, stage.argv());
  if (has_both_kinds) return false;
  stage.EndWithCommand(stage.call().args);
  return true;
}

Plan KeyPlanOf(const Command& command) {
  switch (command.spec.fanout) {
    case Fanout::kGetEach:
      return PlanGetMany;
    case Fanout::kSetEach:
    case Fanout::kSetEachIfAbsent:
      return PlanSetMany;
    case Fanout::kSumEach:
      return PlanSum;
    case Fanout::kMoveMember:
      return PlanMove;
    case Fanout::kMoveElement:
      return PlanListMove;
    case Fanout::kIntersect:
    case Fanout::kSubtract:
      return PlanSetFilter;
    case Fanout::kStoreRange:
      return PlanRangeStore;
    case Fanout::kPopFirst:
      return PlanPop;
    case Fanout::kReadStreams:
      return PlanStreamRead;
    default:
      return PlanOverCopies;
  }
}

void PlanWatch(Stage& stage) {
  const Call& call = stage.call();
  if (stage.number() > 0 || call.args.size() == 1) return stage.Reply(std::string(kOkReply));
  for (size_t i = 1; i < call.args.size(); ++i)
    stage.OnKey(Step::Op::kWatch, call.db, {call.args[i]});
}

void PlanCheckWatches(Stage& stage) {
  const Words& args = stage.call().args;
  for (size_t i = 0; i < args.size(); i += 2) {
    const DbIndex db(static_cast<uint32_t>(ParseUint64(args[i + 1]).value_or(0)));
    stage.OnKey(Step::Op::kCheckWatch, db, {args[i]});
  }
  stage.EndWith([](Stage& last) { last.ReplyInteger(std::ranges::count(last.answers(), "0")); });
}

void PlanAwait(Stage& stage) {
  const Words& args = stage.call().args;
  for (size_t i = 0; i < args.size(); i += 2) {
    stage.OnKey(Step::Op::kAwait, stage.call().db, {args[i], args[i + 1]});
  }
  stage.EndWithReply(std::string(kOkReply));
}

}  // namespace torc::cluster

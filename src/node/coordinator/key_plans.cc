// Plans for commands with keys. A call within one partition is sent there as it is. MGET, MSET, DEL
// and their kin are split by key. Any other runs on the coordinator, over copies of its values.

#include <algorithm>
#include <array>
#include <set>

#include "base/text.h"
#include "node/coordinator/plan.h"
#include "resp/resp_text.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kOkReply = "+OK\r\n";

// True if the call is within one partition, and so has been dealt with.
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

// --- Over copies

struct CopiedKeys final : PlanState {
  struct Key {
    DbIndex db;
    std::string name;
    std::string dump{};       // DUMP's reply; empty while it is being fetched
    int64_t deadline_ms = 0;  // 0: none
  };
  std::vector<Key> keys;
};

void Fetch(Stage& stage, std::set<Scratch::Key>* known, DbIndex db, std::string_view key) {
  const bool is_database = db.value() < DatabasesOfNode(stage.state().parts.options->command);
  if (!is_database || !known->emplace(db, key).second) return;
  stage.StateAs<CopiedKeys>().keys.push_back({db, std::string(key)});
  stage.Ask(db, {"DUMP", std::string(key)}).op = Step::Op::kCopy;
  stage.Ask(db, {"PEXPIRETIME", std::string(key)});
}

bool HasFetchedTooMuch(Stage& stage) {
  size_t bytes = 0;
  for (size_t i = 0; i < stage.answers().size(); i += 2) {
    const std::string& dump = stage.answers()[i];
    const bool is_string = IsNull(dump) || TextOf(dump).starts_with('\0');
    if (!is_string) bytes += dump.size();
  }
  return bytes > kCopiedCollectionBytesMax;
}

// Puts what has been fetched into the scratch shard.
Scratch& Restore(Stage& stage) {
  std::vector<CopiedKeys::Key>& keys = stage.StateAs<CopiedKeys>().keys;
  std::vector<std::string>& answers = stage.answers();
  const std::span<CopiedKeys::Key> fetched = std::span(keys).last(answers.size() / 2);
  for (size_t i = 0; i < fetched.size(); ++i) {
    fetched[i].dump = std::move(answers[2 * i]);
    fetched[i].deadline_ms = std::max<int64_t>(IntegerOf(answers[2 * i + 1]), 0);
  }
  answers.clear();
  Scratch& scratch = stage.BeginScratch();
  for (const CopiedKeys::Key& key : keys) {
    scratch.Admit(key.db, key.name);
    if (IsNull(key.dump)) continue;
    const std::string deadline = std::to_string(key.deadline_ms);
    const std::string_view restore[] = {"RESTORE", key.name, deadline, TextOf(key.dump), "ABSTTL"};
    scratch.Replay(key.db, restore);
  }
  return scratch;
}

// False if the elements name no key; else the stage has asked, or replied.
bool FetchByPatterns(Stage& stage, Scratch& scratch) {
  const Call& call = stage.call();
  const Words unsorted = {"SORT_RO", call.args[1], "BY", "nosort"};
  const Command& sort = *stage.state().parts.commands->FindOwn("sort_ro");
  const std::string elements = scratch.Run(sort, {.db = call.db, .args = unsorted}).reply;
  std::vector<std::string> keys;
  for (const std::string_view pattern : SortPatterns(stage.argv())) {
    const size_t star = pattern.find('*');
    std::string_view rest = pattern.substr(star + 1);
    const size_t arrow = rest.find("->");
    if (arrow != std::string_view::npos && arrow + 2 < rest.size()) rest = rest.substr(0, arrow);
    for (const std::string_view element : ElementsOf(elements)) {
      keys.emplace_back(pattern.substr(0, star)).append(TextOf(element)).append(rest);
      if (stage.state().services().cluster->IsAvailable(call.db, keys.back())) {
        stage.Reply(EncodedError(errors::kSortOfAvailable));
        return true;
      }
    }
  }
  std::set<Scratch::Key> known = scratch.keys();
  for (const std::string& key : keys) Fetch(stage, &known, call.db, key);
  return known.size() > scratch.keys().size();
}

// Each key that the effects have changed is replaced by what it is in the scratch shard.
bool WriteBack(Stage& stage, Scratch& scratch, Scratch::Result* result) {
  const CommandRegistry& commands = *stage.state().parts.commands;
  std::vector<Scratch::Key> changed;
  std::map<Scratch::Key, std::vector<KeptEvent>> events;
  for (size_t i = 0; i < result->effects.size(); ++i) {
    KeptEffect& effect = result->effects[i];
    if (result->causes[i] != Cause::kCommand) continue;
    for (const CallKey& key : KeysOfEffect(commands, effect)) {
      const bool is_written = key.mode == LockMode::kExclusive;
      if (is_written && events.try_emplace({key.db, std::string(key.text)}).second) {
        changed.emplace_back(key.db, key.text);
      }
    }
  }
  // A key that it was to write, and leaves missing, loses its grace as by any deletion.
  for (const CallKey& key : KeysOfCall(stage.command(), stage.call().db, stage.argv())) {
    const bool is_left_missing = key.mode == LockMode::kExclusive && !IsError(result->reply) &&
                                 scratch.keys().contains({key.db, std::string(key.text)}) &&
                                 !scratch.keyspace().Peek(key.db, scratch.keyspace().Ref(key.text));
    if (is_left_missing && events.try_emplace({key.db, std::string(key.text)}).second)
      changed.emplace_back(key.db, key.text);
  }
  for (size_t i = 0; i < result->effects.size(); ++i) {
    for (KeptEvent& event : result->effects[i].events) {
      const auto found = events.find({event.db, event.key});
      const bool is_own = result->causes[i] == Cause::kCommand && found != events.end();
      if (is_own) found->second.push_back(std::move(event));
    }
  }
  for (const Scratch::Key& key : changed) {
    const auto& [db, name] = key;
    const std::string dump =
        scratch.Run(*commands.FindOwn("dump"), {.db = db, .args = {"DUMP", name}}).reply;
    Words args = {"DEL", name};
    if (!IsNull(dump)) {
      const Entry& entry = *scratch.keyspace().Peek(db, scratch.keyspace().Ref(name)).entry;
      const std::string deadline = std::to_string(entry.has_expiry() ? entry.expiry_ms() : 0);
      args = {"RESTORE", name, deadline, std::string(TextOf(dump)), "REPLACE", "ABSTTL"};
    }
    stage.Ask(db, std::move(args)).events = std::move(events[key]);
  }
  return !changed.empty();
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

void PlanOverCopies(Stage& stage) {
  Call& call = stage.call();
  if (SendsWhole(stage)) return;
  if (stage.number() == 0) {
    std::set<Scratch::Key> known;
    for (const CallKey& key : KeysOfCall(*call.command, call.db, stage.argv())) {
      Fetch(stage, &known, key.db, key.text);
    }
    return;
  }
  if (stage.PassesOnError()) return;
  if (HasFetchedTooMuch(stage)) return stage.Reply(std::string(kCopiesTooLarge));
  Scratch& scratch = Restore(stage);
  const bool has_patterns = stage.number() == 1 && ReadsByPattern(*call.command, stage.argv());
  if (has_patterns && FetchByPatterns(stage, scratch)) return;
  Scratch::Result result = stage.RunInScratch();
  if (!WriteBack(stage, scratch, &result)) return stage.Reply(std::move(result.reply));
  stage.EndWithReply(std::move(result.reply), Stage::Holds::kUnlessError);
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

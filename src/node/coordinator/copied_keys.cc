#include "node/coordinator/copied_keys.h"

#include <algorithm>
#include <map>

#include "resp/resp_text.h"

namespace torc::cluster {
namespace {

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
  CopiedKeys& copies = stage.StateAs<CopiedKeys>();
  for (const std::string& key : keys) copies.Fetch(stage, call.db, key);
  return copies.is_fetching();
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

}  // namespace

void CopiedKeys::Fetch(Stage& stage, DbIndex db, std::string_view key) {
  const bool is_database = db.value() < DatabasesOfNode(stage.state().parts.options->command);
  if (!is_database || !known_.emplace(db, key).second) return;
  keys_.push_back({db, std::string(key)});
  stage.Ask(db, {"DUMP", std::string(key)}).op = Step::Op::kCopy;
  stage.Ask(db, {"PEXPIRETIME", std::string(key)});
}

void CopiedKeys::FetchAllAndRun(Stage& stage) {
  for (const CallKey& key : KeysOfCall(stage.command(), stage.call().db, stage.argv()))
    Fetch(stage, key.db, key.text);
  stage.GoOnWith(PlanOverCopies);
}

bool CopiedKeys::TakeAnswers(Stage& stage) {
  std::vector<std::string>& answers = stage.answers();
  auto answer = answers.begin();
  size_t collection_bytes = 0;
  for (; is_fetching(); ++taken_count_, answer += 2) {
    if (IsError(answer[0]) || IsError(answer[1])) return !stage.PassesOnError();
    Key& key = keys_[taken_count_];
    key.dump = std::move(answer[0]);
    key.deadline_ms = std::max<int64_t>(IntegerOf(answer[1]), 0);
    const bool is_string = IsNull(key.dump) || TextOf(key.dump).starts_with('\0');
    if (!is_string) collection_bytes += key.dump.size();
  }
  answers.erase(answers.begin(), answer);
  if (collection_bytes <= kCopiedCollectionBytesMax) return true;
  stage.Reply(std::string(kCopiesTooLarge));
  return false;
}

Scratch& CopiedKeys::Restore(Stage& stage) const {
  Scratch& scratch = stage.BeginScratch();
  for (const Key& key : keys_) {
    scratch.Admit(key.db, key.name);
    if (IsNull(key.dump)) continue;
    const std::string deadline = std::to_string(key.deadline_ms);
    const std::string_view restore[] = {"RESTORE", key.name, deadline, TextOf(key.dump), "ABSTTL"};
    scratch.Replay(key.db, restore);
  }
  for (const Words& command : stand_ins_) {
    scratch.Admit(stage.call().db, command[1]);
    scratch.Replay(stage.call().db, ViewsOf(command));
  }
  return scratch;
}

void EndFromScratch(Stage& stage, Scratch& scratch, Scratch::Result result) {
  if (!WriteBack(stage, scratch, &result)) return stage.Reply(std::move(result.reply));
  stage.EndWithReply(std::move(result.reply), Stage::Holds::kUnlessError);
}

void PlanOverCopies(Stage& stage) {
  if (SendsWhole(stage)) return;
  CopiedKeys& copies = stage.StateAs<CopiedKeys>();
  if (stage.number() == 0) return copies.FetchAllAndRun(stage);
  if (!copies.TakeAnswers(stage)) return;
  Scratch& scratch = copies.Restore(stage);
  const bool has_patterns = stage.number() == 1 && ReadsByPattern(stage.command(), stage.argv());
  if (has_patterns && FetchByPatterns(stage, scratch)) return;
  EndFromScratch(stage, scratch, stage.RunInScratch());
}

}  // namespace torc::cluster

// Plans that copy only the part of a large collection that the call can see, so that it costs what it does
// on one server. Where that gains nothing, or a key is of another type, they go on over whole copies.

#include <algorithm>
#include <string>
#include <vector>

#include "node/coordinator/copied_keys.h"
#include "resp/resp_text.h"

namespace torc::cluster {
namespace {

bool HasErrorAnswer(Stage& stage) {
  return std::ranges::any_of(stage.answers(), [](const std::string& one) { return IsError(one); });
}

Words TextsOfArray(std::string_view array) {
  Words texts;
  for (const std::string_view element : ElementsOf(array)) texts.emplace_back(TextOf(element));
  return texts;
}

Words CommandWith(const char* name, const std::string& key, const Words& members) {
  Words command = {name, key};
  command.insert(command.end(), members.begin(), members.end());
  return command;
}

// An intersection or a difference has only members of one set, its *base*: the smallest, or the first.
// The others matter only as far as they have those members.
class SetFilter final : public CopiedKeys {
 public:
  // Asks for the size and the first members of each set. Those are all that a small one has.
  void Begin(Stage& stage) {
    constexpr const char* kSmallCount = "128";
    std::vector<CallKey> keys = KeysOfCall(stage.command(), stage.call().db, stage.argv());
    if (stage.command().Has(kWrite)) {
      const CallKey target = keys[0];
      keys.erase(keys.begin());
      if (std::ranges::contains(keys, target.text, &CallKey::text)) return FetchAllAndRun(stage);
      Fetch(stage, target.db, target.text);
    }
    for (const CallKey& key : keys) {
      sets_.push_back({std::string(key.text)});
      stage.Ask({"SCARD", sets_.back().name});
      stage.Ask({"SSCAN", sets_.back().name, "0", "COUNT", kSmallCount});
    }
  }

  void TakeSizes(Stage& stage) {
    // The members of a base travel as text, twice or more. A DUMP is cheaper for each.
    constexpr int64_t kBaseCountMax = 50'000;
    constexpr int64_t kLargerTimes = 4;
    if (!TakeAnswers(stage)) return;
    if (HasErrorAnswer(stage)) return FetchAllAndRun(stage);
    for (size_t i = 0; i < sets_.size(); ++i) {
      const std::vector<std::string_view> scanned = ElementsOf(stage.answers()[2 * i + 1]);
      sets_[i].size = IntegerOf(stage.answers()[2 * i]);
      sets_[i].is_known = scanned.size() == 2 && TextOf(scanned[0]) == "0";
      if (sets_[i].is_known) sets_[i].members = TextsOfArray(scanned[1]);
    }
    if (stage.command().Is(Fanout::kIntersect))
      base_ = static_cast<size_t>(std::ranges::min_element(sets_, {}, &Set::size) - sets_.begin());
    const Set& base = sets_[base_];
    if (base.is_known) return AskForMembersOfBase(stage);
    if (base.size > kBaseCountMax ||
        std::ranges::max_element(sets_, {}, &Set::size)->size < kLargerTimes * base.size)
      return FetchAllAndRun(stage);
    stage.Ask({"SMEMBERS", base.name});
  }

  // Of the base, or of the others.
  void TakeMembers(Stage& stage) {
    if (stage.PassesOnError()) return;
    Set& base = sets_[base_];
    if (!std::exchange(base.is_known, true)) {
      base.members = TextsOfArray(stage.answers()[0]);
      return AskForMembersOfBase(stage);
    }
    auto answer = stage.answers().begin();
    for (Set& set : sets_) {
      if (set.is_known) continue;
      const std::vector<std::string_view> has = ElementsOf(*answer++);
      for (size_t i = 0; i < std::min(has.size(), base.members.size()); ++i) {
        if (IntegerOf(has[i]) == 1) set.members.push_back(base.members[i]);
      }
    }
    Run(stage);
  }

 private:
  struct Set {
    std::string name;
    int64_t size = 0;
    bool is_known = false;  // `members` are all of them
    Words members{};
  };

  void AskForMembersOfBase(Stage& stage) {
    const Words& members = sets_[base_].members;
    if (members.empty() || std::ranges::all_of(sets_, &Set::is_known)) return Run(stage);
    for (const Set& set : sets_) {
      if (!set.is_known) stage.Ask(CommandWith("SMISMEMBER", set.name, members));
    }
  }

  void Run(Stage& stage) {
    for (const Set& set : sets_) {
      if (!set.members.empty()) StandIn(CommandWith("SADD", set.name, set.members));
    }
    Scratch& scratch = Restore(stage);
    EndFromScratch(stage, scratch, stage.RunInScratch());
  }

  std::vector<Set> sets_;
  size_t base_ = 0;
};

}  // namespace

void PlanSetFilter(Stage& stage) {
  if (SendsWhole(stage)) return;
  SetFilter& filter = stage.StateAs<SetFilter>();
  if (stage.number() > 0)
    return stage.number() == 1 ? filter.TakeSizes(stage) : filter.TakeMembers(stage);
  stage.has_available_keys() ? filter.FetchAllAndRun(stage) : filter.Begin(stage);
}

// A range by BYLEX is not given with its scores. That error leads to a whole copy.
void PlanRangeStore(Stage& stage) {
  if (SendsWhole(stage)) return;
  const Call& call = stage.call();
  CopiedKeys& copies = stage.StateAs<CopiedKeys>();
  if (stage.number() == 0) {
    if (stage.has_available_keys()) return copies.FetchAllAndRun(stage);
    if (std::string reply = stage.ReplyWithoutKeys(); IsError(reply))
      return stage.Reply(std::move(reply));
    copies.Fetch(stage, call.db, call.args[1]);
    Words range(call.args.begin() + 1, call.args.end());
    range[0] = "ZRANGE";
    range.emplace_back("WITHSCORES");
    stage.Ask(std::move(range));
    return;
  }
  if (!copies.TakeAnswers(stage)) return;
  if (HasErrorAnswer(stage) || stage.answers()[0].size() > kCopiedCollectionBytesMax)
    return copies.FetchAllAndRun(stage);
  Words scored = TextsOfArray(stage.answers()[0]);
  for (size_t i = 0; i + 1 < scored.size(); i += 2) std::swap(scored[i], scored[i + 1]);
  if (!scored.empty()) copies.StandIn(CommandWith("ZADD", call.args[2], scored));
  Scratch& scratch = copies.Restore(stage);
  scratch.Admit(call.db, call.args[2]);
  const Step all{.db = call.db,
                 .protocol = call.protocol,
                 .is_nested = call.of_script,
                 .args = {call.args[0], call.args[1], call.args[2], "0", "-1"}};
  EndFromScratch(stage, scratch, scratch.Run(stage.command(), all));
}

}  // namespace torc::cluster

#include "types/suggestions/suggestions.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "support/codec_support.h"
#include "types/suggestions/suggestions_type.h"

namespace torc {
namespace {

struct SuggestionStep {
  std::string command;
  std::string reply;  // or how it begins, of an error
};

void PlaySuggestions(EngineHarness& engine, std::initializer_list<SuggestionStep> steps) {
  for (const SuggestionStep& step : steps) {
    CAPTURE(step.command);
    const std::string reply = engine.Run(step.command);
    CHECK(reply.substr(0, reply.starts_with("(error)") ? step.reply.size() : reply.size()) ==
          step.reply);
  }
}

void AddNumberedSuggestions(EngineHarness& engine, int count) {
  for (int i = 0; i < count; ++i) {
    const std::string number = std::to_string(i);
    engine.RunArgs({"FT.SUGADD", "k", "Word " + number, number, "PAYLOAD", number});
  }
}

TEST_CASE_FIXTURE(EngineHarness, "suggestions are ranked as in Redis's manual") {
  PlaySuggestions(
      *this, {{"FT.SUGGET k he", "[]"},
              {"FT.SUGADD k 'hello world' 100", "1"},
              {"FT.SUGADD k 'hello there' 90", "2"},
              {"FT.SUGADD k 'help me' 80", "3"},
              {"FT.SUGADD k hero 30 PAYLOAD p", "4"},
              {"FT.SUGADD k hero 40 INCR", "4"},
              {"FT.SUGGET k HE WITHSCORES MAX 3",
               R"(["hero", "40.414520263671875", "help me", "32.65986251831055", "hello world", )"
               R"("31.62277603149414"])"},
              {"FT.SUGGET k hell FUZZY", R"(["hello world", "hello there", "help me"])"},
              {"FT.SUGGET k hr FUZZY WITHPAYLOADS MAX 2", R"(["hero", "p", "help me", (nil)])"},
              {"FT.SUGGET k he MAX 0", "[]"},
              {"FT.SUGADD k Hero 1", "5"},
              {"FT.SUGGET k hero WITHSCORES", R"(["Hero", "2147483648", "hero", "2147483648"])"},
              {"FT.SUGDEL k HERO", "0"},
              {"FT.SUGDEL k Hero", "1"},
              {"FT.SUGLEN k", "4"},
              {"TYPE k", "trietype0"}});
  Run("HELLO 3");
  Run("FT.SUGADD u Ärger 4");
  CHECK(client().Wire("FT.SUGGET u är WITHPAYLOADS WITHSCORES") ==
        "*3\r\n$6\r\nÄrger\r\n,2\r\n_\r\n");
}

TEST_CASE_FIXTURE(EngineHarness, "bad suggestions are refused, and the last one takes its key") {
  const std::string longest(kSuggestionBytesMax, 'X');
  PlaySuggestions(*this, {{"FT.SUGADD k '' 1", "(error) ERR a suggestion must"},
                          {"FT.SUGADD k x" + longest + " 1", "(error) ERR a suggestion must"},
                          {"FT.SUGADD k a inf", "(error) ERR invalid score"},
                          {"FT.SUGADD k a 1 PAYLOAD", "(error) ERR syntax"},
                          {"FT.SUGGET k a MAX -1", "(error) ERR invalid value for MAX"},
                          {"FT.SUGGET k x" + longest, "(error) ERR a prefix must"},
                          {"EXISTS k", "0"},
                          {"FT.SUGADD k " + longest + " 3e38", "1"},
                          {"FT.SUGADD k " + longest + " 3e38 INCR", "(error) ERR invalid score"},
                          {"FT.SUGGET k " + longest, "[\"" + longest + "\"]"},
                          {"COPY k copy", "1"},
                          {"FT.SUGDEL k " + longest, "1"},
                          {"EXISTS k", "0"},
                          {"FT.SUGLEN copy", "1"},
                          {"SET k v", "OK"},
                          {"FT.SUGADD k a 1", "(error) WRONGTYPE"},
                          {"FT.SUGDEL k a", "(error) WRONGTYPE"},
                          {"FT.SUGGET k a", "(error) WRONGTYPE"},
                          {"FT.SUGLEN k", "(error) WRONGTYPE"}});
}

// The least Levenshtein distance between `prefix` and a beginning of `text`.
size_t PrefixDistance(std::string_view text, std::string_view prefix) {
  if (text.empty() || prefix.empty()) return prefix.size();
  if (text[0] == prefix[0]) return PrefixDistance(text.substr(1), prefix.substr(1));
  return 1 +
         std::min({PrefixDistance(text.substr(1), prefix.substr(1)),
                   PrefixDistance(text.substr(1), prefix), PrefixDistance(text, prefix.substr(1))});
}

// Digits as characters of one to three bytes, two of which share their first.
std::string SpelledDigits(std::string_view digits) {
  constexpr std::string_view kCharacters[] = {"a", "b", "ä", "ö", "語"};
  std::string text;
  for (const char digit : digits) text += kCharacters[digit - '0'];
  return text;
}

TEST_CASE("completions are those that a scan with the edit distance finds") {
  std::mt19937 random(1);
  const auto draw = [&] {
    std::string digits(1 + random() % 5, '0');
    for (char& digit : digits) digit = static_cast<char>('0' + random() % 5);
    return digits;
  };
  Suggestions suggestions;
  std::set<std::string> model;
  SteadyPace pace;
  for (int round = 0; round < 60; ++round) {
    for (int i = 0; i < 12; ++i) {
      const std::string added = draw();
      const std::string removed = draw();
      const auto score = static_cast<double>(random() % 3);
      CHECK(suggestions.Set(SpelledDigits(added), score, "") == model.insert(added).second);
      CHECK(suggestions.Remove(SpelledDigits(removed)) == (model.erase(removed) == 1));
    }
    BlockMover mover(BlockMover::What::kEverything);
    for (uint64_t place = 0; suggestions.Relocate(mover, &place, 10);) continue;
    const std::string digits = draw();
    const std::string prefix = SpelledDigits(digits);
    for (const bool is_fuzzy : {false, true}) {
      std::multiset<std::string> expected;
      for (const std::string& text : model) {
        if (PrefixDistance(text, digits) <= size_t{is_fuzzy}) expected.insert(SpelledDigits(text));
      }
      const auto all = suggestions.Complete({prefix, is_fuzzy, 1000}, pace);
      std::multiset<std::string> found;
      for (const Completion& one : all) found.emplace(one.suggestion->text());
      CHECK(found == expected);
      CHECK(std::ranges::is_sorted(all, std::greater(), &Completion::rank));
      const auto best = suggestions.Complete({prefix, is_fuzzy, 3}, pace);
      REQUIRE(best.size() == std::min<size_t>(3, all.size()));
      for (size_t i = 0; i < best.size(); ++i) CHECK(best[i].suggestion == all[i].suggestion);
    }
  }
}

class SuggestionOnlooker final : public BusyHost {
 public:
  bool stop_requested() const override { return false; }
  bool may_yield() const override { return true; }
  void Yield() override { ++yields; }

  int yields = 0;
};

TEST_CASE_FIXTURE(EngineHarness, "a prefix with many matches yields, and a fuzzy one skips") {
  AddNumberedSuggestions(*this, 1000);
  SuggestionOnlooker onlooker;
  shard().services().busy_host = &onlooker;
  options().command.long_command_slice_us = 1;
  clock().SetMonoStepNs(1'000'000);
  CHECK(Run("FT.SUGGET k other FUZZY") == "[]");
  CHECK(onlooker.yields < 10);
  CHECK(Run("FT.SUGGET k w MAX 1") == R"(["Word 999"])");
  CHECK(onlooker.yields > 500);
  shard().services().busy_host = nullptr;
}

TEST_CASE_FIXTURE(EngineHarness, "suggestions are saved and loaded, and damaged ones are refused") {
  AddNumberedSuggestions(*this, 3);
  CheckDamaged(kSuggestionsType, Saved(kSuggestionsType, EntryOf(*this, "k")), {RdbType::kModule},
               [](const Entry& entry) { CHECK(SuggestionsOf(entry).count() <= 3); });
  CHECK(RunArgs({"RESTORE", "copy", "0", Ask("DUMP k").text}) == "OK");
  CHECK(Run("FT.SUGGET copy word WITHPAYLOADS MAX 1") == R"(["Word 2", "2"])");
  AddNumberedSuggestions(*this, 3000);
  CHECK(Ask("MEMORY USAGE k").integer > 3000 * 48);
  CheckRoundTrip(kSuggestionsType, *this, "k");
  CheckCloned(kSuggestionsType, *this, "k", [&](int step) {
    RunArgs({"FT.SUGDEL", "k", "Word " + std::to_string(step)});
  });
}

}  // namespace
}  // namespace torc

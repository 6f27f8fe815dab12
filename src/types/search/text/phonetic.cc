#include "types/search/text/phonetic.h"

#include <algorithm>

namespace torc {
namespace {

constexpr size_t kSoundLettersMin = 3;
constexpr size_t kSoundLettersMax = 128;

// `letters` are read as `sound` if the one before is among `before` and the one after among `after`.
// An empty set allows any; a blank stands for either end of the word.
struct SoundRule {
  std::string_view before;
  std::string_view letters;
  std::string_view after;
  std::string_view sound;
};

// The first that applies is used. A letter without one stands for itself. 0 is the sound of "th",
// X that of "sh".
constexpr SoundRule kSoundRules[] = {
    {" ", "g", "n", ""},      {" ", "k", "n", ""},   {" ", "p", "n", ""},
    {" ", "w", "r", ""},      {" ", "wh", "", "w"},  {" ", "x", "", "s"},
    {"m", "b", " ", ""},      {"", "sch", "", "sk"}, {"s", "c", "eiy", ""},
    {"", "ch", "r", "k"},     {"", "ch", "", "X"},   {"", "ci", "a", "X"},
    {"", "c", "eiy", "s"},    {"", "ck", "", "k"},   {"", "c", "", "k"},
    {"", "dg", "eiy", "j"},   {"", "d", "", "t"},    {"", "gh", "aeiou", "k"},
    {"", "gh", "", ""},       {"", "gn", " ", "n"},  {"", "gned", " ", "nt"},
    {"", "g", "eiy", "j"},    {"", "g", "", "k"},    {" aeiou", "h", "aeiouy", "h"},
    {"", "h", "", ""},        {"", "ph", "", "f"},   {"", "q", "", "k"},
    {"", "sh", "", "X"},      {"", "si", "ao", "X"}, {"", "ti", "ao", "X"},
    {"", "tch", "", "X"},     {"", "th", "", "0"},   {"", "v", "", "f"},
    {"", "w", "aeiou", "w"},  {"", "w", "", ""},     {"", "x", "", "ks"},
    {" ", "y", "aeiou", "y"}, {"", "z", "", "s"}};

bool SoundRuleApplies(const SoundRule& rule, std::string_view padded, size_t at) {
  const auto allows = [](std::string_view set, char c) {
    return set.empty() || set.find(c) != std::string_view::npos;
  };
  return padded.substr(at).starts_with(rule.letters) && allows(rule.before, padded[at - 1]) &&
         allows(rule.after, padded[at + rule.letters.size()]);
}

}  // namespace

std::string SoundOfWord(std::string_view word) {
  if (word.size() < kSoundLettersMin || word.size() > kSoundLettersMax) return {};
  std::string padded = " ";
  for (const char c : word) {
    if (c < 'a' || c > 'z') return {};
    if (c != padded.back() || c == 'c') padded += c;
  }
  padded += ' ';
  std::string sound;
  for (size_t at = 1; at + 1 < padded.size();) {
    const SoundRule* const rule = std::ranges::find_if(
        kSoundRules, [&](const SoundRule& one) { return SoundRuleApplies(one, padded, at); });
    if (rule != std::end(kSoundRules)) {
      sound += rule->sound;
      at += rule->letters.size();
      continue;
    }
    // Vowels count only at the beginning, and are all alike there.
    const bool is_vowel = std::string_view("aeiouy").find(padded[at]) != std::string_view::npos;
    if (!is_vowel || at == 1) sound += is_vowel ? 'a' : padded[at];
    ++at;
  }
  return sound;
}

}  // namespace torc

#include "store/workload/prefix_rows.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <tuple>
#include <utility>

namespace torc {
namespace {

enum class KeyByte : uint8_t { kLetter, kDigit, kWeakSeparator, kStrongSeparator, kOdd };
constexpr std::string_view kStrongSeparators = ":/|#}";

constexpr std::array<KeyByte, 256> kKeyBytes = [] {
  std::array<KeyByte, 256> kinds{};
  for (size_t c = 0; c < 0x80; ++c) {
    const bool is_letter = (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
    kinds[c] = is_letter ? KeyByte::kLetter : KeyByte::kWeakSeparator;
    if (c >= '0' && c <= '9') kinds[c] = KeyByte::kDigit;
    if (c < ' ' || c == 0x7f || c == '*') kinds[c] = KeyByte::kOdd;
  }
  for (const char c : kStrongSeparators) kinds[static_cast<uint8_t>(c)] = KeyByte::kStrongSeparator;
  return kinds;
}();

KeyByte KindOfByte(char c) {
  return kKeyBytes[static_cast<uint8_t>(c)];
}

size_t CountOfKind(std::string_view text, KeyByte kind) {
  return static_cast<size_t>(std::ranges::count(text, kind, KindOfByte));
}

bool IsNumberWord(std::string_view word) {
  return CountOfKind(word, KeyByte::kLetter) == 0 && CountOfKind(word, KeyByte::kDigit) > 0;
}

// The rows whose patterns go on with the same word.
struct WordGroup {
  std::vector<PrefixRow*> rows;
  PrefixFigures sum;
  bool has_star = false;
  bool follows_star = false;
};
using WordGroups = std::map<std::string, WordGroup, std::less<>>;

WordGroups GroupByWord(std::span<PrefixRow* const> rows, size_t at) {
  WordGroups groups;
  for (PrefixRow* const row : rows) {
    const std::string_view rest = std::string_view(row->pattern).substr(at);
    if (rest.empty()) continue;
    std::string_view word = FirstWordOfKey(rest.substr(0, rest.find('*')));
    if (word.empty()) word = rest.substr(0, StarFor(rest).size);
    WordGroup& group = groups[std::string(word)];
    group.rows.push_back(row);
    group.sum.Add(row->figures);
    group.has_star |= rest.find('*') != std::string_view::npos;
    group.follows_star = row->pattern.find('*') < at;
  }
  return groups;
}

double LargestShare(const PrefixFigures& part, const PrefixFigures& all) {
  constexpr double kTellingReadsMin = 100;
  return std::max({part.keys / std::max(all.keys, 1.0), part.bytes / std::max(all.bytes, 1.0),
                   part.misses / std::max(all.misses, kTellingReadsMin),
                   part.hits / std::max(all.hits, kTellingReadsMin)});
}

bool HasManyKeys(const WordGroup& group) {
  constexpr size_t kManyKeysMin = 8;
  return group.has_star || group.rows.size() >= kManyKeysMin ||
         (group.follows_star && group.sum.keys + group.sum.misses >= kManyKeysMin);
}

// Returns the words that name no family.
std::vector<const WordGroup*> VaryingWords(const WordGroups& groups) {
  constexpr size_t kFewWordsMax = 16;
  constexpr size_t kFewNumbersMax = 4;
  constexpr double kFamilyShareMin = 0.01;
  constexpr double kNumberShareMin = 0.25;
  PrefixFigures all;
  size_t number_count = 0;
  bool is_crowd = groups.size() > kFewWordsMax;
  for (const auto& [word, group] : groups) {
    all.Add(group.sum);
    is_crowd |= word[0] == '*';
    number_count += IsNumberWord(word) ? 1 : 0;
  }
  std::vector<const WordGroup*> varying;
  for (const auto& [word, group] : groups) {
    const bool is_number = IsNumberWord(word);
    const bool has_many_keys = HasManyKeys(group);
    const bool is_family =
        is_crowd ? has_many_keys && LargestShare(group.sum, all) >=
                                        (is_number ? kNumberShareMin : kFamilyShareMin)
                 : (has_many_keys || CountOfKind(word, KeyByte::kDigit) == 0) &&
                       (!is_number || number_count <= kFewNumbersMax);
    if (!is_family && word[0] != '*') varying.push_back(&group);
  }
  return varying;
}

// `rows` have the same first `at` bytes.
void FoldWords(std::span<PrefixRow* const> rows, size_t at) {
  WordGroups groups = GroupByWord(rows, at);
  const std::vector<const WordGroup*> varying = VaryingWords(groups);
  for (const WordGroup* const group : varying) {
    for (PrefixRow* const row : group->rows) {
      const StarredText starred = StarFor(std::string_view(row->pattern).substr(at));
      row->pattern.replace(at, starred.size, starred.star);
    }
  }
  if (!varying.empty()) groups = GroupByWord(rows, at);
  for (const auto& [word, group] : groups) FoldWords(group.rows, at + word.size());
}

// `user:*:*` says no more than `user:*`.
void JoinLastStars(std::string* pattern) {
  if (pattern->size() >= 2 && (*pattern)[pattern->size() - 2] == '*') pattern->pop_back();
  while (pattern->ends_with('*') && pattern->size() >= 3 && (*pattern)[pattern->size() - 3] == '*')
    pattern->resize(pattern->size() - 2);
}

// Leaves them sorted by database.
void AddEqualRows(std::vector<PrefixRow>* rows) {
  std::ranges::sort(*rows, {}, [](const PrefixRow& row) { return std::tie(row.db, row.pattern); });
  std::vector<PrefixRow> sums;
  for (PrefixRow& row : *rows) {
    if (!sums.empty() && sums.back().db == row.db && sums.back().pattern == row.pattern) {
      sums.back().figures.Add(row.figures);
    } else {
      sums.push_back(std::move(row));
    }
  }
  *rows = std::move(sums);
}

void SortByBytes(std::vector<PrefixRow>* rows) {
  std::ranges::stable_sort(*rows, std::greater(), [](const PrefixRow& row) {
    return std::pair(row.figures.bytes, row.figures.misses);
  });
}

}  // namespace

void PrefixFigures::Add(const PrefixFigures& other) {
  for (const auto figure : kPrefixFigures) this->*figure += other.*figure;
}

std::string_view FirstWordOfKey(std::string_view text) {
  // `key17` is `key` and `17`. Shorter stems are common in hexadecimal ids.
  constexpr size_t kStemBytesMin = 3;
  const size_t end = std::min(text.size(), kPatternWordBytesMax);
  const auto skip = [&](size_t at, KeyByte first, KeyByte last) {
    while (at < end && KindOfByte(text[at]) >= first && KindOfByte(text[at]) <= last) ++at;
    return at;
  };
  const size_t stem = skip(0, KeyByte::kLetter, KeyByte::kLetter);
  const size_t number_end = skip(stem, KeyByte::kDigit, KeyByte::kDigit);
  if (number_end == text.size() && stem >= kStemBytesMin) return text.substr(0, stem);
  const size_t size = skip(number_end, KeyByte::kLetter, KeyByte::kDigit);
  if (size == text.size()) return text;
  return size == end || KindOfByte(text[size]) == KeyByte::kOdd ? "" : text.substr(0, size + 1);
}

StarredText StarFor(std::string_view text) {
  constexpr size_t kLookedAtMax = 256;
  constexpr std::string_view kStars = "*:*/*|*#*}";
  const std::string_view near = text.substr(0, kLookedAtMax);
  const auto end = std::ranges::find(near, KeyByte::kStrongSeparator, KindOfByte);
  if (end == near.end()) return {text.size(), "*"};
  return {static_cast<size_t>(end - near.begin()) + 1, kStars.substr(kStars.find(*end) - 1, 2)};
}

void FoldRows(std::vector<PrefixRow>* rows) {
  AddEqualRows(rows);
  std::vector<PrefixRow*> of_database;
  for (PrefixRow& row : *rows) {
    if (!of_database.empty() && of_database.back()->db != row.db)
      FoldWords(std::exchange(of_database, {}), 0);
    of_database.push_back(&row);
  }
  FoldWords(of_database, 0);
  for (PrefixRow& row : *rows) JoinLastStars(&row.pattern);
  AddEqualRows(rows);
  SortByBytes(rows);
}

void KeepLargestRows(size_t count, std::vector<PrefixRow>* rows) {
  if (rows->size() <= count) return;
  PrefixFigures all;
  for (const PrefixRow& row : *rows) all.Add(row.figures);
  std::ranges::stable_sort(*rows, std::greater(), [&](const PrefixRow& row) {
    PrefixFigures telling = row.figures;
    telling.keys = 0;
    return LargestShare(telling, all);
  });
  for (PrefixRow& row : std::span(*rows).subspan(count)) row.pattern = "*";
  AddEqualRows(rows);
  SortByBytes(rows);
}

}  // namespace torc

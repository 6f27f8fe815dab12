#include "types/search/text/highlighter.h"

#include <algorithm>
#include <span>
#include <utility>

#include "types/search/text/analyzer.h"
#include "types/search/text/phonetic.h"

namespace torc {
namespace {

struct HighlightWord {
  size_t begin;  // its bytes in the text
  size_t end;
  bool wanted;
};

struct SummaryPassage {
  size_t first;  // words; both are included
  size_t last;
  size_t wanted_count;
};

// `words` lie in `text`, whose bytes from `begin` to its end are appended.
void AppendHighlighted(std::string_view text, size_t begin, std::span<const HighlightWord> words,
                       const HighlightTags* tags, std::string* out) {
  for (const HighlightWord& word : words) {
    if (!word.wanted || tags == nullptr) continue;
    out->append(text.substr(begin, word.begin - begin)).append(tags->open);
    out->append(text.substr(word.begin, word.end - word.begin)).append(tags->close);
    begin = word.end;
  }
  out->append(text.substr(begin));
}

// The passages with most wanted words, in the text's order. Each begins and ends with such a word.
std::vector<SummaryPassage> BestPassages(std::span<const HighlightWord> words,
                                         const SummaryOptions& summary) {
  std::vector<SummaryPassage> passages;
  for (size_t i = 0; i < words.size(); ++i) {
    if (!words[i].wanted) continue;
    if (passages.empty() || i - passages.back().first >= summary.fragment_words) {
      passages.push_back({.first = i, .last = i, .wanted_count = 0});
    }
    passages.back().last = i;
    ++passages.back().wanted_count;
  }
  if (passages.size() <= summary.fragments) return passages;
  std::sort(passages.begin(), passages.end(), [](const auto& a, const auto& b) {
    return a.wanted_count != b.wanted_count ? a.wanted_count > b.wanted_count : a.first < b.first;
  });
  passages.resize(summary.fragments);
  std::sort(passages.begin(), passages.end(),
            [](const auto& a, const auto& b) { return a.first < b.first; });
  return passages;
}

// Adds context on both sides, but never a word that another passage has.
void WidenPassages(std::vector<SummaryPassage>& passages, size_t word_count, size_t words_each) {
  for (size_t i = 0; i < passages.size(); ++i) {
    SummaryPassage& passage = passages[i];
    const size_t context = (words_each - (passage.last - passage.first + 1)) / 2;
    const size_t lowest = i == 0 ? 0 : passages[i - 1].last + 1;
    const size_t end = i + 1 == passages.size() ? word_count : passages[i + 1].first;
    passage.first -= std::min(context, passage.first - lowest);
    passage.last = std::min(passage.last + context, end - 1);
  }
}

std::string SummarizeWords(std::string text, std::span<const HighlightWord> words,
                           const HighlightTags* tags, const SummaryOptions& summary) {
  // Without line breaks in the text, a client can use one as the separator.
  std::replace_if(
      text.begin(), text.end(), [](char c) { return c == '\n' || c == '\r'; }, ' ');
  std::vector<SummaryPassage> passages = BestPassages(words, summary);
  if (passages.empty()) {
    const size_t count = summary.fragments * summary.fragment_words;
    if (count < words.size()) text.resize(words[count - 1].end);
    return text;
  }
  WidenPassages(passages, words.size(), summary.fragment_words);
  std::string out;
  for (const SummaryPassage& passage : passages) {
    AppendHighlighted(std::string_view(text).substr(0, words[passage.last].end),
                      words[passage.first].begin,
                      words.subspan(passage.first, passage.last - passage.first + 1), tags, &out);
    out += summary.separator;
  }
  return out;
}

}  // namespace

Highlighter::Highlighter(const QueryNode& query, const IndexDefinition& definition,
                         std::string language)
    : definition_(definition), language_(std::move(language)) {
  Collect(query);
}

void Highlighter::Collect(const QueryNode& node) {
  if (node.kind == QueryNode::Kind::kNot) return;
  if (node.kind == QueryNode::Kind::kWord) wanted_.push_back(&node);
  for (const QueryNode& child : node.children) Collect(child);
}

bool Highlighter::IsWanted(std::string_view word, FieldIndex field) {
  if (IsStopWord(word, definition_)) return false;
  const std::string_view stem =
      definition_.fields[field].no_stem ? std::string_view() : stemmer_.Stem(word, language_);
  const std::string sound = definition_.fields[field].phonetic ? SoundOfWord(word) : "";
  return std::any_of(wanted_.begin(), wanted_.end(), [&](const QueryNode* node) {
    const auto& fields = node->text_fields;
    if (!fields.empty() && !std::binary_search(fields.begin(), fields.end(), field)) return false;
    return (!stem.empty() && stem == node->stem) || (!sound.empty() && sound == node->sound) ||
           node->pattern.Matches(word);
  });
}

std::string Highlighter::Apply(std::string_view text, FieldIndex field, const HighlightTags* tags,
                               const SummaryOptions* summary, Pace& pace) {
  constexpr uint64_t kStemUnits = 30;
  std::vector<HighlightWord> words;
  SplitWords(text, language_, [&](const TextToken& token) {
    words.push_back({token.begin, token.end, IsWanted(token.word, field)});
    pace.Step(kStemUnits + wanted_.size());
  });
  if (summary != nullptr) return SummarizeWords(std::string(text), words, tags, *summary);
  std::string out;
  AppendHighlighted(text, 0, words, tags, &out);
  return out;
}

}  // namespace torc

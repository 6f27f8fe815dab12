#include "types/search/text/analyzer.h"

#include <utf8proc.h>

#include <algorithm>

#include "base/text.h"
#include "types/search/text/stemmer.h"

namespace torc {
namespace {

// Sorted.
constexpr std::string_view kUsualStopWords[] = {
    "a",   "an",    "and",  "are",   "as",    "at",   "be",   "but", "by",  "for",  "if",
    "in",  "into",  "is",   "it",    "no",    "not",  "of",   "on",  "or",  "such", "that",
    "the", "their", "then", "there", "these", "they", "this", "to",  "was", "will", "with"};
constexpr size_t kUsualStopWordBytesMax = 5;

bool IsAmongStopWords(std::string_view word, const std::optional<std::vector<std::string>>& own) {
  if (own) return std::binary_search(own->begin(), own->end(), word);
  return word.size() <= kUsualStopWordBytesMax &&
         std::binary_search(std::begin(kUsualStopWords), std::end(kUsualStopWords), word);
}

// Appends the first character of `text` in lower case, and returns its length in `text`. A byte
// that is not part of valid UTF-8 stays as it is.
size_t AppendFoldedCharacter(std::string_view text, std::string* out) {
  const char first = text.front();
  if (static_cast<unsigned char>(first) < 0x80) {
    out->push_back(first >= 'A' && first <= 'Z' ? static_cast<char>(first + ('a' - 'A')) : first);
    return 1;
  }
  utf8proc_int32_t code = 0;
  const auto length = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                       static_cast<utf8proc_ssize_t>(text.size()), &code);
  if (length <= 0) {
    out->push_back(first);
    return 1;
  }
  // By way of upper case, so that a letter's variants meet: the Greek sigma has two.
  constexpr utf8proc_int32_t kFinalSigma = 0x3c2;
  if (code == kFinalSigma) code = utf8proc_toupper(code);
  utf8proc_uint8_t bytes[4];
  const auto written = utf8proc_encode_char(utf8proc_tolower(code), bytes);
  out->append(reinterpret_cast<const char*>(bytes), static_cast<size_t>(written));
  return static_cast<size_t>(length);
}

template <class Visit>
void VisitTextWords(std::string_view text, const Visit& visit) {
  std::string word;
  for (size_t at = 0; at < text.size(); ++at) {
    const size_t begin = at;
    word.clear();
    while (at < text.size()) {
      if (text[at] == '\\' && at + 1 < text.size()) {
        ++at;
      } else if (!IsWordByte(text[at])) {
        break;
      }
      at += AppendFoldedCharacter(text.substr(at), &word);
    }
    if (!word.empty()) visit(TextToken{.word = word, .begin = begin, .end = at});
  }
}

}  // namespace

struct Analyzer::State {
  std::optional<std::vector<std::string>> stop_words;
  Stemmer stemmer;
};

Analyzer::Analyzer(const IndexDefinition& definition) : state_(std::make_unique<State>()) {
  state_->stop_words = definition.stop_words;
}

Analyzer::~Analyzer() = default;

void Analyzer::ForEachWord(std::string_view text,
                           const std::function<void(const TextToken&)>& visit) {
  VisitTextWords(text, [&](const TextToken& token) {
    if (!IsAmongStopWords(token.word, state_->stop_words)) visit(token);
  });
}

std::string_view Analyzer::Stem(std::string_view word, std::string_view language) {
  return state_->stemmer.Stem(word, language);
}

void SplitWords(std::string_view text, const std::function<void(const TextToken&)>& visit) {
  VisitTextWords(text, visit);
}

bool IsStopWord(std::string_view word, const IndexDefinition& definition) {
  return IsAmongStopWords(word, definition.stop_words);
}

std::string FoldCase(std::string_view text) {
  std::string folded;
  folded.reserve(text.size());
  while (!text.empty()) text.remove_prefix(AppendFoldedCharacter(text, &folded));
  return folded;
}

std::vector<std::string> SplitTags(std::string_view value, const IndexField& field) {
  std::vector<std::string> tags;
  const auto add = [&](std::string_view tag) {
    if (tag.empty() && !field.index_empty) return;
    tags.push_back(field.case_sensitive ? std::string(tag) : FoldCase(tag));
  };
  if (field.separator == 0) {
    add(value);
    return tags;
  }
  for (size_t at = 0; at <= value.size();) {
    const size_t end = std::min(value.find(field.separator, at), value.size());
    add(TrimBlanks(value.substr(at, end - at)));
    at = end + 1;
  }
  std::sort(tags.begin(), tags.end());
  tags.erase(std::unique(tags.begin(), tags.end()), tags.end());
  return tags;
}

}  // namespace torc

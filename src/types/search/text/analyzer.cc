#include "types/search/text/analyzer.h"

#include <utf8proc.h>

#include <algorithm>
#include <utility>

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

enum class CharacterRole : uint8_t { kInWord, kSeparator, kWholeWord };

// Of the first character of a Chinese text, and how many bytes it has.
std::pair<CharacterRole, size_t> RoleInChinese(std::string_view text) {
  utf8proc_int32_t code = 0;
  const auto length = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                                       static_cast<utf8proc_ssize_t>(text.size()), &code);
  if (length <= 1) return {CharacterRole::kInWord, 1};
  const auto within = [&](int32_t low, int32_t high) { return code >= low && code <= high; };
  const bool is_ideograph =
      within(0x3400, 0x9fff) || within(0xf900, 0xfaff) || within(0x20000, 0x3ffff);
  const char category = utf8proc_category_string(code)[0];
  const CharacterRole role = is_ideograph                         ? CharacterRole::kWholeWord
                             : category == 'P' || category == 'Z' ? CharacterRole::kSeparator
                                                                  : CharacterRole::kInWord;
  return {role, static_cast<size_t>(length)};
}

template <class Visit>
size_t VisitTextWords(std::string_view text, std::string_view language, const Visit& visit,
                      size_t bytes_goal) {
  const bool is_chinese = language == "chinese";
  std::string word;
  size_t begin = 0;
  size_t at = 0;
  const auto end_word = [&](size_t skipped_bytes) {
    if (!word.empty()) visit(TextToken{.word = word, .begin = begin, .end = at});
    word.clear();
    begin = at += skipped_bytes;
  };
  while (at < text.size() && (at < bytes_goal || !word.empty())) {
    if (text[at] == '\\' && at + 1 < text.size()) {
      ++at;
    } else if (!IsWordByte(text[at])) {
      end_word(1);
      continue;
    } else if (is_chinese) {
      const auto [role, length] = RoleInChinese(text.substr(at));
      if (role != CharacterRole::kInWord) {
        end_word(0);
        if (role == CharacterRole::kWholeWord) word = text.substr(at, length);
        at += length;
        end_word(0);
        continue;
      }
    }
    at += AppendFoldedCharacter(text.substr(at), &word);
  }
  end_word(0);
  return at;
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

size_t Analyzer::ForEachWord(std::string_view text, std::string_view language,
                             const std::function<void(const TextToken&)>& visit,
                             size_t bytes_goal) {
  const auto unless_stop_word = [&](const TextToken& token) {
    if (!IsAmongStopWords(token.word, state_->stop_words)) visit(token);
  };
  return VisitTextWords(text, language, unless_stop_word, bytes_goal);
}

std::string_view Analyzer::Stem(std::string_view word, std::string_view language) {
  return state_->stemmer.Stem(word, language);
}

void SplitWords(std::string_view text, std::string_view language,
                const std::function<void(const TextToken&)>& visit) {
  VisitTextWords(text, language, visit, SIZE_MAX);
}

bool IsIdeograph(std::string_view word) {
  return RoleInChinese(word).first == CharacterRole::kWholeWord;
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

#pragma once

// Analyzer: turns a field's text into the words, stems and tags that an index keeps.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "types/search/definition.h"

namespace torc {

struct TextToken {
  std::string_view word;  // normalized, not empty; lives until the visitor returns
  size_t begin = 0;       // its bytes in the text
  size_t end = 0;
};

// Not thread-safe.
class Analyzer {
 public:
  explicit Analyzer(const IndexDefinition& definition);
  ~Analyzer();

  // Visits the words in their order, but for stop words. It stops between two words once it has read
  // `bytes_goal` bytes, and returns how many it has.
  size_t ForEachWord(std::string_view text, std::string_view language,
                     const std::function<void(const TextToken&)>& visit,
                     size_t bytes_goal = SIZE_MAX);
  // As Stemmer::Stem: empty if words of this kind or language are not stemmed; else valid until
  // the next call.
  std::string_view Stem(std::string_view word, std::string_view language);

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// Letters, digits, '_' and all bytes beyond ASCII. Any other byte ends a word, unless a backslash
// escapes it.
inline bool IsWordByte(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
         static_cast<unsigned char>(c) >= 0x80;
}
// Visits the words in their order, stop words too. `language` is in lower case. Chinese is written
// without blanks, so there each ideograph is a word.
void SplitWords(std::string_view text, std::string_view language,
                const std::function<void(const TextToken&)>& visit);
// Of a word of a Chinese text.
bool IsIdeograph(std::string_view word);
// `word` is normalized.
bool IsStopWord(std::string_view word, const IndexDefinition& definition);

// In any case.
bool IsLanguage(std::string_view language);
// The error for a name that is not a language.
std::string LanguageRefusal(std::string_view language);
// Lower case, by Unicode where the text is UTF-8.
std::string FoldCase(std::string_view text);
// The normalized tags of one value, each once; an empty one only if the field has INDEXEMPTY.
std::vector<std::string> SplitTags(std::string_view value, const IndexField& field);

}  // namespace torc

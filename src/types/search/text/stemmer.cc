#include "types/search/text/stemmer.h"

#include <libstemmer.h>

#include "base/text.h"
#include "types/search/quoted.h"
#include "types/search/text/analyzer.h"

namespace torc {
namespace {

// Snowball has no algorithm for Chinese, Malay and Tagalog: their words are matched as they are.
constexpr std::string_view kStemmerLanguages[] = {
    "english",  "arabic",  "armenian",   "basque",  "catalan", "danish",    "dutch",
    "finnish",  "french",  "german",     "greek",   "hindi",   "hungarian", "indonesian",
    "irish",    "italian", "lithuanian", "malay",   "nepali",  "norwegian", "portuguese",
    "romanian", "russian", "serbian",    "spanish", "swedish", "tagalog",   "tamil",
    "turkish",  "yiddish", "chinese"};

// Empty if there is none; else followed by a zero byte.
std::string_view CanonicalLanguage(std::string_view language) {
  for (const std::string_view known : kStemmerLanguages) {
    if (EqualsIgnoreCase(language, known)) return known;
  }
  return {};
}

}  // namespace

bool IsLanguage(std::string_view language) {
  return !CanonicalLanguage(language).empty();
}

std::string LanguageRefusal(std::string_view language) {
  return "Invalid language " + QuotedWord(language);
}

Stemmer::~Stemmer() {
  for (const Opened& opened : opened_) sb_stemmer_delete(opened.algorithm);
}

sb_stemmer* Stemmer::AlgorithmOf(std::string_view language) {
  for (const Opened& opened : opened_) {
    if (opened.language == language || EqualsIgnoreCase(opened.language, language)) {
      return opened.algorithm;
    }
  }
  const std::string_view name = CanonicalLanguage(language);
  if (name.empty()) return nullptr;
  opened_.push_back({name, sb_stemmer_new(name.data(), "UTF_8")});
  return opened_.back().algorithm;
}

std::string_view Stemmer::Stem(std::string_view word, std::string_view language) {
  sb_stemmer* const algorithm = AlgorithmOf(language);
  if (algorithm == nullptr || word.size() > kWordBytesMax) return {};
  if (word.size() < kWordBytesMin) return short_word_ = word;
  const sb_symbol* const stem = sb_stemmer_stem(
      algorithm, reinterpret_cast<const sb_symbol*>(word.data()), static_cast<int>(word.size()));
  if (stem == nullptr) return {};
  return {reinterpret_cast<const char*>(stem), static_cast<size_t>(sb_stemmer_length(algorithm))};
}

}  // namespace torc

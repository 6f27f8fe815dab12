#pragma once

// QueryScanner: the characters of a query, its parameters, its limits and its first error.
//
// There is no separate lexer, because a character's meaning depends on its place: '-' negates
// among words, is a sign in a range, and is an ordinary character in a tag. After an error the
// scanner is at the end, so every loop of the parser ends by itself.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "types/search/query/query.h"

namespace torc {

class QueryScanner {
 public:
  // All three must outlive it.
  QueryScanner(std::string_view text, const QueryOptions& options,
               const IndexDefinition& definition)
      : text_(text), options_(options), definition_(definition) {}

  const QueryOptions& options() const { return options_; }
  const IndexDefinition& definition() const { return definition_; }
  bool is_first_dialect() const { return options_.dialect == 1; }

  bool AtEnd() const { return at_ == text_.size(); }
  std::string_view rest() const { return text_.substr(at_); }
  // Zero beyond the end.
  char Peek(size_t ahead = 0) const { return at_ + ahead < text_.size() ? text_[at_ + ahead] : 0; }
  bool AtWord(size_t ahead = 0) const;
  void Skip(size_t bytes);
  void SkipBlanks();
  // Skips blanks, and the punctuation that only separates words.
  void SkipSeparators();

  // These three skip blanks first. A keyword is a whole word, in any case.
  bool Take(std::string_view symbol);
  void Expect(std::string_view symbol);
  bool TakeKeyword(std::string_view keyword);

  // A word without its escapes, in its own case; empty if none is here.
  std::string TakeWord();
  // At a quote: what lies between it and its partner, with its escapes. Nothing if it has none.
  std::optional<std::string_view> TakeQuoted();
  // At '$': the parameter's value.
  std::string_view TakeParameter();
  // After blanks: a parameter's value, or else a word that may contain '.', '+' and '-'.
  std::string TakeValue();
  // After blanks: a number, infinity, or a parameter with one. If `exclusive` is given, '(' may
  // come first.
  double TakeNumber(bool* exclusive = nullptr);

  // After '@': a field's name. An unknown one is an error, except in dialect 1.
  std::optional<FieldIndex> TakeField();
  // Whether there is a field, and of this kind. Another kind is an error, except in dialect 1.
  bool CheckKind(std::optional<FieldIndex> field, IndexField::Kind kind);

  // Count against the limits in Query.
  void CountTerm();
  void CountBytes(size_t bytes);

  // The first error stays.
  void Fail(std::string_view reason = {});
  bool ok() const { return error_.empty(); }
  const std::string& error() const { return error_; }

 private:
  std::string_view text_;
  const QueryOptions& options_;
  const IndexDefinition& definition_;
  size_t at_ = 0;
  size_t terms_ = 0;
  size_t expanded_bytes_ = 0;
  std::string error_;
};

// Without the backslashes that escape.
std::string UnescapeQueryText(std::string_view text);

}  // namespace torc

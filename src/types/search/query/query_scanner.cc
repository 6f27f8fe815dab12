#include "types/search/query/query_scanner.h"

#include <algorithm>

#include "base/text.h"
#include "types/search/quoted.h"
#include "types/search/text/analyzer.h"

namespace torc {
namespace {

bool IsQueryBlank(char c) {
  return static_cast<unsigned char>(c) <= ' ' || c == '\x7f';
}

// The offset of the quote that closes the one at the front.
size_t FindClosingQuote(std::string_view text) {
  for (size_t at = 1; at < text.size(); at += text[at] == '\\' ? 2U : 1U) {
    if (text[at] == text[0]) return at;
  }
  return std::string_view::npos;
}

}  // namespace

std::string UnescapeQueryText(std::string_view text) {
  std::string plain;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '\\' && at + 1 < text.size()) ++at;
    plain += text[at];
  }
  return plain;
}

bool QueryScanner::AtWord(size_t ahead) const {
  return IsWordByte(Peek(ahead)) || (Peek(ahead) == '\\' && at_ + ahead + 1 < text_.size());
}

void QueryScanner::Skip(size_t bytes) {
  at_ = std::min(at_ + bytes, text_.size());
}

void QueryScanner::SkipBlanks() {
  while (!AtEnd() && IsQueryBlank(Peek())) ++at_;
}

void QueryScanner::SkipSeparators() {
  constexpr std::string_view kOperators = "\"$%()*-:;@[]{|}~";
  for (; !AtEnd() && !AtWord(); ++at_) {
    if (kOperators.find(Peek()) != std::string_view::npos || rest().starts_with("=>")) return;
    if (Peek() == '\'' && !is_first_dialect() &&
        FindClosingQuote(rest()) != std::string_view::npos) {
      return;
    }
  }
}

bool QueryScanner::Take(std::string_view symbol) {
  SkipBlanks();
  if (!rest().starts_with(symbol)) return false;
  at_ += symbol.size();
  return true;
}

void QueryScanner::Expect(std::string_view symbol) {
  if (!Take(symbol)) Fail("expected " + QuotedWord(symbol));
}

bool QueryScanner::TakeKeyword(std::string_view keyword) {
  SkipBlanks();
  if (!EqualsIgnoreCase(rest().substr(0, keyword.size()), keyword)) return false;
  if (AtWord(keyword.size())) return false;
  at_ += keyword.size();
  return true;
}

std::string QueryScanner::TakeWord() {
  std::string word;
  while (AtWord()) {
    if (Peek() == '\\') ++at_;
    word += text_[at_++];
  }
  return word;
}

std::optional<std::string_view> QueryScanner::TakeQuoted() {
  const size_t end = FindClosingQuote(rest());
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view quoted = rest().substr(1, end - 1);
  at_ += end + 1;
  return quoted;
}

std::string_view QueryScanner::TakeParameter() {
  if (is_first_dialect()) Fail("parameters need DIALECT 2");
  Skip(1);
  const std::string name = TakeWord();
  const auto found = options_.params.find(name);
  if (found == options_.params.end()) {
    Fail("No such parameter " + QuotedWord(name));
    return {};
  }
  CountBytes(found->second.size());
  return ok() ? found->second : std::string_view();
}

std::string QueryScanner::TakeValue() {
  SkipBlanks();
  if (Peek() == '$') return std::string(TakeParameter());
  std::string value = TakeWord();
  while (Peek() == '.' || Peek() == '+' || Peek() == '-') {
    value += text_[at_++];
    value += TakeWord();
  }
  if (value.empty()) Fail("expected a value");
  return value;
}

double QueryScanner::TakeNumber(bool* exclusive) {
  if (exclusive != nullptr) *exclusive = Take("(");
  const bool negated = Take("-$");
  if (negated || Take("+$")) --at_;
  const std::string value = TakeValue();
  std::string_view digits = value;
  if (exclusive != nullptr && digits.starts_with('(')) {
    *exclusive = true;
    digits.remove_prefix(1);
  }
  const auto number = ParseDouble(digits);
  if (!number) Fail("expected a number, not " + QuotedWord(value));
  return negated ? -number.value_or(0) : number.value_or(0);
}

std::optional<FieldIndex> QueryScanner::TakeField() {
  CountTerm();
  const std::string name = TakeWord();
  if (name.empty()) Fail("expected a field's name");
  const auto field = definition_.Find(name);
  if (!field && !is_first_dialect()) Fail("Unknown field " + QuotedWord(name));
  return field;
}

bool QueryScanner::CheckKind(std::optional<FieldIndex> field, IndexField::Kind kind) {
  if (!field) return false;
  if (definition_.fields[*field].kind == kind) return true;
  if (!is_first_dialect()) {
    Fail(Format("Expected a %s field, not ", IndexField::kKindNames[static_cast<size_t>(kind)]) +
         QuotedWord(definition_.fields[*field].name));
  }
  return false;
}

void QueryScanner::CountTerm() {
  if (++terms_ > Query::kTermsMax) Fail(Format("more than %zu terms", Query::kTermsMax));
}

void QueryScanner::CountBytes(size_t bytes) {
  expanded_bytes_ += bytes;
  if (expanded_bytes_ > Query::kExpandedBytesMax) {
    Fail(Format("the query expands to more than %zu bytes", Query::kExpandedBytesMax));
  }
}

void QueryScanner::Fail(std::string_view reason) {
  constexpr size_t kNearBytes = 24;
  if (!ok()) return;
  error_ = Format("Syntax error at offset %zu near ", at_);
  error_ += AtEnd() ? "the end" : rest().substr(0, kNearBytes);
  if (!reason.empty()) error_.append(": ").append(reason);
  at_ = text_.size();
}

}  // namespace torc

#include "types/array/regex.h"

#include <cctype>
#include <utility>

namespace torc {
namespace {

bool IsWordByte(char byte) {
  return byte == '_' || std::isalnum(static_cast<unsigned char>(byte)) != 0;
}

bool IsSuchPlace(RegexStep::Kind kind, std::string_view text, size_t at) {
  using enum RegexStep::Kind;
  if (kind == kTextBegin) return at == 0;
  if (kind == kTextEnd) return at == text.size();
  const bool word_before = at > 0 && IsWordByte(text[at - 1]);
  const bool word_behind = at < text.size() && IsWordByte(text[at]);
  if (kind == kWordBegin) return !word_before && word_behind;
  if (kind == kWordEnd) return word_before && !word_behind;
  // As in Redis, both ends of the text are borders, whatever stands there.
  const bool is_border = at == 0 || at == text.size() || word_before != word_behind;
  return is_border == (kind == kWordBorder);
}

}  // namespace

Regex::Regex(RegexProgram program)
    : program_(std::move(program)), taken_in_(program_.steps.size()) {}

// Follows all paths over the byte at `at`; returns whether one has matched before it.
bool Regex::Advance(std::string_view text, size_t at, Pace& pace) {
  using enum RegexStep::Kind;
  ++round_;
  while (!paths_.empty()) {
    const size_t number = paths_.back();
    paths_.pop_back();
    if (number == program_.steps.size()) return true;
    if (std::exchange(taken_in_[number], round_) == round_) continue;
    const RegexStep::Kind kind = program_.steps[number].kind;
    const auto operand = static_cast<size_t>(program_.steps[number].operand);
    if (kind == kByte) {
      const bool fits = at < text.size() && program_.sets[operand][static_cast<uint8_t>(text[at])];
      if (fits) next_paths_.push_back(number + 1);
    } else if (kind == kJump || kind == kFork) {
      paths_.push_back(number + operand);
      if (kind == kFork) paths_.push_back(number + 1);
    } else if (IsSuchPlace(kind, text, at)) {
      paths_.push_back(number + 1);
    }
    pace.Step(1);
  }
  paths_.swap(next_paths_);
  return false;
}

bool Regex::IsFoundIn(std::string_view text, Pace& pace) {
  paths_.clear();
  next_paths_.clear();
  for (size_t at = 0; at <= text.size(); ++at) {
    paths_.push_back(0);  // a match may begin anywhere
    if (Advance(text, at, pace)) return true;
  }
  return false;
}

}  // namespace torc

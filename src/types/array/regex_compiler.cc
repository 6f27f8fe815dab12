// From a pattern to its program, by recursive descent. Jumps are relative, so pieces of a program
// can be joined and repeated as they are. Errors have Redis's words.

#include <algorithm>
#include <cctype>
#include <charconv>
#include <optional>
#include <utility>

#include "types/array/regex.h"

namespace torc {
namespace {

using ByteSet = RegexProgram::ByteSet;
using Piece = std::vector<RegexStep>;

// Empty if there is no class of this name.
ByteSet NamedClass(std::string_view name) {
  constexpr std::pair<std::string_view, int (*)(int)> kClasses[] = {
      {"alnum", isalnum}, {"alpha", isalpha}, {"blank", isblank}, {"cntrl", iscntrl},
      {"digit", isdigit}, {"graph", isgraph}, {"lower", islower}, {"print", isprint},
      {"punct", ispunct}, {"space", isspace}, {"upper", isupper}, {"xdigit", isxdigit}};
  ByteSet set;
  for (const auto& [known, has] : kClasses) {
    if (known != name) continue;
    for (uint8_t byte = 0; byte < 128; ++byte) set[byte] = has(byte) != 0;
  }
  return set;
}

int32_t StepCount(const Piece& piece) {
  return static_cast<int32_t>(piece.size());
}

class RegexCompiler {
 public:
  RegexCompiler(std::string_view pattern, GlobCase letter_case)
      : rest_(pattern), folds_(letter_case == GlobCase::kInsensitive) {}

  RegexProgram Compile() && {
    program_.steps = Alternatives();
    return std::move(program_);
  }

 private:
  using Kind = RegexStep::Kind;
  struct Repetition {
    uint32_t min;
    std::optional<uint32_t> max;
  };

  // The first error stays, and nothing is left to read.
  Piece Refuse(std::string error) {
    if (program_.error.empty()) program_.error = std::move(error);
    rest_ = "";
    return {};
  }
  Piece Fail(std::string_view why) {
    return Refuse("invalid regular expression: " + std::string(why));
  }

  bool Take(std::string_view text) {
    if (!rest_.starts_with(text)) return false;
    rest_.remove_prefix(text.size());
    return true;
  }
  // There must be one.
  uint8_t TakeByte() {
    const auto byte = static_cast<uint8_t>(rest_.front());
    rest_.remove_prefix(1);
    return byte;
  }
  std::optional<uint32_t> TakeNumber(int base, size_t digits_max = std::string_view::npos) {
    uint32_t number = UINT32_MAX;  // stays if it is greater
    const char* const begin = rest_.data();
    const char* const end =
        std::from_chars(begin, begin + std::min(digits_max, rest_.size()), number, base).ptr;
    rest_.remove_prefix(static_cast<size_t>(end - begin));
    return end == begin ? std::nullopt : std::optional(number);
  }

  void Append(Piece* to, const Piece& piece) {
    steps_written_ += piece.size();
    if (steps_written_ > kRegexStepsMax) {
      Refuse("regular expression is too large");
    } else {
      to->insert(to->end(), piece.begin(), piece.end());
    }
  }

  Piece Alternatives() {
    Piece all;
    std::vector<size_t> exits;
    Piece last = Sequence();
    for (; Take("|"); last = Sequence()) {
      all.push_back({Kind::kFork, StepCount(last) + 2});
      Append(&all, last);
      exits.push_back(all.size());
      all.push_back({Kind::kJump});
    }
    if (exits.empty()) return last;
    Append(&all, last);
    for (const size_t at : exits) all[at].operand = static_cast<int32_t>(all.size() - at);
    return all;
  }

  Piece Sequence() {
    Piece all;
    while (!rest_.empty() && rest_[0] != '|' && (rest_[0] != ')' || depth_ == 0)) {
      Piece piece = Atom();
      while (const auto repetition = TakeRepetition()) {
        // Whether a repetition is lazy does not change whether there is a match.
        if (!Take("?") && (Take("*") || Take("+"))) Fail("Invalid use of repetition operators");
        piece = Repeated(piece, *repetition);
      }
      Append(&all, piece);
    }
    return all;
  }

  std::optional<Repetition> TakeRepetition() {
    constexpr uint32_t kCountMax = 255;
    if (Take("*")) return Repetition{0, std::nullopt};
    if (Take("+")) return Repetition{1, std::nullopt};
    if (Take("?")) return Repetition{0, 1};
    if (!Take("{")) return std::nullopt;
    if (rest_.empty()) Fail("Missing '}'");
    const bool is_empty = rest_.starts_with('}');
    const uint32_t min = TakeNumber(10).value_or(0);
    const std::optional<uint32_t> max = Take(",") ? TakeNumber(10) : min;
    if (max.value_or(min) > kCountMax) Fail("Maximum repetition in {} larger than 255");
    if (!is_empty && min <= max.value_or(min) && Take("}")) return Repetition{min, max};
    Fail("Invalid contents of {}");
    return std::nullopt;
  }

  Piece Repeated(const Piece& piece, const Repetition& repetition) {
    Piece all;
    const uint32_t copies = repetition.max.value_or(std::max(repetition.min, 1U));
    for (uint32_t i = 0; i < copies; ++i) {
      if (i >= repetition.min) all.push_back({Kind::kFork, StepCount(piece) + 1});
      Append(&all, piece);
    }
    if (!repetition.max) all.push_back({Kind::kFork, -StepCount(piece)});
    return all;
  }

  // Before a repetition that has nothing to repeat it is empty.
  Piece Atom() {
    if (std::string_view("*+?{").find(rest_[0]) != std::string_view::npos) return {};
    if (Take("(")) return Parenthesis();
    if (Take("[")) return Bracket();
    if (Take("\\")) return Escape();
    if (Take("^")) return {{Kind::kTextBegin}};
    if (Take("$")) return {{Kind::kTextEnd}};
    return Take(".") ? OneOf(~ByteSet()) : Literal(TakeByte());
  }

  Piece Parenthesis() {
    const bool folded_before = folds_;
    if (Take("?")) {
      if (Take("i")) folds_ = true;
      if (Take("-i")) folds_ = false;
      if (Take(")")) return {};  // holds up to the end of the group around it
      if (!Take(":")) return Fail("Invalid regexp");
    }
    if (++depth_ > kRegexDepthMax) return Refuse("regular expression is nested too deeply");
    Piece inner = Alternatives();
    --depth_;
    folds_ = folded_before;
    if (!Take(")")) return Fail("Missing ')'");
    return inner;
  }

  Piece Bracket() {
    const bool negated = Take("^");
    ByteSet set;
    do {
      if (rest_.empty()) return Fail("Missing ']'");
      set |= BracketItem();
    } while (!Take("]"));
    return OneOf(negated ? ~Folded(set) : Folded(set));
  }

  ByteSet BracketItem() {
    ByteSet set;
    if (Take("[.") || Take("[=")) {
      Fail("Unknown collating element");
    } else if (Take("[:")) {
      const std::string_view name = rest_.substr(0, rest_.find(':'));
      set = NamedClass(name);
      rest_.remove_prefix(name.size());
      if (set.none() || !Take(":]")) Fail("Unknown character class name");
    } else {
      const size_t low = TakeByte();
      const size_t high = rest_.size() > 1 && rest_[1] != ']' && Take("-") ? TakeByte() : low;
      if (low > high) Fail("Invalid character range");
      for (size_t byte = low; byte <= high; ++byte) set.set(byte);
    }
    return set;
  }

  Piece Escape() {
    constexpr std::string_view kControlLetters = "tnrfae";
    constexpr uint8_t kControls[] = {'\t', '\n', '\r', '\f', '\a', 0x1b};
    if (rest_.empty()) return Fail("Trailing backslash");
    if (TakeNumber(10)) return Refuse("regular expression backreferences are not supported");
    if (Take("<")) return {{Kind::kWordBegin}};
    if (Take(">")) return {{Kind::kWordEnd}};
    if (Take("b")) return {{Kind::kWordBorder}};
    if (Take("B")) return {{Kind::kNoWordBorder}};
    if (Take("d")) return OneOf(NamedClass("digit"));
    if (Take("D")) return OneOf(~NamedClass("digit"));
    if (Take("s")) return OneOf(NamedClass("space"));
    if (Take("S")) return OneOf(~NamedClass("space"));
    if (Take("w")) return OneOf(NamedClass("alnum").set('_'));
    if (Take("W")) return OneOf(~NamedClass("alnum").set('_'));
    if (Take("x")) return Hexadecimal();
    if (Take("Q")) return Quoted();
    const size_t control = kControlLetters.find(rest_[0]);
    const uint8_t byte = TakeByte();
    return Literal(control == std::string_view::npos ? byte : kControls[control]);
  }

  Piece Hexadecimal() {
    const bool braced = Take("{");
    const uint32_t code = (braced ? TakeNumber(16) : TakeNumber(16, 2)).value_or(0);
    if (braced && !Take("}")) return Fail("Missing '}'");
    return OneOf(code <= UINT8_MAX ? ByteSet().set(code) : ByteSet());
  }

  Piece Quoted() {
    Piece all;
    while (!rest_.empty() && !Take("\\E")) Append(&all, Literal(TakeByte()));
    return all;
  }

  ByteSet Folded(ByteSet set) const {
    if (!folds_) return set;
    for (size_t small = 'a', capital = 'A'; small <= 'z'; ++small, ++capital) {
      if (set[small] || set[capital]) set.set(small).set(capital);
    }
    return set;
  }
  Piece Literal(uint8_t byte) { return OneOf(Folded(ByteSet().set(byte))); }
  Piece OneOf(const ByteSet& set) {
    program_.sets.push_back(set);
    return {{Kind::kByte, static_cast<int32_t>(program_.sets.size() - 1)}};
  }

  std::string_view rest_;
  bool folds_;  // whether case is ignored at this place
  int depth_ = 0;
  size_t steps_written_ = 0;
  RegexProgram program_;
};

}  // namespace

RegexProgram CompileRegex(std::string_view pattern, GlobCase letter_case) {
  return RegexCompiler(pattern, letter_case).Compile();
}

}  // namespace torc

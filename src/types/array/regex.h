#pragma once

// Regular expressions over bytes, for ARGREP.
//
// The syntax is POSIX's extended one, with \d \s \w and their negations, \b \B \< \>, \xHH, \t and
// its kin, \Q…\E, (?:…), (?i) and lazy repetitions. There are no backreferences.
//
// A pattern becomes the program of a nondeterministic automaton, whose paths are all followed at
// once (Thompson's construction): a search takes at most text × program steps whatever the pattern,
// and can yield after any byte. std::regex and regcomp promise neither, and patterns come from
// clients.

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/glob.h"
#include "base/pace.h"

namespace torc {

struct RegexStep {
  enum class Kind : uint8_t {
    kByte,  // consumes a byte of the set with the number `operand`
    kJump,  // goes on `operand` steps from here
    kFork,  // goes on both there and at the next step
    // These go on at the next step if the place in the text is such a one.
    kTextBegin,
    kTextEnd,
    kWordBegin,
    kWordEnd,
    kWordBorder,
    kNoWordBorder,
  };
  Kind kind;
  int32_t operand = 0;
};

// A path that gets behind the last step is a match.
struct RegexProgram {
  using ByteSet = std::bitset<256>;
  std::vector<RegexStep> steps;
  std::vector<ByteSet> sets;
  std::string error;  // if not empty: why the pattern is refused
};

// Groups within groups.
inline constexpr int kRegexDepthMax = 100;
// Steps written while a pattern is compiled: a counted repetition copies what it repeats.
inline constexpr size_t kRegexStepsMax = 1 << 16;

RegexProgram CompileRegex(std::string_view pattern, GlobCase letter_case);

class Regex {
 public:
  // Of a program without an error.
  explicit Regex(RegexProgram program);

  // Whether any part of the text matches.
  bool IsFoundIn(std::string_view text, Pace& pace);

 private:
  bool Advance(std::string_view text, size_t at, Pace& pace);

  RegexProgram program_;
  // Kept between searches, so that these allocate nothing.
  std::vector<size_t> paths_;       // the steps to be taken at this place of the text
  std::vector<size_t> next_paths_;  // and at the next
  std::vector<uint64_t> taken_in_;  // of each step: the last round that took it
  uint64_t round_ = 0;
};

}  // namespace torc

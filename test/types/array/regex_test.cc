#include "types/array/regex.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>

namespace torc {
namespace {

std::string RegexError(std::string_view pattern) {
  return CompileRegex(pattern, GlobCase::kSensitive).error;
}

bool IsFound(std::string_view pattern, std::string_view text) {
  RegexProgram program = CompileRegex(pattern, GlobCase::kSensitive);
  REQUIRE(program.error.empty());
  SteadyPace pace;
  return Regex(std::move(program)).IsFoundIn(text, pace);
}

TEST_CASE("each element of the syntax tells one text from another") {
  struct Example {
    std::string pattern, found_in, not_in;
  };
  const Example examples[] = {{"b.d", "abcde", "bd"},
                              {"^a|b$|cc", "xb", "bac"},
                              {"^(ab)*$", "abab", "aba"},
                              {"^a+?b?$", "aa", "b"},
                              {"^a{2,3}$", "aaa", "aaaa"},
                              {"^a{2,}$", "aaaa", "a"},
                              {"^(a*)*$", "", "b"},
                              {"[]a-c-]", "-", "d"},
                              {"[^[:digit:]x]", "1y", "1x"},
                              {R"(\d\s\w\W)", "1 _.", "1 _a"},
                              {R"(\<a\B.\b)", "x ab c", "xab"},
                              {R"(\x41\x{ff}\t)", "A\xff\t", "a\xff\t"},
                              {R"(\Q.*\E\.)", ".*.", "ab."},
                              {"(?i:a)b", "Ab", "AB"},
                              {"(?i)[^a]", "b", "A"},
                              {"a)", "a)", "a"}};
  for (const Example& example : examples) {
    CAPTURE(example.pattern);
    CHECK(IsFound(example.pattern, example.found_in));
    CHECK_FALSE(IsFound(example.pattern, example.not_in));
  }
}

TEST_CASE("malformed patterns are refused") {
  for (const char* pattern : {"(", "[a", "[z-a]", "[[:x:]]", "a{", "a{2,1}", "a{256}", "a**",
                              "a{99999999999}", "\\", "\\x{1", "(?=a)"}) {
    CAPTURE(pattern);
    CHECK(RegexError(pattern).starts_with("invalid regular expression: "));
  }
  CHECK(RegexError("(a)\\1") == "regular expression backreferences are not supported");
}

TEST_CASE("no pattern takes unbounded time, memory or stack") {
  CHECK_FALSE(IsFound("^(a|aa|a*)+$", std::string(5000, 'a') + "b"));
  const std::string deep =
      std::string(kRegexDepthMax, '(') + "a" + std::string(kRegexDepthMax, ')');
  CHECK(IsFound(deep, "a"));
  CHECK(RegexError("(" + deep + ")") == "regular expression is nested too deeply");
  CHECK(RegexError(std::string(kRegexStepsMax, '.')).empty());
  CHECK(RegexError(std::string(kRegexStepsMax + 1, '.')) == "regular expression is too large");
  CHECK(RegexError("((a{255}){255}){255}") == "regular expression is too large");
}

}  // namespace
}  // namespace torc

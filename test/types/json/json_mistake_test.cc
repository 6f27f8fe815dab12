#include "types/json/json_mistake.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "base/rng.h"
#include "types/json/json_parser.h"

namespace torc {
namespace {

TEST_CASE("malformed JSON is refused with what was expected, and where") {
  const std::pair<std::string, std::string> cases[] = {
      {"", "a value at line 1 column 1"},
      {"\xef\xbb\xbf{}", "a value at line 1 column 1"},
      {"{\"a\": 1,\n  }", "a name in double quotes at line 2 column 3"},
      {"{'a': 1}", "a name in double quotes at line 1 column 2"},
      {"{\"a\" 1}", "':' at line 1 column 6"},
      {"[1, NaN]", "a value at line 1 column 5"},
      {"[[], {} // note\n]", "',' or ']' at line 1 column 9"},
      {"{\"a\": [1]", "',' or '}' at line 1 column 10"},
      {"1 2", "the end of the text at line 1 column 3"},
      {"[1.]", "a digit at line 1 column 4"},
      {"[1e-999, 1e999]", "a number in the range of a double at line 1 column 10"},
      {"\"a\nb\"", "an escape in place of a control character at line 1 column 3"},
      {R"("\ud83d\ude00\ud83d")", "valid escapes in a string at line 1 column 14"},
      {"\"\xc3\xa9\xc3\"", "text in UTF-8 at line 1 column 4"},
      {"\"abc", "the end of a string at line 1 column 5"}};
  for (const auto& [text, expected] : cases)
    CHECK(ParseJson(text).error == "ERR expected " + expected);
}

TEST_CASE("a mistake is found in just those texts that the parser refuses") {
  const std::string sound =
      R"({"a": [1, -0.5e+3, true, null, {}, []], "é\n\u00e9": {"b": "\ud83d\ude00"}})";
  const std::string_view strays = "{}[],:\"\\ue-+.019 \n\xc3x";
  Rng rng(1);
  for (int round = 0; round < 5000; ++round) {
    std::string text = sound;
    for (uint64_t edits = 1 + rng.Below(2); edits > 0; --edits)
      text.replace(rng.Below(text.size()), rng.Below(2), rng.Below(2),
                   strays[rng.Below(strays.size())]);
    CAPTURE(text);
    REQUIRE(DescribeJsonMistake(text).has_value() == !ParseJson(text).error.empty());
  }
}

}  // namespace
}  // namespace torc

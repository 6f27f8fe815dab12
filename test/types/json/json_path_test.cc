#include "types/json/json_path.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "types/json/json_parser.h"
#include "types/json/json_path_walk.h"
#include "types/json/json_text.h"

namespace torc {
namespace {

std::string MatchesOf(const std::string& path_text) {
  const JsonValue document = ParseJson(R"({"a":[3,1,2,4.5],"o":{"x":1,"y-z":"é","":[]},"p":"^b",
      "r":[{"n":1,"t":"ab"},{"n":2.0,"t":"b\n","l":[1,2]},{"l":[]}],"$k":7,"size":2})")
                                 .value;
  const StatusOr<JsonPath> path = JsonPath::Parse(path_text);
  if (!path.ok()) return "invalid";
  SteadyPace steady;
  JsonMatches matches;
  REQUIRE(JsonWalk(document.view(), 100'000, &steady).Run(path->expression(), &matches));
  std::string text;
  for (const JsonView match : matches.values)
    AppendJsonText(match, &text.append(text.empty() ? "" : " "));
  return text;
}

TEST_CASE("paths select, filter and compute") {
  const std::pair<const char*, const char*> cases[] = {
      {"$.a[1,-1,9]", "1 4.5"},
      {"$.a[1:3]", "1 2"},
      {"$.a[::-2]", "4.5 1"},
      {"$.a[::0]", ""},
      {"$.a[-9::3]", "3 4.5"},
      {"$.o.y-z", "\"é\""},
      {"$['o'][\"\"]", "[]"},
      {"$.['\\u0070']", "\"^b\""},
      {"$..n", "1 2.0"},
      {"$.o.*", "1 \"é\" []"},
      {"o.x", "1"},
      {"['a'][0]", "3"},
      {"$k", "7"},
      {R"($['\'', "\"", '"', "'", '$k'])", "7"},
      {"$.1", ""},
      {"$.r[?match(@.t) == 1]", ""},
      {"$.a[?@ > 2 && @ != 3 || @ == 1]", "1 4.5"},
      {"$.r[?(@.n==2)].n", "2.0"},
      {"$.r[?!@.n].l", "[]"},
      {"$.r[?@.n != 1].l", "[1,2] []"},
      {"$.r[?@.n + 1 != 2].l", "[1,2]"},
      {"$.r[?@.x == @.y].n", "1 2.0"},
      {"$.r[?@.l == [1,2.0]].n", "2.0"},
      {"$.r[?@.l.* > 1].n", "2.0"},
      {"$.r[?@ == {'t':'ab','n':1}].n", "1"},
      {"$.r[?@.t < 'b'].n", "1"},
      {"$.a[?@ <= $.size]", "1 2"},
      {"$.r[?@.t =~ '(?i)A'].n", "1"},
      {"$.r[?@.t =~ $.p].n", "2.0"},
      {"$.r[?match(@.t, '..')].n", "1"},
      {"$.r[?search(@.t, '(')]", ""},
      {"$.a[?@ in [1,3]]", "3 1"},
      {"$.a[?@ nin $..n]", "3 4.5"},
      {"$.r[?@.l subsetof [1]].l", "[]"},
      {"$.r[?@.l anyof [2]].l", "[1,2]"},
      {"$.r[?@.l noneof [2]].l", "[]"},
      {"$.o[?@ sizeof 1]", "\"é\""},
      {"$.o[?@ empty true]", "[]"},
      {"$.size + $.o.x * 3", "5"},
      {"($.size + 4) / 2", "3.0"},
      {"-$.size % 3", "-2"},
      {"$.size / 0", ""},
      {"2 * $.size", "4"},
      {"$.size * 9223372036854775807", ""},
      {"length($.a)", "4"},
      {"$.a.length(1)", ""},
      {"$.o~", R"("x" "y-z" "")"},
      {"$.o.keys().count()", "3"},
      {"$.a.min()", "1"},
      {"$.a.max().floor()", "4.0"},
      {"$.a.sum()", "10.5"},
      {"$..n.avg()", "1.5"},
      {"$..n.stddev()", "0.5"},
      {"$.r.sum()", ""},
      {"abs(-$.a.last()).ceiling()", "5.0"},
      {"$.a.first()", "3"},
      {"$.a.index(-2)", "2"},
      {"concat($.p, 'c')", "\"^bc\""},
      {"value($..x)", "1"},
      {"$.r[1].l.append($..n, 9)", "1 2 [1,2.0] 9"}};
  for (const auto& [path, expected] : cases) {
    CAPTURE(std::string(path));
    CHECK(MatchesOf(path) == expected);
  }
  for (const char* path : {"",
                           "$.",
                           "$..",
                           "$[",
                           "$[]",
                           "$[01]",
                           "$['a]",
                           "$.a b",
                           "$[?1]",
                           "$[?@ ==]",
                           "$.o~.x",
                           "$.o~~",
                           "$.a.nothing()",
                           "(@.a + $.b)",
                           "$[9007199254740992]",
                           " $",
                           R"($["\'"])",
                           R"($['\"'])",
                           "$[?count(1) > 2]",
                           "$[?match(@.a, 'a') == true]",
                           "$[?true == (@ > 1)]"}) {
    CAPTURE(std::string(path));
    CHECK(MatchesOf(path) == "invalid");
  }
}

TEST_CASE("a path is limited in length, nesting and regular expressions") {
  const auto repeated = [](const std::string& text, size_t count) {
    std::string all;
    while (count-- > 0) all += text;
    return all;
  };
  const auto parses = [](const std::string& text) { return JsonPath::Parse(text).ok(); };
  CHECK(parses("$." + std::string(kJsonPathBytesMax - 2, 'a')));
  CHECK(!parses("$." + std::string(kJsonPathBytesMax - 1, 'a')));
  for (const size_t depth : {size_t{31}, size_t{33}, size_t{20'000}}) {
    CHECK(parses(repeated("(", depth) + "$" + repeated(")", depth)) == (depth == 31));
    CHECK(parses("$" + repeated("[?@", depth) + repeated("]", depth)) == (depth == 31));
    CHECK(parses("$.a" + repeated(" + 1", depth)) == (depth == 31));
    CHECK(parses("$" + repeated(".abs()", depth)) == (depth == 31));
    CHECK(parses("$[?" + repeated("!", depth - 1) + "@]") == (depth == 31));
  }
  CHECK(parses("$[?@" + repeated(" || @ =~ 'a'", 32) + "]"));
  CHECK(!parses("$[?@" + repeated(" || @ =~ 'a'", 33) + "]"));
}

}  // namespace
}  // namespace torc

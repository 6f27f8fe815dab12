#include "types/search/search_call.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "types/search/schema_for_tests.h"
#include "types/search/search_request.h"

namespace torc {
namespace {

// FT.SEARCH with these arguments after the index's name.
struct CallUnderTest {
  explicit CallUnderTest(const std::string& line)
      : call(ParseSearchCall(Split("FT.SEARCH i " + line, ' '), definition, 2)) {}

  const Selection& selection() { return (*call)->selections()[0]; }
  // With blanks for line ends.
  std::string Reply(std::vector<Hit> hits, int protocol) {
    REQUIRE_MESSAGE(call.ok(), call.status().message());
    for (Hit& hit : hits) REQUIRE((*call)->Take(0, std::move(hit)).ok());
    Buffer out;
    ReplyWriter writer(&out, protocol);
    SteadyPace pace;
    (*call)->Reply({.reply = &writer, .pace = &pace, .total = 7});
    std::string text(out.view());
    std::erase(text, '\r');
    std::replace(text.begin(), text.end(), '\n', ' ');
    return text;
  }

  IndexDefinition definition = DefinitionOfAllKinds();
  ParsedCall call;
};

TEST_CASE("a search drops the hits before its offset") {
  CallUnderTest search("* NOCONTENT LIMIT 1 2");
  CHECK(search.selection().limit == 3);
  CHECK(search.Reply({{.key = "x"}, {.key = "y"}, {.key = "z"}}, 2) == "*3 :7 $1 y $1 z ");
}

TEST_CASE("a hit's parts come in Redis's order, with the sort field first and once") {
  const std::string line = "* WITHSORTKEYS WITHPAYLOADS WITHSCORES SORTBY n DESC";
  const Hit hit{.key = "k",
                .score = 0.5,
                .sort_value = "4",
                .values = {"4", "P"},
                .all = {"a", "x", "n", "4", "p", "P"}};
  CHECK(CallUnderTest(line).selection().loads == std::vector<std::string>{"n", "p"});
  CHECK(CallUnderTest(line).Reply({hit}, 2) ==
        "*6 :7 $1 k $3 0.5 $1 P $2 $4 *4 $1 n $1 4 $1 a $1 x ");
  CHECK(CallUnderTest(line).Reply({hit}, 3) ==
        "%5 +attributes *0 +format +STRING +results *1 %6 +id $1 k +score ,0.5 +payload $1 P "
        "+sortkey $2 $4 +extra_attributes %2 $1 n $1 4 $1 a $1 x +values *0 +total_results :7 "
        "+warning *0 ");
}

TEST_CASE("a hash's sort key is marked as a number if its field is SORTABLE, or with RETURN") {
  const IndexDefinition definition = DefinitionOf("SCHEMA n NUMERIC SORTABLE");
  const auto request = ParseSearchRequest(Split("FT.SEARCH i * SORTBY n", ' '), definition, 2);
  CHECK(request->shape.sorts_numbers);
  const auto returning = ParseSearchRequest(Split("FT.SEARCH i * SORTBY n RETURN 1 n", ' '),
                                            DefinitionOf("SCHEMA n NUMERIC"), 2);
  CHECK(returning->shape.sorts_numbers);
}

TEST_CASE("RETURN renames fields and leaves out those that a document lacks") {
  CallUnderTest search("dog RETURN 5 a AS z b b HIGHLIGHT TAGS [ ]");
  CHECK(!search.selection().loads_all);
  CHECK(search.Reply({{.key = "k", .values = {"Dogs", std::nullopt}}}, 2) ==
        "*3 :7 $1 k *2 $1 z $6 [Dogs] ");
}

TEST_CASE("scores are computed only where they are returned or decide the order") {
  const std::pair<const char*, Scorer> cases[] = {
      {"x", Scorer::kBm25Std},       {"x SCORER tfidf", Scorer::kTfIdf},
      {"x SORTBY n", Scorer::kNone}, {"x LIMIT 0 0", Scorer::kNone},
      {"@t:{x}-y", Scorer::kNone},   {"@t:{x} WITHSCORES", Scorer::kBm25Std},
      {"~@t:{x}", Scorer::kBm25Std}, {"* SCORER TFIDF", Scorer::kTfIdf}};
  for (const auto& [line, scorer] : cases) CHECK(CallUnderTest(line).selection().scorer == scorer);
}

TEST_CASE("FILTER and GEOFILTER join the query") {
  CallUnderTest search("* FILTER n 1 inf GEOFILTER g 1 2 3 m");
  CHECK(ExplainQuery(search.selection().query, search.definition) ==
        "INTERSECT {\n  NUMERIC {1.000000 <= @n <= inf}\n"
        "  GEO g:{1.000000,2.000000 --> 3.000000 m}\n  <WILDCARD>\n}\n");
}

TEST_CASE("a wrong or unsupported option of a search is refused with its reason") {
  CHECK(CallUnderTest("* LIMIT 1000000 1000000").call.ok());
  const std::pair<const char*, const char*> cases[] = {
      {"LIMIT 0 1000001", "LIMIT"},
      {"LIMIT -1 1", "LIMIT"},
      {"RETURN 2 a", "Bad arguments for RETURN"},
      {"RETURN 2 a AS", "accompanied"},
      {"SORTBY z", "not loaded nor in schema"},
      {"PARAMS 1 x", "pairs"},
      {"PARAMS 4 x 1 x 2", "Duplicate parameter"},
      {"DIALECT 5", "DIALECT"},
      {"TIMEOUT soon", "TIMEOUT"},
      {"FILTER t 1 2", "Unknown field"},
      {"GEOFILTER g 1 2 3 yd", "GEOFILTER"},
      {"SUMMARIZE FRAGS 0", "SUMMARIZE"},
      {"HIGHLIGHT FIELDS 1 z", "not in schema"},
      {"PAYLOAD x", "PAYLOAD is not supported"},
      {"EXPLAINSCORE", "EXPLAINSCORE is not supported"},
      {"FAST", "Unknown argument `FAST`"}};
  for (const auto& [options, reason] : cases) {
    const std::string message = CallUnderTest(std::string("* ") + options).call.status().message();
    CHECK_MESSAGE(message.find(reason) != std::string::npos, message);
  }
}

}  // namespace
}  // namespace torc

#include "types/search/query/query.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>
#include <vector>

#include "base/glob.h"
#include "base/rng.h"
#include "types/search/schema_for_tests.h"

namespace torc {
namespace {

StatusOr<Query> ParsedQuery(std::string_view text, QueryOptions options = {.dialect = 2}) {
  options.params = {{"w", "Two-Words"}, {"k", "3"}, {"open", "(3"}, {"vec", "abcd"}, {"none", ""}};
  options.params["large"].resize(text.find("$large") == text.npos ? 0
                                                                  : Query::kExpandedBytesMax / 2);
  return ParseQuery(text, options, DefinitionOfAllKinds());
}

// The explanation in one line, or the error.
std::string QueryOutline(std::string_view text, const QueryOptions& options) {
  const StatusOr<Query> query = ParsedQuery(text, options);
  if (!query.ok()) return query.status().message();
  std::string outline;
  const std::string explanation = ExplainQuery(*query, DefinitionOfAllKinds());
  for (const std::string_view line : Split(explanation, '\n')) {
    if (!outline.empty() && outline.back() != '{' && !TrimBlanks(line).starts_with('}')) {
      outline += ' ';
    }
    outline += TrimBlanks(line);
  }
  for (const std::string_view noise : {".000000", "NUMERIC ", "TAG:"}) {
    for (size_t at = 0; (at = outline.find(noise)) != outline.npos;)
      outline.erase(at, noise.size());
  }
  return std::string(TrimBlanks(outline));
}

using QueryCases = std::initializer_list<std::pair<const char*, const char*>>;

void CheckOutlines(const QueryOptions& options, QueryCases cases) {
  for (const auto& [text, outline] : cases) CHECK(QueryOutline(text, options) == outline);
}

TEST_CASE("in dialect 2 an operator applies to one term, and a union binds least") {
  CheckOutlines({.dialect = 2, .verbatim = true},
                {{"x y | z", "UNION {INTERSECT {x y} z}"},
                 {"-x y", "INTERSECT {NOT {x} y}"},
                 {"@a:x y", "INTERSECT {@a:x y}"},
                 {"@a:x|y", "UNION {@a:x y}"},
                 {"@b|a:(x -y)", "INTERSECT {@a|b:x NOT {@a|b:y}}"},
                 {"x~y", "INTERSECT {x OPTIONAL {y}}"},
                 {"(*)", "<WILDCARD>"},
                 {"-ismissing(@c)", "NOT {ISMISSING{c}}"}});
}

TEST_CASE("in dialect 1 an operator applies to a run of words, and a union binds more tightly") {
  CheckOutlines(
      {.dialect = 1, .verbatim = true},
      {{"x y | \"z\" w", "INTERSECT {UNION {INTERSECT {x y} z} w}"},
       {"-x y", "NOT {INTERSECT {x y}}"},
       {"@a:x y|z", "UNION {INTERSECT {@a:x @a:y} @a:z}"},
       {"@a:x | @b:y", "UNION {@a:x @b:y}"},
       {"@t:{x} @n:[1 2]|@n:[3 4]", "INTERSECT {@t {x} UNION {{1 <= @n <= 2} {3 <= @n <= 4}}}"},
       {"@a:(@n:[0 1])", "{0 <= @n <= 1}"},
       {"@unknown:{x} | @n:x", "UNION {<empty> <empty>}"},
       {"*", "<WILDCARD>"}});
}

TEST_CASE("terms are folded and unescaped, and stop words vanish") {
  CheckOutlines({.dialect = 2, .verbatim = true},
                {{"X\\-y, z", "INTERSECT {x-y z}"},
                 {"the x (of | an) -is", "x"},
                 {"the", "<empty>"},
                 {"", "<empty>"},
                 {"-20 1.5 -2x", "INTERSECT {-20 1.5 NOT {2x}}"},
                 {"$w", "two-words"},
                 {"o'clock", "INTERSECT {o clock}"},
                 {"@a:\"Out of time\"", "EXACT {@a:out @a:time}"},
                 {"'x y'", "EXACT {x y}"},
                 {"@b:''", "@b:\"\""},
                 {"X* *y *z* $k*", "INTERSECT {PREFIX{x*} SUFFIX{*y} INFIX{*z*} PREFIX{3*}}"},
                 {"w'A?\\*' %%x%%", "INTERSECT {WILDCARD{a?\\*} FUZZY{x}}"},
                 {"(x y)=>{$weight:0.5; $slop:$k; $inorder:true;}",
                  "INTERSECT {x y} => { $weight: 0.5; $slop: 3; $inorder: true; }"}});
}

TEST_CASE("tags keep their punctuation, and numbers and places have bounds") {
  CheckOutlines(
      {.dialect = 2},
      {{"@t:{ New York | a\\|b\\  | x@y.z }", "UNION {@t {new york} @t {a|b} @t {x@y.z}}"},
       {"@c:{$w|\"A}*\"|$none}", "UNION {@c {Two-Words} @c {A}*} @c {\"\"}}"},
       {"@t:{x* | *y | z\\*}", "UNION {@t {PREFIX{x*}} @t {SUFFIX{*y}} @t {z*}}"},
       {"@t:{w'x?'}", "@t {WILDCARD{x?}}"},
       {"@n:[-inf, +inf]", "{-inf <= @n <= inf}"},
       {"@n:[-$k 1e+1]", "{-3 <= @n <= 10}"},
       {"@n:[$k]", "{3 <= @n <= 3}"},
       {"@n:[2 1] | @n:[(inf inf] | @n:[$open 3]", "UNION {<empty> <empty> <empty>}"},
       {"@n<=-1 @n == 2", "INTERSECT {{-inf <= @n <= -1} {2 <= @n <= 2}}"},
       {"@g:[-1.5 2 $k KM]", "GEO g:{-1.500000,2 --> 3000 m}"}});
  CHECK(ParsedQuery("@n:[(1 (2]")->filter.low == std::nextafter(1.0, 2.0));
  CHECK(ParsedQuery("@n:[(1 (2]")->filter.high == std::nextafter(2.0, 1.0));
  const QueryNode unequal = ParsedQuery("@n!=0")->filter;
  CHECK((unequal.children.at(0).high < 0 && unequal.children.at(1).low > 0));
}

TEST_CASE("vector searches take their attributes in both places") {
  CheckOutlines(
      {.dialect = 2},
      {{"*=>[KNN $k @v $vec]", "VECTOR {K=3 nearest in @v, yields distance as `__v_score`}"},
       {"(@t:{x}) => [knn 2 @v $vec EF_RUNTIME 7 HYBRID_POLICY BATCHES AS d]",
        "VECTOR {@t {x}} => {K=2 nearest in @v, EF_RUNTIME = 7, yields distance as `d`}"},
       {"*=>[KNN 1 @v $vec]=>{$yield_distance_as: d}",
        "VECTOR {K=1 nearest in @v, yields distance as `d`}"},
       {"@v:[VECTOR_RANGE 0.5 $vec]", "VECTOR {within 0.5 in @v}"},
       {"@v:[VECTOR_RANGE $k $vec]=>{$EPSILON:0.5; $YIELD_DISTANCE_AS:d}",
        "VECTOR {within 3 in @v, EPSILON = 0.5, yields distance as `d`}"}});
}

TEST_CASE("the options of a query shape its tree") {
  CheckOutlines({.dialect = 2}, {{"dogs", "UNION {dogs +dog(expanded)}"},
                                 {"@b:dogs \"cats\"", "INTERSECT {@b:dogs cats}"}});
  CheckOutlines({.dialect = 2, .language = "german"},
                {{"kindern", "UNION {kindern +kind(expanded)}"}});
  CheckOutlines(
      {.dialect = 2, .verbatim = true, .no_stop_words = true, .slop = 2, .in_fields = {"b"}},
      {{"the @a:x", "INTERSECT {@b:the <empty>} => { $slop: 2; }"}});
}

TEST_CASE("a wrong query is a syntax error that says why") {
  const QueryCases cases = {{"x)", "offset 1"},
                            {"(x", "expected `)`"},
                            {"()", "offset 1"},
                            {"x |", "the end"},
                            {"x;y", "offset 1"},
                            {"\"x", "not closed"},
                            {"%x", "expected `%`"},
                            {"%%%%x%%%%", "offset 3"},
                            {"$nothing", "No such parameter"},
                            {"@z:x", "Unknown field"},
                            {"@n:x", "Expected a TEXT field"},
                            {"@a:{x}", "Expected a TAG field"},
                            {"@a:(@b:x)", "within a field"},
                            {"@a:''", "Use `INDEXEMPTY`"},
                            {"@t:{$none}", "Use `INDEXEMPTY`"},
                            {"@t:{}", "expected a tag"},
                            {"@t:{x", "expected `}`"},
                            {"@n:[1 nan]", "expected a number"},
                            {"@g:[0 91 1 m]", "GeoFilter"},
                            {"@g:[WITHIN $w]", "GEOSHAPE"},
                            {"ismissing(@t)", "INDEXMISSING"},
                            {"x=>{$weight:-1}", "Invalid value"},
                            {"x=>{$phonetic:true}", "PHONETIC"},
                            {"*=>[KNN -1 @v $vec]", "Invalid value"},
                            {"*=>[KNN 1 @v $w]", "blob size (9)"},
                            {"*=>[KNN 1 @v $vec FAST 1]", "Invalid attribute"},
                            {"*=>[KNN 1 @v $vec] x", "offset 19"}};
  for (const auto& [text, reason] : cases) {
    const std::string message = ParsedQuery(text).status().message();
    CHECK_MESSAGE(message.starts_with("Syntax error"), std::string(text));
    CHECK_MESSAGE(message.find(reason) != std::string::npos, message);
  }
  for (const char* text : {"(*)", "$w", "@n>1", "@n:[1]", "*=>[KNN 1 @v $vec]"}) {
    CHECK_MESSAGE(!ParsedQuery(text, {.dialect = 1}).ok(), std::string(text));
  }
  CHECK(ParsedQuery("*=>[KNN 1 @v $vec AS n]").status().message() == "Property `n` already exists");
}

TEST_CASE("a query is accepted up to each limit") {
  for (const size_t excess : {0U, 1U}) {
    const size_t depth = Query::kDepthMax + excess;
    CHECK(ParsedQuery(std::string(depth, '(') + "x" + std::string(depth, ')')).ok() == !excess);
    CHECK(ParsedQuery(std::string(depth, '-') + "x").ok() == !excess);
    CHECK(ParsedQuery(std::string(Query::kTextBytesMax + excess, 'x')).ok() == !excess);
    const std::string pattern(TermPattern::kInexactBytesMax + excess, 'x');
    CHECK(ParsedQuery("%" + pattern + "%").ok() == !excess);
    CHECK(ParsedQuery("@t:{w'" + pattern + "'}").ok() == !excess);
    CHECK(ParsedQuery(excess ? "@c:{$large|$large|$k}" : "@c:{$large|$large}").ok() == !excess);
    std::string tags = "@t:{x";
    for (size_t terms = 2; terms < Query::kTermsMax + excess; ++terms) tags += "|x";
    CHECK(ParsedQuery(tags + "}").ok() == !excess);
  }
}

size_t PlainEditDistance(std::string_view a, std::string_view b) {
  if (a.empty() || b.empty()) return a.size() + b.size();
  if (a[0] == b[0]) return PlainEditDistance(a.substr(1), b.substr(1));
  return 1 + std::min({PlainEditDistance(a.substr(1), b), PlainEditDistance(a, b.substr(1)),
                       PlainEditDistance(a.substr(1), b.substr(1))});
}

TEST_CASE("patterns match as the plain algorithms do") {
  using Kind = TermPattern::Kind;
  Rng rng(1);
  const auto random_text = [&](std::string_view letters) {
    std::string text(1 + rng.Below(6), ' ');
    for (char& c : text) c = letters[rng.Below(letters.size())];
    return text;
  };
  for (int round = 0; round < 2000; ++round) {
    const std::string term = random_text("ab");
    const TermPattern wildcard{Kind::kWildcard, random_text("ab*?")};
    REQUIRE(wildcard.Matches(term) == GlobMatch(wildcard.text, term));
    if (wildcard.Matches(term)) REQUIRE(term.starts_with(wildcard.CommonPrefix()));
    const TermPattern fuzzy{Kind::kFuzzy, random_text("abc"), static_cast<uint8_t>(1 + round % 3)};
    REQUIRE(fuzzy.Matches(term) == (PlainEditDistance(fuzzy.text, term) <= fuzzy.distance));
  }
  CHECK(TermPattern{Kind::kWildcard, "?\\*"}.Matches("é*"));
  CHECK(!TermPattern{Kind::kWildcard, "?\\*"}.Matches("éx"));
  CHECK(TermPattern{Kind::kFuzzy, "中文", 1}.Matches("中x"));
  CHECK(TermPattern{Kind::kInfix, "bc"}.Matches("abcd"));
  CHECK(!TermPattern{Kind::kSuffix, "bc"}.Matches("abcd"));
}

}  // namespace
}  // namespace torc

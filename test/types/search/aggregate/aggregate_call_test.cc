// FT.AGGREGATE, its cursors and FT.HYBRID, fed with hits by hand.

#include <doctest/doctest.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "types/search/aggregate/cursor_table.h"
#include "types/search/aggregate/row_pipeline.h"
#include "types/search/schema_for_tests.h"
#include "types/search/search_call.h"

namespace torc {
namespace {

using FieldsOfHit = std::map<std::string, std::string>;

// A reply on one line: arrays in brackets, maps in braces, an error behind "-".
std::string OutlineOfReply(std::string_view* rest) {
  const char type = rest->front();
  const std::string line(rest->substr(1, rest->find('\r') - 1));
  rest->remove_prefix(line.size() + 3);
  if (type == '_' || line == "-1") return type == '_' ? "null" : "nil";
  if (type == '$') {
    const std::string text(rest->substr(0, std::stoul(line)));
    rest->remove_prefix(text.size() + 2);
    return text;
  }
  if (type != '*' && type != '%') return type == '-' ? "-" + line : line;
  std::string items;
  for (size_t i = 0; i < std::stoul(line) * (type == '%' ? 2 : 1); ++i) {
    items += (i == 0 ? "" : " ") + OutlineOfReply(rest);
  }
  return type == '%' ? "{" + items + "}" : "[" + items + "]";
}

struct AggregationUnderTest {
  template <class Write>
  std::string Outline(const Write& write) {
    Buffer out;
    ReplyWriter reply(&out, protocol);
    write(reply);
    std::string_view rest = out.view();
    const std::string outline = OutlineOfReply(&rest);
    CHECK(rest.empty());
    return outline;
  }

  // Document i has the key ki and the score i, and its distance falls with i. Text selections get
  // the documents from the first on, the vector selection of FT.HYBRID from the last.
  Hit HitOf(size_t i, const Selection& selection) {
    Hit hit{.key = "k" + std::to_string(i),
            .score = static_cast<double>(i),
            .distance = static_cast<double>(documents.size() - 1 - i)};
    for (const std::string& name : selection.loads) {
      hit.values.emplace_back();
      if (documents[i].contains(name)) hit.values.back() = documents[i][name];
    }
    for (const auto& [name, value] : selection.loads_all ? documents[i] : FieldsOfHit()) {
      hit.all.insert(hit.all.end(), {name, value});
    }
    return hit;
  }

  std::string Run(const std::string& line) {
    const auto parse = line.starts_with("SEARCH") ? ParseHybridCall : ParseAggregateCall;
    ParsedCall call = parse(Split("FT i " + line, ' '), definition, 2);
    if (!call.ok()) return "-" + call.status().message();
    selections.assign((*call)->selections().begin(), (*call)->selections().end());
    for (size_t side = 0; side < selections.size(); ++side) {
      for (size_t i = 0; i < std::min<uint64_t>(documents.size(), selections[side].limit); ++i) {
        const Status status =
            (*call)->Take(side, HitOf(side == 0 ? i : documents.size() - 1 - i, selections[side]));
        if (!status.ok()) return "-" + status.message();
      }
    }
    SteadyPace pace;
    return Outline([&](ReplyWriter& reply) {
      (*call)->Reply({.reply = &reply,
                      .pace = &pace,
                      .total = documents.size(),
                      .cursors = &cursors,
                      .cursor_owner = "me"});
    });
  }

  uint64_t OpenCursor(const std::string& line) {
    const std::string reply = Run(line);
    return std::stoull(reply.substr(reply.rfind(' ')));
  }
  std::string Read(uint64_t id, uint64_t count, int64_t now_ms, std::string_view owner = "me") {
    return Outline([&](ReplyWriter& reply) { cursors.Read(owner, id, count, now_ms, reply); });
  }

  IndexDefinition definition = DefinitionOfAllKinds();
  std::vector<FieldsOfHit> documents = {{{"t", "x"}, {"n", "10.0"}, {"a", "p,q"}},
                                        {{"t", "y"}, {"n", "9"}, {"a", "q"}, {"other", "o"}},
                                        {{"t", "x"}, {"n", "2"}},
                                        {{"a", "q"}}};
  int protocol = 2;
  CursorTable cursors{1, {.cursors = 2, .bytes = 1000}};
  std::vector<Selection> selections{};
};

void CheckAggregations(std::span<const std::pair<const char*, const char*>> cases) {
  for (const auto& [line, expected] : cases) {
    const std::string reply = AggregationUnderTest().Run(line);
    const std::string shown = std::string(line) + " gives " + reply;
    CHECK_MESSAGE(reply.find(expected) != std::string::npos, shown);
  }
}

TEST_CASE("the steps of an aggregation") {
  const std::pair<const char*, const char*> cases[] = {
      {"*", "[4 [] [] [] []]"},
      {"* LOAD 5 @__key n AS m other LIMIT 0 2", "[4 [__key k0 m 10] [__key k1 m 9 other o]]"},
      {"* LOAD 1 *", "[4 [] [] [] []]"},
      {"* LOAD * FILTER @other=='o'", "[1 [other o a q n 9 t y]]"},
      {"* APPLY @n*2 AS n APPLY @n+$p FILTER @n>10 PARAMS 2 p 1",
       "[2 [n 20 @n+$p 21] [n 18 @n+$p 19]]"},
      {"* SORTBY 4 @t DESC @n ASC", "[4 [t y n 9] [t x n 2] [t x n 10] []]"},
      {"* SORTBY 2 @t @n MAX 2 LIMIT 1 5", "[4 [t x n 10]]"},
      {"* LIMIT 0 1 APPLY 0+@n AS m SORTBY 1 @m", "[4 [n 2 m 2]]"},
      {"* SORTBY 1 @t FILTER @n<10 LIMIT 0 1", "[2 [t x n 2]]"},
      {"* LIMIT 0 0", "[4]"},
      {"* LIMIT 0 2 GROUPBY 0 REDUCE COUNT 0", "[1 [__generated_aliascount 2]]"},
      {"* GROUPBY 1 @t REDUCE SUM 1 @n AS s", "[3 [t x s 12] [t y s 9] [t nil s 0]]"},
      {"* APPLY split(@a) AS w GROUPBY 1 @w REDUCE COUNT 0 AS c SORTBY 2 @c DESC",
       "[3 [w q c 3] [w nil c 1] [w p c 1]]"},
      {"* GROUPBY 1 @t REDUCE COUNT 0 AS c GROUPBY 0 REDUCE MAX 1 @c AS m", "[1 [m 2]]"},
      {"* ADDSCORES SORTBY 2 @__score DESC MAX 1", "[4 [__score 3]]"},
      {"*=>[KNN\t4\t@v\t$q\tAS\td] SORTBY 1 @d MAX 2 PARAMS 2 q abcd", "[4 [d 0] [d 1]]"}};
  CheckAggregations(cases);
}

TEST_CASE("the reducers") {
  const std::pair<std::string, std::string> cases[] = {
      {"AVG 1 n", "7"},
      {"STDDEV 1 @n", "4.35889894354"},
      {"MIN 1 @n", "2"},
      {"MAX 1 @t", "y"},
      {"QUANTILE 2 @n 0.5", "9"},
      {"QUANTILE 2 @n 0", "2"},
      {"COUNT_DISTINCT 1 @t", "2"},
      {"COUNT_DISTINCTISH 1 @n", "3"},
      {"TOLIST 1 @t", "[x y]"},
      {"FIRST_VALUE 1 @t", "x"},
      {"FIRST_VALUE 3 @a BY @n", "nil"},
      {"FIRST_VALUE 4 @n BY @t DESC", "9"},
      {"RANDOM_SAMPLE 2 @n 5", "[10 9 2]"},
      {"COLLECT 10 FIELDS 2 @t @a SORTBY 1 @n LIMIT 0 2", "[[t x] [t y a q]]"},
      {"COLLECT 4 FIELDS 1 @t DISTINCT", "[[t x] [t y] []]"}};
  for (const auto& [reducer, value] : cases) {
    CHECK(AggregationUnderTest().Run("* GROUPBY 0 REDUCE " + reducer + " AS r") ==
          "[1 [r " + value + "]]");
  }
  AggregationUnderTest many;
  many.documents.assign(8000, {});
  const std::string reply = many.Run("* GROUPBY 0 REDUCE COUNT_DISTINCTISH 1 @__key AS r");
  CHECK(std::stod(reply.substr(6)) == doctest::Approx(8000).epsilon(0.1));
}

TEST_CASE("an aggregation that is refused says why") {
  const std::pair<const char*, const char*> cases[] = {
      {"* SORTBY 1 @other", "-Property `other` not loaded nor in schema"},
      {"* GROUPBY 1 @t FILTER @n", "-Property `n` not loaded nor in pipeline"},
      {"* GROUPBY 1 @t LOAD 1 n", "-LOAD cannot"},
      {"* LOAD 9 n", "-Bad arguments for LOAD"},
      {"* LOAD 2 n AS", "-LOAD path AS name"},
      {"* LIMIT 0 -1", "-LIMIT needs"},
      {"* GROUPBY 0 REDUCE MODE 0", "-No such reducer"},
      {"* GROUPBY 0 REDUCE SUM 0", "-Bad arguments for SUM"},
      {"* GROUPBY 0 REDUCE QUANTILE 2 @n 2", "-Percentage"},
      {"* GROUPBY 0 REDUCE RANDOM_SAMPLE 2 @n 1001", "-The sample size"},
      {"* GROUPBY 1 @t REDUCE COUNT 0 AS t", "more than once"},
      {"* APPLY @t+1", "-Could not convert"},
      {"* GROUPBY 1 @t APPLY @t+1", "-Could not convert"},
      {"* WITHSCHEMA", "not supported"},
      {"* WITHCURSOR COUNT 0", "-Bad arguments for COUNT"},
      {"* REDUCE", "-Unknown argument"}};
  CheckAggregations(cases);
}

TEST_CASE("SORTBY keeps ten rows unless MAX or a later LIMIT says otherwise") {
  AggregationUnderTest test;
  test.documents.assign(12, {});
  const auto count = [&](const std::string& steps) {
    return test.Run("* SORTBY 1 @t " + steps + "GROUPBY 0 REDUCE COUNT 0 AS c");
  };
  CHECK(count("") == "[1 [c 10]]");
  CHECK(count("MAX 11 ") == "[1 [c 11]]");
  CHECK(count("FILTER 1 LIMIT 0 99 ") == "[1 [c 12]]");
}

TEST_CASE("the shards cut the hits only where that gives the same rows") {
  const std::pair<const char*, uint64_t> cases[] = {
      {"* APPLY 1 LIMIT 2 3", 5},
      {"* SORTBY 2 @n DESC", 10},
      {"* SORTBY 1 @t", Selection::kNoLimit},
      {"* APPLY 0-@n AS n SORTBY 1 @n", Selection::kNoLimit},
      {"* FILTER 1 LIMIT 0 1", Selection::kNoLimit}};
  for (const auto& [line, limit] : cases) {
    AggregationUnderTest test;
    test.Run(line);
    CHECK(test.selections.at(0).limit == limit);
    CHECK(test.selections[0].sort_by == (limit == 10 ? "n" : ""));
  }
}

TEST_CASE("RESP3 has maps and its own null") {
  AggregationUnderTest test{.protocol = 3};
  CHECK(test.Run("* FILTER !@t GROUPBY 1 @t REDUCE COLLECT 3 FIELDS 1 @a AS r") ==
        "{attributes [] format STRING results [{extra_attributes {t null r [{a q}]} values []}] "
        "total_results 1 warning []}");
}

TEST_CASE("JSON numbers sort as numbers, and with DIALECT 3 steps see the first match") {
  AggregationUnderTest test{.definition = DefinitionOf("ON JSON SCHEMA $.t AS t TAG")};
  test.documents = {{{"$.x", "10.50"}}, {{"$.x", "9"}}};
  CHECK(test.Run("* LOAD 3 $.x AS x SORTBY 1 @x") == "[2 [x 9] [x 10.50]]");
  test.documents = {{{"t", R"(["a\"b","c"])"}}};
  CHECK(test.Run("* APPLY upper(@t) AS u DIALECT 3") == R"([1 [t ["a\"b","c"] u A"B]])");
}

TEST_CASE("an aggregation works up to its limits") {
  AggregationUnderTest test;
  std::string steps = "*";
  for (size_t i = 0; i < RowPipeline::kStepsMax; ++i) steps += " FILTER 0";
  CHECK(test.Run(steps) == "[0]");
  CHECK(test.Run(steps + " FILTER 0").starts_with("-An aggregation has at most"));

  std::string pieces;
  for (int i = 0; i < 257; ++i) pieces += "a,";
  test.documents = {{{"a", pieces}}};
  CHECK(test.Run("* APPLY split(@a) AS x APPLY @x AS y GROUPBY 2 @x @y")
            .starts_with("-A row belongs"));

  const RowSortKey key;
  for (const uint64_t limit : {uint64_t{3}, RowSorter::kNoLimit}) {
    PipelineLedger ledger(3 * PipelineRow{.cells = {RowValue()}}.bytes());
    RowSorter sorter({&key, 1}, limit);
    for (int i = 0; i < 100; ++i) sorter.Add({.cells = {RowValue::Number(-i)}}, ledger);
    CHECK(ledger.ok() == (limit == 3));
  }
}

TEST_CASE("a cursor gives its owner the remaining rows, and ends with a reply that is not full") {
  AggregationUnderTest test;
  CHECK(test.Run("* WITHCURSOR") == "[[4 [] [] [] []] 0]");
  const uint64_t id = test.OpenCursor("* LOAD 1 __key WITHCURSOR COUNT 1");
  CHECK(test.Read(id, 0, 0, "you").starts_with("-Cursor not found"));
  CHECK(test.Read(id, 0, 0) == "[[4 [__key k1]] " + std::to_string(id) + "]");
  CHECK(test.Read(id, 2, 0) == "[[4 [__key k2] [__key k3]] " + std::to_string(id) + "]");
  CHECK(test.Read(id, 0, 0) == "[[0] 0]");
  CHECK(test.cursors.size() == 0);
}

TEST_CASE("cursors go when they are idle or deleted, and are limited in number and bytes") {
  AggregationUnderTest test;
  const uint64_t brief = test.OpenCursor("* WITHCURSOR COUNT 1 MAXIDLE 100.0");
  const uint64_t lasting = test.OpenCursor("* WITHCURSOR COUNT 1 MAXIDLE 9999999");
  CHECK(test.Run("* WITHCURSOR COUNT 1").starts_with("-Too many cursors"));
  CHECK(test.Read(brief, 0, 100).starts_with("[["));
  test.cursors.DropIdle(200);
  CHECK(test.cursors.size() == 2);
  CHECK(test.Read(brief, 0, 201).starts_with("-Cursor not found"));
  test.cursors.DropIdle(CursorOptions::kIdleMsMax + 1);
  CHECK(test.Read(lasting, 0, 0).starts_with("-Cursor not found"));

  test.documents.assign(2, {{"a", std::string(600, 'x')}});
  const uint64_t large = test.OpenCursor("* LOAD 1 a WITHCURSOR COUNT 1");
  CHECK(test.Run("* LOAD 1 a WITHCURSOR COUNT 1").starts_with("-Too many cursors"));
  const auto remove = [&](ReplyWriter& reply) { test.cursors.Delete("me", large, reply); };
  CHECK(test.Outline(remove) == "OK");
  CHECK(test.Outline(remove) == "-Cursor does not exist");
  CHECK(test.OpenCursor("* LOAD 1 a WITHCURSOR COUNT 1") != 0);
}

TEST_CASE("FT.HYBRID fuses two rankings") {
  const std::pair<const char*, const char*> cases[] = {
      {"SEARCH x VSIM @v $q COMBINE RRF 4 WINDOW 3 CONSTANT 1 LIMIT 0 3 PARAMS 2 q abcd",
       "[total_results 4 results [[__key k1 __score 0.583333333333] [__key k2 __score "
       "0.583333333333] "
       "[__key k0 __score 0.5]] warnings [] execution_time "},
      {"SEARCH x YIELD_SCORE_AS s VSIM @v abcd KNN 2 K 2 YIELD_SCORE_AS w COMBINE LINEAR 8 ALPHA 1 "
       "BETA 4 "
       "WINDOW 3 YIELD_SCORE_AS f LOAD 1 @n LIMIT 0 2",
       "[[s 2 w 0.5 f 4 n 2] [w 1 f 4]]"},
      {"SEARCH x VSIM @v abcd RANGE 2 RADIUS 1 FILTER 3 @t:{x} POLICY ADHOC GROUPBY 0 REDUCE COUNT "
       "0 AS c",
       "[[c 4]]"},
      {"SEARCH x VSIM @n abcd", "-Expected a VECTOR field"},
      {"SEARCH x VSIM @v abc", "blob size (3)"},
      {"SEARCH x VSIM @v $q", "-No such parameter"},
      {"SEARCH x", "-Expected VSIM"},
      {"SEARCH x VSIM @v abcd KNN 2 EF_RUNTIME 5", "-Missing required argument K"},
      {"SEARCH x VSIM @v abcd COMBINE RRF 2 ALPHA 1", "-Unknown argument"},
      {"SEARCH x VSIM @v abcd COMBINE RRF 2 WINDOW 100001", "-WINDOW is from"},
      {"SEARCH x VSIM @v abcd WITHCURSOR COUNT 0", "-Bad arguments for COUNT"}};
  CheckAggregations(cases);
}

}  // namespace
}  // namespace torc

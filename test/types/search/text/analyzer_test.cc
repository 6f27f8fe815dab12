#include "types/search/text/analyzer.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "types/search/schema_for_tests.h"
#include "types/search/text/highlighter.h"

namespace torc {
namespace {

std::string AnalyzedWords(std::string_view text, std::string_view schema = "SCHEMA a TEXT") {
  std::string words;
  Analyzer(DefinitionOf(schema)).ForEachWord(text, "english", [&](const TextToken& token) {
    words.append(token.word).append("/");
  });
  return words;
}

TEST_CASE("punctuation and white space end a word unless they are escaped") {
  CHECK(AnalyzedWords("Foo-bar.baz...x_1\nnew\tline") == "foo/bar/baz/x_1/new/line/");
  CHECK(AnalyzedWords("x\\-y z\\\\w end\\") == "x-y/z\\w/end/");
  CHECK(AnalyzedWords("ÄÖ Привет \xff\xc3") == "äö/привет/\xff\xc3/");
  CHECK(FoldCase("ΟΔΟΣ") == FoldCase("οδος"));
}

TEST_CASE("stop words are the usual ones or the index's own") {
  CHECK(AnalyzedWords("A cat is with THE dog, and their will") == "cat/dog/");
  CHECK(AnalyzedWords("the cat", "STOPWORDS 1 Cat SCHEMA a TEXT") == "the/");
  CHECK(AnalyzedWords("the cat", "STOPWORDS 0 SCHEMA a TEXT") == "the/cat/");
}

TEST_CASE("a stem depends on the language, and a short word is its own") {
  Analyzer analyzer(DefinitionOf("SCHEMA a TEXT"));
  CHECK(analyzer.Stem("running", "english") == "run");
  CHECK(analyzer.Stem("kindern", "German") == "kind");
  CHECK(analyzer.Stem("kindern", "english") == "kindern");
  CHECK(analyzer.Stem("its", "english") == "its");
  CHECK(analyzer.Stem("running", "tagalog").empty());
  CHECK(analyzer.Stem("running", "klingon").empty());
  CHECK(!analyzer.Stem(std::string(Stemmer::kWordBytesMax, 'x'), "english").empty());
  CHECK(analyzer.Stem(std::string(Stemmer::kWordBytesMax + 1, 'x'), "english").empty());
}

TEST_CASE("tags are split, trimmed and folded as their field says") {
  using Tags = std::vector<std::string>;
  CHECK(SplitTags(" New York ,b,,B", {}) == Tags{"b", "new york"});
  CHECK(SplitTags("B|a,b|", {.separator = '|', .case_sensitive = true, .index_empty = true}) ==
        Tags{"", "B", "a,b"});
  CHECK(SplitTags(" A,b", {.separator = 0}) == Tags{" a,b"});
  CHECK(SplitTags("", {}).empty());
}

std::string MarkedText(std::string_view query, std::string_view text,
                       const SummaryOptions* summary = nullptr) {
  const IndexDefinition definition = DefinitionOfAllKinds();
  const StatusOr<Query> parsed = ParseQuery(query, {.dialect = 2}, definition);
  REQUIRE(parsed.ok());
  const HighlightTags tags{"<", ">"};
  SteadyPace pace;
  return Highlighter(parsed->filter, definition, "english").Apply(text, 0, &tags, summary, pace);
}

TEST_CASE("highlighting marks what the query asks for in this field") {
  CHECK(MarkedText("run do* -cat @b:fox", "Dogs ran, cat RUNNING; fox.") ==
        "<Dogs> ran, cat <RUNNING>; fox.");
  CHECK(MarkedText("th*", "the thing") == "the <thing>");
}

TEST_CASE("a summary has the passages with most matches, in their order and without overlap") {
  const SummaryOptions summary{.fragments = 2, .fragment_words = 3, .separator = "|"};
  CHECK(MarkedText("x", "1 x 2 3 4 x 5 6 7 x\nx 8", &summary) == "1 <x> 2|<x> <x>|");
  CHECK(MarkedText("x", "x 1 2 x", &summary) == "<x> 1|2 <x>|");
  CHECK(MarkedText("x", "1 2 3 4 5 6 7", &summary) == "1 2 3 4 5 6");
  CHECK(MarkedText("x", "", &summary).empty());
  const SummaryOptions wide{.fragments = 2, .fragment_words = 7, .separator = "|"};
  CHECK(MarkedText("x", "x 1 2 x 4 5 6 x 8", &wide) == "<x> 1 2 <x> 4|5 6 <x> 8|");
}

}  // namespace
}  // namespace torc

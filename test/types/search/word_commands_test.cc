// Synonyms, dictionaries, spelling, sounds, Chinese, shapes, profiles and settings, as a client sees them.

#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "command/index_control.h"
#include "support/engine_harness.h"
#include "types/search/dictionaries.h"
#include "types/search/text/phonetic.h"
#include "types/search/text/synonyms.h"

namespace torc {
namespace {

using WordDialogue = std::initializer_list<std::pair<std::string, std::string_view>>;

// An expected error may leave out its end.
void CheckWordDialogue(EngineHarness& engine, WordDialogue dialogue) {
  for (const auto& [line, expected] : dialogue) {
    const std::string reply = engine.Run(line);
    const bool is_error = expected.starts_with("(error)");
    CHECK_MESSAGE((is_error ? reply.starts_with(expected) : reply == expected), line, ": ", reply);
  }
}

const Reply& ValueInPairs(const Reply& pairs, std::string_view name) {
  for (size_t i = 0; i + 1 < pairs.elements.size(); i += 2) {
    if (pairs.elements[i].text == name) return pairs.elements[i + 1];
  }
  FAIL("there is no ", name);
  return pairs;
}

TEST_CASE("a word finds the other words of its groups, also in documents that were there before") {
  EngineHarness engine;
  CheckWordDialogue(
      engine,
      {{"FT.CREATE i SCHEMA t TEXT u TEXT", "OK"},
       {"HSET a t boy", "1"},
       {"HSET b u child", "1"},
       {"HSET c t \"little girl\"", "1"},
       {"FT.SYNUPDATE i g1 Boy child", "OK"},
       {"FT.SYNUPDATE i g2 SKIPINITIALSCAN child \"little girl\"", "OK"},
       {"FT.ALTER i SCHEMA ADD n NUMERIC", "OK"},
       {"FT.SYNDUMP i", R"(["boy", ["g1"], "child", ["g1", "g2"], "little girl", ["g2"]])"},
       {"FT.SEARCH i boy NOCONTENT SORTBY __key", R"([2, "a", "b"])"},
       {"FT.SEARCH i @t:child NOCONTENT SORTBY __key", R"([2, "a", "c"])"},
       {"FT.SEARCH i -boy NOCONTENT", R"([1, "c"])"},
       {"FT.SEARCH i boy VERBATIM NOCONTENT", R"([1, "a"])"},
       {"FT.SEARCH i boy INKEYS 1 b HIGHLIGHT", R"([1, "b", ["u", "<b>child</b>"]])"},
       {"FT.SYNUPDATE i g3 " + std::string(Synonyms::kWordBytesMax, 'x'), "OK"},
       {"FT.SYNUPDATE i g3 " + std::string(Synonyms::kWordBytesMax + 1, 'x'), "(error) ERR A name"},
       {"FT.SYNUPDATE none g x", "(error) Unknown Index name"}});
}

TEST_CASE("synonyms are added all or none, up to the limit") {
  Synonyms synonyms;
  for (size_t i = 1; i < Synonyms::kPairsMax; ++i) synonyms.Add("g", std::to_string(i));
  CHECK(!synonyms.AddAll("h", {"a", "b"}));
  CHECK(synonyms.AddAll("g", {"1", "a"}));
  CHECK(synonyms.pair_count() == Synonyms::kPairsMax);
}

TEST_CASE("spelling is checked against the terms of an index and against dictionaries") {
  EngineHarness engine;
  std::string many;
  for (int i = 0; i < 256; ++i) many += "w" + std::to_string(100 + i) + "|";
  CheckWordDialogue(
      engine,
      {{"FT.CREATE i SCHEMA t TEXT", "OK"},
       {"HSET a t \"hello help\"", "1"},
       {"HSET b t hello", "1"},
       {"FT.SPELLCHECK i \"hello the xy hel*\"", "[]"},
       {"FT.SPELLCHECK i \"Held held zzzz\"",
        R"([["TERM", "held", [["0.5", "help"]]], ["TERM", "zzzz", []]])"},
       {"FT.SPELLCHECK i held DISTANCE 2",
        R"([["TERM", "held", [["1", "hello"], ["0.5", "help"]]]])"},
       {"FT.DICTADD d hold help hold far", "3"},
       {"FT.DICTADD d hold", "0"},
       {"FT.SPELLCHECK i held TERMS INCLUDE d",
        R"([["TERM", "held", [["0.5", "help"], ["0", "hold"]]]])"},
       {"FT.SPELLCHECK i \"held far\" TERMS EXCLUDE d", R"([["TERM", "held", []]])"},
       {"FT.SPELLCHECK i held TERMS INCLUDE none", "(error) Dict does not exist"},
       {"FT.SPELLCHECK i held DISTANCE 5", "(error) DISTANCE"},
       {"FT.SPELLCHECK i " + many + "more", "(error) At most 256 words"},
       {"FT.DICTDEL d far none", "1"},
       {"FT.DICTDEL none x", "0"},
       {"FT.DICTDUMP d", R"(["help", "hold"])"},
       {"FT.DICTADD d " + std::string(Dictionaries::kWordBytesMax + 1, 'x'), "(error) ERR A name"},
       {"FLUSHDB", "OK"},
       {"FT.DICTDUMP d", "[]"}});
  engine.Run("FT.CREATE i SCHEMA t TEXT");
  CHECK(engine.Ask("FT.SPELLCHECK i " + many + "w100").elements.size() == 256);
  for (size_t i = 0; i < Dictionaries::kCountMax; ++i)
    REQUIRE(engine.Run("FT.DICTADD d" + std::to_string(i) + " x") == "1");
  CHECK(engine.Run("FT.DICTADD more x").starts_with("(error) ERR There can be"));
}

TEST_CASE("saved synonyms and dictionaries come back, and no part of one does") {
  EngineHarness engine;
  for (const char* line : {"FT.CREATE i SCHEMA t TEXT", "FT.SYNUPDATE i g a b", "FT.DICTADD d x y"})
    engine.Run(line);
  const std::string dump = engine.Run("FT._DUMP");
  CHECK(dump.ends_with(R"([0, "FT.SYNUPDATE", "i", "g", "SKIPINITIALSCAN", "a", "b"], )"
                       R"([0, "FT.DICTADD", "d", "x", "y"]])"));
  IndexControl& indexes = *engine.shard().services().process->indexes;
  const std::vector<std::string> all = indexes.Save();
  for (const char* name : {"0/i", "dictionary/0/d"}) indexes.Unload(name);
  CHECK(indexes.empty());
  for (const std::string& saved : all) {
    for (size_t size = 0; size < saved.size(); ++size)
      CHECK(!indexes.Load(saved.substr(0, size)).ok());
    REQUIRE(indexes.Load(saved).ok());
  }
  CHECK(engine.Run("FT._DUMP") == dump);
}

TEST_CASE("words that sound alike are found in PHONETIC fields only") {
  for (const auto& [one, other] : {std::pair("jon", "john"),
                                   {"smith", "smyth"},
                                   {"knight", "nite"},
                                   {"philip", "filip"},
                                   {"catherine", "kathryn"}})
    CHECK(SoundOfWord(one) == SoundOfWord(other));
  CHECK(SoundOfWord("john") != SoundOfWord("joke"));
  CHECK(SoundOfWord(std::string(128, 'b')) == "b");
  for (const std::string& word : {std::string("jo"), std::string("r2d2"), std::string(129, 'b')})
    CHECK(SoundOfWord(word).empty());
  EngineHarness engine;
  CheckWordDialogue(engine, {{"FT.CREATE i SCHEMA name TEXT PHONETIC dm:en other TEXT", "OK"},
                             {"HSET a name John", "1"},
                             {"HSET b other John", "1"},
                             {"FT.SEARCH i jon HIGHLIGHT", R"([1, "a", ["name", "<b>John</b>"]])"},
                             {"FT.SEARCH i @other:jon", "[0]"},
                             {"FT.SEARCH i jon VERBATIM", "[0]"},
                             {"FT.SEARCH i (jon|x)=>{$phonetic:false}", "[0]"}});
}

TEST_CASE("in Chinese a query finds its ideographs side by side anywhere in a text") {
  EngineHarness engine;
  engine.Run("FT.CREATE i LANGUAGE chinese SCHEMA t TEXT");
  engine.Run("FT.CREATE plain SCHEMA t TEXT");
  engine.Run("HSET a t Torc支持主从同步，数据");
  for (const std::string query : {"同步", "torc", "据", "Torc支持", "主从*"})
    CHECK_MESSAGE(engine.Run("FT.SEARCH i " + query + " NOCONTENT") == R"([1, "a"])", query);
  for (const char* line : {"FT.SEARCH i 步同", "FT.SEARCH i 主同", "FT.SEARCH plain 同步"})
    CHECK_MESSAGE(engine.Run(line) == "[0]", line);
}

TEST_CASE("a Chinese query of several words finds them apart, and the whole phrase first") {
  EngineHarness engine;
  CheckWordDialogue(engine, {{"FT.CREATE i LANGUAGE chinese SCHEMA t TEXT", "OK"},
                             {"HSET apart t 北京的天气很好", "1"},
                             {"HSET whole t 北京天气真的很不错", "1"},
                             {"HSET mixed t Torc是一个很快的缓存服务器", "1"},
                             {"FT.SEARCH i 北京天气 NOCONTENT", R"([2, "whole", "apart"])"},
                             {"FT.SEARCH i 天气，北京 LIMIT 0 0", "[2]"},
                             {"FT.SEARCH i '\"北京天气\"' NOCONTENT", R"([1, "whole"])"},
                             {"FT.SEARCH i torc服务器 NOCONTENT", R"([1, "mixed"])"},
                             {"FT.SEARCH i 服务器很快缓存 NOCONTENT", R"([1, "mixed"])"},
                             {"FT.SEARCH i 北京缓存天气", "[0]"},
                             {"FT.SEARCH i 北天京气", "[0]"}});
}

TEST_CASE("SLOP reaches from one field into the next, and a phrase does not") {
  EngineHarness engine;
  CheckWordDialogue(engine, {{"FT.CREATE i SCHEMA t TEXT u TEXT", "OK"},
                             {"HSET a t one u two", "2"},
                             {"FT.SEARCH i \"one two\" SLOP 1 INORDER NOCONTENT", R"([1, "a"])"},
                             {"FT.SEARCH i \"one two\" SLOP 0", "[0]"}});
}

TEST_CASE("shapes are found by their relation to a parameter") {
  EngineHarness engine;
  const std::string triangle = R"x( PARAMS 2 p "POLYGON((0 0,9 0,0 9,0 0))" NOCONTENT DIALECT 3)x";
  CheckWordDialogue(
      engine, {{"FT.CREATE i SCHEMA s GEOSHAPE FLAT", "OK"},
               {"HSET a s \"POINT(1 1)\"", "1"},
               {"HSET b s \"POINT(800 8)\"", "1"},
               {"HSET c s CIRCLE", "1"},
               {"FT.SEARCH i \"@s:[WITHIN $p]\"" + triangle, R"([1, "a"])"},
               {"FT.SEARCH i \"@s:[disjoint $p]\"" + triangle, R"([1, "b"])"},
               {"FT.SEARCH i \"@s:[WITHIN $p]\" PARAMS 2 p x DIALECT 3", "(error) Syntax error"},
               {"FT.SEARCH i @s:{x} DIALECT 3", "(error) "}});
}

TEST_CASE("TFIDF normalises the score of a star as that of a word") {
  EngineHarness engine;
  const std::string search = "FT.SEARCH i * WITHSCORES NOCONTENT SCORER ";
  CheckWordDialogue(engine, {{"FT.CREATE i SCHEMA t TEXT n NUMERIC", "OK"},
                             {"HSET d n 1", "1"},
                             {search + "TFIDF", R"([1, "d", "1"])"},
                             {"HSET d t \"red red green blue\"", "1"},
                             {search + "TFIDF", R"([1, "d", "0.5"])"},
                             {search + "TFIDF.DOCNORM", R"([1, "d", "0.25"])"}});
}

TEST_CASE("a star behind the count of LOAD loads nothing of a JSON document") {
  EngineHarness engine;
  CheckWordDialogue(engine, {{"FT.CREATE i ON JSON SCHEMA $[0] AS n NUMERIC", "OK"},
                             {"JSON.SET d $ [7]", "OK"},
                             {"FT.AGGREGATE i * LOAD 2 * n", R"([1, ["n", "7"]])"}});
}

TEST_CASE("FT.GET, FT.MGET, FT.PROFILE and FT.DEL reach only the documents of an index") {
  EngineHarness engine;
  CheckWordDialogue(engine,
                    {{"FT.CREATE i PREFIX 1 d SCHEMA t TEXT n NUMERIC", "OK"},
                     {"HSET d1 t word n 1", "2"},
                     {"HSET other t word", "1"},
                     {"FT.GET i d1", R"(["t", "word", "n", "1"])"},
                     {"FT.SEARCH i word SCORER HAMMING WITHSCORES NOCONTENT", R"([1, "d1", "0"])"},
                     {"FT.PROFILE i DELETE QUERY x", "(error) FT.PROFILE needs"},
                     {"FT.PROFILE i SEARCH QUERY (", "(error) Syntax error"}});
  const Reply several = engine.Ask("FT.MGET i other d1 none d1");
  REQUIRE(several.elements.size() == 4);
  for (size_t i = 0; i < 4; ++i) CHECK(several.elements[i].elements.size() == (i % 2) * 4);
  const Reply both = engine.Ask("FT.PROFILE i SEARCH LIMITED QUERY \"word @n:[0 1]\" NOCONTENT");
  CHECK(both.elements.at(0).elements.at(1).text == "d1");
  const Reply& stages = ValueInPairs(both.elements.at(1), "Shards").elements.at(0);
  const Reply& root = ValueInPairs(stages, "Iterators profile");
  CHECK(ValueInPairs(root, "Type").text == "INTERSECT");
  CHECK(ValueInPairs(ValueInPairs(root, "Child iterators").elements.at(1), "Field").text == "n");
  CheckWordDialogue(engine,
                    {{"FT.DEL i other", "0"}, {"FT.DEL i d1", "1"}, {"KEYS *", R"(["other"])"}});
}

TEST_CASE("CONFIG and FT.CONFIG set the same default dialect") {
  EngineHarness engine;
  CheckWordDialogue(engine,
                    {{"FT.CREATE i SCHEMA n NUMERIC", "OK"},
                     {"FT.SEARCH i @n>1", "(error) Syntax error"},
                     {"FT.CONFIG SET default_dialect 2", "OK"},
                     {"CONFIG GET search-default-dialect", R"(["search-default-dialect", "2"])"},
                     {"FT.SEARCH i @n>1", "[0]"},
                     {"FT.SEARCH i @n>1 DIALECT 1", "(error) Syntax error"},
                     {"CONFIG SET search-timeout 9000", "OK"},
                     {"FT.CONFIG GET *", R"([[DEFAULT_DIALECT, "2"], [TIMEOUT, "9000"]])"},
                     {"FT.CONFIG SET DEFAULT_DIALECT 5", "(error) ERR CONFIG SET failed"},
                     {"FT.CONFIG SET MINPREFIX 1", "(error) ERR The option `MINPREFIX` is not"}});
}

TEST_CASE("INFO and FT.INFO count indexes and cursors, and a cursor belongs to its index") {
  EngineHarness engine;
  const auto info = [&](const std::string& section) { return engine.Ask("INFO " + section).text; };
  CHECK(info("search").find("search_number_of_indexes:0") != std::string::npos);
  CHECK(info("modules").find("module:name=search,ver=") != std::string::npos);
  engine.Run(
      "FT.CREATE i SCHEMA v VECTOR SVS-VAMANA 10 TYPE FLOAT16 DIM 2 DISTANCE_METRIC L2 "
      "GRAPH_MAX_DEGREE 40 COMPRESSION LVQ8");
  engine.Run("FT.CREATE j SCHEMA t TEXT");
  engine.Run("HSET a v abcd");
  const Reply cursors = engine.Ask("FT.HYBRID i SEARCH * VSIM @v abcd WITHCURSOR COUNT 5");
  const std::string id = std::to_string(ValueInPairs(cursors, "VSIM").integer);
  CHECK(info("search").find("search_global_total_user:2") != std::string::npos);
  const Reply of_i = engine.Ask("FT.INFO i");
  const Reply of_j = engine.Ask("FT.INFO j");
  CHECK(ValueInPairs(ValueInPairs(of_i, "cursor_stats"), "index_total").integer == 2);
  CHECK(ValueInPairs(ValueInPairs(of_j, "cursor_stats"), "index_total").integer == 0);
  const Reply& field = ValueInPairs(of_i, "attributes").elements.at(0);
  CHECK(ValueInPairs(field, "algorithm").text == "SVS-VAMANA");
  CHECK(ValueInPairs(field, "graph_max_degree").integer == 40);
  CHECK(engine.Run("FT.CURSOR READ j " + id).starts_with("(error) Cursor not found"));
  CHECK(engine.Run("FT.CURSOR READ i " + id).starts_with(R"([[1, ["__key", "a", "__score")"));
}

}  // namespace
}  // namespace torc

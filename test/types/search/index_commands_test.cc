#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "command/index_control.h"
#include "support/engine_harness.h"

namespace torc {
namespace {

using IndexDialogue = std::initializer_list<std::pair<std::string_view, std::string_view>>;

void CheckIndexDialogue(TestClient& client, IndexDialogue dialogue) {
  for (const auto& [line, expected] : dialogue) {
    CAPTURE(line);
    CHECK(client.Run(line) == expected);
  }
}

Reply IndexFigure(EngineHarness& engine, std::string_view name) {
  const Reply info = engine.Ask("FT.INFO i");
  for (size_t i = 0; i < info.elements.size(); i += 2) {
    if (info.elements[i].text == name) return info.elements[i + 1];
  }
  FAIL("FT.INFO has no ", name);
  return {};
}

TEST_CASE("indexes and aliases belong to a database, and go with a flush") {
  EngineHarness engine;
  CheckIndexDialogue(engine.client(),
                     {{"FT.SEARCH i *", "(error) i: no such index"},
                      {"FT.AGGREGATE i *", "(error) i: no such index"},
                      {"FT.INFO i", "(error) Unknown index name"},
                      {"FT.DROPINDEX i", "(error) Unknown Index name"},
                      {"HSET a t hello n 1", "2"},
                      {"FT.CREATE i SCHEMA t TEXT", "OK"},
                      {"FT.CREATE i SCHEMA t TEXT", "(error) Index already exists"},
                      {"FT.CREATE late SKIPINITIALSCAN SCHEMA t TEXT", "OK"},
                      {"FT.SEARCH late * NOCONTENT", "[0]"},
                      {"FT.ALIASADD other late", "OK"},
                      {"FT.ALIASADD other i", "(error) Alias already exists"},
                      {"FT.ALIASUPDATE late i", "(error) Alias already exists"},
                      {"FT.ALIASUPDATE other i", "OK"},
                      {"FT.ALIASLIST late", "[]"},
                      {"FT.ALTER other SCHEMA ADD n NUMERIC", "OK"},
                      {"FT.SEARCH other \"@n:[1 1]\" NOCONTENT", R"([1, "a"])"},
                      {"FT.ALIASDEL other", "OK"},
                      {"FT.ALIASDEL i", "(error) Alias does not exist"},
                      {"SELECT 1", "OK"},
                      {"FT._LIST", "[]"},
                      {"FT.CREATE i SCHEMA t TAG", "OK"},
                      {"HSET b t Red,blue", "1"},
                      {"FT.TAGVALS i t", R"(["blue", "red"])"},
                      {"FT.DROPINDEX i DD", "OK"},
                      {"DBSIZE", "0"},
                      {"FLUSHDB", "OK"},
                      {"SELECT 0", "OK"},
                      {"FT._LIST", R"(["i", "late"])"},
                      {"FLUSHALL", "OK"},
                      {"FT._LIST", "[]"}});
}

TEST_CASE("hits are ordered by score, by a field or by distance") {
  EngineHarness engine;
  CheckIndexDialogue(
      engine.client(),
      {{"FT.CREATE i SCHEMA t TEXT n NUMERIC s TAG SORTABLE p GEO v VECTOR HNSW 6 TYPE UINT8 DIM 2 "
        "DISTANCE_METRIC L2",
        "OK"},
       {R"(HSET a t "a long tale of one running dog" n 10 s b p 13.36,38.11 v "\x00\x00")", "5"},
       {R"(HSET b t "dog runs" n 9 s C p 15.08,37.50 v "\x03\x04")", "5"},
       {R"(HSET c t "runs" s A v "\x09\x09")", "3"},
       {"FT.SEARCH i dog NOCONTENT", R"([2, "b", "a"])"},
       {"FT.SEARCH i run NOCONTENT LIMIT 1 1", R"([3, "b"])"},
       {"FT.SEARCH i \"runs dog\" NOCONTENT INORDER", R"([1, "a"])"},
       {"FT.SEARCH i \"tale dog\" NOCONTENT SLOP 1", "[0]"},
       {"FT.SEARCH i \"dog tale\" NOCONTENT SLOP 2", R"([1, "a"])"},
       {"FT.SEARCH i * NOCONTENT SORTBY n", R"([3, "b", "a", "c"])"},
       {"FT.SEARCH i * NOCONTENT SORTBY n DESC", R"([3, "a", "b", "c"])"},
       {"FT.SEARCH i * NOCONTENT SORTBY s INKEYS 3 b a a", R"([2, "a", "b"])"},
       {"FT.SEARCH i \"@p:[15 37 100 km]\" NOCONTENT", R"([1, "b"])"},
       {R"(FT.SEARCH i "dog=>[KNN 1 @v $q AS d]" PARAMS 2 q "\x09\x0c" RETURN 1 d DIALECT 2)",
        R"([1, "b", ["d", "100"]])"},
       {R"(FT.SEARCH i "@v:[VECTOR_RANGE 25 $q]" PARAMS 2 q "\x00\x00" NOCONTENT DIALECT 2)",
        R"([2, "a", "b"])"}});
}

TEST_CASE("a key with a value that does not fit its field is left out, and counted") {
  EngineHarness engine;
  engine.Run(
      "FT.CREATE i FILTER \"@n != 5\" SCHEMA n NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 "
      "DISTANCE_METRIC L2");
  for (const char* line : {"HSET a n 1", "HSET b n 2", "HSET b v short", "HSET c n 5"})
    engine.Run(line);
  CHECK(engine.Run("FT.SEARCH i * NOCONTENT") == R"([1, "a"])");
  CHECK(IndexFigure(engine, "hash_indexing_failures").integer == 1);
  CHECK(IndexFigure(engine, "Index Errors").elements[5].text == "b");
  engine.Run("DEL a");
  CHECK(IndexFigure(engine, "num_docs").integer == 0);
}

TEST_CASE("a query waits until its index is built, and a saved definition comes back") {
  EngineHarness engine;
  for (int i = 0; i < 100; ++i) engine.Run("HSET d" + std::to_string(i) + " t word");
  engine.Run("FT.CREATE i SCHEMA t TEXT");
  engine.Run("FT.ALIASADD other i");
  IndexControl& indexes = *engine.shard().services().process->indexes;
  const std::string saved = indexes.Save().at(0);
  indexes.Unload("0/i");
  for (size_t size = 0; size < saved.size(); ++size)
    CHECK(!indexes.Load(saved.substr(0, size)).ok());
  REQUIRE(indexes.Load(saved).ok());
  CHECK(IndexFigure(engine, "indexing").integer == 1);
  CHECK(engine.Run("FT.SEARCH other word LIMIT 0 0") == "(deferred)");
  engine.Tick();
  CHECK(engine.server().pauses_changed == 1);
  CHECK(engine.Run("FT.SEARCH other word LIMIT 0 0") == "[100]");
}

TEST_CASE("an index is for users who may read every key that it can have") {
  EngineHarness engine;
  engine.Run("FT.CREATE i PREFIX 2 doc:a doc:b SCHEMA t TEXT");
  TestClient& client = engine.NewClient();
  engine.Run("ACL SETUSER u on nopass +@all");
  client.Run("AUTH u any");
  for (const std::string patterns :
       {"~doc:a*", "~doc:?", "~doc:a ~doc:b", "%W~doc:*", "~doc:[ab]x*"}) {
    engine.Run("ACL SETUSER u resetkeys " + patterns);
    for (const char* line :
         {"FT.SEARCH i *", "FT.AGGREGATE i *", "FT.TAGVALS i t", "FT.INFO i", "FT.DROPINDEX i"})
      CHECK_MESSAGE(client.Run(line).starts_with("(error) NOPERM"), patterns, " ", line);
  }
  engine.Run("ACL SETUSER u resetkeys %R~doc:*");
  CHECK(client.Run("FT.SEARCH i *") == "[0]");
  CHECK(client.Run("FT.CREATE all SCHEMA t TEXT").starts_with("(error) NOPERM"));
  CHECK(client.Run("FT.DROPINDEX i DD").starts_with("(error) NOPERM"));
}

}  // namespace
}  // namespace torc

// The harness replays each command's effect on a shadow, which must end with the same bytes.

#include <doctest/doctest.h>

#include <initializer_list>
#include <string>
#include <utility>

#include "support/engine_harness.h"

namespace torc {
namespace {

using SketchScript = std::initializer_list<std::pair<std::string_view, std::string_view>>;

// An expected reply that begins with "(error)" need only be the beginning of the reply.
void PlaySketches(EngineHarness& engine, SketchScript script) {
  for (const auto& [line, expected] : script) {
    CAPTURE(std::string(line));
    const std::string reply = engine.Run(line);
    CHECK(reply.substr(0, expected.starts_with("(error)") ? expected.size() : SIZE_MAX) ==
          expected);
  }
}
void PlaySketches(SketchScript script) {
  EngineHarness engine;
  PlaySketches(engine, script);
}

TEST_CASE("Bloom filters are made, filled and described") {
  PlaySketches(
      {{"BF.ADD b one", "1"},
       {"BF.MADD b one two two", "[0, 1, 0]"},
       {"BF.MEXISTS b one two three", "[1, 1, 0]"},
       {"BF.CARD b", "2"},
       {"BF.CARD none", "0"},
       {"BF.EXISTS none one", "0"},
       {"TYPE b", "MBbloom--"},
       {"SCAN 0 TYPE mbbloom--", R"(["0", ["b"]])"},
       {"BF.INFO b CAPACITY", "[100]"},
       {"BF.INFO none", "(error) ERR not found"},
       {"BF.RESERVE b 0.01 10", "(error) ERR item exists"},
       {"BF.INSERT none NOCREATE ITEMS a", "(error) ERR not found"},
       {"BF.INSERT grows CAPACITY 1 ERROR 0.0001 EXPANSION 3 ITEMS a b c d e", "[1, 1, 1, 1, 1]"},
       {"BF.INFO grows CAPACITY", "[13]"},
       {"BF.INFO grows FILTERS", "[3]"},
       {"BF.RESERVE fixed 0.001 2 NONSCALING", "OK"},
       {"BF.INFO fixed EXPANSION", "[(nil)]"},
       {"BF.MADD fixed a b c a", "[1, 1, (error) ERR non scaling filter is full]"},
       {"BF.ADD fixed c", "(error) ERR non scaling filter is full"}});
}

TEST_CASE("cuckoo filters count, delete and become full") {
  PlaySketches(
      {{"CF.ADD c one", "1"},
       {"CF.ADD c one", "1"},
       {"CF.ADDNX c one", "0"},
       {"CF.COUNT c one", "2"},
       {"CF.INSERTNX c ITEMS one two two", "[0, 1, 0]"},
       {"CF.DEL c two", "1"},
       {"CF.DEL c two", "0"},
       {"CF.MEXISTS c one two", "[1, 0]"},
       {"CF.INFO c",
        "[Size, 1056, Number of buckets, 512, Number of filters, 1, Number of items inserted, 2, "
        "Number of items deleted, 1, Bucket size, 2, Expansion rate, 1, Max iterations, 20]"},
       {"CF.DEL none one", "(error) ERR not found"},
       {"CF.INSERT none NOCREATE ITEMS one", "(error) ERR not found"},
       {"CF.RESERVE tiny 2 BUCKETSIZE 1 EXPANSION 0", "OK"},
       {"CF.SCANDUMP tiny 0", "[0, (nil)]"},
       {"CF.INSERT tiny ITEMS a a a", "[1, 1, -1]"},
       {"CF.ADD tiny a", "(error) ERR Filter is full"}});
}

TEST_CASE("count-min sketches count, and are summed with weights") {
  PlaySketches({{"CMS.INITBYPROB a 0.001 0.01", "OK"},
                {"CMS.INITBYDIM b 2000 7", "OK"},
                {"CMS.INITBYDIM narrow 10 7", "OK"},
                {"CMS.INCRBY a x 5 y 3 x 1", "[5, 3, 6]"},
                {"CMS.INCRBY b x 10", "[10]"},
                {"CMS.INCRBY b x 1 y -1", "(error) CMS: Cannot parse"},
                {"CMS.MERGE b 2 a b WEIGHTS 2 1", "OK"},
                {"CMS.QUERY b x y z", "[22, 6, 0]"},
                {"CMS.INFO b", "[width, 2000, depth, 7, count, 28]"},
                {"CMS.MERGE b 2 b a WEIGHTS 1 -1", "OK"},
                {"CMS.QUERY b x y", "[16, 3]"},
                {"CMS.MERGE b 1 a WEIGHTS -1", "(error) CMS: MERGE overflow"},
                {"CMS.MERGE b 1 a WEIGHTS 1000000000", "(error) CMS: MERGE overflow"},
                {"CMS.MERGE b 1 narrow", "(error) CMS: width/depth is not equal"},
                {"CMS.MERGE none 1 a", "(error) CMS: key does not exist"},
                {"CMS.MERGE b 2 a", "(error) CMS: wrong number of keys"},
                {"CMS.INCRBY b x 9999999999 y 1", "[(error) CMS: INCRBY overflow, 4]"},
                {"CMS.QUERY b x", "[4294967295]"}});
}

TEST_CASE("top-k names the items that it expels") {
  PlaySketches({{"TOPK.RESERVE t 2 50 4 0.9", "OK"},
                {"TOPK.LIST t", "[]"},
                {"TOPK.ADD t a a ''", "[(nil), (nil), (nil)]"},
                {"TOPK.INCRBY t c 7", R"([""])"},
                {"TOPK.ADD t d", "[(nil)]"},
                {"TOPK.LIST t WITHCOUNT", R"(["c", 7, "a", 2])"},
                {"TOPK.QUERY t a d", "[1, 0]"},
                {"TOPK.COUNT t a d e", "[2, 1, 0]"},
                {"TOPK.INFO t", R"([k, 2, width, 50, depth, 4, decay, "0.9"])"},
                {"TOPK.INCRBY t c 100001", "(error) TopK: invalid increment"},
                {"TOPK.ADD none a", "(error) TopK: key does not exist"}});
}

TEST_CASE("a t-digest of few observations is exact") {
  PlaySketches({{"TDIGEST.CREATE d", "OK"},
                {"TDIGEST.QUANTILE d 0.5", R"(["nan"])"},
                {"TDIGEST.MIN d", R"("nan")"},
                {"TDIGEST.RANK d 1", "[-2]"},
                {"TDIGEST.ADD d 40 10 20 20", "OK"},
                {"TDIGEST.QUANTILE d 0 0.25 0.74 1", R"(["10", "20", "20", "40"])"},
                {"TDIGEST.CDF d 5 10 20 30 inf", R"(["0", "0.125", "0.5", "0.75", "1"])"},
                {"TDIGEST.RANK d 5 10 20 40 50", "[-1, 0, 2, 3, 4]"},
                {"TDIGEST.REVRANK d 5 10 20 40 50", "[4, 3, 2, 0, -1]"},
                {"TDIGEST.BYRANK d 0 3 4", R"(["10", "40", "inf"])"},
                {"TDIGEST.BYREVRANK d 0 3 4", R"(["40", "10", "-inf"])"},
                {"TDIGEST.TRIMMED_MEAN d 0.25 0.75", R"("20")"},
                {"TDIGEST.CREATE e COMPRESSION 500", "OK"},
                {"TDIGEST.ADD e -1.7e308 1.7e308", "OK"},
                {"TDIGEST.CDF e 0", R"(["0.5"])"},
                {"TDIGEST.TRIMMED_MEAN e 0 1", R"("0")"},
                {"EXPIRE e 100", "1"},
                {"TDIGEST.MERGE e 1 d", "OK"},
                {"TDIGEST.RANK e 1.79e308", "[6]"},
                {"TDIGEST.MERGE e 1 d OVERRIDE", "OK"},
                {"TDIGEST.MAX e", R"("40")"},
                {"TDIGEST.RESET e", "OK"},
                {"TDIGEST.MAX e", R"("nan")"},
                {"TTL e", "100"},
                {"TDIGEST.MERGE new 2 e none", "(error) ERR T-Digest: key does not exist"},
                {"TDIGEST.MERGE new 1 e", "OK"}});
}

TEST_CASE("sizes and rates that cannot be are refused, and leave no key") {
  EngineHarness engine;
  for (const char* line : {"BF.RESERVE k 0 10",
                           "BF.RESERVE k 1 10",
                           "BF.RESERVE k nan 10",
                           "BF.RESERVE k 0.1 0",
                           "BF.RESERVE k 0.1 1152921504606846976",
                           "BF.RESERVE k 1e-300 1",
                           "BF.RESERVE k 0.1 9 EXPANSION 2 NONSCALING",
                           "BF.RESERVE k 0.1 9 EXPANSION",
                           "BF.INSERT k CAPACITY 5 ITEMS",
                           "BF.INSERT k NOCREATE CAPACITY 5 ITEMS a",
                           "CF.RESERVE k 0",
                           "CF.RESERVE k 3",
                           "CF.RESERVE k 1152921504606846976",
                           "CF.RESERVE k 99 BUCKETSIZE 0",
                           "CF.INSERT k CAPACITY 1 ITEMS a",
                           "CMS.INITBYDIM k 0 1",
                           "CMS.INITBYDIM k 1 0",
                           "CMS.INITBYDIM k 4611686018427387904 4",
                           "CMS.INITBYPROB k 1e-300 0.5",
                           "CMS.INITBYPROB k 0.1 1",
                           "TOPK.RESERVE k 0",
                           "TOPK.RESERVE k 5 4294967295 1024 0.9",
                           "TOPK.RESERVE k 5 8 7 0",
                           "TOPK.RESERVE k 5 8",
                           "TDIGEST.CREATE k COMPRESSION 0",
                           "TDIGEST.CREATE k COMPRESSION 1152921504606846976"}) {
    CAPTURE(line);
    CHECK(engine.Run(line).starts_with("(error)"));
  }
  PlaySketches(engine, {{"DBSIZE", "0"},
                        {"TDIGEST.CREATE d", "OK"},
                        {"TDIGEST.ADD d 1 inf", "(error) ERR T-Digest: val parameter"},
                        {"TDIGEST.QUANTILE d 1.1", "(error) ERR T-Digest: quantile"},
                        {"TDIGEST.TRIMMED_MEAN d 0.5 0.5", "(error) ERR T-Digest: the low cut"},
                        {"TDIGEST.BYRANK d -1", "(error) ERR T-Digest: rank"},
                        {"CONFIG SET maxmemory 400mb", "OK"}});
  engine.Tick();
  CHECK(engine.Run("CMS.INITBYDIM k 120000000 1").starts_with("(error) OOM"));
}

TEST_CASE("a sketch of another kind is of the wrong type") {
  EngineHarness engine;
  engine.Run("TOPK.RESERVE t 3");
  engine.Run("TDIGEST.CREATE d");
  for (const char* line : {"BF.ADD t a", "BF.CARD t", "BF.RESERVE t 0.1 9", "BF.LOADCHUNK t 1 x",
                           "CF.ADD t a", "CF.COUNT t a", "CF.DEL t a", "CMS.QUERY t a",
                           "TOPK.ADD d a", "TDIGEST.MERGE t 1 d", "TDIGEST.RESET t", "GET t"}) {
    CAPTURE(line);
    CHECK(engine.Run(line).starts_with("(error) WRONGTYPE"));
  }
  PlaySketches(engine, {{"BF.EXISTS t a", "0"}, {"CF.MEXISTS t a", "[0]"}});
}

TEST_CASE("RESP3 has booleans and maps, and only a change is an effect") {
  EngineHarness engine;
  engine.Run("HELLO 3");
  CHECK(engine.client().Wire("BF.MADD b a a") == "*2\r\n#t\r\n#f\r\n");
  CHECK(engine.client().Wire("BF.INFO b ITEMS") == "%1\r\n+Number of items inserted\r\n:1\r\n");
  CHECK(engine.client().Wire("CF.INSERTNX c ITEMS a a") == "*2\r\n:1\r\n:0\r\n");
  CHECK(engine.TakeEffects().size() == 2);
  TestClient& watcher = engine.NewClient();
  watcher.Run("WATCH b c");
  engine.Run("BF.ADD b a");
  engine.Run("CF.DEL c other");
  CHECK(engine.TakeEffects().empty());
  engine.Run("BF.ADD b other");
  watcher.Run("MULTI");
  CHECK(watcher.Run("EXEC") == "(nil)");
}

TEST_CASE("a filter does not grow beyond maxmemory, and its copy takes the same items") {
  constexpr std::string_view kNoRoom =
      "(error) OOM the filter or sketch would be larger than 'maxmemory'";
  EngineHarness engine;
  engine.Run("CONFIG SET maxmemory 100mb");
  engine.Tick();
  engine.Run("BF.RESERVE bloom 0.01 3000 EXPANSION 32768");
  engine.Run("CF.RESERVE cuckoo 4096 EXPANSION 32768");
  std::string items;
  for (int i = 0; i < 5000; ++i) items += " " + std::to_string(i);
  for (const char* command : {"BF.MADD bloom", "CF.INSERT cuckoo ITEMS"}) {
    const std::string reply = engine.Run(command + items);
    CHECK(reply.starts_with("[1, 1, "));
    CHECK(reply.substr(reply.find("(error)")) == std::string(kNoRoom) + "]");
  }
  CHECK(engine.Run("BF.ADD bloom more") == kNoRoom);
  CHECK(engine.Run("BF.INFO bloom FILTERS") == "[1]");
  engine.CheckShadow();
}

}  // namespace
}  // namespace torc

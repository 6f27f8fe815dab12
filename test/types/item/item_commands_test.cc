#include <doctest/doctest.h>

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "store/undo_log.h"
#include "support/engine_harness.h"

namespace torc {
namespace {

uint64_t CasOf(EngineHarness& engine, const std::string& key) {
  return static_cast<uint64_t>(engine.Ask("MC.GETS " + key + " c").elements.at(2).integer);
}

TEST_CASE("items follow memcached's rules") {
  const std::pair<std::string_view, std::string_view> steps[] = {
      {"MC.SET k MR v", "NOT_STORED"},
      {"MC.SET k C1 v", "(nil)"},
      {"MC.SET k 'F70000 T100 E5' b", "OK"},
      {"MC.SET k ME v", "NOT_STORED"},
      {"MC.SET k C4 v", "EXISTS"},
      {"MC.SET k 'MA C5 E6' c", "OK"},
      {"MC.SET k 'MP E7 m3' a", "OK"},
      {"MC.SET k 'MA m3' d", "NOT_STORED"},
      {"MC.GETS k 'v c t'", "[\"abc\", 70000, 7, 100, 3, 0, 0]"},
      {"MC.GETS k 'v C7 h'", "[(nil), 70000, 0, 100, 3, 0, 8]"},
      // Stale, won by the first reader, and recached
      {"MC.DEL k 'I E8 T30'", "OK"},
      {"MC.GETS k 'w u'", "[(nil), 70000, 0, 30, 3, 0, 13]"},
      {"MC.SET k 'C7 I E9' old", "OK"},
      {"MC.GETS k 'w v'", "[\"old\", 0, 0, 30, 3, 0, 3]"},
      {"MC.SET k 'C9 T30' new", "OK"},
      {"MC.GETS k 'w R29 u'", "OK"},
      {"MC.GETS k 'w R31 u'", "[(nil), 0, 0, 30, 3, 0, 4]"},
      {"MC.VIVIFY new 'w N9 v'", "[\"\", 0, 0, 9, 0, 0, 4]"},
      {"MC.DEL k 'x F2'", "OK"},
      {"MC.GET k", "[\"\", 2]"},
      // 30 days are relative, and a second more is in 1970.
      {"MC.GAT k T2592000", "OK"},
      {"TTL k", "2592000"},
      {"MC.GAT k T2592001", "OK"},
      {"MC.SET new T-1 v", "OK"},
      {"MC.SET new T4294967295 v", "OK"},
      {"DBSIZE", "0"},
      {"MC.INCR n 'N0 J18446744073709551615'", "OK"},
      {"MC.INCR n 'v D3'", "[\"2\", 0, 0]"},
      {"MC.INCR n 'v D3 MD'", "[\"0\", 0, 0]"},
      {"MC.INCR n 'D10 T50 t'", "[(nil), 0, 0, 50, 2, 0, 0]"},
      {"SET n -1", "OK"},
      {"MC.INCR n ''", "NON_NUMERIC"},
      {"RPUSH list a", "1"},
      {"MC.GET list", "(nil)"},
      {"MC.VIVIFY list N0", "(nil)"},
      {"MC.SET list ME v", "NOT_STORED"},
      {"MC.SET list F1 v", "OK"}};
  EngineHarness engine;
  for (const auto& step : steps) {
    CAPTURE(step.first);
    CHECK(engine.Run(step.first) == step.second);
    engine.CheckShadow();
  }
  CHECK(engine.Run("MC.GETS list T1").find("invalid flag") != std::string::npos);
  CHECK(engine.Run("MC.GAT none N1").find("invalid flag") != std::string::npos);
}

TEST_CASE("a key has a header, and the log a mark, only once it needs one") {
  EngineHarness engine;
  engine.Run("MC.SET k '' 12");
  CHECK(engine.Run("OBJECT ENCODING k") == "\"int\"");
  CHECK(engine.TakeEffects() == std::vector<std::string>{"SET k 12 | set k"});
  const uint64_t cas = CasOf(engine, "k");
  CHECK(CasOf(engine, "k") == cas);
  CHECK(engine.TakeEffects() ==
        std::vector<std::string>{"MC.MARK k 0 " + std::to_string(cas) + " 0"});
}

TEST_CASE("every write changes the CAS, here and at a replica, and can be undone") {
  EngineHarness engine;
  engine.Run("PFADD dense a");
  engine.Run("PFDEBUG TODENSE dense");
  std::set<uint64_t> seen;
  for (const std::string_view start : {"SET k 1", "SETRANGE k 5000 1", "COPY dense k"}) {
    for (const std::string_view write :
         {"SET k 1", "APPEND k ''", "SETRANGE k 0 1", "SETBIT k 0 0", "BITFIELD k SET u1 0 0",
          "MC.SET k MA 1", "MC.SET k MP 1", "MC.DEL k I", "INCR k", "PFADD k a"}) {
      CAPTURE(start);
      CAPTURE(write);
      engine.Run("DEL k");
      engine.Run(start);
      CHECK(seen.insert(CasOf(engine, "k")).second);
      const uint64_t digest = engine.keyspace().Digest();
      UndoLog undo;
      engine.keyspace().undo().SetUndo(&undo);
      const bool is_refused = engine.Ask(write).error();
      CHECK(seen.insert(CasOf(engine, "k")).second != is_refused);
      engine.CheckShadow();
      engine.keyspace().undo().Undo(undo.TakeAll());
      engine.keyspace().undo().SetUndo(nullptr);
      CHECK(engine.keyspace().Digest() == digest);
    }
  }
  engine.Run("DEL k");
}

TEST_CASE("CAS values pass those that were replayed, but not one that a client has made up") {
  EngineHarness engine;
  engine.Run("MSET a 1 b 1 c 1");
  const uint64_t ahead = CasOf(engine, "a") + (uint64_t{60'000} << 20);
  engine.Run("MC.MARK a 0 " + std::to_string(ahead) + " 0");
  engine.Run("DEL a");
  const uint64_t next = CasOf(engine, "b");
  CHECK(next > ahead);
  CHECK(next <= ahead + (1 << 15));
  engine.Run("MC.MARK b 0 18446744073709551615 0");
  CHECK(CasOf(engine, "c") == next + 1);
}

TEST_CASE("DUMP keeps the header of values of every size, packed or not") {
  EngineHarness engine;
  for (const std::string_view packing : {"no", "lz4"}) {
    REQUIRE(engine.RunArgs({"CONFIG", "SET", "value-compression", packing}) == "OK");
    for (const size_t size_bytes : {0, 5, 1013, 1014, 1024, 5000}) {
      const std::string value(size_bytes, '7');
      engine.RunArgs({"MC.SET", "k", "F300 E9", value});
      REQUIRE(engine.RunArgs({"RESTORE", "copy", "0", engine.Ask("DUMP k").text, "REPLACE"}) ==
              "OK");
      CHECK(engine.Run("MC.GETS copy c") == "[(nil), 300, 9]");
      CHECK(engine.Ask("GET copy").text == value);
      CHECK(engine.Run("STRLEN copy") == std::to_string(size_bytes));
    }
  }
}

}  // namespace
}  // namespace torc

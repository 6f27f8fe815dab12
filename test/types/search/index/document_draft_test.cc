// Large documents, which are written and freed in slices, as a client sees them.

#include <doctest/doctest.h>

#include <string>

#include "support/engine_harness.h"

namespace torc {
namespace {

constexpr int kDraftWordCount = 8000;

std::string NumberedWords(const std::string& prefix, char separator) {
  std::string text;
  for (int i = 0; i < kDraftWordCount; ++i) text += prefix + std::to_string(i) + separator;
  return text;
}

int64_t DraftFigure(EngineHarness& engine, std::string_view name) {
  const Reply info = engine.Ask("FT.INFO i");
  for (size_t i = 0; i < info.elements.size(); i += 2) {
    if (info.elements[i].text == name) return info.elements[i + 1].integer;
  }
  return -1;
}

std::string FoundBy(EngineHarness& engine, std::string_view query) {
  return engine.RunArgs({"FT.SEARCH", "i", query, "NOCONTENT"});
}

TEST_CASE("a write leaves a large document to the background, and a query waits for it") {
  EngineHarness engine;
  engine.Run("SET table 1");  // so that the index follows writes, and need not scan
  engine.Run("FT.CREATE i SCHEMA t TEXT NOSTEM g TAG n NUMERIC");
  engine.RunArgs(
      {"HSET", "a", "t", NumberedWords("w", ' '), "g", NumberedWords("g", ','), "n", "1"});
  CHECK(DraftFigure(engine, "num_terms") == 0);
  CHECK(DraftFigure(engine, "num_docs") == 1);
  engine.Run("HINCRBY a n 1");
  CHECK(FoundBy(engine, "w0 w7999 @g:{g0} @g:{g7999} @n:[2 2]") == R"([1, "a"])");
  CHECK(DraftFigure(engine, "num_terms") == 2 * kDraftWordCount);
  CHECK(FoundBy(engine, '"' + NumberedWords("w", ' ').substr(0, 1490) + '"') == R"([1, "a"])");

  SUBCASE("a TTL or another number keeps its terms") {
    engine.Run("EXPIRE a 10");
    engine.Run("HINCRBY a n 1");
    CHECK(DraftFigure(engine, "num_records") == 2 * kDraftWordCount);
    CHECK(FoundBy(engine, "w5 @n:[3 3]") == R"([1, "a"])");
    CHECK(DraftFigure(engine, "max_doc_id") == 1);
    CHECK(FoundBy(engine, "@n:[2 2]") == "[0]");
    engine.AdvanceMs(10'001);
    CHECK(FoundBy(engine, "w5") == "[0]");
  }
  SUBCASE("another text takes their place") {
    engine.RunArgs({"HSET", "a", "t", NumberedWords("x", ' ')});
    engine.RunArgs({"HSET", "a", "t", NumberedWords("y", ' ')});
    CHECK(FoundBy(engine, "w5|x5") == "[0]");
    CHECK(FoundBy(engine, "y5 @g:{g5}") == R"([1, "a"])");
  }
  SUBCASE("they are freed in the background") {
    engine.Run("DEL a");
    CHECK(DraftFigure(engine, "num_terms") == 2 * kDraftWordCount);
    CHECK(FoundBy(engine, "w5") == "[0]");
    for (int i = 0; i < 1000 && DraftFigure(engine, "num_terms") > 0; ++i) engine.Tick();
    CHECK(DraftFigure(engine, "num_records") == 0);
  }
}

TEST_CASE("a large document that goes before it is written leaves nothing") {
  for (const char* end : {"DEL a", "SWAPDB 0 1", "HSET a t small", "FT.ALTER i SCHEMA ADD u TAG"}) {
    CAPTURE(end);
    EngineHarness engine;
    engine.Run("SET table 1");
    engine.Run("FT.CREATE i SCHEMA t TEXT");
    engine.RunArgs({"HSET", "a", "t", NumberedWords("w", ' ')});
    engine.Run(end);
    engine.Tick();
    CHECK(FoundBy(engine, "w5") == (end[0] == 'F' ? R"([1, "a"])" : "[0]"));
    CHECK(engine.Run("FT.DROPINDEX i") == "OK");
    engine.Tick();
  }
}

}  // namespace
}  // namespace torc

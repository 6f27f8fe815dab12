#include <doctest/doctest.h>

#include <string>

#include "support/codec_support.h"
#include "types/sketch/sketch_type.h"

namespace torc {
namespace {

// Gives the keys b, c, m, t and d a sketch each, of about so many bytes.
void FillSketches(EngineHarness& engine, size_t size_bytes, size_t item_count) {
  const auto size = [&](size_t divisor) { return std::to_string(size_bytes / divisor); };
  engine.RunArgs({"BF.RESERVE", "b", "0.01", size(2)});
  engine.RunArgs({"CF.RESERVE", "c", size(1)});
  engine.RunArgs({"CMS.INITBYDIM", "m", size(8), "2"});
  engine.RunArgs({"TOPK.RESERVE", "t", "3", size(16), "2", "0.9"});
  engine.RunArgs({"TDIGEST.CREATE", "d", "COMPRESSION", "1"});
  for (size_t i = 0; i < item_count; ++i) {
    const std::string item = std::to_string(i);
    engine.RunArgs({"BF.ADD", "b", item});
    engine.RunArgs({"CF.ADD", "c", item});
    engine.RunArgs({"CMS.INCRBY", "m", item, item});
    engine.RunArgs({"TOPK.ADD", "t", item});
    engine.RunArgs({"TDIGEST.ADD", "d", item});
  }
}

TEST_CASE("sketches that have grown are saved and loaded, and damaged ones are refused") {
  EngineHarness engine;
  FillSketches(engine, 32, 70);
  REQUIRE(engine.Run("BF.INFO b FILTERS") == "[3]");
  for (const char* key : {"b", "c", "m", "t", "d"}) {
    CAPTURE(key);
    CheckRoundTrip(kSketchType, engine, key);
    CheckDamaged(kSketchType, Saved(kSketchType, EntryOf(engine, key)), {RdbType::kModule},
                 [](const Entry& entry) { CHECK(SketchBytesOf(entry).size() <= kSketchBytesMax); });
  }
}

TEST_CASE("a large sketch is saved in slices while it changes") {
  EngineHarness engine;
  FillSketches(engine, 600'000, 40);
  CheckCloned(kSketchType, engine, "b", [&](int step) {
    engine.RunArgs({"BF.ADD", "b", "new" + std::to_string(step)});
  });
  CHECK(Saved(kSketchType, EntryOf(engine, "b")).size() > 400'000);
  CheckCloned(kSketchType, engine, "c", [&](int step) {
    engine.RunArgs({"CF.DEL", "c", std::to_string(step)});
  });
}

TEST_CASE("what is saved of a large sketch that is nearly empty is small") {
  EngineHarness engine;
  FillSketches(engine, 20'000'000, 2);
  for (const char* key : {"b", "c", "m", "t"}) {
    CAPTURE(key);
    CHECK(Saved(kSketchType, EntryOf(engine, key)).size() < 10'000);
    CheckRoundTrip(kSketchType, engine, key);
  }
}

TEST_CASE("a filter whose head counts the most that it may can still be saved after a write") {
  EngineHarness engine;
  FillSketches(engine, 32, 1);
  std::string bloom = engine.Ask("BF.SCANDUMP b 0").elements[1].text;
  std::string cuckoo = engine.Ask("CF.SCANDUMP c 0").elements[1].text;
  const std::string most(BytesOfPlain(kSketchCountMax));
  CHECK(engine.RunArgs({"BF.LOADCHUNK", "b", "1", bloom.replace(0, 8, most)}) == "OK");
  CHECK(engine.RunArgs({"CF.LOADCHUNK", "c", "1", cuckoo.replace(10, 16, most + most)}) == "OK");
  for (const char* line : {"BF.ADD b x", "CF.ADD c x", "CF.DEL c x"})
    CHECK(engine.Run(line) == "1");
  CheckRoundTrip(kSketchType, engine, "b");
  CheckRoundTrip(kSketchType, engine, "c");
}

TEST_CASE("filters go through SCANDUMP and LOADCHUNK, and chunks out of place are refused") {
  for (const size_t size_bytes : {32, 3'000'000}) {
    EngineHarness engine;
    FillSketches(engine, size_bytes, 70);
    for (const auto& [prefix, key] :
         {std::pair<std::string, std::string>("BF", "b"), {"CF", "c"}}) {
      const std::string load = prefix + ".LOADCHUNK";
      const std::string copy = key + "2";
      for (std::string iterator = "0";;) {
        const Reply chunk = engine.Ask(prefix + ".SCANDUMP " + key + " " + iterator);
        iterator = std::to_string(chunk.elements[0].integer);
        if (iterator == "0") break;
        const std::string& data = chunk.elements[1].text;
        if (iterator == "1")
          CHECK(engine.RunArgs({load, copy, "1", data + "x"}).starts_with("(error)"));
        CHECK(engine.RunArgs({load, copy, iterator, data}) == "OK");
      }
      CHECK(engine.RunArgs({load, copy, "2", "xx"}) == "(error) ERR received bad data");
      CHECK(engine.RunArgs({load, copy, "9223372036854775807", "x"}) ==
            "(error) ERR received bad data");
      CHECK(kSketchType.digest(EntryOf(engine, copy), 1) ==
            kSketchType.digest(EntryOf(engine, key), 1));
    }
  }
}

// The bytes are those of the example in Redis's documentation of BF.SCANDUMP.
TEST_CASE("a Bloom filter has the bits that it has in Redis") {
  EngineHarness engine;
  engine.Run("BF.RESERVE ours 0.1 10");
  engine.Run("BF.ADD ours item1");
  const std::string bits("\x01\x08\x00\x80\x00\x04\x20\x00", 8);
  CHECK(engine.Ask("BF.SCANDUMP ours 1").elements[1].text == bits);
  constexpr char kHead[] =
      "\x01\0\0\0\0\0\0\0\x01\0\0\0\x05\0\0\0\x02\0\0\0\x08\0\0\0\0\0\0\0\x40\0\0\0\0\0\0\0"
      "\x01\0\0\0\0\0\0\0\x9a\x99\x99\x99\x99\x99\xa9\x3f\x4a\xf7\xd4\x9e\xde\xf0\x18\x40"
      "\x05\0\0\0\x0a\0\0\0\0\0\0\0\0";
  CHECK(engine.RunArgs({"BF.LOADCHUNK", "theirs", "1", {kHead, sizeof(kHead) - 1}}) == "OK");
  CHECK(engine.RunArgs({"BF.LOADCHUNK", "theirs", "9", bits}) == "OK");
  CHECK(engine.Run("BF.MEXISTS theirs item1 item2") == "[1, 0]");
  CHECK(engine.Run("BF.DEBUG theirs") == engine.Run("BF.DEBUG ours"));
}

}  // namespace
}  // namespace torc

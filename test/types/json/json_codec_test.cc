#include <doctest/doctest.h>

#include <string>

#include "persist/rdb_modules.h"
#include "persist/rdb_writer.h"
#include "support/codec_support.h"
#include "types/json/json.h"
#include "types/json/json_type.h"
#include "types/json/json_value.h"

namespace torc {
namespace {

// The document's text, or why it is refused.
std::string LoadedJsonText(uint64_t version, std::string_view fields) {
  Buffer bytes;
  RdbWriter(&bytes).Length(ModuleTypeId("ReJSON-RL", version));
  bytes.Append(fields);
  bytes.Append({"\0", 1});
  RdbReader reader(bytes.view());
  const LoadedValue loaded = LoadJson(0, reader, {});
  if (!reader.ok()) return reader.status().message();
  std::string text;
  AppendJsonText(JsonValue(static_cast<JsonChunk*>(loaded.box)).view(), &text);
  return text;
}

TEST_CASE("JSON of versions 0 and 3 is loaded, and other versions are refused by name") {
  CHECK(LoadedJsonText(3, "\5\3[1]") == "[1]");
  CHECK(LoadedJsonText(
            0, "\2\x20\2\1\2\x40\x80\5\1a\2\x40\x40\2\4\2\1\2\2\5\1\"\2\x08\2\7\2\x10\5\0011") ==
        R"({"a":[null,"\"",7,true]})");
  CHECK(LoadedJsonText(4, "\5\1x").find("version 4 of ReJSON-RL") != std::string::npos);
  CHECK(LoadedJsonText(3, "\5\1x").find("cannot be read") != std::string::npos);
  std::string deep;
  for (int i = 0; i < 10'000; ++i) deep += "\2\x40\x40\2\1";
  CHECK(LoadedJsonText(0, deep).find("128 levels") != std::string::npos);
}

TEST_CASE("a JSON document is saved and loaded beside a sketch, and a damaged one is refused") {
  EngineHarness engine;
  engine.RunArgs({"JSON.SET", "k", "$", R"({"a":[0.1,2,"\n"],"b":{"c":[1.1,7]}})", "FPHA", "FP32"});
  engine.Run("BF.ADD b x");
  CheckRoundTrip(kJsonType, engine, "k");
  CheckDamaged(kJsonType, Saved(kJsonType, EntryOf(engine, "k")), {RdbType::kModule},
               [](const Entry& entry) { CHECK(JsonOf(entry).packed_bytes() < 100); });
  for (const std::string key : {"k", "b"}) {
    CHECK(engine.RunArgs({"RESTORE", key + "2", "0", engine.Ask("DUMP " + key).text}) == "OK");
    CHECK(engine.Run("TYPE " + key + "2") == engine.Run("TYPE " + key));
  }
}

TEST_CASE("a large JSON document is saved in slices while it changes, and freed in slices") {
  EngineHarness engine;
  std::string rows = "[0";
  for (int i = 0; i < 20'000; ++i) rows += ",\"row " + std::to_string(i) + '"';
  const std::string long_text = '"' + std::string(70'000, 't') + "\\n\"";
  engine.RunArgs({"JSON.SET", "k", "$",
                  "{\"in\":{\"rows\":" + rows + "]}," + long_text + ":" + long_text + "}"});
  CheckRoundTrip(kJsonType, engine, "k");
  CheckCloned(kJsonType, engine, "k", [&](int step) {
    engine.RunArgs({"JSON.ARRINSERT", "k", "$.in.rows", std::to_string(step), "true"});
  });
  CHECK(!CloneJson(EntryOf(engine, "k"))->FreeSome(1));  // all is shared
  const std::unique_ptr<ClonedValue> last = CloneJson(EntryOf(engine, "k"));
  engine.Run("DEL k");
  while (engine.keyspace().graveyard().Reclaim(1000)) {
  }
  int slices = 1;
  while (last->FreeSome(1)) ++slices;
  CHECK(slices > 8);
}

}  // namespace
}  // namespace torc

#include <doctest/doctest.h>

#include <set>
#include <string>
#include <utility>

#include "persist/rdb_reader.h"
#include "support/codec_support.h"
#include "types/vector_set/vector_set.h"
#include "types/vector_set/vector_set_type.h"

namespace torc {
namespace {

using VectorDialogue = std::initializer_list<std::pair<const char*, const char*>>;

void CheckVectorDialogue(EngineHarness& engine, VectorDialogue dialogue) {
  for (const auto& [command, reply] : dialogue) {
    CHECK_MESSAGE(engine.Run(command) == std::string(reply), std::string(command));
  }
}

// Points on an arc, in the order of their numbers.
void AddArc(EngineHarness& engine, int begin, int end) {
  for (int i = begin; i < end; ++i) {
    engine.Run(
        Format("VADD k VALUES 2 100 %d e%d NOQUANT M 4 EF 8 SETATTR '{\"n\":%d,\"pad\":\"%s\"}'",
               i - 200, i, i, std::string(150, 'x').c_str()));
  }
}

// The replies are those of Redis 8.8.
TEST_CASE("vector sets are written and read") {
  EngineHarness engine;
  CheckVectorDialogue(
      engine, {{"VADD v VALUES 3 1 2 3 a", "1"},
               {"VADD v VALUES 3 1 2 4 a CAS Q8 M 16", "0"},
               {"VADD v VALUES 3 -1 0.5 3 b SETATTR '{\"x\":1}'", "1"},
               {R"(VADD v FP32 "\x00\x00\x80\xbf\x00\x00\x00\x00\x00\x00\x00\x00" c)", "1"},
               {"TYPE v", "vectorset"},
               {"VCARD v", "3"},
               {"VDIM v", "3"},
               {"VISMEMBER v b", "1"},
               {"VEMB v a", R"(["1.0078740119934082", "1.984251856803894", "4"])"},
               {"VEMB v c RAW", R"([int8, "\x81\x00\x00", "1", "1"])"},
               {"VSIM v ELE a", R"(["a", "b", "c"])"},
               {"VSIM v ELE a EPSILON 0.1 TRUTH NOTHREAD", R"(["a", "b"])"},
               {"VSIM v VALUES 3 -7 0 0 WITHSCORES WITHATTRIBS COUNT 1", R"(["c", "1", (nil)])"},
               {"VSIM v ELE a FILTER .x==1", R"(["b"])"},
               {"VADD v VALUES 3 1 1 1 b", "0"},
               {"VGETATTR v b", R"("{\"x\":1}")"},
               {"VSETATTR v b ''", "1"},
               {"VGETATTR v b", "(nil)"},
               {"VSETATTR v z {}", "0"},
               {"VRANGE v (a +", R"(["b", "c"])"},
               {"VRANGE v - [b -1", R"(["a", "b"])"},
               {"VRANGE v [aa (c", R"(["b"])"},
               {"VRANGE v [c [a", "[]"},
               {"VRANGE v - + 1", R"(["a"])"},
               {"VREM v a", "1"},
               {"VREM v a", "0"},
               {"VREM v b", "1"},
               {"VLINKS v c", "[[]]"},
               {"VRANDMEMBER v -2", R"(["c", "c"])"},
               {"VREM v c", "1"},
               {"EXISTS v", "0"},
               {"VSIM v ELE a", "[]"},
               {"VADD b VALUES 3 1 -2 0 a BIN", "1"},
               {"VEMB b a", R"(["1", "-1", "-1"])"},
               {"VSIM b VALUES 3 1 1 1 WITHSCORES", R"(["a", "0.3333333134651184"])"},
               {"VADD r REDUCE 2 VALUES 4 1 2 3 6 a NOQUANT", "1"},
               {"VEMB r a", R"(["6", "-2"])"}});
  engine.Run("HELLO 3");
  CHECK(engine.client().Wire("VISMEMBER b a") == "#t\r\n");
  CHECK(engine.client().Wire("VSIM b ELE a WITHSCORES WITHATTRIBS") ==
        "%1\r\n$1\r\na\r\n*2\r\n,1\r\n_\r\n");
}

TEST_CASE("a wrong command changes no vector set") {
  EngineHarness engine;
  engine.Run("VADD v VALUES 2 1 2 a");
  engine.Run("VADD r REDUCE 2 VALUES 3 1 2 3 a");
  engine.Run("SET s x");
  const uint64_t digest = engine.keyspace().Digest();
  for (const auto& [command, error] :
       VectorDialogue{{"VADD v VALUES 1 1 a", "got 1 but set has 2"},
                      {"VADD v VALUES 2 1 2 a BIN", "quantization mismatch"},
                      {"VADD v VALUES 2 1 2 a M 8", "M value mismatch"},
                      {"VADD v REDUCE 1 VALUES 2 1 2 a", "cannot add projection"},
                      {"VADD r VALUES 3 1 2 3 a", "got 3 but set has 2"},
                      {"VADD r REDUCE 2 VALUES 2 1 2 a", "projection expects 3"},
                      {"VADD new REDUCE 3 VALUES 2 1 2 a", "invalid vector"},
                      {"VADD new VALUES 2 1 inf a", "invalid vector"},
                      {"VADD new VALUES 2 3e38 3e38 a", "invalid vector"},
                      {R"(VADD new FP32 "\x00\x00\xc0\x7f" a)", "invalid vector"},
                      {"VADD new FP32 abc a", "invalid vector"},
                      {"VADD new VALUES 9 1 a", "invalid vector"},
                      {"VADD new VALUES 1 1", "wrong number"},
                      {"VADD new VALUES 1 1 a M 4097", "invalid M"},
                      {"VADD new VALUES 1 1 a EF 0", "invalid EF"},
                      {"VADD new VALUES 1 1 a EF", "invalid option"},
                      {"VADD s VALUES 1 1 a", "WRONGTYPE"},
                      {"VREM s a", "WRONGTYPE"},
                      {"VSETATTR s a {}", "WRONGTYPE"},
                      {"VSIM s ELE a", "WRONGTYPE"},
                      {"VSIM v ELE z", "not found"},
                      {"VSIM v VALUES 1 1", "got 1 but set has 2"},
                      {"VSIM v ELE a COUNT 0", "invalid COUNT"},
                      {"VSIM v ELE a EPSILON 0", "invalid EPSILON"},
                      {"VSIM v ELE a FILTER (", "FILTER expression"},
                      {"VRANGE v a +", "invalid start"},
                      {"VRANGE v + -", "only as second"},
                      {"VRANDMEMBER v -9223372036854775808", "out of range"},
                      {"VDIM new", "does not exist"}}) {
    const std::string reply = engine.Run(command);
    CHECK_MESSAGE(reply.find(error) != std::string::npos, std::string(command) << ": " << reply);
  }
  CHECK(engine.keyspace().Digest() == digest);
}

TEST_CASE("a vector may have 65536 dimensions") {
  EngineHarness engine;
  std::string ones;
  for (uint32_t i = 0; i < VectorShape::kDimensionsMax; ++i) ones.append("\0\0\x80\x3f", 4);
  CHECK(engine.RunArgs({"VADD", "k", "FP32", ones, "a"}) == "1");
  CHECK(engine.Run("VSIM k ELE a WITHSCORES") == R"(["a", "1"])");
  CHECK(engine.RunArgs({"VADD", "other", "FP32", ones + "1234", "a"}).starts_with("(error)"));
}

TEST_CASE("a copied vector set answers at once, and gets its graph in the background") {
  EngineHarness engine;
  AddArc(engine, 0, 400);
  engine.Run("COPY k copy");
  engine.Run("VREM k e201");
  const VectorSet& copy = VectorSetOf(EntryOf(engine, "copy"));
  const std::string usage = engine.Run("MEMORY USAGE copy");
  for (const bool is_linked : {false, true}) {
    CHECK(copy.LinksOf("e0").empty() != is_linked);
    CheckVectorDialogue(engine,
                        {{"VSIM copy VALUES 2 100 0.7 COUNT 2", R"(["e201", "e200"])"},
                         {"VSIM k VALUES 2 100 0.7 COUNT 2", R"(["e200", "e202"])"},
                         {"VSIM copy ELE e0 FILTER .n>397", R"(["e398", "e399"])"},
                         {"VSIM copy ELE e0 FILTER .n>298 FILTER-EF 300", R"(["e299"])"},
                         {"VSIM copy ELE e0 FILTER .n>398 FILTER-EF 300 TRUTH", R"(["e399"])"}});
    CHECK(engine.Run("VLINKS copy e0").find("\"e1\"") != std::string::npos);
    for (int i = 0; i < 1000 && copy.HasWork(); ++i) engine.Tick();
  }
  CHECK(engine.Run("MEMORY USAGE copy") == usage);
  for (const size_t count : {3U, 390U}) {
    std::set<std::string> names;
    for (const Reply& name : engine.Ask(Format("VRANDMEMBER k %zu", count)).elements) {
      names.insert(name.text);
    }
    CHECK(names.size() == count);
  }
}

TEST_CASE("a write to a vector set breaks a WATCH") {
  EngineHarness engine;
  TestClient& watcher = engine.NewClient();
  for (const char* write : {"VADD k VALUES 1 1 a", "VSETATTR k a {}", "VREM k a"}) {
    watcher.Run("WATCH k");
    engine.Run(write);
    watcher.Run("MULTI");
    CHECK(watcher.Wire("EXEC") == "*-1\r\n");
  }
}

TEST_CASE("a vector set is saved and loaded, also while it changes, and a damaged one is refused") {
  EngineHarness engine;
  for (const std::string option : {"Q8", "BIN", "NOQUANT"}) {
    engine.Run("VADD " + option + " REDUCE 3 VALUES 4 1 2 3 4 a SETATTR {} " + option);
    engine.Run("VADD " + option + " REDUCE 3 VALUES 4 0 0 0 0 17 " + option);
    CheckRoundTrip(kVectorSetType, engine, option);
  }
  CheckDamaged(kVectorSetType, Saved(kVectorSetType, EntryOf(engine, "Q8")), {RdbType::kModule},
               [](const Entry& entry) {
                 while (VectorSetOf(entry).Work()) {
                 }
                 CHECK(VectorSetOf(entry).size() <= 2);
               });
  AddArc(engine, 0, 400);
  CheckCloned(kVectorSetType, engine, "k", [&](int step) {
    AddArc(engine, 400 + step, 401 + step);
    engine.Run(Format("VREM k e%d", 399 - step));
  });
}

std::string BytesOfHex(std::string_view hex) {
  std::string bytes;
  for (size_t i = 0; i < hex.size(); i += 2) {
    bytes.push_back(static_cast<char>(std::stoi(std::string(hex.substr(i, 2)), nullptr, 16)));
  }
  return bytes;
}

TEST_CASE("vector sets that Redis 8.8 has dumped are restored") {
  // VADD k REDUCE 2 VALUES 4 1 2 3 6 a SETATTR {}, and VADD k REDUCE 2 VALUES 4 0 1 0 0 b.
  const std::string payload = BytesOfHex(
      "0781bde72da2bb1eb400020202020250010203020405200000003f0000003f0000003f0000003f0000003f0000"
      "00bf0000003f000000bf050162050005027f810207020202800100000002010220020102813ddbd1b000000000"
      "02813f3504f33f3504f305016105027b7d05027fd6020a020102800100000102010220020202813ddbd1b00000"
      "000002000210020002813f72dce840ca62c2000e00445b36428ae03d1d");
  EngineHarness engine;
  CHECK(engine.RunArgs({"RESTORE", "k", "0", payload}) == "OK");
  engine.Run("VADD ours REDUCE 2 VALUES 4 1 2 3 6 a SETATTR {}");
  engine.Run("VADD ours REDUCE 2 VALUES 4 0 1 0 0 b");
  CHECK(kVectorSetType.digest(EntryOf(engine, "k"), 1) ==
        kVectorSetType.digest(EntryOf(engine, "ours"), 1));

  std::string value = payload.substr(1, payload.size() - 11);
  CheckDamaged(kVectorSetType, value, {RdbType::kModule}, [](const Entry&) {});
  value[value.find('\xbf')] = '\x3f';  // the sign of a weight
  RdbReader reader(value);
  LoadVectorSet(0, reader, {});
  CHECK(reader.status().message().find("another projection") != std::string::npos);
}

}  // namespace
}  // namespace torc

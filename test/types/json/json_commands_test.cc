#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "support/engine_harness.h"
#include "support/reply_text.h"
#include "types/json/json_access.h"

namespace torc {
namespace {

// A reply without quotes around its texts.
std::string BareReply(const Reply& reply) {
  if (reply.kind == Reply::Kind::kBulk) return reply.text;
  if (reply.kind != Reply::Kind::kArray) return ReplyText(reply);
  std::string text;
  for (const Reply& element : reply.elements)
    text += (text.empty() ? "" : " ") + BareReply(element);
  return "<" + text + ">";
}

// Each line is a command, " -> " and its reply; of an error, a part after "!" is enough.
void PlayJson(EngineHarness& engine, std::string_view script) {
  for (const std::string_view raw : Split(script, '\n')) {
    const std::string line(TrimBlanks(raw));
    if (line.empty()) continue;
    const size_t arrow = line.find(" -> ");
    const std::string expected = line.substr(arrow + 4);
    const std::string reply = BareReply(engine.Ask(line.substr(0, arrow)));
    CAPTURE(line);
    CAPTURE(reply);
    CHECK((expected[0] == '!' ? reply.find(expected.substr(1)) != std::string::npos
                              : reply == expected));
  }
}

std::string RepeatedJson(std::string_view item, size_t count) {
  std::string text = "[";
  for (size_t i = 0; i < count; ++i) text.append(item).append(i + 1 < count ? "," : "]");
  return text;
}

TEST_CASE_FIXTURE(EngineHarness, "JSON.SET creates, replaces and adds; JSON.GET reads") {
  PlayJson(*this, R"(
    JSON.SET k $.a 1 -> !must be created at the root
    JSON.SET k $ 1 XX -> (nil)
    JSON.GET k -> (nil)
    JSON.SET k $ '{"a":1,"b":{"a":[1,2]}}' NX -> OK
    JSON.SET k . 1 NX -> (nil)
    TYPE k -> ReJSON-RL
    JSON.SET k $.c 3 XX -> (nil)
    JSON.SET k $.a 3 NX -> (nil)
    JSON.SET k c 3 NX -> OK
    JSON.SET k '$["d e"]' null -> OK
    JSON.SET k $.x.y 1 -> (nil)
    JSON.SET k $.a.y 1 -> (nil)
    JSON.SET k $.b.a[2] 1 -> !index out of bounds
    JSON.SET k $.b.a[-1] true -> OK
    JSON.SET k $..z 1 -> !wrong static path
    JSON.SET k $.a.length() 1 -> !computes values
    JSON.SET k "$.\xff" 1 -> !UTF-8
    JSON.SET k $ { -> !ERR expected
    JSON.SET k $ 1 NX XX -> !syntax error
    JSON.GET k -> {"a":1,"b":{"a":[1,true]},"c":3,"d e":null}
    JSON.GET k $..a -> [1,[1,true]]
    JSON.GET k ..a -> 1
    JSON.GET k $.x -> []
    JSON.GET k .x -> !Path '.x' does not exist
    JSON.GET k $[ -> !Error occurred on position 3
    JSON.GET k a c a -> {"a":1,"c":3}
    JSON.GET k a $.c -> {"a":[1],"$.c":[3]}
    JSON.GET k INDENT _ NEWLINE / SPACE : NOESCAPE $.b -> [/_{/__"a"::[/___1,/___true/__]/_}/]
    JSON.GET k INDENT -> !syntax error
    JSON.SET k $..a {} -> OK
    JSON.GET k NEWLINE / b -> {/"a":{}/}
    EXPIRE k 100 -> 1
    JSON.SET k $ [[1,0.1],[2,null]] FPHA fp16 -> OK
    JSON.GET k -> [[1.0,0.0999755859375],[2,null]]
    TTL k -> 100
    JSON.SET k $ [1.1,0.123456789] FPHA FP32 -> OK
    JSON.SET k $ [65520] FPHA FP16 -> !value out of range for FP16
    JSON.SET k $ [1e39] FPHA BF16 -> !value out of range for BF16
    JSON.SET k $ [1] FPHA FP8 -> !invalid FPHA
    JSON.GET k -> [1.1,0.12345679]
    SET s text -> OK
    JSON.SET s $ 1 -> !WRONGTYPE
    JSON.SET s $ 1 XX -> !WRONGTYPE
    JSON.GET s -> !WRONGTYPE
    JSON.DEL s -> !WRONGTYPE
    JSON.MERGE s $ 1 -> !WRONGTYPE
    GET k -> !WRONGTYPE
    JSON.MGET k s none $[0] -> <[1.1] (nil) (nil)>
    JSON.MGET k [5] -> <(nil)>)");
}

TEST_CASE_FIXTURE(EngineHarness, "JSON.MSET sets all or nothing; MERGE, DEL and CLEAR") {
  PlayJson(*this, R"(
    JSON.MSET a $ {} b $ 1 a $.x 2 -> OK
    JSON.MSET a $.x 3 c $ 1 d $.x 1 -> !at the root
    JSON.MSET a $.x 3 a $.y.z 1 -> !does not exist
    JSON.MSET a $.x 3 b -> !wrong number
    JSON.MGET a b c . -> <{"x":2} 1 (nil)>
    JSON.MERGE m $ '{"a":{"b":1,"c":null},"d":[null]}' -> OK
    JSON.MERGE m $ '{"a":{"b":null,"e":{"f":null}},"d":{"g":1},"h":null}' -> OK
    JSON.MERGE m $.i 5 -> OK
    JSON.MERGE m $.j.k 5 -> (nil)
    JSON.GET m -> {"a":{"e":{}},"d":{"g":1},"i":5}
    JSON.SET k $ '{"a":{"a":1},"b":[0,1,2,3,{"a":2.5}],"c":"s","d":0}' -> OK
    JSON.DEL k $.b[3,0,0] -> 2
    JSON.CLEAR k $..a -> 2
    JSON.CLEAR k $..a -> 0
    JSON.GET k -> {"a":{},"b":[1,2,{"a":0}],"c":"s","d":0}
    JSON.DEL k $.none -> 0
    JSON.FORGET k $..* -> 4
    EXISTS k -> 0
    JSON.DEL k -> 0
    JSON.CLEAR k -> !key that doesn't exist
    JSON.DEL m -> 1
    EXISTS m -> 0)");
}

TEST_CASE_FIXTURE(EngineHarness, "JSON numbers, booleans, strings and arrays are changed") {
  PlayJson(*this, R"(
    JSON.SET k $ '{"i":1,"f":1.5,"s":"a","t":true,"a":[[1],2],"m":9223372036854775807}' -> OK
    JSON.NUMINCRBY k $.* -1 -> [0,0.5,null,null,null,9223372036854775806]
    JSON.NUMINCRBY k $.* 2 -> !numeric overflow
    JSON.NUMMULTBY k '$["m","i"]' 1e300 -> !numeric overflow
    JSON.NUMINCRBY k i 2 -> 2
    JSON.NUMMULTBY k f 4 -> 2.0
    JSON.NUMINCRBY k s 1 -> !expected number but found string
    JSON.NUMINCRBY k i true -> !expected a JSON number
    JSON.NUMINCRBY k none 1 -> !does not exist
    JSON.NUMINCRBY none $ 1 -> !key that doesn't exist
    JSON.TOGGLE k t -> false
    JSON.TOGGLE k '$["t","s"]' -> <1 (nil)>
    JSON.STRAPPEND k $.s '"\u00e9"' -> <3>
    JSON.STRAPPEND k '"x"' -> !expected string but found object
    JSON.STRLEN k s -> 3
    JSON.ARRAPPEND k $.a 3 3.0 -> <4>
    JSON.ARRINSERT k $..* 2 0 -> !out of bounds
    JSON.ARRINSERT k a -1 null -> 5
    JSON.GET k a -> [[1],2,3,null,3.0]
    JSON.ARRINDEX k a 3.0 -> 4
    JSON.ARRINDEX k $.a [1] -> <0>
    JSON.ARRINDEX k a 3.0 0 -1 -> -1
    JSON.ARRINDEX k a 2 -3 -> -1
    JSON.ARRPOP k a -> 3.0
    JSON.ARRPOP k $.a 99 -> <null>
    JSON.ARRTRIM k a 1 -2 -> 1
    JSON.GET k a -> [2]
    JSON.ARRTRIM k a 5 9 -> 0
    JSON.ARRPOP k a -> (nil)
    JSON.SET n $ [[[1,2]]] -> OK
    JSON.ARRPOP n $..* 0 -> <[2] 1 (nil) (nil)>
    JSON.TYPE k $.* -> <integer number string boolean array integer>
    JSON.TYPE k none -> (nil)
    JSON.OBJKEYS k -> <i f s t a m>
    JSON.OBJLEN k $ -> <6>
    JSON.OBJLEN none -> (nil)
    JSON.OBJLEN none $ -> !key that doesn't exist
    JSON.ARRLEN k '$["a","s"]' -> <0 (nil)>
    JSON.SET n $ '{"a":[1.5,null,false]}' -> OK
    JSON.RESP n -> <{ a <[ 1.5 (nil) false>>
    JSON.DEBUG MEMORY n $.a[1] -> <1>
    JSON.DEBUG MEMORY none -> 0
    JSON.DEBUG HELP -> !MEMORY key [path])");
  Run("HELLO 3");
  CHECK(client().Wire("JSON.NUMINCRBY k i 1") == "*1\r\n:3\r\n");
  CHECK(client().Wire("JSON.NUMINCRBY k $.f 0.5") == "*1\r\n,2.5\r\n");
  CHECK(client().Wire("JSON.TYPE k $.a") == "*1\r\n*1\r\n$5\r\narray\r\n");
  CHECK(client().Wire("JSON.TYPE none") == "*1\r\n_\r\n");
  CHECK(client().Wire("JSON.GET k a") == "$2\r\n[]\r\n");
}

TEST_CASE_FIXTURE(EngineHarness, "a change of JSON is an event with the command's name") {
  TestClient& listener = NewClient();
  Run("CONFIG SET notify-keyspace-events Ed");
  listener.Run("PSUBSCRIBE *");
  Run("JSON.SET k $ [1]");
  CHECK(listener.Received().find("__keyevent@0__:json.set") != std::string::npos);
  Run("JSON.TOGGLE k $[0]");
  CHECK(listener.Received().empty());
}

TEST_CASE_FIXTURE(EngineHarness,
                  "a JSON document is limited in depth and size, and so is a reply") {
  const auto nested = [](size_t depth) {
    return std::string(depth, '[') + std::string(depth, ']');
  };
  PlayJson(*this, "JSON.SET k $ " + nested(129) + " -> !128 levels\n" + "JSON.SET k $ " +
                      nested(5000) + " -> !128 levels\n" + "JSON.SET k $ " + nested(128) +
                      " -> OK\n" + "JSON.ARRAPPEND k $..* [] -> !128 levels\n" +
                      "JSON.SET k $[0] " + nested(128) + " -> !128 levels\n" +
                      "JSON.MERGE k $[0] " + nested(128) + " -> !128 levels\n" +
                      "JSON.GET k $..*..*..*..*..*..x -> !too many steps\n" + "JSON.GET k -> " +
                      nested(128));
  PlayJson(*this, "JSON.MGET k $..*..*..*..*..*..x -> !too many steps");
  // All elements share the one string.
  const std::string megabyte = '"' + std::string(1'000'000 - 20, 'x') + '"';
  RunArgs({"JSON.SET", "k", "$", RepeatedJson("0", 513)});
  CHECK(RunArgs({"JSON.SET", "k", "$[*]", megabyte}).find("512 MB") != std::string::npos);
  CHECK(Run("JSON.TYPE k [512]") == "\"integer\"");
  CHECK(RunArgs({"JSON.SET", "k", "$[1:]", megabyte}) == "OK");
  PlayJson(*this, R"(
    CONFIG SET proto-max-bulk-len 1mb -> OK
    JSON.GET k -> !proto-max-bulk-len
    JSON.RESP k -> !proto-max-bulk-len
    JSON.MGET k k [1] -> !proto-max-bulk-len
    JSON.SET k $ [] -> OK)");
  RunArgs({"JSON.ARRAPPEND", "k", "$", RepeatedJson(megabyte, 2)});
  PlayJson(*this, "JSON.ARRPOP k -> !proto-max-bulk-len\nJSON.ARRLEN k -> 1");
}

TEST_CASE("only a command with one plain path counts as quick in a large JSON document") {
  const auto is_quick = [](std::string_view line) {
    return WorkOfJsonPath(Split(line, ' '), 1000) < 1000;
  };
  for (const char* line : {"JSON.GET k $.a", "JSON.SET k a[1] 2"}) CHECK(is_quick(line));
  for (const char* line : {"JSON.GET k", "JSON.SET k $..a 1", "json.get k a $..b",
                           "JSON.GET k INDENT _", "JSON.GET k noescape"})
    CHECK(!is_quick(line));
}

class JsonOnlooker final : public BusyHost {
 public:
  explicit JsonOnlooker(EngineHarness* engine) : engine_(engine), client_(&engine->NewClient()) {
    engine->shard().services().busy_host = this;
    engine->options().command.long_command_slice_us = 1;
    engine->clock().SetMonoStepNs(1'000'000);
  }
  ~JsonOnlooker() { engine_->shard().services().busy_host = nullptr; }
  bool stop_requested() const override { return false; }
  bool may_yield() const override { return true; }
  void Yield() override {
    Outbox::Suspended suspended = engine_->shard().outbox().Suspend();
    seen.push_back(client_->Run("JSON.GET k [0].n") + client_->Run("JSON.GET k [-1].n"));
    engine_->shard().outbox().Resume(std::move(suspended));
  }

  std::vector<std::string> seen;

 private:
  EngineHarness* engine_;
  TestClient* client_;
};

TEST_CASE_FIXTURE(EngineHarness,
                  "a change of many JSON values yields, and nobody sees half of it") {
  RunArgs(
      {"JSON.SET", "k", "$", RepeatedJson(R"({"n":1,"s":")" + std::string(90, 's') + "\"}", 100)});
  {
    JsonOnlooker onlooker(this);
    Run("JSON.NUMINCRBY k $..n 1");
    CHECK(onlooker.seen.size() > 50);
    CHECK(onlooker.seen == std::vector<std::string>(onlooker.seen.size(), R"("1""1")"));
  }
  PlayJson(*this, "JSON.GET k $..n.sum() -> [200]");
}

}  // namespace
}  // namespace torc

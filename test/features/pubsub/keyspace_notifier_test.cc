#include <doctest/doctest.h>

#include <string>

#include "support/engine_harness.h"

namespace torc {
namespace {

// A client that hears everything, and what it has heard: "channel message" each.
class Listener {
 public:
  explicit Listener(EngineHarness& engine) : client_(engine.NewClient()) {
    client_.Run("PSUBSCRIBE __*__:*");
  }
  std::string Heard() {
    const std::string bytes = client_.Received();
    std::string out;
    // Messages are arrays of four bulk strings: the third is the channel, the fourth the message.
    size_t at = 0;
    for (int word = 0; at < bytes.size(); word = (word + 1) % 4) {
      if (word == 0) at = bytes.find("\r\n", at) + 2;
      const size_t line_end = bytes.find("\r\n", at);
      const size_t size = std::stoul(bytes.substr(at + 1, line_end - at - 1));
      const std::string text = bytes.substr(line_end + 2, size);
      if (word == 2) out += (out.empty() ? "" : ", ") + text;
      if (word == 3) out += " " + text;
      at = line_end + 2 + size + 2;
    }
    return out;
  }

 private:
  TestClient& client_;
};

TEST_CASE("events are published as messages, as far as their class is asked for") {
  EngineHarness engine;
  Listener listener(engine);
  engine.Run("SET k v");
  CHECK(listener.Heard().empty());
  engine.Run("CONFIG SET notify-keyspace-events KEA");
  engine.Run("SET k v EX 10");
  CHECK(listener.Heard() ==
        "__keyspace@0__:k set, __keyevent@0__:set k, __keyspace@0__:k expire, "
        "__keyevent@0__:expire k");
  engine.Run("GET none");
  CHECK(listener.Heard().empty());
  engine.Run("CONFIG SET notify-keyspace-events E$");
  engine.Run("MULTI");
  engine.Run("SELECT 3");
  engine.Run("APPEND k v");
  engine.Run("DEL k");
  engine.Run("EXEC");
  CHECK(listener.Heard() == "__keyevent@3__:append k");
  engine.Run("CONFIG SET notify-keyspace-events ''");
  engine.Run("SET k v");
  CHECK(listener.Heard().empty());
}

TEST_CASE("expired keys, misses and new keys are told of where they are asked for") {
  EngineHarness engine;
  Listener listener(engine);
  engine.Run("CONFIG SET notify-keyspace-events Exmn");
  engine.Run("SET k v PX 100");
  engine.Run("SET k v PX 100");
  engine.Run("SET l v PX 100");
  CHECK(listener.Heard() == "__keyevent@0__:new k, __keyevent@0__:new l");
  engine.AdvanceMs(101);
  engine.Run("GET k");
  CHECK(listener.Heard() == "__keyevent@0__:expired k, __keyevent@0__:keymiss k");
  engine.Tick();
  CHECK(listener.Heard() == "__keyevent@0__:expired l");
}

TEST_CASE("new keys and misses come among a command's other events, where they happened") {
  EngineHarness engine;
  Listener listener(engine);
  engine.Run("CONFIG SET notify-keyspace-events EAmn");
  const auto heard = [&](const char* command) {
    engine.Run(command);
    std::string out = listener.Heard();
    constexpr std::string_view kPrefix = "__keyevent@0__:";
    for (size_t at = 0; (at = out.find(kPrefix)) != std::string::npos;) {
      out.erase(at, kPrefix.size());
    }
    return out;
  };
  CHECK(heard("MSET a 1 b 2") == "new a, set a, new b, set b");
  CHECK(heard("SET c 1 GET") == "keymiss c, new c, set c");
  CHECK(heard("SET none 1 XX GET") == "keymiss none");
  CHECK(heard("XAUTOCLAIM none g c abc 0") == "keymiss none");
  CHECK(heard("GETSET d 1") == "keymiss d, new d, set d");
  CHECK(heard("RENAME c d") == "new d, rename_from c, rename_to d");
  CHECK(heard("RENAME d e") == "new e, rename_from d, rename_to e");
  CHECK(heard("COPY e a REPLACE") == "new a, copy_to a");
  CHECK(heard("COPY e f") == "new f, copy_to f");
  CHECK(heard("OBJECT ENCODING none").empty());
  CHECK(heard("SADD s m") == "new s, sadd s");
  CHECK(heard("SMOVE s t m") == "srem s, del s, new t, sadd t");
  CHECK(heard("PFMERGE h none") == "keymiss h, keymiss none, new h, pfadd h");
  CHECK(heard("XREAD STREAMS x 0") == "keymiss x, keymiss x");
}

TEST_CASE("the classes are one word") {
  EngineHarness engine;
  CHECK(engine.RunArgs({"CONFIG", "SET", "notify-keyspace-events", "Kx "})
            .find("Invalid event class character") != std::string::npos);
}

TEST_CASE("the classes are shown in one order, all of them as A") {
  EngineHarness engine;
  const auto shown = [&](const std::string& flags) {
    engine.RunArgs({"CONFIG", "SET", "notify-keyspace-events", flags});
    return engine.Run("CONFIG GET notify-keyspace-events");
  };
  const auto is = [](const std::string& flags) {
    return "[\"notify-keyspace-events\", \"" + flags + "\"]";
  };
  CHECK(shown("KEA") == is("AKE"));
  CHECK(shown("g$lshzxetd") == is("A"));
  CHECK(shown("AKEmn") == is("AKEm"));
  CHECK(shown("Knm") == is("nKm"));
  CHECK(shown("Ex") == is("xE"));
  CHECK(shown("zK") == is("zK"));
  CHECK(engine.Run("CONFIG SET notify-keyspace-events Q").find("Invalid event class") !=
        std::string::npos);
  CHECK(shown("") == is(""));
}

TEST_CASE("subscribers hear which fields of a hash an event is about") {
  EngineHarness engine;
  Listener listener(engine);
  engine.Run("CONFIG SET notify-keyspace-events STh");
  engine.Run("HSET myhash field1 val1 field2 val2");
  CHECK(listener.Heard() ==
        "__subkeyspace@0__:myhash hset|6:field1,6:field2, "
        "__subkeyevent@0__:hset 6:myhash|6:field1,6:field2");
  engine.Run("CONFIG SET notify-keyspace-events VIh");
  CHECK(engine.Run("CONFIG GET notify-keyspace-events") == R"(["notify-keyspace-events", "hIV"])");
  engine.Run("HDEL myhash field1 none");
  CHECK(listener.Heard() ==
        "__subkeyspaceitem@0__:myhash\nfield1 hdel, __subkeyspaceevent@0__:hdel|myhash 6:field1");
  engine.RunArgs({"HSETNX", "line\nbreak", "a,b", "1"});
  CHECK(listener.Heard() == "__subkeyspaceevent@0__:hset|line\nbreak 3:a,b");
  engine.Run("SET k v");
  engine.Run("HSETNX myhash field2 other");
  CHECK(listener.Heard().empty());
}

TEST_CASE("each command on a hash names its fields") {
  EngineHarness engine;
  Listener listener(engine);
  engine.Run("CONFIG SET notify-keyspace-events Sh");
  const auto heard = [&](const char* command) {
    engine.Run(command);
    std::string text = listener.Heard();
    for (size_t at; (at = text.find("__subkeyspace@0__:h ")) != std::string::npos;) {
      text.erase(at, std::string_view("__subkeyspace@0__:h ").size());
    }
    return text;
  };
  CHECK(heard("HMSET h a 1 b 2 c 3 d 4") == "hset|1:a,1:b,1:c,1:d");
  CHECK(heard("HINCRBY h a 1") == "hincrby|1:a");
  CHECK(heard("HINCRBYFLOAT h a 1") == "hincrbyfloat|1:a");
  CHECK(heard("HEXPIRE h 100 FIELDS 3 a none b") == "hexpire|1:a,1:b");
  CHECK(heard("HEXPIRE h 0 FIELDS 1 d") == "hdel|1:d");
  CHECK(heard("HPERSIST h FIELDS 2 a c") == "hpersist|1:a");
  CHECK(heard("HGETEX h PERSIST FIELDS 1 b") == "hpersist|1:b");
  CHECK(heard("HGETEX h EX 100 FIELDS 1 b") == "hexpire|1:b");
  CHECK(heard("HSETEX h EX 100 FIELDS 2 x 1 y 2") == "hset|1:x,1:y, hexpire|1:x,1:y");
  CHECK(heard("HGETDEL h FIELDS 2 x none") == "hdel|1:x");
  engine.AdvanceMs(100'001);
  engine.Tick();
  CHECK(heard("PING") == "hexpired|1:b,1:y");
}

TEST_CASE("a value that takes the place of another is announced, and so is another type") {
  EngineHarness engine;
  Listener listener(engine);
  engine.Run("CONFIG SET notify-keyspace-events Eoc");
  engine.Run("SET string 1");
  engine.Run("SADD set 1");
  engine.Run("GEOADD zset 1 1 place");
  CHECK(listener.Heard().empty());
  const std::string both = "__keyevent@0__:overwritten k, __keyevent@0__:type_changed k";
  for (const char* line :
       {"SET k v", "SETEX k 9 v", "MSET k v", "MSETEX 1 k v", "BITOP NOT k string",
        "SUNIONSTORE k set", "ZUNIONSTORE k 1 zset", "ZRANGESTORE k zset 0 1", "SORT set STORE k",
        "GEORADIUS zset 1 1 1 km STORE k", "COPY set k REPLACE"}) {
    CAPTURE(line);
    engine.Run("DEL k");
    engine.Run("HSET k f v");
    engine.Run(line);
    CHECK(listener.Heard() == both);
    engine.Run(line);
    CHECK(listener.Heard() == "__keyevent@0__:overwritten k");
  }
  engine.RunArgs({"RESTORE", "k", "0", engine.Ask("DUMP zset").text, "REPLACE"});
  CHECK(listener.Heard() == both);
  engine.Run("RENAME string k");
  CHECK(listener.Heard() == both);
  engine.Run("INCR k");
  engine.Run("APPEND k 1");
  CHECK(listener.Heard().empty());
  engine.Run("CONFIG SET notify-keyspace-events EAco");
  CHECK(engine.Run("CONFIG GET notify-keyspace-events") == R"(["notify-keyspace-events", "AocE"])");
}

TEST_CASE("MSETEX announces its deadline, and HSETEX fields that end at once") {
  EngineHarness engine;
  Listener listener(engine);
  engine.Run("CONFIG SET notify-keyspace-events EA");
  engine.Run("MSETEX 1 k v EX 10");
  CHECK(listener.Heard() == "__keyevent@0__:expire k, __keyevent@0__:set k");
  engine.Run("HSETEX h PXAT 1 FIELDS 1 f v");
  CHECK(listener.Heard() == "__keyevent@0__:hset h, __keyevent@0__:hdel h, __keyevent@0__:del h");
}

}  // namespace
}  // namespace torc

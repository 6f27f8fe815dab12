#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "base/text.h"
#include "support/engine_harness.h"

namespace torc {
namespace {

void FillWith(EngineHarness& engine, const std::string& prefix, int count) {
  for (int i = 0; i < count; ++i) engine.Run("SET " + prefix + std::to_string(i) + " v");
}

// As the loop does: again in each turn until it replies.
std::string RunToEnd(TestClient& client, const std::string& line) {
  std::string reply = client.Run(line);
  while (reply == "(no reply)") reply = client.Run(line);
  return reply;
}

struct Pages {
  int count = 0;
  size_t key_count = 0;
};

Pages PagesOf(EngineHarness& engine, const std::string& options) {
  Pages pages;
  for (std::string cursor; cursor != "0"; ++pages.count) {
    const Reply page = engine.Ask(Format("SCAN 0%s %s", cursor.c_str(), options.c_str()));
    cursor = page.elements[0].text;
    pages.key_count += page.elements[1].elements.size();
  }
  return pages;
}

TEST_CASE("SCAN with a filter goes on until it has COUNT keys, or its slice is over") {
  EngineHarness engine;
  FillWith(engine, "other:", 5000);
  FillWith(engine, "rare:", 5);
  engine.Run("SADD set m");
  const int plain_count = PagesOf(engine, "").count;
  for (const char* const filter : {"MATCH rare:*", "TYPE set"}) {
    CHECK(PagesOf(engine, filter).count * 20 < plain_count);
  }
  CHECK(PagesOf(engine, "MATCH rare:*").key_count == 5);
  CHECK(PagesOf(engine, "MATCH other:*").count * 2 > plain_count);

  engine.clock().SetMonoStepNs(kNsPerMs);
  CHECK(PagesOf(engine, "MATCH rare:*").count == plain_count);
  engine.clock().SetMonoStepNs(0);
  engine.Run("CONFIG SET long-command-slice-us 0");
  CHECK(PagesOf(engine, "MATCH rare:*").count == plain_count);
}

TEST_CASE("DELMATCH deletes the live keys of its database that match, as UNLINK") {
  EngineHarness engine;
  engine.Run("MSET page:1 a pages b");
  engine.Run("SET page:old v PX 5");
  engine.Run("SELECT 1");
  engine.Run("HSET page:1 f v");
  engine.Run("SELECT 0");
  engine.AdvanceMs(10);
  engine.TakeEffects();
  CHECK(engine.Run("DELMATCH page:*") == "1");
  CHECK(engine.TakeEffects().back().find("UNLINK page:1") != std::string::npos);
  CHECK(engine.Run("DELMATCH page:*") == "0");
  CHECK(engine.Run("DELMATCH \"\"") == "0");
  CHECK(engine.Run("DBSIZE") == "1");
  engine.Run("SELECT 1");
  CHECK(engine.Run("DELMATCH *") == "1");
}

TEST_CASE("others are served while DELMATCH runs, and a refusal ends it") {
  EngineHarness engine;
  FillWith(engine, "page:", 3000);
  engine.clock().SetMonoStepNs(kNsPerMs);
  TestClient& other = engine.NewClient();
  for (int turn = 0; turn < 2; ++turn) REQUIRE(engine.Run("DELMATCH page:*") == "(no reply)");
  const size_t left_count = engine.keyspace().KeyCount(DbIndex(0));
  REQUIRE(left_count > 2000);
  REQUIRE(left_count < 3000);

  other.Run("ACL SETUSER default -delmatch");
  CHECK(engine.Run("DELMATCH page:*").starts_with("(error) NOPERM"));
  other.Run("ACL SETUSER default +delmatch");
  CHECK(RunToEnd(engine.client(), "DELMATCH none:*") == "0");
  CHECK(RunToEnd(engine.client(), "DELMATCH page:*") == std::to_string(left_count));
}

TEST_CASE("DELMATCH leaves the keys that its user may not delete, and says so") {
  EngineHarness engine;
  engine.Run("MSET mine:1 a mine:2 b read:1 c theirs:1 d");
  engine.Run("ACL SETUSER shop on nopass ~mine:* %R~read:* +@all");
  TestClient& shop = engine.NewClient();
  shop.Run("AUTH shop any");
  CHECK(shop.Run("DELMATCH mine:1*") == "1");
  CHECK(shop.Run("DELMATCH *") ==
        "(error) NOPERM DELMATCH has removed 1 key. Others match that this user may not delete");
  CHECK(engine.Run("EXISTS read:1 theirs:1") == "2");
  engine.Run("SET mine:3 v");
  engine.Run("ACL SETUSER shop -del -unlink");
  CHECK(shop.Run("DELMATCH mine:*").starts_with("(error) NOPERM DELMATCH has removed 0 keys"));
}

TEST_CASE("DELMATCH is refused where it would have to be atomic") {
  EngineHarness engine;
  engine.Run("SET k v");
  CHECK(engine.RunArgs({"EVAL", "return redis.call('DELMATCH', '*')", "0"})
            .starts_with("(error) ERR This Redis command is not allowed from script"));
  engine.Run("MULTI");
  CHECK(engine.Run("DELMATCH *") == "(error) ERR Command not allowed inside a transaction");
  engine.Run("DISCARD");

  // A log's commands are not checked.
  engine.client().session().internal = true;
  engine.Run("MULTI");
  engine.Run("DELMATCH *");
  CHECK(engine.Ask("EXEC").elements.size() == 1);
  CHECK(engine.Run("EXISTS k") == "1");
}

TEST_CASE("watchers and blocked consumers learn of DELMATCH") {
  EngineHarness engine;
  engine.Run("XGROUP CREATE page:log g $ MKSTREAM");
  TestClient& watcher = engine.NewClient();
  TestClient& consumer = engine.NewClient();
  watcher.Run("WATCH page:log");
  REQUIRE(consumer.Run("XREADGROUP GROUP g c BLOCK 0 STREAMS page:log >") == "(blocked)");
  CHECK(engine.Run("DELMATCH page:*") == "1");
  CHECK(consumer.Received().starts_with("-"));
  watcher.Run("MULTI");
  CHECK(watcher.Wire("EXEC") == "*-1\r\n");
}

}  // namespace
}  // namespace torc

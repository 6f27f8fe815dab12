// Changes that are taken back, and partitions that move to another keyspace.

#include "store/undo_log.h"

#include <doctest/doctest.h>

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/memory.h"
#include "store/undo_copies.h"
#include "support/command_stream.h"
#include "support/fake_clock.h"
#include "support/test_shard.h"

namespace torc {
namespace {

class Client {
 public:
  explicit Client(Shard* shard) : shard_(shard) { shard->Welcome(session_, ClientId(1)); }
  ~Client() { shard_->Farewell(session_); }
  // Returns whether the reply is no error.
  bool Run(const std::vector<std::string>& words) {
    const std::vector<std::string_view> argv(words.begin(), words.end());
    shard_->BeginTurn();
    shard_->Execute(session_, argv);
    const bool is_error = session_.replies.bytes().view().starts_with('-');
    session_.replies.bytes().Clear();
    return !is_error;
  }

 private:
  Shard* shard_;
  Session session_;
};

TEST_CASE("whatever commands did can be taken back, flushes and expiries among it") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    FakeClock clock;
    TestShard test({.partition_count = 3, .hash_seed = seed}, &clock);
    Client client(&test.shard());
    CommandStream stream(seed);
    for (int i = 0; i < 300; ++i) client.Run(stream.Next());
    Keyspace& keyspace = test.shard().keyspace();
    const uint64_t before = keyspace.Digest();
    UndoLog undo;
    keyspace.undo().SetUndo(&undo);
    for (int i = 0; i < 200; ++i) {
      client.Run(stream.Next());
      if (stream.Below(50) == 0) client.Run({"FLUSHALL"});
      if (stream.Below(20) == 0) clock.AdvanceMs(300);
      if (stream.Below(20) == 0) test.shard().Tick();
    }
    keyspace.undo().Undo(undo.TakeAll());
    keyspace.undo().SetUndo(nullptr);
    CHECK(keyspace.Digest() == before);
  }
}

TEST_CASE("a partition leaves one keyspace for another with all that is counted of it") {
  FakeClock clock;
  const TestShard::Settings settings{.partition_count = 4, .hash_seed = 9};
  TestShard from(settings, &clock);
  TestShard to(settings, &clock);
  Client client(&from.shard());
  CommandStream stream(1);
  for (int i = 0; i < 500; ++i) client.Run(stream.Next());
  Keyspace& source = from.shard().keyspace();
  Keyspace& target = to.shard().keyspace();
  const uint64_t digest = source.Digest();
  const size_t bytes = source.usage().data_bytes();
  REQUIRE(digest != 0);
  for (uint16_t i = 0; i < 4; ++i) {
    target.partitions().PutPartition(PartitionId(i),
                                     source.partitions().TakePartition(PartitionId(i)));
  }
  CHECK(target.Digest() == digest);
  CHECK(target.usage().data_bytes() == bytes);
  CHECK(source.Digest() == 0);
  CHECK(source.usage().data_bytes() == 0);
  for (const DbIndex db : target.NonEmptyDatabases()) {
    const FiguresByType kept = target.usage().Figures(db);
    const FiguresByType counted = target.usage().CountFigures(db);
    for (size_t type = 0; type < kept.size(); ++type) {
      CHECK(kept[type].key_count == counted[type].key_count);
      CHECK(kept[type].entry_bytes == counted[type].entry_bytes);
      CHECK(kept[type].value_bytes == counted[type].value_bytes);
    }
  }
  target.partitions().DropPartition(target.partitions().TakePartition(PartitionId(0)));
  while (target.graveyard().Reclaim(100)) {
  }
  CHECK(target.usage().data_bytes() < bytes);
}

// Sums up what a snapshot shows, as Keyspace::Digest does.
struct DigestOfShown final : SnapshotVisitor {
  explicit DigestOfShown(const Keyspace* of) : keyspace(of) {}
  void Visit(DbIndex db, const Entry& entry) override {
    digest += EntryDigest(*keyspace, db, entry);
    ++count;
  }
  const Keyspace* keyspace;
  uint64_t digest = 0;
  size_t count = 0;
};

TEST_CASE("a snapshot keeps its instant while partitions move, change there, and are dropped") {
  constexpr uint16_t kCount = 8;
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    CAPTURE(seed);
    FakeClock clock;
    const TestShard::Settings settings{.partition_count = kCount, .hash_seed = seed};
    TestShard one(settings, &clock);
    TestShard other(settings, &clock);
    Keyspace* const twins[] = {&one.shard().keyspace(), &other.shard().keyspace()};
    Client clients[] = {Client(&one.shard()), Client(&other.shard())};
    twins[0]->partitions().SetTwin(twins[1]);
    CommandStream stream(seed);
    std::vector<size_t> where(kCount);
    const auto write = [&] {
      const std::string key = "key:" + std::to_string(stream.Below(400));
      Client& client = clients[where[twins[0]->Ref(key).partition.value()]];
      stream.Below(4) == 0 ? client.Run({"DEL", key}) : client.Run({"RPUSH", key, "item"});
    };
    for (size_t round = 0; round < 4; ++round) {
      for (int i = 0; i < 300; ++i) write();
      Keyspace& saved = *twins[round % 2];
      const uint64_t digest = saved.Digest();
      DigestOfShown shown(&saved);
      saved.snapshot().Begin(&shown);
      do {
        const size_t count = shown.count;
        const PartitionId partition(static_cast<uint16_t>(stream.Below(kCount)));
        size_t& at = where[partition.value()];
        PartitionData data = twins[at]->partitions().TakePartition(partition);
        at = 1 - at;
        stream.Below(5) == 0 ? twins[at]->partitions().DropPartition(std::move(data))
                             : twins[at]->partitions().PutPartition(partition, std::move(data));
        CHECK(shown.count == count);  // no entry is looked at for it
        for (int i = 0; i < 20; ++i) write();
        saved.graveyard().Reclaim(100);
      } while (saved.snapshot().Advance(stream.Below(2)));
      CHECK(shown.digest == digest);
    }
  }
}

using Words = std::vector<std::string>;

// Writes to a few strings of 0 to 300 kB and to a stream, and whatever else may happen to such keys.
Words NextPartialWrite(CommandStream& random) {
  const auto number = [&](uint64_t bound) { return std::to_string(random.Below(bound)); };
  const std::string key = "s" + number(3);
  const uint64_t bytes = std::vector<uint64_t>{900, 3000, 3000, 300'000}[random.Below(4)];
  const std::string text(random.Below(40), static_cast<char>('a' + random.Below(26)));
  const std::string group = "g" + number(2);
  const std::vector<Words> commands = {
      {"SETBIT", key, number(8 * bytes), number(2)},
      {"SETRANGE", key, number(bytes), text},
      {"SETRANGE", key, number(50), text},
      {"APPEND", key, text},
      {"BITFIELD", key, "SET", "i64", number(400), "-" + number(99), "INCRBY", "u13", number(400),
       "4321", "SET", "u9", number(8 * bytes), "511"},
      {"PEXPIRE", key, number(3000)},
      {"PERSIST", key},
      {"GETEX", key, "PX", "5000"},
      {"PFADD", "hll", number(1'000'000), number(1'000'000)},
      {"PFCOUNT", "hll"},
      {"XADD", "x", "IDMP", "p" + number(50), number(200), "*", "f", "v"},
      {"XREADGROUP", "GROUP", group, "c" + number(80), "COUNT", "1", "STREAMS", "x", ">"}};
  const std::vector<Words> rare = {{"SET", key, std::string(bytes, 'v')},
                                   {"DEL", key},
                                   {"RENAME", key, "s" + number(3)},
                                   {"COPY", key, "s" + number(3), "REPLACE"},
                                   {"PEXPIRE", "x", "100000" + number(9)},
                                   {"PERSIST", "x"},
                                   {"XGROUP", "CREATE", "x", "g" + number(60), "0"},
                                   {"XGROUP", "DELCONSUMER", "x", group, "c" + number(80)}};
  const std::vector<Words>& from = random.Below(6) == 0 ? rare : commands;
  return from[random.Below(from.size())];
}

// The digest of the keys that `images` are of, as VisitAsBefore shows them, and of all others.
uint64_t DigestAsBefore(Keyspace* keyspace, const std::vector<UndoImage>& images) {
  KeySet keys;
  for (const UndoImage& image : images) keys.emplace(image.db, image.key_text());
  DigestOfShown shown(keyspace);
  VisitAsBefore(keyspace, images, keys, &shown);
  keyspace->ForEach(DbIndex(0), [&](const Entry& entry) {
    if (!keys.contains({DbIndex(0), entry.key()})) shown.Visit(DbIndex(0), entry);
  });
  return shown.digest;
}

TEST_CASE("a flush that may be undone does not wait for a snapshot, which still has its keys") {
  enum class Fate : uint8_t { kCommitted, kUndone, kOpen };
  for (const Fate fate : {Fate::kCommitted, Fate::kUndone, Fate::kOpen}) {
    for (const size_t steps : {size_t{0}, size_t{3}}) {
      CAPTURE(static_cast<int>(fate));
      CAPTURE(steps);
      FakeClock clock;
      TestShard test({.partition_count = 4}, &clock);
      Client client(&test.shard());
      Keyspace& keyspace = test.shard().keyspace();
      for (int i = 0; i < 5000; ++i) client.Run({"SET", std::to_string(i), "v"});
      const uint64_t saved = keyspace.Digest();
      UndoLog undo;
      keyspace.undo().SetUndo(&undo);
      DigestOfShown shown(&keyspace);
      keyspace.snapshot().Begin(&shown);
      for (size_t i = 0; i < steps; ++i) keyspace.snapshot().Advance(1);
      const size_t shown_before = shown.count;
      client.Run({"FLUSHALL"});
      CHECK(shown.count == shown_before);
      client.Run({"SET", "1", "later"});
      if (fate == Fate::kCommitted) keyspace.undo().Forget(undo.TakeAll());
      if (fate == Fate::kUndone) keyspace.undo().Undo(undo.TakeAll());
      while (keyspace.snapshot().Advance(100)) keyspace.graveyard().Reclaim(1000);
      CHECK(shown.count == 5000);
      CHECK(shown.digest == saved);
      keyspace.undo().Undo(undo.TakeAll());
      CHECK((keyspace.Digest() == saved) == (fate != Fate::kCommitted));
      keyspace.undo().SetUndo(nullptr);
    }
  }
}

TEST_CASE("writes in place are taken back exactly, unit by unit, also under a snapshot") {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    CAPTURE(seed);
    FakeClock clock;
    TestShard test({.partition_count = 1, .hash_seed = seed}, &clock);
    Client client(&test.shard());
    Keyspace& keyspace = test.shard().keyspace();
    REQUIRE(client.Run({"XGROUP", "CREATE", "x", "g0", "0", "MKSTREAM"}));
    REQUIRE(client.Run({"PFADD", "hll", "a"}));
    REQUIRE(client.Run({"PFDEBUG", "TODENSE", "hll"}));
    CommandStream random(seed);
    UndoLog undo;
    keyspace.undo().SetUndo(&undo);
    for (int round = 0; round < 25; ++round) {
      std::vector<std::pair<uint64_t, std::vector<UndoImage>>> units;  // with the digest before
      for (uint64_t i = 1 + random.Below(10); i > 0; --i) {
        const uint64_t before = keyspace.Digest();
        for (uint64_t j = 1 + random.Below(6); j > 0; --j) client.Run(NextPartialWrite(random));
        units.emplace_back(before, undo.TakeAll());
        REQUIRE(DigestAsBefore(&keyspace, units.back().second) == before);
        clock.AdvanceMs(50);
      }
      const uint64_t saved = keyspace.Digest();
      DigestOfShown shown(&keyspace);
      keyspace.snapshot().Begin(&shown);
      for (const uint64_t agreed = random.Below(units.size()); units.size() > agreed;) {
        keyspace.undo().Undo(std::move(units.back().second));
        REQUIRE(keyspace.Digest() == units.back().first);
        units.pop_back();
      }
      while (keyspace.snapshot().Advance(100)) {
      }
      CHECK(shown.digest == saved);
      for (auto& unit : units) keyspace.undo().Forget(std::move(unit.second));
      const FiguresByType kept = keyspace.usage().Figures(DbIndex(0));
      const FiguresByType counted = keyspace.usage().CountFigures(DbIndex(0));
      for (size_t type = 0; type < kept.size(); ++type) {
        CHECK(kept[type].value_bytes == counted[type].value_bytes);
      }
    }
    keyspace.undo().SetUndo(nullptr);
  }
}

// Commands, separated by `;`, in which each `#` stands for a number.
void RunNumbered(Client& client, std::string_view script, size_t number) {
  Words words(1);
  for (const char letter : std::string(script) + ';') {
    if (letter == ' ') {
      words.emplace_back();
    } else if (letter != ';') {
      words.back() += letter == '#' ? std::to_string(number) : std::string(1, letter);
    } else if (!words[0].empty()) {
      if (!client.Run(words)) FAIL(script);
      words = Words(1);
    }
  }
}

struct LargeValue {
  std::string_view once;  // makes the key
  std::string_view each;  // then adds one of many parts
  std::vector<std::string_view> changes;
};

TEST_CASE(
    "the undo images of a sketch stay small when a command writes its bytes again and again") {
  FakeClock clock;
  TestShard test({.partition_count = 1}, &clock);
  Client client(&test.shard());
  Keyspace& keyspace = test.shard().keyspace();
  RunNumbered(client, "CF.RESERVE k 4 MAXITERATIONS 65535 EXPANSION 0", 0);
  const uint64_t digest = keyspace.Digest();
  UndoLog undo;
  keyspace.undo().SetUndo(&undo);
  RunNumbered(client, "CF.INSERT k ITEMS x x x x x x", 0);
  std::vector<UndoImage> images = undo.TakeAll();
  CHECK(images.at(0).patch->ranges.size() < 10'000);
  CHECK(keyspace.Digest() != digest);
  keyspace.undo().Undo(std::move(images));
  keyspace.undo().SetUndo(nullptr);
  CHECK(keyspace.Digest() == digest);
}

TEST_CASE("an undo image takes memory for the change, not for the value") {
  constexpr size_t kParts = 4000;
  constexpr size_t kChanges = 20;
  const std::vector<std::string_view> of_strings = {"SETBIT k # 1",
                                                    "SETRANGE k # text",
                                                    "APPEND k text",
                                                    "BITFIELD k SET u8 # 7 INCRBY i64 9# 1",
                                                    "EXPIRE k 9#;SETBIT k 1# 1",
                                                    "PERSIST k;APPEND k text;EXPIRE k 9#",
                                                    "RENAME k other;RENAME other k"};
  const std::string long_element = "RPUSH k " + std::string(200'000, 'v');
  const std::vector<LargeValue> values = {
      {long_element, "", {"RPUSH k v;RPOP k", "LPUSH k v;LPOP k"}},
      {"SETRANGE k 100000 v", "", of_strings},
      {"SETRANGE k 2000000 v", "", of_strings},
      {"PFADD k a;PFDEBUG TODENSE k", "", {"PFADD k new#", "PFADD k other#;PFCOUNT k"}},
      {"", "RPUSH k an-element-of-some-length-#", {"RPUSH k #", "LPOP k", "LSET k # v"}},
      {"", "SADD k member#", {"SADD k new#", "SPOP k", "RENAME k other;RENAME other k"}},
      {"", "HSET k field# value#", {"HSET k new# v", "HEXPIRE k 99 FIELDS 1 new#", "HDEL k new#"}},
      {"", "ZADD k # member#", {"ZADD k # new#", "ZPOPMIN k", "EXPIRE k 9#"}},
      {"BF.RESERVE k 0.01 500000", "BF.ADD k #", {"BF.ADD k new#"}},
      {"BF.RESERVE k 0.01 4010", "BF.ADD k #", {"BF.MADD k a# b# c# d# e#"}},
      {"CF.RESERVE k 1024", "CF.ADD k #", {"CF.ADD k new#", "CF.DEL k #"}},
      {"CMS.INITBYDIM k 50000 5", "CMS.INCRBY k # 1", {"CMS.INCRBY k # 1"}},
      {"TOPK.RESERVE k 5 10000 5 0.9", "TOPK.ADD k #", {"TOPK.INCRBY k new# 9#"}},
      {"TDIGEST.CREATE k",
       "TDIGEST.ADD k #",
       {"TDIGEST.ADD k # # # # # # # # # # # # # # # # # # # # # # # # # #"}},
      {"", "FT.SUGADD k word# 1", {"FT.SUGADD k word# 1 INCR", "FT.SUGDEL k word#"}},
      {"JSON.SET k $ []",
       "JSON.ARRAPPEND k $ [#,0.123456789,0.123456789]",
       {"JSON.SET k $[#][0] 9#", "JSON.ARRAPPEND k $ #", "JSON.ARRPOP k $ 0"}},
      {"JSON.SET k $ {}",
       "JSON.SET k $.member# #",
       {"JSON.SET k $.new# 1", "JSON.DEL k $.member#"}},
      {"",
       "VADD k VALUES 2 # 1000 element# M 4 EF 4",
       {"VADD k VALUES 2 # 7 element# M 4", "VSETATTR k element# {}", "VREM k element#"}},
      {"", "ARSET k # value#", {"ARSET k # new", "ARDEL k #"}},
      {"XADD k * f v", "XGROUP CREATE k g# 0", {"XREADGROUP GROUP g# c STREAMS k >"}},
      {"XGROUP CREATE k g 0 MKSTREAM",
       "XADD k 1-# f v;XREADGROUP GROUP g c# STREAMS k >",
       {"XADD k * f v", "XACK k g 1-#", "XREADGROUP GROUP g c# COUNT 1 CLAIM 0 STREAMS k >"}},
      {"", "XADD k IDMP p# id * f v", {"XADD k IDMP p# new * f v"}},
      {"XADD k * f v;XCFGSET k IDMP-MAXSIZE 10000",
       "XADD k IDMP p # * f v",
       {"XADD k IDMP p new# * f v"}}};
  for (const LargeValue& value : values) {
    FakeClock clock;
    TestShard test({.partition_count = 1}, &clock);
    Client client(&test.shard());
    Keyspace& keyspace = test.shard().keyspace();
    RunNumbered(client, value.once, 0);
    for (size_t i = 1; i <= kParts && !value.each.empty(); ++i) RunNumbered(client, value.each, i);
    // A patch, or the nodes on the way to what has changed.
    const size_t image_bytes_max =
        value.each.empty() && value.once != long_element ? 2'000 : 16'000;
    for (const std::string_view change : value.changes) {
      CAPTURE(std::string(change));
      RunNumbered(client, change, kChanges + 1);  // with what is made once
      const uint64_t digest = keyspace.Digest();
      UndoLog undo;
      keyspace.undo().SetUndo(&undo);
      std::vector<std::vector<UndoImage>> units;
      MemoryMeter meter;
      meter.CountThisThread();
      const size_t before_bytes = meter.thread_bytes();
      for (size_t i = 1; i <= kChanges; ++i) {
        RunNumbered(client, change, i);
        units.push_back(undo.TakeAll());
      }
      const auto held_bytes = static_cast<int64_t>(meter.thread_bytes() - before_bytes);
      CHECK(held_bytes > 0);
      CHECK(held_bytes < static_cast<int64_t>(kChanges * image_bytes_max));
      for (; !units.empty(); units.pop_back()) keyspace.undo().Undo(std::move(units.back()));
      keyspace.undo().SetUndo(nullptr);
      CHECK(keyspace.Digest() == digest);
      while (keyspace.graveyard().Reclaim(1000)) {
      }
    }
  }
}

}  // namespace
}  // namespace torc

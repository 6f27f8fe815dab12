// Changes that are taken back, and partitions that move to another keyspace.

#include "store/undo_log.h"

#include <doctest/doctest.h>

#include <string>
#include <string_view>
#include <vector>

#include "support/command_stream.h"
#include "support/fake_clock.h"
#include "support/test_shard.h"

namespace torc {
namespace {

class Client {
 public:
  explicit Client(Shard* shard) : shard_(shard) { shard->Welcome(session_, ClientId(1)); }
  ~Client() { shard_->Farewell(session_); }
  void Run(const std::vector<std::string>& words) {
    const std::vector<std::string_view> argv(words.begin(), words.end());
    shard_->BeginTurn();
    shard_->Execute(session_, argv);
    session_.replies.bytes().Clear();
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
    keyspace.SetUndo(&undo);
    for (int i = 0; i < 200; ++i) {
      client.Run(stream.Next());
      if (stream.Below(50) == 0) client.Run({"FLUSHALL"});
      if (stream.Below(20) == 0) clock.AdvanceMs(300);
      if (stream.Below(20) == 0) test.shard().Tick();
    }
    keyspace.Undo(undo.TakeAll());
    keyspace.SetUndo(nullptr);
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
  const size_t bytes = source.data_bytes();
  REQUIRE(digest != 0);
  for (uint16_t i = 0; i < 4; ++i) {
    target.PutPartition(PartitionId(i), source.TakePartition(PartitionId(i)));
  }
  CHECK(target.Digest() == digest);
  CHECK(target.data_bytes() == bytes);
  CHECK(source.Digest() == 0);
  CHECK(source.data_bytes() == 0);
  for (const DbIndex db : target.NonEmptyDatabases()) {
    const FiguresByType kept = target.Figures(db);
    const FiguresByType counted = target.CountFigures(db);
    for (size_t type = 0; type < kept.size(); ++type) {
      CHECK(kept[type].key_count == counted[type].key_count);
      CHECK(kept[type].entry_bytes == counted[type].entry_bytes);
      CHECK(kept[type].value_bytes == counted[type].value_bytes);
    }
  }
  target.DropPartition(target.TakePartition(PartitionId(0)));
  while (target.Reclaim(100)) {
  }
  CHECK(target.data_bytes() < bytes);
}

// Sums up what a snapshot shows, as Keyspace::Digest does.
struct DigestOfShown final : SnapshotVisitor {
  explicit DigestOfShown(const Keyspace* of) : keyspace(of) {}
  void Visit(DbIndex db, const Entry& entry) override {
    digest += keyspace->EntryDigest(db, entry);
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
    twins[0]->SetTwin(twins[1]);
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
      saved.BeginSnapshot(&shown);
      do {
        const size_t count = shown.count;
        const PartitionId partition(static_cast<uint16_t>(stream.Below(kCount)));
        size_t& at = where[partition.value()];
        Keyspace::PartitionData data = twins[at]->TakePartition(partition);
        at = 1 - at;
        stream.Below(5) == 0 ? twins[at]->DropPartition(std::move(data))
                             : twins[at]->PutPartition(partition, std::move(data));
        CHECK(shown.count == count);  // no entry is looked at for it
        for (int i = 0; i < 20; ++i) write();
        saved.Reclaim(100);
      } while (saved.AdvanceSnapshot(stream.Below(2)));
      CHECK(shown.digest == digest);
    }
  }
}

}  // namespace
}  // namespace torc

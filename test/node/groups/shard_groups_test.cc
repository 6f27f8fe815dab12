// Two shards in one group after another, with the test in the place of consensus: whatever clients
// do, and wherever a term ends, both have what was committed. TORC_SEED replays a seed,
// TORC_SEEDS plays so many.

#include "node/groups/shard_groups.h"

#include <doctest/doctest.h>

#include <chrono>
#include <cstdlib>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "persist/sim_disk.h"
#include "support/command_stream.h"
#include "support/fake_clock.h"
#include "support/test_shard.h"

namespace torc::cluster {
namespace {

constexpr int kPartitions = 4;

// A shard that is a cluster's, and a client.
class MemberShard {
 public:
  explicit MemberShard(FakeClock* clock)
      : shared_state_(kPartitions),
        test_({.partition_count = kPartitions, .hash_seed = 7}, clock),
        snapshots_({.settings = &snapshot_settings_,
                    .services = &test_.shard().services(),
                    .disk = &disk_,
                    .queue = &queue_}) {
    ShardGroups::Parts parts;
    parts.shard = &test_.shard();
    parts.options = &test_.options();
    parts.commands = &test_.commands();
    parts.types = test_.shard().services().process->types;
    parts.config = &test_.config();
    parts.live = &live_;
    parts.clock = clock;
    parts.port = &port_;
    parts.shared_state = &shared_state_;
    parts.snapshots = &snapshots_;
    parts.disk = &disk_;
    parts.queue = &queue_;
    parts.run_alone = [](const std::function<void()>& work) { work(); };
    parts.now = [clock] { return MonoUs(clock->MonoNs() / 1000); };
    groups_ = std::make_unique<ShardGroups>(std::move(parts));
    test_.shard().Welcome(session_, ClientId(1));
  }
  ~MemberShard() { test_.shard().Farewell(session_); }

  std::string Run(const std::vector<std::string>& words) {
    const std::vector<std::string_view> argv(words.begin(), words.end());
    Buffer& replies = session_.replies.bytes();
    replies.Clear();
    test_.shard().BeginTurn();
    test_.shard().Execute(session_, argv);
    condition_ = groups_->run().End(false);
    std::string reply(replies.view());
    replies.Clear();
    return reply;
  }
  void Tell(ToShard message) {
    std::vector<ToShard> messages;
    messages.push_back(std::move(message));
    TellAll(std::move(messages));
  }
  void TellAll(std::vector<ToShard> messages) {
    port_.to_shard.Put(&messages);
    groups_->BeginTurn();
  }
  std::vector<ToConsensus> Messages() {
    groups_->HandOver();
    std::vector<ToConsensus> messages;
    port_.from_shard.Take(&messages);
    return messages;
  }
  Session& session() { return session_; }
  SharedNodeState& shared_state() { return shared_state_; }
  Shard& shard() { return test_.shard(); }
  ShardGroups& groups() { return *groups_; }
  // What the last command's reply waits for.
  uint64_t condition() const { return condition_; }
  bool Released() const { return ReplyGate(0, &groups_->waits()).Opens(condition_); }
  uint64_t Digest() {
    return test_.shard().keyspace().Digest() + groups_->state().copies().Digest();
  }

 private:
  LiveOptions live_{.move_slice_us = 0};  // one step a turn
  SharedNodeState shared_state_;
  TestShard test_;
  SimDisk disk_;
  SnapshotSettings snapshot_settings_;
  InlineWorkQueue queue_;
  Snapshots snapshots_;
  ShardPort port_;
  std::unique_ptr<ShardGroups> groups_;
  Session session_;
  uint64_t condition_ = 0;
};

// Agrees on what one member proposes, as late and as far as the test says.
class FakeConsensus {
 public:
  FakeConsensus(MemberShard* first, MemberShard* second) : primary_(first), follower_(second) {
    BeginLeadership();
  }

  void BeginLeadership() {
    ++term_;
    for (int i = 0; i < kPartitions; ++i) {
      primary_->Tell(
          {.kind = ToShard::Kind::kLead, .partition = Partition(i), .term = Term(term_)});
    }
  }
  void Collect() {
    for (ToConsensus& message : primary_->Messages()) {
      if (message.kind == ToConsensus::Kind::kPropose) {
        pending_.push_back(std::move(message));
      } else if (message.kind == ToConsensus::Kind::kSaved) {
        TakeStretch(message);
      }
    }
  }
  void TakeStretch(const ToConsensus& message) {
    const uint16_t index = message.partition.value();
    if (message.state == nullptr) {
      saved[index] = nullptr;
      return;
    }
    for (Buffer& piece : message.state->pieces) arriving_[index].Add(std::move(piece));
    if (message.state->has_more) {
      primary_->Tell({.kind = ToShard::Kind::kSaveSome,
                      .partition = message.partition,
                      .number = message.number});
    } else {
      saved[index] = std::make_unique<PartitionState>(std::exchange(arriving_[index], {}));
    }
  }
  // The first `count` units are committed.
  void Commit(size_t count) {
    Collect();
    std::vector<ToShard> followed;
    for (; count > 0 && !pending_.empty(); --count) {
      ToConsensus& unit = pending_.front();
      primary_->Tell(
          {.kind = ToShard::Kind::kCommitted, .partition = unit.partition, .number = unit.number});
      ToShard apply{.kind = ToShard::Kind::kApply, .partition = unit.partition};
      apply.unit = std::move(unit.unit);
      followed.push_back(std::move(apply));
      pending_.pop_front();
    }
    follower_->TellAll(std::move(followed));
  }
  // What was not committed is given up, and the other one leads.
  void Depose() {
    Collect();
    for (int i = 0; i < kPartitions; ++i) {
      primary_->Tell({.kind = ToShard::Kind::kFollow, .partition = Partition(i)});
      primary_->Tell({.kind = ToShard::Kind::kUndoAfter, .partition = Partition(i), .number = 0});
    }
    primary_->Messages();
    pending_.clear();
    std::swap(primary_, follower_);
  }
  size_t pending() const { return pending_.size(); }
  MemberShard& primary() { return *primary_; }
  MemberShard& follower() { return *follower_; }

  std::map<uint16_t, std::unique_ptr<PartitionState>> saved;  // by partition; null: given up

 private:
  static PartitionId Partition(int i) { return PartitionId(static_cast<uint16_t>(i)); }
  MemberShard* primary_;
  MemberShard* follower_;
  std::deque<ToConsensus> pending_;
  std::map<uint16_t, PartitionState> arriving_;
  uint64_t term_ = 0;
};

void PlayReigns(uint64_t seed) {
  CAPTURE(seed);
  FakeClock clock;
  MemberShard one(&clock);
  MemberShard two(&clock);
  FakeConsensus consensus(&one, &two);
  CommandStream stream(seed);
  for (int leader_state = 0; leader_state < 12; ++leader_state) {
    const uint64_t steps = 50 + stream.Below(300);
    for (uint64_t i = 0; i < steps; ++i) {
      consensus.primary().Run(stream.Next());
      if (stream.Below(200) == 0) consensus.primary().Run({"FLUSHALL"});
      if (stream.Below(10) == 0) clock.AdvanceMs(static_cast<int64_t>(stream.Below(300)));
      if (stream.Below(10) == 0) consensus.primary().shard().Tick();
      if (stream.Below(4) == 0) consensus.Commit(stream.Below(10));
    }
    if (stream.Below(4) == 0) {
      consensus.Commit(SIZE_MAX);
      REQUIRE(one.Digest() == two.Digest());
    }
    consensus.Depose();
    REQUIRE(one.Digest() == two.Digest());
    consensus.BeginLeadership();
  }
}

// As if the only other node led all partitions.
ToShard ClusterMapOfOther() {
  auto cluster_map = std::make_unique<ClusterMap>();
  cluster_map->partition_count = kPartitions;
  cluster_map->nodes = {{.name = "a", .host = "10.0.0.1", .port = 6379}};
  cluster_map->primaries.assign(kPartitions, 0);
  cluster_map->replicas.resize(kPartitions);
  return {.kind = ToShard::Kind::kClusterMap, .cluster_map = std::move(cluster_map)};
}

TEST_CASE("a deposed primary takes back what was not committed") {
  const char* const given = std::getenv("TORC_SEED");
  const uint64_t first = given == nullptr ? 1 : std::strtoull(given, nullptr, 10);
  const char* const more = std::getenv("TORC_SEEDS");
  const uint64_t count =
      more == nullptr ? (given == nullptr ? 20 : 1) : std::strtoull(more, nullptr, 10);
  for (uint64_t seed = first; seed < first + count; ++seed) PlayReigns(seed);
}

void SaveAll(MemberShard* member) {
  for (uint16_t i = 0; i < kPartitions; ++i) {
    member->Tell({.kind = ToShard::Kind::kSaveSome, .partition = PartitionId(i), .number = i + 1U});
  }
}

void InstallAll(FakeConsensus* consensus, MemberShard* member) {
  REQUIRE(consensus->saved.size() == kPartitions);
  for (uint16_t i = 0; i < kPartitions; ++i) {
    REQUIRE(consensus->saved[i] != nullptr);
    auto loaded = LoadedPartition::Load(std::move(*consensus->saved[i]),
                                        member->shared_state().settings.Get().store, UnixMs(0));
    REQUIRE(loaded.ok());
    member->Tell({.kind = ToShard::Kind::kInstall,
                  .partition = PartitionId(i),
                  .loaded = std::move(*loaded)});
  }
}

TEST_CASE("partitions are saved in steps as they were when asked for, whatever comes between") {
  constexpr uint64_t kKeys = 5000;
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    CAPTURE(seed);
    FakeClock clock;
    MemberShard one(&clock);
    MemberShard two(&clock);
    FakeConsensus consensus(&one, &two);
    CommandStream stream(seed);
    const auto run_any = [&] {
      const std::vector<std::string> words = stream.Next();
      if (!IsFlush(words[0])) one.Run(words);
    };
    std::vector<std::string> large = {"SADD", "large"};
    for (uint64_t i = 0; i < kKeys; ++i) {
      one.Run({"SET", std::to_string(i), std::string(seed == 1 ? 4000 : 10, 'v')});
      large.push_back(std::string(40, 'm') + std::to_string(i));
      if (i % 20 == 0) run_any();
    }
    one.Run(large);
    const uint64_t digest = one.Digest();
    SaveAll(&one);
    int steps = 0;
    for (; consensus.saved.size() < kPartitions; ++steps, consensus.Collect()) {
      REQUIRE(steps < 100'000);
      one.groups().upkeep().Work();
      // Tables shrink, or grow, under the walk.
      for (int i = 0; i < (seed == 1 ? 20 : 400); ++i) {
        seed % 2 == 0 ? one.Run({"DEL", std::to_string(stream.Below(kKeys))})
                      : one.Run({"APPEND", std::to_string(stream.Below(4 * kKeys)), "more"});
        if (i % 20 == 0) run_any();
      }
      one.Run({"SPOP", "large"});
      clock.AdvanceMs(100);
      one.shard().Tick();
    }
    CHECK(steps > 3 * kPartitions);
    InstallAll(&consensus, &two);
    CHECK(two.Digest() == digest);
  }
}

TEST_CASE("a transaction that begins by expiring a key is taken back whole") {
  FakeClock clock;
  MemberShard one(&clock);
  MemberShard two(&clock);
  FakeConsensus consensus(&one, &two);
  one.Run({"SET", "{k}due", "v", "PX", "10"});
  consensus.Commit(SIZE_MAX);
  clock.AdvanceMs(20);
  one.Run({"MULTI"});
  one.Run({"GET", "{k}due"});
  one.Run({"SET", "{k}new", "v"});
  one.Run({"EXEC"});
  consensus.Depose();
  CHECK(one.Digest() == two.Digest());
}

TEST_CASE("a flush for another node is of one partition and one term, and can be taken back") {
  FakeClock clock;
  MemberShard one(&clock);
  MemberShard two(&clock);
  FakeConsensus consensus(&one, &two);
  for (int i = 0; i < 100; ++i) one.Run({"SET", "k" + std::to_string(i), "v", "EX", "100"});
  consensus.Commit(SIZE_MAX);
  const Keyspace& keyspace = one.shard().keyspace();
  const size_t flushed = keyspace.partitions().KeyCount(DbIndex(0), PartitionId(1));
  one.Tell({.kind = ToShard::Kind::kFlush, .partition = PartitionId(1), .term = Term(2)});
  CHECK(keyspace.KeyCount(DbIndex(0)) == 100);
  one.Tell({.kind = ToShard::Kind::kFlush, .partition = PartitionId(1), .term = Term(1)});
  CHECK(keyspace.KeyCount(DbIndex(0)) == 100 - flushed);
  CHECK(keyspace.usage().ExpiryCount(DbIndex(0)) == 100 - flushed);
  consensus.Commit(SIZE_MAX);
  CHECK(one.Digest() == two.Digest());
  one.Tell({.kind = ToShard::Kind::kFlush, .partition = PartitionId(2), .term = Term(1)});
  CHECK(one.Digest() != two.Digest());
  consensus.Depose();
  CHECK(one.Digest() == two.Digest());
}

TEST_CASE("a save is given up when its partition is flushed") {
  FakeClock clock;
  MemberShard one(&clock);
  MemberShard two(&clock);
  FakeConsensus consensus(&one, &two);
  one.Run({"SET", "k", "v"});
  SaveAll(&one);
  one.Run({"FLUSHALL"});
  one.groups().upkeep().Work();
  clock.AdvanceMs(100);  // a save goes on by itself once clients have stopped writing
  one.groups().upkeep().Work();
  while (one.groups().HasMessages()) one.groups().upkeep().Work();
  consensus.Collect();
  REQUIRE(consensus.saved.size() == kPartitions);
  CHECK(consensus.saved[one.shard().keyspace().Ref("k").partition.value()] == nullptr);
}

// A full node's copies are dropped while it makes a checkpoint of them. Returns why that failed.
std::string DropCopiesUnderCheckpoint(FakeConsensus* consensus, FakeClock* clock) {
  constexpr size_t kValueBytes = 100'000;
  constexpr size_t kKeys = 40;
  for (size_t i = 0; i < kKeys; ++i)
    consensus->primary().Run({"SET", std::to_string(i), std::string(kValueBytes, 'v')});
  consensus->Commit(SIZE_MAX);
  MemberShard& node = consensus->follower();
  const auto weigh = [&] {
    clock->AdvanceMs(100);
    node.groups().upkeep().Work();
    return node.shared_state().garbage_bytes.load();
  };
  while (node.groups().HasMessages()) node.groups().BeginTurn();
  node.Tell({.kind = ToShard::Kind::kCheckpoint, .payloads = {"./base"}});
  node.groups().upkeep().Step();
  for (uint16_t i = 0; i < kPartitions; ++i)
    node.Tell({.kind = ToShard::Kind::kClear, .partition = PartitionId(i)});
  const bool spares_keys = weigh() > kKeys * kValueBytes / 2;
  while (true) {
    node.groups().upkeep().Step();
    for (const ToConsensus& message : node.Messages()) {
      if (message.kind != ToConsensus::Kind::kCheckpointMade) continue;
      CHECK(spares_keys == !message.payload.empty());
      while (node.groups().state().copies().graveyard().has_garbage()) weigh();
      return message.payload;
    }
  }
}

TEST_CASE("a checkpoint that holds on to dropped copies is cancelled before keys are evicted") {
  FakeClock clock;
  MemberShard one(&clock);
  MemberShard two(&clock);
  FakeConsensus consensus(&one, &two);
  REQUIRE(two.Run({"CONFIG", "SET", "maxmemory", "1mb", "maxmemory-policy", "allkeys-lru"}) ==
          "+OK\r\n");
  int cancel_count = 0;
  while (cancel_count < 100 && !DropCopiesUnderCheckpoint(&consensus, &clock).empty())
    ++cancel_count;
  CHECK(cancel_count > 32);
  CHECK(cancel_count < 100);  // or the log would grow for ever
}

TEST_CASE("a load that has time rests, and brings the same keys") {
  FakeClock clock;
  MemberShard one(&clock);
  MemberShard two(&clock);
  FakeConsensus consensus(&one, &two);
  const std::string value(size_t{1} << 20, 'v');
  one.Run({"SET", "k", value});
  SaveAll(&one);
  for (int turn = 0; turn < 10'000 && consensus.saved.size() < kPartitions; ++turn) {
    clock.AdvanceMs(100);
    one.groups().upkeep().Work();
    consensus.Collect();
  }
  for (const auto& [index, state] : consensus.saved) state->has_time = true;
  const auto began = std::chrono::steady_clock::now();
  InstallAll(&consensus, &two);
  CHECK(std::chrono::steady_clock::now() - began >= std::chrono::milliseconds(20));
  CHECK(two.Digest() == one.Digest());
}

TEST_CASE("a state that is cut short is refused") {
  FakeClock clock;
  MemberShard one(&clock);
  PartitionState state;
  SUBCASE("in its keys") {
    state.Add("REDIS0010\xfe");
  }
  SUBCASE("in its open unit") {
    state.Add("TORCPRT1\x20\1");
  }
  CHECK_FALSE(
      LoadedPartition::Load(std::move(state), one.shared_state().settings.Get().store, UnixMs(0))
          .ok());
}

// Logs keep such states, so later releases must read these very bytes.
TEST_CASE("a stored state with an open unit is completed by the unit's last part") {
  using std::string_view_literals::operator""sv;
  FakeClock clock;
  MemberShard one(&clock);
  MemberShard two(&clock);
  PartitionState state;
  state.Add("TORCPRT1\x0c\1\0\3\3SET\1k\5vaREDIS0010\xff\0\0\0\0\0\0\0\0"sv);
  auto loaded =
      LoadedPartition::Load(std::move(state), one.shared_state().settings.Get().store, UnixMs(0));
  REQUIRE(loaded.ok());
  const PartitionId partition = one.shard().keyspace().Ref("k").partition;
  one.Tell({.kind = ToShard::Kind::kInstall, .partition = partition, .loaded = std::move(*loaded)});
  one.Tell({.kind = ToShard::Kind::kApply, .partition = partition, .unit = "\4lue"});
  const FakeConsensus consensus(&one, &two);
  CHECK(one.Run({"GET", "k"}) == "$5\r\nvalue\r\n");
}

TEST_CASE("a write's reply waits until the group has agreed, a later read's as well") {
  FakeClock clock;
  MemberShard one(&clock);
  MemberShard two(&clock);
  FakeConsensus consensus(&one, &two);
  one.shared_state().SetLease(one.shard().keyspace().Ref("k").partition, MonoUs(INT64_MAX));
  CHECK(one.Run({"SET", "k", "v"}) == "+OK\r\n");
  const uint64_t write = one.condition();
  CHECK(write != 0);
  CHECK(one.Run({"GET", "k"}) == "$1\r\nv\r\n");
  CHECK_FALSE(one.Released());
  CHECK_FALSE(ReplyGate(0, &one.groups().waits()).Opens(write));
  consensus.Commit(1);
  CHECK(one.Released());
  CHECK(ReplyGate(0, &one.groups().waits()).Opens(write));
}

TEST_CASE("without a lease the agreement on an earlier write does not release a read") {
  FakeClock clock;
  MemberShard one(&clock);
  MemberShard two(&clock);
  FakeConsensus consensus(&one, &two);
  const PartitionId partition = one.shard().keyspace().Ref("k").partition;
  one.Run({"SET", "k", "v"});
  one.Run({"GET", "k"});
  const auto messages = one.Messages();
  one.Tell(
      {.kind = ToShard::Kind::kCommitted, .partition = partition, .number = messages[0].number});
  CHECK_FALSE(one.Released());
  REQUIRE(messages.back().kind == ToConsensus::Kind::kRead);
  one.Tell({.kind = ToShard::Kind::kReadsDone,
            .partition = partition,
            .number = messages.back().number});
  CHECK(one.Released());
}

TEST_CASE("a client that asks for one copy waits for no other while nobody else can lead") {
  FakeClock clock;
  MemberShard one(&clock);
  MemberShard two(&clock);
  FakeConsensus consensus(&one, &two);
  one.session().write_copies = WriteCopies::kOne;
  one.Run({"SET", "k", "v"});
  CHECK_FALSE(one.Released());  // no lease: it may be deposed
  const PartitionId partition = one.shard().keyspace().Ref("k").partition;
  one.shared_state().SetLease(partition, MonoUs(INT64_MAX));
  one.Run({"SET", "k", "w"});
  CHECK(one.condition() == 0);
  SUBCASE("but what it reads is committed") {
    one.Run({"GET", "k"});
    CHECK_FALSE(one.Released());
  }
  SUBCASE("but a script may have read") {
    one.Run({"EVAL", "return redis.call('INCR', KEYS[1])", "1", "k"});
    CHECK_FALSE(one.Released());
  }
  consensus.Commit(2);
  CHECK(one.Released());
}

TEST_CASE("a client that asks for all copies waits until they have its write") {
  FakeClock clock;
  MemberShard one(&clock);
  MemberShard two(&clock);
  FakeConsensus consensus(&one, &two);
  const PartitionId partition = one.shard().keyspace().Ref("k").partition;
  one.shared_state().SetLease(partition, MonoUs(INT64_MAX));
  one.session().write_copies = WriteCopies::kAll;
  one.Run({"SET", "k", "v"});
  auto messages = one.Messages();
  REQUIRE(messages.size() == 2);
  CHECK(messages[1].kind == ToConsensus::Kind::kAwaitAll);
  CHECK(messages[1].number == messages[0].number);
  one.Tell(
      {.kind = ToShard::Kind::kCommitted, .partition = partition, .number = messages[0].number});
  CHECK_FALSE(one.Released());
  SUBCASE("they have") {
    one.Tell(
        {.kind = ToShard::Kind::kKeptByAll, .partition = partition, .number = messages[0].number});
    CHECK(one.Released());
  }
  SUBCASE("it leads no more") {
    one.Tell({.kind = ToShard::Kind::kFollow, .partition = partition});
    CHECK(one.groups().waits().Failed(one.condition() & ~CommitWaits::kTicketBit));
  }
}

TEST_CASE("who leads again does not wait for what was given up") {
  FakeClock clock;
  MemberShard one(&clock);
  MemberShard two(&clock);
  FakeConsensus consensus(&one, &two);
  one.Run({"SET", "k", "v"});
  for (int leader_state = 0; leader_state < 2; ++leader_state) {
    consensus.Depose();
    consensus.BeginLeadership();
  }
  CHECK(one.Run({"GET", "k"}) == "$-1\r\n");
  const auto messages = one.Messages();
  REQUIRE(messages.size() == 1);
  CHECK(messages[0].kind == ToConsensus::Kind::kRead);
  one.Tell({.kind = ToShard::Kind::kReadsDone,
            .partition = messages[0].partition,
            .number = messages[0].number});
  CHECK(one.Released());
}

TEST_CASE("a node that leads nothing says where to go") {
  FakeClock clock;
  MemberShard one(&clock);
  CHECK(one.Run({"SET", "k", "v"}) == "-CLUSTERDOWN The cluster is down\r\n");
  one.Tell(ClusterMapOfOther());
  CHECK(one.Run({"SET", "k", "v"}) == "-MOVED 7629 10.0.0.1:6379\r\n");
  CHECK(one.Run({"MGET", "k", "l"}) ==
        "-CROSSSLOT Keys in request don't hash to the same slot\r\n");
  CHECK(one.Run({"PING"}) == "+PONG\r\n");
}

TEST_CASE("requests wait while another node takes over, and then hear where to go") {
  FakeClock clock;
  MemberShard one(&clock);
  MemberShard two(&clock);
  FakeConsensus consensus(&one, &two);
  const PartitionId partition = one.shard().keyspace().Ref("k").partition;
  one.Tell({.kind = ToShard::Kind::kPause, .partition = partition});
  const auto messages = one.Messages();
  REQUIRE(messages.size() == 1);
  CHECK(messages[0].kind == ToConsensus::Kind::kPaused);
  CHECK(one.Run({"SET", "k", "v"}).empty());
  CHECK(one.Run({"GET", "k"}).empty());
  SUBCASE("it is done") {
    one.Tell({.kind = ToShard::Kind::kFollow, .partition = partition});
    CHECK(one.Run({"GET", "k"}).empty());
    CHECK(one.groups().TakeEndedWaits().empty());
    one.Tell(ClusterMapOfOther());
    CHECK(one.groups().TakeEndedWaits().Has(WaitCause::kLeader));
    CHECK(one.Run({"GET", "k"}) == "-MOVED 7629 10.0.0.1:6379\r\n");
  }
  SUBCASE("the transfer target is slow") {
    one.Tell({.kind = ToShard::Kind::kFollow, .partition = partition});
    clock.AdvanceMs(4900);
    CHECK(one.groups().TakeEndedWaits().empty());
    CHECK(one.Run({"GET", "k"}).empty());
    clock.AdvanceMs(200);
    CHECK(one.groups().TakeEndedWaits().Has(WaitCause::kLeader));
    CHECK(one.Run({"GET", "k"}).starts_with("-CLUSTERDOWN "));
  }
  SUBCASE("it is given up") {
    one.Tell({.kind = ToShard::Kind::kResume, .partition = partition});
    CHECK(one.groups().TakeEndedWaits().Has(WaitCause::kLeader));
    CHECK(one.Run({"SET", "k", "v"}) == "+OK\r\n");
  }
  SUBCASE("it takes too long") {
    clock.AdvanceMs(1100);
    CHECK(one.groups().TakeEndedWaits().Has(WaitCause::kLeader));
    CHECK(one.Run({"SET", "k", "v"}) == "+OK\r\n");
  }
}

TEST_CASE("requests wait for a while when their primary is lost") {
  FakeClock clock;
  MemberShard one(&clock);
  // A node that has just started, and is told of others after this, waits too.
  one.Tell({.kind = ToShard::Kind::kClusterMap, .cluster_map = std::make_unique<ClusterMap>()});
  ToShard lost = ClusterMapOfOther();
  lost.cluster_map->nodes[0].failed = true;
  one.Tell(std::move(lost));
  CHECK(one.Run({"GET", "k"}).empty());
  SUBCASE("until there is another") {
    one.Tell(ClusterMapOfOther());
    CHECK(one.groups().TakeEndedWaits().Has(WaitCause::kLeader));
    CHECK(one.Run({"GET", "k"}) == "-MOVED 7629 10.0.0.1:6379\r\n");
  }
  SUBCASE("and not again while there is none") {
    clock.AdvanceMs(1100);
    CHECK(one.groups().TakeEndedWaits().Has(WaitCause::kLeader));
    CHECK(one.Run({"GET", "k"}) == "-CLUSTERDOWN Hash slot not served\r\n");
    lost = ClusterMapOfOther();
    lost.cluster_map->nodes[0].failed = true;
    one.Tell(std::move(lost));
    CHECK(one.Run({"GET", "k"}) == "-CLUSTERDOWN Hash slot not served\r\n");
  }
}

TEST_CASE("requests wait for a new leader, whichever shard hears of it first") {
  FakeClock clock;
  MemberShard home(&clock);
  MemberShard owner(&clock);
  home.groups().Join({&home.groups(), &owner.groups()});
  REQUIRE(ShardOf(home.shard().keyspace().Ref("k").partition, 2) == 1);
  MemberShard* first = &home;
  MemberShard* second = &owner;
  SUBCASE("the client's") {}
  SUBCASE("the partition's") {
    std::swap(first, second);
  }
  first->Tell(ClusterMapOfOther());
  second->Tell(ClusterMapOfOther());
  for (MemberShard* const shard : {first, second}) {
    ToShard coming_here = ClusterMapOfOther();
    coming_here.cluster_map->nodes[0].myself = true;
    shard->Tell(std::move(coming_here));
    CHECK(home.Run({"GET", "k"}).empty());
  }
  clock.AdvanceMs(5100);
  CHECK(owner.groups().TakeEndedWaits().Has(WaitCause::kLeader));
  CHECK(home.Run({"GET", "k"}) == "-CLUSTERDOWN Hash slot not served\r\n");
}

TEST_CASE("a command from another shard does not overtake one that was sent back") {
  FakeClock clock;
  MemberShard one(&clock);
  ToShard told = ClusterMapOfOther();
  told.cluster_map->nodes.push_back({.name = "b", .host = "10.0.0.2", .port = 6379});
  told.cluster_map->nodes.back().myself = true;
  one.Tell(std::move(told));
  one.session().visiting = true;
  one.session().id = ClientId(kStandaloneClientBit | 1);
  CHECK(one.Run({"INCR", "k"}).starts_with("-MOVED"));
  const PartitionId partition = one.shard().keyspace().Ref("k").partition;
  one.Tell({.kind = ToShard::Kind::kLead, .partition = partition, .term = Term(1)});
  CHECK(one.Run({"INCR", "k"}).starts_with("-MOVED"));
  ++one.session().visit_round;
  CHECK(one.Run({"INCR", "k"}) == ":1\r\n");
}

TEST_CASE("a partition stays while a command that yields uses its keys") {
  FakeClock clock;
  MemberShard one(&clock);
  MemberShard two(&clock);
  FakeConsensus consensus(&one, &two);
  const KeyRef key = one.shard().keyspace().Ref("k");
  const LockedKeys locked({key.hash});
  one.shard().keyspace().locks().Lock(&locked);
  one.Tell({.kind = ToShard::Kind::kFollow, .partition = key.partition});
  CHECK_FALSE(one.groups().HasMessages());
  CHECK(one.Run({"SET", "{k}", "v"}) == "+OK\r\n");
  one.shard().keyspace().locks().Unlock(&locked);
  CHECK(one.groups().HasMessages());
  one.groups().BeginTurn();
  CHECK(one.Run({"GET", "k"}).empty());  // it waits for the new primary
}

TEST_CASE("when a term ends, replies that wait fail") {
  FakeClock clock;
  MemberShard one(&clock);
  MemberShard two(&clock);
  FakeConsensus consensus(&one, &two);
  one.Run({"SET", "k", "v"});
  consensus.Depose();
  CHECK(one.groups().waits().Failed(one.condition() & ~CommitWaits::kTicketBit));
  consensus.BeginLeadership();
  CHECK(two.Run({"EXISTS", "k"}) == ":0\r\n");
}

}  // namespace
}  // namespace torc::cluster

#include "wal/write_ahead_log.h"

#include <doctest/doctest.h>

#include <algorithm>

#include "wal/lagging_queue.h"
#include "wal/log_bench.h"

namespace torc::cluster {
namespace {

Write Effects(uint32_t group, uint64_t seq, LogIndex first, std::string payload) {
  Write write;
  write.kind = Write::Kind::kEntries;
  write.group = GroupId(group);
  write.seq = WriteSeq(seq);
  write.first = first;
  write.entries.push_back({Term(1), LogEntry::Kind::kEffects, {}, std::move(payload)});
  return write;
}

Write Vote(uint32_t group, uint64_t seq, uint64_t term) {
  Write write;
  write.kind = Write::Kind::kVote;
  write.group = GroupId(group);
  write.seq = WriteSeq(seq);
  write.term = Term(term);
  return write;
}

KeptWrite Kept(uint32_t group, uint64_t seq) {
  return {GroupId(group), WriteSeq(seq)};
}

TEST_CASE("What was appended is recovered, as ApplyWrite has it, over many lives") {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    RandomHistory history(&rng);
    LogBench bench;
    for (int life = 0; life < 4; ++life) {
      bench.Start(&history.model);
      for (uint64_t turns = rng.Below(40); turns > 0; --turns) {
        REQUIRE(bench.log->Append(history.Turn()));
      }
      if (rng.Below(2) == 0) REQUIRE(bench.log->Close().ok());
      bench.Kill();
    }
  }
}

TEST_CASE("A write of many megabytes is cut into batches and comes back whole") {
  LogBench bench;
  CHECK(bench.Start().is_new);
  Write write = Effects(1, 1, LogIndex(1), std::string(3 << 20, 'x'));
  for (size_t i = 1; i < 3000; ++i) {
    write.entries.push_back({Term(1), {}, {}, std::string(i, 'y')});
  }
  REQUIRE(bench.log->Append({&write, 1}));
  bench.Kill();
  const RecoveredLog found = bench.Start();
  REQUIRE(found.groups.size() == 1);
  CHECK(found.groups[0].state.entries == write.entries);
  CHECK(!found.is_new);
}

TEST_CASE("Entries that a shard has encoded come back like those of a Write") {
  LogBench bench;
  bench.Start();
  const Write write = Effects(1, 1, LogIndex(1), "first");
  REQUIRE(bench.log->Append({&write, 1}));
  ReplicatedLog log(LogIndex(0), Term(0), {});
  log.Append(write.entries[0]);
  log.Append({Term(1), LogEntry::Kind::kEffects, Epoch(3), "second"});
  log.Append({Term(2), LogEntry::Kind::kEffects, Epoch(3), std::string(300, 't')});
  EntryBatch batch(EntryBatch::Encodes::kYes);
  REQUIRE(batch.Add(GroupId(1), WriteSeq(2), log, LogIndex(2)));
  // These are left to a Write.
  log.Append({Term(2), LogEntry::Kind::kNoOp, {}, ""});
  CHECK_FALSE(batch.Add(GroupId(1), WriteSeq(3), log, LogIndex(4)));
  log.Append({Term(2), LogEntry::Kind::kEffects, {}, std::string(8 << 20, 'l')});
  CHECK_FALSE(batch.Add(GroupId(1), WriteSeq(3), log, LogIndex(5)));
  REQUIRE(bench.log->Append(batch));
  bench.Kill();
  const RecoveredLog found = bench.Start();
  REQUIRE(found.groups.size() == 1);
  CHECK(found.groups[0].state.entries ==
        std::vector{log.At(LogIndex(1)), log.At(LogIndex(2)), log.At(LogIndex(3))});
}

TEST_CASE("A new segment that begins with megabytes of entries comes back whole") {
  LogBench bench;
  bench.Start();
  Model model;
  std::vector<GroupState> groups;
  for (const uint32_t kb : {300, 300, 1, 3000, 1, 600}) {
    const Write write = Effects(static_cast<uint32_t>(groups.size()), 1, LogIndex(1),
                                std::string(kb << 10, static_cast<char>('a' + groups.size())));
    REQUIRE(bench.log->Append({&write, 1}));
    model.Apply(write);
    groups.push_back({write.group, model.groups[write.group]});
  }
  REQUIRE(bench.log->Rotate(groups).ok());
  const std::string path = bench.log->NextBasePath();
  bench.disk.SetContent(path, "base");
  bench.bases[path.substr(path.rfind('/') + 1)] = {};
  bench.log->AdoptBase(4, 1, [](const Status& status) { CHECK(status.ok()); });
  const Write later = Effects(0, 2, LogIndex(2), "later");
  REQUIRE(bench.log->Append({&later, 1}));
  model.Apply(later);
  bench.Kill();
  bench.Start(&model);
  CHECK(bench.log->base().has_value());
}

TEST_CASE("A recovery reports how much of all segments it has read") {
  LogBench bench;
  for (uint64_t life = 1; life <= 3; ++life) {
    bench.Start();
    const Write write = Effects(1, 1, LogIndex(life), std::string(1000, 'x'));
    REQUIRE(bench.log->Append({&write, 1}));
    bench.Kill();
  }
  WriteAheadLog log(&bench.disk, &bench.queue, &bench.queue, bench.options, {});
  StoreSink sink;
  REQUIRE(log.Open().ok());
  REQUIRE(log.Recover(&sink).ok());
  REQUIRE(sink.progress.size() >= 3);
  CHECK(sink.progress.front().first < sink.progress.front().second / 2);
  CHECK(sink.progress.back().first == sink.progress.front().second);
}

// A log whose disk works when the test says so.
struct SlowBench {
  explicit SlowBench(Durability durability) {
    log = std::make_unique<WriteAheadLog>(
        &disk, &log_queue, &vote_queue,
        WriteAheadLog::Options{.directory = "dir", .durability = durability, .boot_id = "boot"},
        [this](std::span<const KeptWrite> writes, Durability level) {
          for (const KeptWrite& write : writes) kept.emplace_back(write, level);
        });
    StoreSink sink;
    REQUIRE(log->Open().ok());
    REQUIRE(log->Recover(&sink).ok());
  }
  bool Append(const Write& write) { return log->Append({&write, 1}); }
  std::vector<std::pair<KeptWrite, Durability>> TakeKept() { return std::exchange(kept, {}); }

  using Told = std::vector<std::pair<KeptWrite, Durability>>;
  SimDisk disk;
  LaggingQueue log_queue;
  LaggingQueue vote_queue;
  Told kept;
  std::unique_ptr<WriteAheadLog> log;
};

TEST_CASE("A vote does not wait for the log's sync, but for earlier writes of its group") {
  SlowBench bench(Durability::kDisk);
  REQUIRE(bench.Append(Effects(1, 1, LogIndex(1), "a")));  // begins a sync that takes long
  REQUIRE(bench.Append(Vote(1, 2, 5)));
  REQUIRE(bench.Append(Vote(2, 1, 5)));
  bench.vote_queue.Wait();
  bench.vote_queue.Wait();
  CHECK(bench.TakeKept() == SlowBench::Told{{Kept(2, 1), Durability::kDisk}});
  bench.log_queue.Wait();
  CHECK(bench.TakeKept() == SlowBench::Told{{Kept(1, 1), Durability::kDisk}});
  bench.log_queue.Wait();
  const SlowBench::Told rest = bench.TakeKept();
  CHECK(std::ranges::count(rest, std::pair(Kept(1, 2), Durability::kDisk)) == 1);
}

TEST_CASE("A write that comes during a sync for another purpose is told without a further write") {
  SlowBench bench(Durability::kDisk);
  bench.log->EndLostTail();
  REQUIRE(bench.Append(Effects(1, 1, LogIndex(1), "a")));
  bench.log_queue.Wait();
  bench.log_queue.Wait();
  CHECK(bench.TakeKept() == SlowBench::Told{{Kept(1, 1), Durability::kDisk}});
}

TEST_CASE("With durability os only votes are told, and the log is synced once a second") {
  SlowBench bench(Durability::kOs);
  REQUIRE(bench.Append(Effects(1, 1, LogIndex(1), "a")));
  REQUIRE(bench.Append(Vote(1, 2, 5)));
  bench.vote_queue.Wait();
  CHECK(bench.TakeKept() == SlowBench::Told{{Kept(1, 2), Durability::kDisk}});
  bench.log->Tick(MonoUs(1'000'000));
  bench.log_queue.Wait();
  CHECK(bench.log->synced_position() == bench.log->position());
  REQUIRE(bench.Append(Effects(1, 3, LogIndex(2), "b")));
  bench.log->Tick(MonoUs(1'900'000));
  bench.log_queue.Work();
  bench.log_queue.Tell();
  CHECK(bench.log->synced_position() < bench.log->position());
  bench.log->Tick(MonoUs(2'000'000));
  bench.log_queue.Wait();
  CHECK(bench.log->synced_position() == bench.log->position());
  CHECK(bench.TakeKept().empty());
}

TEST_CASE("A full disk keeps writes waiting until there is room") {
  for (const uint64_t room : {0, 1, 30, 100, 400}) {
    CAPTURE(room);
    SlowBench bench(Durability::kOs);
    bench.disk.room_bytes = room;
    REQUIRE(!bench.Append(Effects(1, 1, LogIndex(1), std::string(1000, 'x'))));
    CHECK(bench.log->state() == WriteAheadLog::State::kFull);
    CHECK(!bench.Append(Effects(1, 2, LogIndex(2), "b")));
    CHECK(!bench.Append(Vote(2, 7, 3)));
    bench.vote_queue.Work();
    bench.vote_queue.Tell();
    bench.log->Tick(MonoUs(0));
    CHECK(bench.kept.empty());
    bench.disk.room_bytes = 1 << 20;
    bench.log->Tick(MonoUs(500'000));
    CHECK(bench.log->state() == WriteAheadLog::State::kWriting);
    while (bench.kept.size() < 3) bench.vote_queue.Wait();
    CHECK(std::ranges::count(bench.kept, std::pair(Kept(1, 2), Durability::kOs)) == 1);
    CHECK(std::ranges::count(bench.kept, std::pair(Kept(2, 7), Durability::kOs)) == 1);
    CHECK(std::ranges::count(bench.kept, std::pair(Kept(2, 7), Durability::kDisk)) == 1);
    REQUIRE(bench.Append(Effects(1, 3, LogIndex(3), "c")));
    REQUIRE(bench.log->Close().ok());
  }
}

TEST_CASE("After a failed sync nothing is written any more") {
  SlowBench bench(Durability::kDisk);
  REQUIRE(bench.Append(Effects(1, 1, LogIndex(1), "a")));
  bench.disk.FailCall(0, Status::IoError("Input/output error"));
  bench.log_queue.Wait();
  CHECK(bench.log->state() == WriteAheadLog::State::kFailed);
  CHECK(bench.log->trouble().message() == "Input/output error");
  const uint64_t calls = bench.disk.calls();
  CHECK(!bench.Append(Effects(1, 2, LogIndex(2), "b")));
  CHECK(!bench.log->AppendState(GroupId(1), "b"));
  bench.log->Tick(MonoUs(5'000'000));
  bench.log->SyncSoon();
  CHECK(!bench.log->Close().ok());
  CHECK(bench.disk.calls() == calls);
  CHECK(bench.kept.empty());
}

TEST_CASE("StartOver forgets everything, and nothing of the former log comes back") {
  Rng rng(5);
  LogBench bench;
  for (int life = 0; life < 5; ++life) {
    RandomHistory history(&rng);
    bench.Start();
    REQUIRE(bench.log->StartOver().ok());
    bench.Kill();
    CHECK(bench.Start().is_new);
    for (int i = 0; i < 20; ++i) REQUIRE(bench.log->Append(history.Turn()));
    bench.Kill();
    CHECK(!bench.Start(&history.model).is_new);
    bench.Kill();
  }
}

TEST_CASE("A folder with parts missing is refused, and what to do is said") {
  Rng rng(6);
  LogBench bench;
  bench.Start();
  RandomHistory history(&rng);
  for (int i = 0; i < 20; ++i) REQUIRE(bench.log->Append(history.Turn()));
  REQUIRE(bench.log->Close().ok());
  bench.Kill();
  const std::vector<std::string> paths = bench.disk.Paths();
  CHECK(paths.size() == 3);
  for (const std::string& missing : paths) {
    CAPTURE(missing);
    SimDisk disk;
    for (const std::string& path : paths) {
      if (path != missing) disk.SetContent(path, bench.disk.Content(path));
    }
    WriteAheadLog log(&disk, &bench.queue, &bench.queue, bench.options, nullptr);
    StoreSink sink;
    Status status = log.Open();
    if (status.ok()) status = log.Recover(&sink).status();
    CHECK(!status.ok());
    CHECK(status.message().find("joins as a new one") != std::string::npos);
  }
}

TEST_CASE("Votes that follow a sync without room are found by the next start") {
  const QuietLog quiet;
  SimDisk disk;
  const LogFolder folder(&disk, "dir");
  const auto save = [](VotesFile& file, uint64_t term) {
    const VoteRecord vote{.group = GroupId(1), .self = {}, .term = Term(term), .vote = {}};
    return file.Save({&vote, 1});
  };
  VotesFile votes(&folder, 7);
  REQUIRE(votes.Rewrite().ok());
  disk.FailCall(1, Status::ResourceExhausted("No space left on device"));  // behind the write
  REQUIRE(save(votes, 1).code() == StatusCode::kResourceExhausted);
  for (const uint64_t term : {2U, 3U}) REQUIRE(save(votes, term).ok());
  VotesFile found(&folder, 7);
  REQUIRE(found.Read().ok());
  std::vector<GroupState> groups;
  found.CompleteGroups(&groups);
  REQUIRE(groups.size() == 1);
  CHECK(groups[0].state.term == Term(3));
}

TEST_CASE("A sync that was queued behind one that fails makes nothing durable") {
  const QuietLog quiet;
  SlowBench bench(Durability::kDisk);
  REQUIRE(bench.Append(Effects(1, 1, LogIndex(1), "a")));
  REQUIRE(bench.log->Rotate({}).ok());
  Status adopted;
  bench.log->AdoptBase(0, 0, [&](Status status) { adopted = std::move(status); });
  const std::string manifest = bench.disk.Content("dir/manifest");
  const uint64_t synced = bench.log->synced_position();
  bench.disk.FailCall(0, Status::IoError("Input/output error"));
  bench.log_queue.Wait();
  bench.log_queue.Wait();
  CHECK_FALSE(adopted.ok());
  CHECK(bench.log->synced_position() == synced);
  CHECK(bench.disk.Content("dir/manifest") == manifest);
}

}  // namespace
}  // namespace torc::cluster

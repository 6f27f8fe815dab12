// What a file's bytes may look like after a crash or on a failing disk: every length of the last
// segment, and every byte of it changed.

#include <doctest/doctest.h>

#include <algorithm>

#include "wal/log_bench.h"

namespace torc::cluster {
namespace {

// A log of some turns, of which the first half was synced and the log says so.
struct WrittenLog {
  explicit WrittenLog(uint64_t seed) : rng(seed), history(&rng) {
    bench.Start();
    Remember(0);
    for (int i = 0; i < 10; ++i) Turn();
    bench.log->Tick(MonoUs(1));  // syncs
    synced = bench.log->synced_position();
    for (int i = 0; i < 10; ++i) Turn();
    content = bench.disk.Content(kSegment);
    votes = bench.disk.Content(kVotes);
    manifest = bench.disk.Content("dir/manifest");
    bench.Kill();
  }
  void Turn() {
    REQUIRE(bench.log->Append(history.Turn()));
    Remember(bench.log->position());
  }
  void Remember(uint64_t position) { snapshots.push_back({position, history.model}); }

  // What another process makes of the files with this segment.
  StatusOr<RecoveredLog> Read(std::string segment, Stores* stores) const {
    SimDisk disk;
    disk.SetContent(kSegment, std::move(segment));
    disk.SetContent(kVotes, votes);
    disk.SetContent("dir/manifest", manifest);
    InlineWorkQueue queue;
    WriteAheadLog log(&disk, &queue, &queue, {.directory = "dir", .boot_id = "boot 1"}, nullptr);
    REQUIRE(log.Open().ok());
    StoreSink sink;
    auto found = log.Recover(&sink);
    *stores = sink.stores;
    return found;
  }
  // The log up to `position`, with the votes of all of it.
  Model ModelAt(uint64_t position, const RecoveredLog& found) const {
    const auto behind =
        std::ranges::upper_bound(snapshots, position, {}, [](const auto& s) { return s.first; });
    Model model = (behind - 1)->second;
    for (const GroupState& group : found.groups) {
      Recovered& state = model.groups[group.group];
      if (group.state.self != state.self) state = group.state;
      state.term = group.state.term;
      state.vote = group.state.vote;
      if (state.retired) model.stores[group.group] = {};
    }
    return model;
  }

  static constexpr const char* kSegment = "dir/log.0000000000000000";
  static constexpr const char* kVotes = "dir/votes.0000000000000002";

  Rng rng;
  RandomHistory history;
  LogBench bench;
  uint64_t synced = 0;
  std::vector<std::pair<uint64_t, Model>> snapshots;
  std::string content;
  std::string votes;
  std::string manifest;
};

TEST_CASE("A log that is torn at any byte is read up to the last whole turn") {
  const QuietLog quiet;
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    const WrittenLog log(seed);
    for (size_t size = 0; size <= log.content.size(); ++size) {
      CAPTURE(seed);
      CAPTURE(size);
      Stores stores;
      const auto found = log.Read(log.content.substr(0, size), &stores);
      REQUIRE_MESSAGE(found.ok(), found.status().message());
      CHECK(found->end <= size);
      CHECK(found->cut_bytes == size - found->end);
      CheckSame(log.ModelAt(size, *found), *found, stores);
    }
  }
}

TEST_CASE("A changed byte is damage where a later batch says that it was synced, else a torn end") {
  const QuietLog quiet;
  const WrittenLog log(4);
  for (size_t at = 0; at < log.content.size(); ++at) {
    CAPTURE(at);
    std::string segment = log.content;
    segment[at] = static_cast<char>(segment[at] ^ 0x20);
    Stores stores;
    const auto found = log.Read(std::move(segment), &stores);
    if (at < log.synced) {
      REQUIRE(!found.ok());
      CHECK(found.status().code() == StatusCode::kCorruption);
      CHECK(found.status().message().find(WrittenLog::kSegment) != std::string::npos);
    } else {
      REQUIRE_MESSAGE(found.ok(), found.status().message());
      CheckSame(log.ModelAt(at, *found), *found, stores);
    }
  }
}

TEST_CASE("With a mark of its end, a log that is cut at any byte is known to be") {
  const QuietLog quiet;
  const WrittenLog log(5);
  const EndMark mark{.log_id = 2, .boot = 1, .written = log.content.size(), .synced = log.synced};
  for (size_t size = 0; size <= log.content.size(); ++size) {
    CAPTURE(size);
    for (const uint64_t boot : {1, 2}) {
      SimDisk disk;
      disk.SetContent(WrittenLog::kSegment, log.content.substr(0, size));
      disk.SetContent(WrittenLog::kVotes, log.votes);
      disk.SetContent("dir/manifest", log.manifest);
      InlineWorkQueue queue;
      int told = 0;
      const auto on_damage = [&](const std::string&) {
        ++told;
        return Status::Ok();
      };
      WriteAheadLog wal(&disk, &queue, &queue,
                        {.directory = "dir", .mark = mark, .boot = boot, .on_damage = on_damage},
                        nullptr);
      REQUIRE(wal.Open().ok());
      StoreSink sink;
      const auto found = wal.Recover(&sink);
      // After a start of the machine only what was synced has to be there.
      CHECK(told == (size < (boot == 1 ? mark.written : mark.synced) ? 1 : 0));
      if (found.ok()) CheckSame(log.ModelAt(size, *found), *found, sink.stores);
    }
  }
}

TEST_CASE("The last whole mark counts, however its file is cut") {
  SimDisk disk;
  InlineWorkQueue queue;
  EndMarks marks(&disk, &queue, "dir");
  CHECK(EndMarks::Read(&disk, "dir") == std::nullopt);
  for (uint64_t i = 1; i <= 3000; ++i) marks.Note({.log_id = 7, .written = i});
  CHECK(EndMarks::Read(&disk, "dir")->written == 3000);
  const std::string content = disk.Content("dir/end");
  CHECK(content.size() < 64 * 1024);
  marks.Note({.log_id = 7, .written = 3000});
  CHECK(disk.Content("dir/end") == content);
  disk.SetContent("dir/end", content.substr(0, content.size() - 1));
  CHECK(EndMarks::Read(&disk, "dir")->written == 2999);
}

}  // namespace
}  // namespace torc::cluster

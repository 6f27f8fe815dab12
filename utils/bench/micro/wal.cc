// The cluster's write-ahead log on a real disk: CPU time of Append for turns that touch 1, 50 and 300
// groups with an entry each, and of recovery for each entry.
//
//   build/bench/utils/bench/micro/micro_wal FOLDER [PAYLOAD in bytes, default 100]
//
// FOLDER is made, and emptied afterwards. The least of five rounds counts: the rest is the machine's.

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "../clock_ns.h"
#include "base/check.h"
#include "host/system_disk.h"
#include "wal/write_ahead_log.h"

namespace torc::cluster {
namespace {

using bench::ClockNs;

constexpr int kRounds = 5;
constexpr size_t kEntriesPerRound = 300'000;
// How often a group's entries are said to be committed.
constexpr uint64_t kCheckpointEvery = 300;

class CountingSink final : public RecoverySink {
 public:
  Status OnClear(GroupId /*group*/) override { return Status::Ok(); }
  Status OnState(GroupId /*group*/, std::string_view /*bytes*/) override { return Status::Ok(); }
  Status OnInstall(GroupId /*group*/, const Checkpoint& /*checkpoint*/) override {
    return Status::Ok();
  }
  Status OnEntry(GroupId /*group*/, LogIndex /*index*/, const LogEntry& entry) override {
    ++entries;
    bytes += entry.payload.size();
    return Status::Ok();
  }
  size_t entries = 0;
  size_t bytes = 0;
};

struct Bench {
  Bench(std::string folder, size_t payload_bytes)
      : log(&disk, &queue, &queue, {.directory = std::move(folder), .boot_id = "bench"}, nullptr),
        payload(payload_bytes, 'x') {}

  void Open() {
    const Status opened = log.Open();
    TORC_CHECK(opened.ok(), opened.message().c_str());
  }
  // A turn with an entry for each of so many groups.
  std::vector<Write> Turn(uint32_t groups) const {
    std::vector<Write> writes(groups);
    for (uint32_t i = 0; i < groups; ++i) {
      writes[i].kind = Write::Kind::kEntries;
      writes[i].group = GroupId(i);
      writes[i].entries.push_back({Term(3), {}, Epoch(9), payload});
    }
    return writes;
  }
  // Nanoseconds of CPU for each turn.
  double Append(uint32_t groups) {
    std::vector<Write> writes = Turn(groups);
    const size_t turns = kEntriesPerRound / groups;
    uint64_t spent = 0;
    for (size_t turn = 0; turn < turns; ++turn) {
      for (Write& write : writes) write.first = ++last[write.group.value()];
      const uint64_t begin = ClockNs(CLOCK_THREAD_CPUTIME_ID);
      TORC_CHECK(log.Append(writes), "the disk takes it");
      spent += ClockNs(CLOCK_THREAD_CPUTIME_ID) - begin;
      if (last[0].value() % kCheckpointEvery == 0) Commit(groups);
    }
    return static_cast<double>(spent) / static_cast<double>(turns);
  }
  void Commit(uint32_t groups) {
    std::vector<Write> writes(groups);
    for (uint32_t i = 0; i < groups; ++i) {
      writes[i].kind = Write::Kind::kCheckpoint;
      writes[i].group = GroupId(i);
      writes[i].checkpoint.index = last[i];
    }
    TORC_CHECK(log.Append(writes), "the disk takes it");
  }

  SystemDisk disk;
  InlineWorkQueue queue;
  WriteAheadLog log;
  std::string payload;
  std::vector<LogIndex> last = std::vector<LogIndex>(300);
};

void MeasureAppend(const std::string& folder, size_t payload_bytes) {
  for (const uint32_t groups : {1U, 50U, 300U}) {
    double least = 1e18;
    for (int round = 0; round < kRounds; ++round) {
      Bench bench(folder, payload_bytes);
      bench.Open();
      TORC_CHECK(bench.log.StartOver().ok(), "an empty log");
      least = std::min(least, bench.Append(groups));
    }
    std::printf("append, %3u entries: %8.2f us a turn, %6.0f ns an entry\n", groups, least / 1000,
                least / groups);
  }
}

void MeasureRecovery(const std::string& folder, size_t payload_bytes) {
  double least = 1e18;
  size_t entries = 0;
  for (int round = 0; round < kRounds; ++round) {
    Bench bench(folder, payload_bytes);
    bench.Open();
    CountingSink sink;
    const uint64_t begin = ClockNs(CLOCK_THREAD_CPUTIME_ID);
    TORC_CHECK(bench.log.Recover(&sink).ok(), "a sound log");
    const auto spent = static_cast<double>(ClockNs(CLOCK_THREAD_CPUTIME_ID) - begin);
    entries = sink.entries;
    least = std::min(least, spent / static_cast<double>(std::max<size_t>(entries, 1)));
  }
  std::printf("recovery of %zu entries: %.0f ns an entry\n", entries, least);
}

void Empty(const std::string& folder) {
  SystemDisk disk;
  const auto names = disk.List(folder);
  if (!names.ok()) return;
  for (const std::string& name : *names) (void)disk.Remove(folder + "/" + name);
}

int Main(int argc, char** argv) {
  if (argc < 2) {
    std::fprintf(stderr, "micro_wal FOLDER [PAYLOAD in bytes]\n");
    return 1;
  }
  const std::string folder = argv[1];
  const size_t payload_bytes = argc > 2 ? std::strtoul(argv[2], nullptr, 10) : 100;
  SystemDisk disk;
  TORC_CHECK(disk.MakeDirectory(folder).ok(), "a folder to write to");
  const auto names = disk.List(folder);
  TORC_CHECK(names.ok() && names->empty(), "a folder that is empty");
  MeasureAppend(folder, payload_bytes);
  MeasureRecovery(folder, payload_bytes);
  Empty(folder);
  return 0;
}

}  // namespace
}  // namespace torc::cluster

int main(int argc, char** argv) {
  return torc::cluster::Main(argc, argv);
}

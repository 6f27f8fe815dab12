#pragma once

// A write-ahead log on a simulated disk, random histories for it, and what they amount to by
// ApplyWrite: the reference that recovery is compared with.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/log.h"
#include "base/rng.h"
#include "persist/sim_disk.h"
#include "wal/write_ahead_log.h"

namespace torc::cluster {

// Keeps torn ends and broken disks from being told a thousand times.
struct QuietLog {
  QuietLog() { SetLogLevel(LogLevel::kNothing); }
  ~QuietLog() { SetLogLevel(before); }
  QuietLog(const QuietLog&) = delete;
  QuietLog& operator=(const QuietLog&) = delete;
  LogLevel before = CurrentLogLevel();
};

// What partitions hold, each as the list of what was done to it.
using Stores = std::map<GroupId, std::vector<std::string>>;

class StoreSink final : public RecoverySink {
 public:
  explicit StoreSink(Stores base = {}) : stores(std::move(base)) {}
  Status OnClear(GroupId group) override;
  Status OnState(GroupId group, std::string_view bytes) override;
  Status OnInstall(GroupId group, const Checkpoint& checkpoint) override;
  Status OnEntry(GroupId group, LogIndex index, const LogEntry& entry) override;
  void OnProgress(uint64_t read_bytes, uint64_t total_bytes) override {
    progress.emplace_back(read_bytes, total_bytes);
  }
  Stores stores;
  std::vector<std::pair<uint64_t, uint64_t>> progress;
};

// All groups of a process, and their data up to their checkpoints.
struct Model {
  std::map<GroupId, Recovered> groups;
  Stores stores;
  std::map<GroupId, std::vector<std::string>> receiving;

  void Apply(const Write& write);
};
// Whether a recovery found just this.
void CheckSame(const Model& model, const RecoveredLog& recovered, const Stores& stores);

// Draws writes that a replica could ask for.
class RandomHistory {
 public:
  explicit RandomHistory(Rng* rng, uint32_t groups = 4) : rng_(rng), group_count_(groups) {}

  // The next turn of one process, as writes; the model has them already.
  std::vector<Write> Turn();
  Model model;
  // Entries up to here are committed and stay.
  std::map<GroupId, LogIndex> committed;

 private:
  Write Next(GroupId group);
  LogEntry RandomEntry(Term term);
  Checkpoint RandomCheckpoint(LogIndex index, Term term);

  Rng* rng_;
  uint32_t group_count_;
  std::map<GroupId, WriteSeq> seqs_;
};

struct LogBench {
  LogBench() {
    options.directory = "dir";
    options.boot_id = "boot 1";
  }

  // A process begins; what it finds is compared with `expected`, where that is given.
  RecoveredLog Start(const Model* expected = nullptr);
  // It ends without a word.
  void Kill() { log.reset(); }

  WriteAheadLog::Options options;
  SimDisk disk;
  InlineWorkQueue queue;
  std::map<std::string, Stores> bases;  // by name
  std::vector<std::pair<KeptWrite, Durability>> kept;
  std::unique_ptr<WriteAheadLog> log;
};

}  // namespace torc::cluster

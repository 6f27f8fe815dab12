#pragma once

// VotesFile: the latest term and vote of each group, in a small file that is synced by itself. The
// log holds them too, in order with everything else; this file is for those it may not have synced
// when power is lost. It grows by a batch for each sync and is written anew when most of it is out
// of date. On one thread at a time: the votes' work queue, once the log is open.

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "torc/env.h"
#include "torc/status.h"
#include "wal/log_folder.h"
#include "wal/record.h"
#include "wal/recovery_sink.h"

namespace torc::cluster {

class VotesFile {
 public:
  VotesFile(const LogFolder* folder, uint64_t log_id) : folder_(folder), log_id_(log_id) {}

  // What the file of this log holds, a torn last batch left out.
  Status Read();
  // Puts a file in place that holds just what this object knows.
  Status Rewrite();
  // Adds them and syncs. After kResourceExhausted it can be tried again, which writes a new file.
  // After any other error the file must not be used.
  Status Save(std::span<const VoteRecord> votes);

  // Puts into `groups`, as the log tells them, what the log has lost. Returns those that began
  // anew here after its end: what they held since then is gone, and what the log tells is void.
  std::vector<GroupId> CompleteGroups(std::vector<GroupState>* groups) const;

 private:
  std::string Name() const { return LogFolder::VotesName(log_id_); }

  const LogFolder* folder_;
  uint64_t log_id_;
  std::map<GroupId, VoteRecord> latest_;
  std::unique_ptr<File> file_;  // null: to be written anew
  uint64_t size_bytes_ = 0;     // all of them synced
};

}  // namespace torc::cluster

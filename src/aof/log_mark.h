#pragma once

// LogMark: a small file beside the log that says whether the log has all changes. With it a start loads the
// newer of log and snapshot, whatever `appendonly` says: the directive may have been changed while the
// server ran, or since.

#include <cstdint>
#include <string>

#include "aof/aof_options.h"
#include "torc/env.h"

namespace torc {

class LogMark {
 public:
  enum class State : uint8_t {
    kUnknown,  // Redis has written the log, or a release without marks
    kCurrent,  // it was in use when the server last ran
    kLeft,     // the server has gone on without it
  };

  // Both must outlive it.
  LogMark(Disk* disk, const AofOptions* options) : disk_(disk), options_(options) {}

  State Read() const;
  // Logs a failure.
  void Write(State state) const;

  struct Start {
    std::string snapshot_path;
    bool is_log_asked_for = false;  // by a line `appendonly yes`
    bool saves_snapshots = false;
  };
  // Whether a start should load the log, of which there must be one.
  bool PrefersLog(const Start& start) const;

 private:
  std::string Name() const { return options_->file_name + ".state"; }
  bool IsSnapshotNewer(const std::string& snapshot_path) const;

  Disk* disk_;
  const AofOptions* options_;
};

}  // namespace torc

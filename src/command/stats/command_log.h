#pragma once

// SLOWLOG and COMMANDLOG: the commands that took long, or whose request or reply was large, newest
// first, each kind in a bounded list.

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "command/spec/arg_cursor.h"

namespace torc {

struct CommandLogOptions {
  int64_t threshold;  // microseconds, or bytes; negative: off; 0: every command
  int64_t length_max = 128;
};

struct CommandLogEntry {
  int64_t id;
  int64_t unix_time_us;
  int64_t amount;                 // as the threshold
  std::vector<std::string> args;  // shortened
  size_t arg_count;               // of the command as it came
  std::string client_address;
  std::string client_name;
};

// A command's arguments as an entry has them, kept until it is known whether there will be one. Its memory
// is reused.
class KeptArgs {
 public:
  void Keep(Argv argv);
  // As in CommandLogEntry.
  std::vector<std::string> Shown(uint64_t redacted_args) const;
  size_t count() const { return count_; }

 private:
  std::string bytes_;          // the first CommandLog::kArgBytesMax of each argument that is kept
  std::vector<size_t> sizes_;  // their whole sizes
  size_t count_ = 0;
};

class CommandLog {
 public:
  static constexpr size_t kArgsMax = 32;
  static constexpr size_t kArgBytesMax = 128;

  explicit CommandLog(const CommandLogOptions* options) : options_(options) {}

  // `amount` is not negative. A threshold that is lies beyond all.
  bool Wants(int64_t amount) const {
    return static_cast<uint64_t>(amount) >= static_cast<uint64_t>(options_->threshold);
  }
  // `redacted_args`: a bit for each argument that must not be kept (see CommandContext::RedactArg).
  void Add(Argv argv, uint64_t redacted_args, int64_t unix_time_us, int64_t amount,
           std::string client_address, std::string client_name);
  // For a call that has waited `wait.amount` microseconds; `note` becomes its last argument. If the call has
  // an entry from `since_unix_us` on, for its execution, the wait is added to that.
  void AddWait(CommandLogEntry wait, int64_t since_unix_us, std::string note);
  const std::deque<CommandLogEntry>& entries() const { return entries_; }
  void Reset() { entries_.clear(); }
  // Takes over the entries of another shard's, in the order of their times.
  void TakeFrom(CommandLog& other);
  void Trim();

 private:
  const CommandLogOptions* options_;
  std::deque<CommandLogEntry> entries_;
  int64_t next_id_ = 0;
};

}  // namespace torc

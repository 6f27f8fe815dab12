#include "command/stats/command_log.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/text.h"

namespace torc {
namespace {

std::string Shortened(std::string_view arg) {
  if (arg.size() <= CommandLog::kArgBytesMax) return std::string(arg);
  return std::string(arg.substr(0, CommandLog::kArgBytesMax)) +
         Format("... (%zu more bytes)", arg.size() - CommandLog::kArgBytesMax);
}

}  // namespace

void CommandLog::Add(Argv argv, uint64_t redacted_args, int64_t unix_time_us, int64_t amount,
                     std::string client_address, std::string client_name) {
  CommandLogEntry entry{.id = next_id_++,
                        .unix_time_us = unix_time_us,
                        .amount = amount,
                        .args = {},
                        .arg_count = argv.size(),
                        .client_address = std::move(client_address),
                        .client_name = std::move(client_name)};
  const size_t shown = argv.size() > kArgsMax ? kArgsMax - 1 : argv.size();
  for (size_t i = 0; i < shown; ++i) {
    const bool secret = (redacted_args >> std::min<size_t>(i, 63) & 1) != 0;
    entry.args.push_back(secret ? "(redacted)" : Shortened(argv[i]));
  }
  if (shown < argv.size()) {
    entry.args.push_back(Format("... (%zu more arguments)", argv.size() - shown));
  }
  entries_.push_front(std::move(entry));
  Trim();
}

void CommandLog::Trim() {
  const auto length_max = static_cast<size_t>(std::max<int64_t>(options_->length_max, 0));
  while (entries_.size() > length_max) entries_.pop_back();
}

void CommandLog::TakeFrom(CommandLog& other) {
  if (other.entries_.empty()) return;
  std::deque<CommandLogEntry> merged;
  std::merge(
      std::make_move_iterator(other.entries_.begin()),
      std::make_move_iterator(other.entries_.end()), std::make_move_iterator(entries_.begin()),
      std::make_move_iterator(entries_.end()), std::back_inserter(merged),
      [](const auto& one, const auto& next) { return one.unix_time_us > next.unix_time_us; });
  entries_ = std::move(merged);
  // Those that a client has seen are older than the other's, and so keep their ids.
  next_id_ += std::ssize(other.entries_);
  int64_t id = next_id_;
  for (CommandLogEntry& entry : entries_) entry.id = --id;
  other.entries_.clear();
  Trim();
}

}  // namespace torc

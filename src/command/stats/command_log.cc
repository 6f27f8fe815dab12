#include "command/stats/command_log.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "base/text.h"

namespace torc {
namespace {

// Shorter waits would only clutter a log that has every command.
constexpr int64_t kWaitInFullLogUsMin = 10'000;
// How far back a call's entry is looked for.
constexpr size_t kSearchedEntriesMax = 128;

}  // namespace

void KeptArgs::Keep(Argv argv) {
  count_ = argv.size();
  bytes_.clear();
  sizes_.clear();
  for (const std::string_view arg :
       argv.first(count_ > CommandLog::kArgsMax ? CommandLog::kArgsMax - 1 : count_)) {
    bytes_.append(arg.substr(0, CommandLog::kArgBytesMax));
    sizes_.push_back(arg.size());
  }
}

std::vector<std::string> KeptArgs::Shown(uint64_t redacted_args) const {
  std::vector<std::string> args;
  std::string_view rest = bytes_;
  for (const size_t size : sizes_) {
    std::string arg(rest.substr(0, std::min(size, CommandLog::kArgBytesMax)));
    rest.remove_prefix(arg.size());
    if (arg.size() < size) arg += Format("... (%zu more bytes)", size - arg.size());
    const bool is_secret = (redacted_args >> args.size() & 1) != 0;
    args.push_back(is_secret ? "(redacted)" : std::move(arg));
  }
  if (args.size() < count_)
    args.push_back(Format("... (%zu more arguments)", count_ - args.size()));
  return args;
}

void CommandLog::Add(Argv argv, uint64_t redacted_args, int64_t unix_time_us, int64_t amount,
                     std::string client_address, std::string client_name) {
  KeptArgs args;
  args.Keep(argv);
  entries_.push_front({.id = next_id_++,
                       .unix_time_us = unix_time_us,
                       .amount = amount,
                       .args = args.Shown(redacted_args),
                       .arg_count = argv.size(),
                       .client_address = std::move(client_address),
                       .client_name = std::move(client_name)});
  Trim();
}

void CommandLog::AddWait(CommandLogEntry wait, int64_t since_unix_us, std::string note) {
  const bool has_every_command = options_->threshold == 0;
  if (has_every_command && wait.amount < kWaitInFullLogUsMin) return;
  for (CommandLogEntry& entry : entries_ | std::views::take(kSearchedEntriesMax)) {
    if (entry.unix_time_us < since_unix_us) break;
    if (entry.client_address != wait.client_address || entry.args != wait.args) continue;
    entry.amount += wait.amount;
    entry.args.push_back(std::move(note));
    return;
  }
  if (has_every_command) return;  // its entry is on the node where it ran
  wait.id = next_id_++;
  wait.args.push_back(std::move(note));
  entries_.push_front(std::move(wait));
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

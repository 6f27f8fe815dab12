#include "aof/log_mark.h"

#include <filesystem>
#include <string_view>
#include <system_error>
#include <vector>

#include "base/log.h"
#include "base/small_file.h"

namespace torc {
namespace {

constexpr std::string_view kCurrentMark = "current\n";
constexpr std::string_view kLeftMark = "left\n";

}  // namespace

LogMark::State LogMark::Read() const {
  const auto text = ReadSmallFile(disk_, options_->directory_name + "/" + Name(), 64);
  if (text.ok() && *text == kCurrentMark) return State::kCurrent;
  return text.ok() && *text == kLeftMark ? State::kLeft : State::kUnknown;
}

void LogMark::Write(State state) const {
  if (Read() == state) return;
  const Status written = ReplaceWholeFile(disk_, options_->directory_name, Name(),
                                          state == State::kCurrent ? kCurrentMark : kLeftMark);
  if (written.ok()) return;
  Log(LogLevel::kWarning, "%s/%s cannot be written: %s. Check space and permissions in dir",
      options_->directory_name.c_str(), Name().c_str(), written.message().c_str());
}

bool LogMark::IsSnapshotNewer(const std::string& snapshot_path) const {
  std::error_code missing;
  const auto saved_at = std::filesystem::last_write_time(snapshot_path, missing);
  const auto names = disk_->List(options_->directory_name);
  if (missing || !names.ok()) return false;
  for (const std::string& name : *names) {
    const bool has_data = name.ends_with(".aof") || name.ends_with(".rdb");
    if (has_data &&
        std::filesystem::last_write_time(options_->directory_name + "/" + name, missing) > saved_at)
      return false;
  }
  return true;
}

bool LogMark::PrefersLog(const Start& start) const {
  const State state = Read();
  if (state == State::kCurrent || (state == State::kUnknown && start.is_log_asked_for)) return true;
  // A server that keeps nothing would come back with the same old keys at each start.
  if (!options_->enabled && !start.saves_snapshots) return false;
  return !IsSnapshotNewer(start.snapshot_path);
}

}  // namespace torc

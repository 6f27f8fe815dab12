#include "host/control_groups.h"

#include <algorithm>
#include <fstream>
#include <iterator>
#include <limits>
#include <optional>
#include <utility>

#include "base/text.h"

namespace torc {
namespace {

std::string Content(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

std::string FirstLine(const std::string& path) {
  const std::string content = Content(path);
  return content.substr(0, content.find('\n'));
}

// Cores that a quota is worth, rounded up; none if there is no quota ("max", -1).
std::optional<size_t> CoresOf(std::string_view quota_us, std::string_view period_us) {
  const auto quota = ParseUint64(quota_us);
  const auto period = ParseUint64(period_us);
  if (!quota || !period || *period == 0) return std::nullopt;
  return static_cast<size_t>((*quota + *period - 1) / *period);
}

}  // namespace

ControlGroups::ControlGroups() : ControlGroups(Content("/proc/self/cgroup"), "/sys/fs/cgroup") {}

ControlGroups::ControlGroups(std::string_view membership, std::string root)
    : membership_(membership), root_(std::move(root)) {}

// A line is "<number>:<controllers>:<path>". Version 2 has one hierarchy for all controllers and
// names none, version 1 mounts each beside the others.
std::vector<std::string> ControlGroups::Folders(std::string_view controller) const {
  std::vector<std::string> folders;
  for (const std::string_view line : Split(membership_, '\n')) {
    const size_t first = line.find(':');
    const size_t second = first == line.npos ? first : line.find(':', first + 1);
    if (second == line.npos) continue;
    const std::string_view controllers = line.substr(first + 1, second - first - 1);
    const auto names = Split(controllers, ',');
    const bool unified = controllers.empty();
    if (!unified && std::find(names.begin(), names.end(), controller) == names.end()) continue;
    const std::string mounted = unified ? root_ : root_ + "/" + std::string(controller);
    std::string path(line.substr(second + 1));
    for (size_t slash = path.size(); slash != path.npos && slash > 0; slash = path.rfind('/')) {
      path.resize(slash);
      if (path != "/") folders.push_back(mounted + path);
    }
    folders.push_back(mounted);
  }
  return folders;
}

size_t ControlGroups::MemoryLimitBytes() const {
  uint64_t lowest = std::numeric_limits<uint64_t>::max();
  for (const std::string& folder : Folders("memory")) {
    // Above memory.high the kernel throttles the process, and without swap it never recovers.
    for (const char* name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
      lowest = std::min(lowest, ParseUint64(FirstLine(folder + name)).value_or(lowest));
    }
  }
  return lowest == std::numeric_limits<uint64_t>::max() ? 0 : lowest;
}

size_t ControlGroups::CoresWithin(size_t cores) const {
  for (const std::string& folder : Folders("cpu")) {
    const std::string both = FirstLine(folder + "/cpu.max");  // "<quota> <period>"
    const size_t blank = std::min(both.find(' '), both.size());
    const auto unified = CoresOf(std::string_view(both).substr(0, blank),
                                 std::string_view(both).substr(std::min(blank + 1, both.size())));
    const auto separate =
        CoresOf(FirstLine(folder + "/cpu.cfs_quota_us"), FirstLine(folder + "/cpu.cfs_period_us"));
    for (const auto& allowed : {unified, separate}) {
      if (allowed) cores = std::clamp<size_t>(*allowed, 1, cores);
    }
  }
  return cores;
}

}  // namespace torc

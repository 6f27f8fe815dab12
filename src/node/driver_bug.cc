#include "node/driver_bug.h"

#ifdef TORC_PLANTED_DRIVER_BUGS

#include <algorithm>
#include <cstdlib>
#include <map>
#include <utility>

#include "base/text.h"

namespace torc::cluster {

namespace {

uint64_t PlantedNumber() {
  static const char* const text = std::getenv("TORC_DRIVER_BUG");
  static const uint64_t number = ParseUint64(text == nullptr ? "0" : text).value_or(0);
  return number;
}

}  // namespace

bool IsPlanted(DriverBug bug) {
  return PlantedNumber() == static_cast<uint64_t>(bug);
}

PlantedBugs PlantedInProtocol() {
  constexpr uint64_t kFirst = 100;
  return {static_cast<PlantedBug>(std::max(PlantedNumber(), kFirst) - kFirst)};
}

// Acts like a write buffer that is flushed on a timer, and by any write other than entries.
const std::vector<Write>& WithPlantedDelay(const std::vector<Write>& writes, NodeId node,
                                           MonoUs started_at, MonoUs now) {
  struct Buffer {
    std::vector<Write> held;
    MonoUs written_at;
  };
  static std::map<std::pair<NodeId, MonoUs>, Buffer> buffers;
  static std::vector<Write> leaving;
  constexpr int64_t kHeldUs = 200'000;
  if (!IsPlanted(DriverBug::kLogHeldBack)) return writes;
  auto& [held, written_at] = buffers[{node, started_at}];
  held.insert(held.end(), writes.begin(), writes.end());
  leaving.clear();
  const bool waits = std::all_of(writes.begin(), writes.end(), [](const Write& write) {
    return write.kind == Write::Kind::kEntries;
  });
  if (waits && now - written_at < kHeldUs) return leaving;
  written_at = now;
  leaving.swap(held);
  return leaving;
}

}  // namespace torc::cluster

#endif

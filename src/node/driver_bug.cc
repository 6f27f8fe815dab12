#include "node/driver_bug.h"

#ifdef TORC_PLANTED_DRIVER_BUGS

#include <algorithm>
#include <cstdlib>

#include "base/text.h"
#include "node/driver/boot_clock.h"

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

// As a buffer would that is written when its time has come. What is not an entry takes it along.
const std::vector<Write>& HeldBack(const std::vector<Write>& writes) {
  static std::vector<Write> held;
  static std::vector<Write> leaving;
  static MonoUs written_at = BootNow();
  constexpr int64_t kHeldUs = 200'000;
  if (!IsPlanted(DriverBug::kLogHeldBack)) return writes;
  held.insert(held.end(), writes.begin(), writes.end());
  leaving.clear();
  const bool waits = std::all_of(writes.begin(), writes.end(), [](const Write& write) {
    return write.kind == Write::Kind::kEntries;
  });
  if (waits && BootNow() - written_at < kHeldUs) return leaving;
  written_at = BootNow();
  leaving.swap(held);
  return leaving;
}

}  // namespace torc::cluster

#endif

#include "node/shared/boot_clock.h"

#include <ctime>

namespace torc::cluster {

MonoUs BootNow() {
  timespec now{};
  clock_gettime(CLOCK_BOOTTIME, &now);
  return MonoUs(int64_t{now.tv_sec} * 1'000'000 + now.tv_nsec / 1000);
}

}  // namespace torc::cluster

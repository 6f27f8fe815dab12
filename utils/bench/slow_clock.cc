// For LD_PRELOAD: the monotonic clocks run SLOWER times slower. libfaketime cannot start beside jemalloc.
// If TORC_SLOW_FROM names a file, they do so only from the times in it: two int64 of nanoseconds, for
// CLOCK_MONOTONIC and CLOCK_BOOTTIME, which may be changed while the process runs.

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <cstdint>
#include <cstdlib>

namespace {

const volatile int64_t* MapTimes() {
  static constexpr int64_t kFromStart[2] = {};
  const char* const path = std::getenv("TORC_SLOW_FROM");
  if (path == nullptr) return kFromStart;
  void* const times =
      mmap(nullptr, sizeof(kFromStart), PROT_READ, MAP_SHARED, open(path, O_RDONLY), 0);
  if (times == MAP_FAILED) std::abort();
  return static_cast<const int64_t*>(times);
}

}  // namespace

extern "C" int clock_gettime(clockid_t id, timespec* now) noexcept {
  constexpr int64_t kNsPerS = 1'000'000'000;
  static const volatile int64_t* const times = MapTimes();
  if (syscall(SYS_clock_gettime, id, now) != 0) return -1;
  if (id != CLOCK_MONOTONIC && id != CLOCK_BOOTTIME) return 0;
  const int64_t from_ns = times[id == CLOCK_BOOTTIME ? 1 : 0];
  int64_t ns = now->tv_sec * kNsPerS + now->tv_nsec;
  if (ns > from_ns) ns = from_ns + (ns - from_ns) / SLOWER;
  *now = {.tv_sec = ns / kNsPerS, .tv_nsec = ns % kNsPerS};
  return 0;
}

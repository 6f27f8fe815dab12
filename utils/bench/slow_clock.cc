// For LD_PRELOAD: CLOCK_MONOTONIC runs SLOWER times slower. libfaketime cannot start beside jemalloc.

#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <cstdint>

extern "C" int clock_gettime(clockid_t id, timespec* now) noexcept {
  constexpr int64_t kNsPerS = 1'000'000'000;
  if (syscall(SYS_clock_gettime, id, now) != 0) return -1;
  if (id != CLOCK_MONOTONIC) return 0;
  const int64_t ns = (now->tv_sec * kNsPerS + now->tv_nsec) / SLOWER;
  *now = {.tv_sec = ns / kNsPerS, .tv_nsec = ns % kNsPerS};
  return 0;
}

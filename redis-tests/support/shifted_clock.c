// Preloaded into a server: its wall clock is off by the nanoseconds in the file named by TORC_CLOCK_SHIFT, which a test changes
// while it runs. Monotonic clocks stay true, as they do when an operator, or NTP, sets the time. A second number in the
// file is by how much they are behind, as after a pause of a virtual machine. It asks the kernel itself: who
// calls first may be so early that the C library's own functions cannot be looked up.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const int64_t kNanoseconds = 1000000000;
static const int64_t kNoShift[2] = {0, 0};
static const volatile int64_t* shift = kNoShift;

__attribute__((constructor)) static void Prepare(void) {
  const char* const path = getenv("TORC_CLOCK_SHIFT");
  const int file = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return;
  void* const there = mmap(NULL, sizeof(kNoShift), PROT_READ, MAP_SHARED, file, 0);
  if (there != MAP_FAILED) shift = there;
  close(file);
}

int clock_gettime(clockid_t id, struct timespec* now) {
  const long result = syscall(SYS_clock_gettime, id, now);
  const int is_wall = id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE;
  if (result != 0 || (!is_wall && id != CLOCK_BOOTTIME)) return (int)result;
  const int64_t shifted = now->tv_sec * kNanoseconds + now->tv_nsec + (is_wall ? shift[0] : 0) - shift[1];
  now->tv_sec = shifted / kNanoseconds;
  now->tv_nsec = shifted % kNanoseconds;
  return 0;
}

int gettimeofday(struct timeval* restrict now, void* restrict zone) {
  (void)zone;
  struct timespec precise;
  clock_gettime(CLOCK_REALTIME, &precise);
  now->tv_sec = precise.tv_sec;
  now->tv_usec = precise.tv_nsec / 1000;
  return 0;
}

time_t time(time_t* into) {
  struct timespec precise;
  clock_gettime(CLOCK_REALTIME, &precise);
  if (into != NULL) *into = precise.tv_sec;
  return precise.tv_sec;
}

#include "torc/system_env.h"

#include <sys/random.h>
#include <time.h>

#include "base/check.h"
#include "host/steady_counter.h"
#include "host/tick_rate.h"

#if defined(__x86_64__)
#include <cpuid.h>
#include <x86intrin.h>
#endif

namespace torc {
namespace {

// Not inlined: its buffer would give each command's look at the counter a stack protector.
[[gnu::noinline]] int64_t ReadNs(clockid_t id) {
  timespec now{};
  clock_gettime(id, &now);
  return int64_t{now.tv_sec} * 1000000000 + now.tv_nsec;
}

#if defined(__x86_64__)
bool HasInvariantCounter() {
  unsigned a = 0;
  unsigned b = 0;
  unsigned c = 0;
  unsigned d = 0;
  constexpr unsigned kInvariantTsc = 1U << 8;
  return __get_cpuid(0x80000007, &a, &b, &c, &d) != 0 && (d & kInvariantTsc) != 0;
}
uint64_t ReadTicks() {
  return __rdtsc();
}
#elif defined(__aarch64__)
bool HasInvariantCounter() {
  return true;
}
uint64_t ReadTicks() {
  uint64_t ticks;
  asm volatile("mrs %0, cntvct_el0" : "=r"(ticks));
  return ticks;
}
#else
bool HasInvariantCounter() {
  return false;
}
uint64_t ReadTicks() {
  return 0;
}
#endif

}  // namespace

SystemClock::SystemClock() {
  if (!HasInvariantCounter()) return;
  const TickRate rate = MeasureTickRate(ReadTicks, [] { return ReadNs(CLOCK_MONOTONIC); });
  if (rate.ns_per_tick != 0) counter_ = std::make_unique<SteadyCounter>(rate);
}

SystemClock::~SystemClock() = default;

int64_t SystemClock::WallMs() {
  return ReadNs(CLOCK_REALTIME) / 1000000;
}
int64_t SystemClock::WallUs() {
  return ReadNs(CLOCK_REALTIME) / 1000;
}

int64_t SystemClock::MonoNs() {
  if (counter_ == nullptr) return ReadNs(CLOCK_MONOTONIC);
  return counter_->NowNs([] { return ReadTicks(); });
}

uint64_t SystemEntropy::Seed() {
  uint64_t seed = 0;
  TORC_CHECK(getrandom(&seed, sizeof(seed), 0) == sizeof(seed), "the system gives random bytes");
  return seed;
}

}  // namespace torc

#include "host/scheduling.h"

#include <linux/types.h>
#include <sched.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>

#include "net/thread_start.h"

namespace torc {
namespace {

// The shortest that Linux takes.
constexpr __u64 kSliceNs = 100'000;

// sched_setattr(2): Debian's libc has neither the call nor the structure.
struct SchedulingAttributes {
  __u32 size;
  __u32 policy;
  __u64 flags;
  __s32 niceness;
  __u32 priority;
  __u64 runtime_ns;
  __u64 deadline_ns;
  __u64 period_ns;
};

}  // namespace

void PreferPromptWakeUps() {
  SchedulingAttributes attributes{};
  attributes.size = sizeof(attributes);
  if (syscall(SYS_sched_getattr, 0, &attributes, sizeof(attributes), 0) != 0) return;
  if (attributes.policy != SCHED_OTHER) return;
  attributes.runtime_ns = kSliceNs;
  syscall(SYS_sched_setattr, 0, &attributes, 0);
}

void RestForAMoment() {
  constexpr timespec kMoment = {0, 100'000};  // to which the kernel adds 50 microseconds
  nanosleep(&kMoment, nullptr);
}

void GiveWay() {
  using SteadyClock = std::chrono::steady_clock;
  constexpr SteadyClock::duration kKeptMin = std::chrono::microseconds(100);
  constexpr SteadyClock::duration kKeptMax = std::chrono::milliseconds(4);
  thread_local SteadyClock::time_point kept_until;
  const SteadyClock::time_point before = SteadyClock::now();
  if (before < kept_until) return;
  sched_yield();
  const SteadyClock::time_point now = SteadyClock::now();
  kept_until = now + std::clamp((now - before) / 4, kKeptMin, kKeptMax);
}

int64_t ThreadCpuUs() {
  timespec spent{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &spent);
  return int64_t{spent.tv_sec} * 1'000'000 + spent.tv_nsec / 1000;
}

void LowerPriority(id_t thread, int niceness) {
  setpriority(PRIO_PROCESS, thread,
              getpriority(PRIO_PROCESS, static_cast<id_t>(getpid())) + niceness);
}

void WorkInBackground(const char* name, int niceness) {
  BeginThread(name);
  LowerPriority(static_cast<id_t>(gettid()), niceness);
}

}  // namespace torc

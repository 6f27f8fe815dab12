#pragma once

// How the kernel's scheduler is asked to treat our threads where they share a core. All of it is
// best effort: what a kernel or a container refuses is left out.

#include <sys/types.h>

#include <cstdint>

namespace torc {

// The calling thread runs a shard's loop: when something arrives for it, it takes the core from the
// process's other threads at once, not when their time slice (3 ms by default) is over. Its share
// of the core stays what it was. Needs Linux 6.12 (EEVDF with custom slices); before, nothing
// changes.
void PreferPromptWakeUps();

// The calling thread lets others have its core for some 150 microseconds, between two slices of
// work for which no client waits. A thread that never sleeps gets the core back from one that took
// it only at the next tick of the kernel's clock, 4 ms later; one that does gets it when it wakes.
// Slices stay small all the same: the more is freed at a time, the longer the allocator holds its
// lock to collect it.
void RestForAMoment();

// A thread that waits for the caller's core gets it now, not at the next tick of the kernel's clock.
// Where programs of all kinds want the core it comes back only after tens of milliseconds: then the
// next calls do nothing for a quarter of that time, or the caller would get a thousandth of it.
void GiveWay();

// How long the calling thread has had a core. A system call.
int64_t ThreadCpuUs();

// The thread is so much nicer than the process's first one. A fixed niceness would starve it in a
// server that was started with a high priority, and with it whoever waits for its sync or its lock.
void LowerPriority(id_t thread, int niceness);

// The calling thread does work for which no client waits: it gets this name (at most 15 letters)
// and a lower priority.
void WorkInBackground(const char* name, int niceness);

}  // namespace torc

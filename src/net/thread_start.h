#pragma once

// What each of our threads does first.

namespace torc {

// Gives the calling thread a stack for signal handlers until it ends, so that a crash can be
// reported when its own stack has overflowed.
void UseSignalStack();

// The same, and names the thread: at most 15 letters.
void BeginThread(const char* name);

}  // namespace torc

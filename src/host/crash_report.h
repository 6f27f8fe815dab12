#pragma once

// What a crash leaves in the log: the signal, the stack, and the command that was being executed.

#include <cstddef>
#include <string_view>

namespace torc {

// Installs handlers for SIGSEGV, SIGBUS, SIGFPE, SIGILL and SIGABRT which write a report to
// `descriptor` and then let the signal do its work (a core file, if the system makes them). Once
// per process. A stack overflow is reported for the calling thread, and for those that have a signal
// stack (net/thread_start.h).
void InstallCrashReport(int descriptor);
// Where later reports go (the log was reopened).
void SetCrashReportDescriptor(int descriptor);

// The command that this thread executes now; the arguments must stay until the next call. None when
// empty. Returns what was noted before: a long command lets others run in its middle.
struct ExecutingCommand {
  const std::string_view* args = nullptr;
  size_t count = 0;
};
ExecutingCommand NoteExecuting(ExecutingCommand command);
ExecutingCommand NowExecuting();

}  // namespace torc

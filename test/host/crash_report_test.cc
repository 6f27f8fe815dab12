#include "host/crash_report.h"

#include <doctest/doctest.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <functional>
#include <string>
#include <thread>

#include "net/thread_start.h"

namespace torc {
namespace {

[[gnu::noinline]] size_t Descend(size_t depth) {
  const volatile size_t kept = depth;
  return depth == SIZE_MAX ? 0 : Descend(depth + 1) ^ kept;
}

// What a process reports that does this and dies of it.
std::string ReportOf(const std::function<void()>& crash) {
  std::array<int, 2> ends{};
  REQUIRE(pipe(ends.data()) == 0);
  const pid_t child = fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    prctl(PR_SET_DUMPABLE, 0);
    const rlimit stack = {.rlim_cur = 1 << 20, .rlim_max = 1 << 20};
    setrlimit(RLIMIT_STACK, &stack);
    // The test runner has a signal stack of its own.
    const stack_t none = {.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
    sigaltstack(&none, nullptr);
    InstallCrashReport(ends[1]);
    crash();
    _exit(0);
  }
  close(ends[1]);
  std::string report;
  for (char byte = 0; TEMP_FAILURE_RETRY(read(ends[0], &byte, 1)) == 1;) report += byte;
  close(ends[0]);
  int status = 0;
  REQUIRE(TEMP_FAILURE_RETRY(waitpid(child, &status, 0)) == child);
  CHECK(WIFSIGNALED(status));
  return report;
}

TEST_CASE("a stack overflow is reported, on the first thread and on others") {
  const auto overflow = [] {
    const std::string_view args[] = {"GET", "deep"};
    NoteExecuting({.args = args, .count = 2});
    _exit(static_cast<int>(Descend(0)));
  };
  const auto on_thread = [&] {
    std::thread([&] {
      BeginThread("overflows");
      overflow();
    }).join();
  };
  for (const std::string& report : {ReportOf(overflow), ReportOf(on_thread)}) {
    CHECK(report.contains("crashed by signal 11\nexecuting: 'GET' 'deep'\nstack:\n"));
    CHECK(report.ends_with("=== TORC BUG REPORT END ===\n"));
  }
}

}  // namespace
}  // namespace torc

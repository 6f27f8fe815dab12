#include "server/info_compat.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <string>

#include "base/memory.h"
#include "base/text.h"

namespace torc {
namespace {

constexpr uint64_t kLruClockMask = (1U << 24) - 1;

std::string TcpListener(std::string_view name, const std::vector<std::string>& addresses,
                        int64_t port) {
  std::string text = "name=" + std::string(name);
  for (const std::string& address : addresses) text += ",bind=" + InfoText(address);
  return text + ",port=" + std::to_string(port);
}

// The file stays open: to open it costs more than all else in INFO's section of memory.
size_t ResidentBytes() {
  static const int statm = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
  char text[128];
  const ssize_t length = pread(statm, text, sizeof(text), 0);
  const auto pages = Split({text, static_cast<size_t>(std::max<ssize_t>(length, 0))}, ' ');
  const size_t resident_pages = pages.size() < 2 ? 0 : ParseUint64(pages[1]).value_or(0);
  return resident_pages * static_cast<size_t>(sysconf(_SC_PAGESIZE));
}

}  // namespace

void WriteListeners(InfoWriter& out, const ServerOptions& options, int64_t tls_port) {
  int count = 0;
  const auto add = [&](const std::string& text) {
    out.Field("listener" + std::to_string(count++), text);
  };
  if (options.port != 0) add(TcpListener("tcp", options.bind, options.port));
  if (!options.unix_socket.empty()) add("name=unix,bind=" + InfoText(options.unix_socket));
  if (tls_port != 0) add(TcpListener("tls", options.bind, tls_port));
}

void WriteClocks(InfoWriter& out, int64_t unix_ms) {
  out.Field("atomicvar_api", "c11-builtin");
  out.Field("monotonic_clock", "POSIX clock_gettime");
  out.Field("lru_clock", static_cast<uint64_t>(unix_ms / 1000) & kLruClockMask);
  out.Field("io_threads_active", 0);
}

void WriteAbsentStats(InfoWriter& out) {
  for (const char* name : {"instantaneous_eventloop_duration_usec", "expire_cycle_cpu_milliseconds",
                           "io_threaded_reads_processed", "io_threaded_writes_processed",
                           "reply_buffer_shrinks", "reply_buffer_expands"}) {
    out.Field(name, 0);
  }
  out.Decimal("instantaneous_input_repl_kbps", 0);
  out.Decimal("instantaneous_output_repl_kbps", 0);
}

void WriteResidentMemory(InfoWriter& out, size_t machine_bytes) {
  const size_t rss_bytes = ResidentBytes();
  const AllocatorStats allocator = LastAllocatorStats();
  const size_t used_bytes = std::max<size_t>(allocator.allocated_bytes, 1);
  const size_t allocator_bytes = std::max<size_t>(allocator.resident_bytes, 1);
  const auto beyond = [rss_bytes](size_t part) {
    return static_cast<int64_t>(rss_bytes) - static_cast<int64_t>(part);
  };
  const auto ratio = [rss_bytes](size_t part) {
    return static_cast<double>(rss_bytes) / static_cast<double>(part);
  };
  out.Field("used_memory_rss", uint64_t{rss_bytes});
  out.Field("used_memory_rss_human", HumanBytes(rss_bytes));
  out.Field("total_system_memory", uint64_t{machine_bytes});
  out.Field("total_system_memory_human", HumanBytes(machine_bytes));
  out.Decimal("rss_overhead_ratio", ratio(allocator_bytes));
  out.Field("rss_overhead_bytes", beyond(allocator_bytes));
  out.Decimal("mem_fragmentation_ratio", ratio(used_bytes));
  out.Field("mem_fragmentation_bytes", beyond(used_bytes));
}

}  // namespace torc

#include "features/admin/command_figures.h"

#include <algorithm>
#include <cinttypes>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "command/observers/process_totals.h"
#include "command/stats/slot_figures.h"

namespace torc {
namespace {

SlotFigures::Slot TotalOfSlot(const Services& services, int slot) {
  SlotFigures::Slot total;
  for (const Services* shard : services.process->shards) {
    if (shard->stats->slots == nullptr) continue;
    const SlotFigures::Slot& figures = shard->stats->slots->Of(slot);
    total.cpu_ns += figures.cpu_ns;
    total.bytes_in += figures.bytes_in;
    total.bytes_out += figures.bytes_out;
  }
  return total;
}

}  // namespace

void WriteCommandStats(InfoWriter& out, const Services& services) {
  for (const Command& command : services.process->commands->all()) {
    const CommandFigures figures = TotalFigures(services, command);
    if (figures.calls == 0 && figures.rejected_calls == 0 && figures.failed_calls == 0) continue;
    const uint64_t usec = figures.duration_ns / 1000;
    const double per_call = figures.calls == 0 ? 0
                                               : static_cast<double>(figures.duration_ns) / 1000.0 /
                                                     static_cast<double>(figures.calls);
    out.Field("cmdstat_" + command.full_name,
              Format("calls=%" PRIu64 ",usec=%" PRIu64 ",usec_per_call=%.2f,rejected_calls=%" PRIu64
                     ",failed_calls=%" PRIu64,
                     figures.calls, usec, per_call, figures.rejected_calls, figures.failed_calls));
  }
}

void WriteErrorStats(InfoWriter& out, const Services& services) {
  // Scripts make up their errors, and several words may get one name.
  std::map<std::string, uint64_t> counts;
  const CommandStats stats = TotalStats(services);
  for (const auto& [word, count] : stats.errors) counts[InfoName(word)] += count;
  for (const auto& [name, count] : counts)
    out.Field("errorstat_" + name, Format("count=%" PRIu64, count));
}

void WriteWaitStats(InfoWriter& out, const Services& services) {
  const CommandStats stats = TotalStats(services);
  for (const auto& [cause, figures] : stats.waits) {
    out.Field("waitstat_" + std::string(cause),
              Format("calls=%" PRIu64 ",usec=%" PRIu64, figures.calls, figures.duration_ns / 1000));
  }
}

void WriteLatencyStats(InfoWriter& out, const Services& services) {
  std::vector<double> percentiles;
  for (const std::string_view word : Split(services.process->options->latency_percentiles, ' ')) {
    if (const auto value = ParseDouble(word)) percentiles.push_back(*value);
  }
  for (const Command& command : services.process->commands->all()) {
    const CommandFigures figures = TotalFigures(services, command);
    const LatencyHistogram& latency = figures.latency;
    if (latency.count() == 0) continue;
    std::string text;
    for (const double percentile : percentiles) {
      if (!text.empty()) text += ',';
      const double usec = static_cast<double>(latency.PercentileNs(percentile)) / 1000.0;
      text += Format("p%.6g=%.3f", percentile, usec);
    }
    out.Field("latency_percentiles_usec_" + command.full_name, text);
  }
}

void WriteSlotStats(InfoWriter& out, const Services& services) {
  constexpr size_t kSlotsShownMax = 32;
  if (services.stats->slots == nullptr) return;
  std::vector<std::pair<uint64_t, int>> used;  // time and slot
  for (int slot = 0; slot < kSlotCount; ++slot) {
    const uint64_t cpu_ns = TotalOfSlot(services, slot).cpu_ns;
    if (cpu_ns > 0) used.emplace_back(cpu_ns, slot);
  }
  std::vector<std::pair<uint64_t, int>> busiest(std::min(used.size(), kSlotsShownMax));
  std::partial_sort_copy(used.begin(), used.end(), busiest.begin(), busiest.end(), std::greater());
  for (const auto& [cpu_ns, slot] : busiest) {
    const SlotFigures::Slot total = TotalOfSlot(services, slot);
    out.Field(Format("slotstat_%d", slot),
              Format("usec=%" PRIu64 ",bytes_in=%" PRIu64 ",bytes_out=%" PRIu64, cpu_ns / 1000,
                     total.bytes_in, total.bytes_out));
  }
}

}  // namespace torc

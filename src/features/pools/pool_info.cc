// INFO pools, with a line for each, and INFO keysizes.

#include <cmath>
#include <string>

#include "command/pool/pool_figures.h"
#include "command/pool/pool_rules.h"
#include "command/pool/workload_report.h"
#include "features/pools/pool_commands.h"

namespace torc {
namespace {

void WritePools(InfoWriter& out, const Services& services) {
  const std::vector<PoolFigures> all = FiguresOfPools(services);
  if (all.empty()) return;
  const PoolTable* const table = services.process->pools->table();
  const size_t limit_bytes = services.eviction->budget().limit_bytes();
  const std::vector<CurveTally> tallies = TalliesOfPools(services, all.size());
  for (PoolId id = 0; id < static_cast<PoolId>(all.size()); ++id) {
    const PoolRule& rule = table->rules()[id];
    std::string line = "policy=";
    line += NameOf(table->PolicyOf(id, services.eviction->options().policy));
    const auto add = [&](std::string_view name, int64_t value) {
      line.append(",").append(name).append("=").append(std::to_string(value));
    };
    add("resident_keys", all[id].usage.keys);
    add("used_memory", all[id].usage.bytes);
    add("min_memory", table->FloorBytes(id, limit_bytes));
    add("max_memory", rule.max.BytesOf(limit_bytes));
    for (const PoolCounter& counter : kPoolCounters)
      add(counter.name, all[id].stats.*counter.field);
    const CurveTally& recent = tallies[id];
    add("recent_hits", std::llround(recent.hits));
    add("recent_misses", std::llround(recent.misses()));
    for (size_t cause = 0; cause < kMissCauseNames.size(); ++cause) {
      add("recent_misses_" + std::string(kMissCauseNames[cause]),
          std::llround(recent.MissesBy(static_cast<MissCause>(cause))));
    }
    add("plain_memory", all[id].usage.bytes + all[id].usage.saved_bytes);
    out.Field("pool_" + rule.name, line);
  }
}

// As Redis names the lengths of a bit width: 0, 1, 2, 4 … 512, 1K, 2K …
std::string LabelOfWidth(size_t width) {
  constexpr std::string_view kUnits[] = {"", "K", "M", "G", "T", "P", "E"};
  return width == 0 ? "0"
                    : std::to_string(1 << (width - 1) % 10) + std::string(kUnits[(width - 1) / 10]);
}

void WriteKeysizes(InfoWriter& out, const Services& services) {
  // By ValueType.
  constexpr std::string_view kNames[] = {"strings_sizes", "lists_items", "sets_items",
                                         "zsets_items", "hashes_items"};
  const SurveyedKeys keys = SurveyKeys(services);
  for (const auto& [place, counts] : keys.lengths) {
    const auto type = static_cast<size_t>(place.second);
    if (type >= std::size(kNames)) continue;
    std::string line;
    for (size_t width = 0; width < counts.size(); ++width) {
      if (counts[width] == 0) continue;
      line += (line.empty() ? "" : ",") + LabelOfWidth(width) + "=" +
              std::to_string(std::llround(counts[width]));
    }
    out.Field("db" + std::to_string(place.first.value()) + "_distrib_" + std::string(kNames[type]),
              line);
  }
}

}  // namespace

void RegisterPoolInfo(InfoSections& info, const Services* services) {
  info.Add("pools", InfoSections::Shown::kByDefaultWhenFilled,
           [services](InfoWriter& out) { WritePools(out, *services); });
  info.Add("keysizes", InfoSections::Shown::kOnlyByName,
           [services](InfoWriter& out) { WriteKeysizes(out, *services); });
}

}  // namespace torc

// INFO pools: a line for each.

#include <string>

#include "command/pool/pool_figures.h"
#include "command/pool/pool_rules.h"
#include "features/pools/pool_commands.h"

namespace torc {
namespace {

void WritePools(InfoWriter& out, const Services& services) {
  const std::vector<PoolFigures> all = FiguresOfPools(services);
  const PoolTable* const table = services.process->pools->table();
  const size_t limit_bytes = services.eviction->budget().limit_bytes();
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
    out.Field("pool_" + rule.name, line);
  }
}

}  // namespace

void RegisterPoolInfo(InfoSections& info, const Services* services) {
  info.Add("pools", InfoSections::Shown::kByDefaultWhenFilled,
           [services](InfoWriter& out) { WritePools(out, *services); });
}

}  // namespace torc

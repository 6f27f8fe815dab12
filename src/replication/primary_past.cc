#include "replication/primary_past.h"

#include <algorithm>
#include <array>

#include "base/text.h"

namespace torc {

void PrimaryPast::ReadLine(std::string_view line) {
  constexpr std::array<std::string_view, 7> kNames = {
      "role",        "uptime_in_seconds", "master_replid",     "master_replid2",
      "aof_enabled", "aof_was_loaded",    "second_repl_offset"};
  const size_t colon = line.find(':');
  if (colon != std::string_view::npos && std::ranges::count(kNames, line.substr(0, colon)) > 0)
    fields_[std::string(line.substr(0, colon))] = line.substr(colon + 1);
}

std::string_view PrimaryPast::Text(std::string_view name) const {
  const auto field = fields_.find(name);
  return field == fields_.end() ? std::string_view() : field->second;
}

int64_t PrimaryPast::Number(std::string_view name) const {
  return ParseInt64(Text(name)).value_or(-1);
}

bool PrimaryPast::HasGoneBack(const Replica& replica) const {
  // One that has run all along has taken over in a failover. A replica has what its own primary has.
  const bool has_restarted = Number("uptime_in_seconds") <= replica.away_s + 1;
  if (Text("role") != "master" || !has_restarted || Text("master_replid") == replica.history_id)
    return false;
  if (Text("master_replid2") == replica.history_id)
    return Number("second_repl_offset") <= static_cast<int64_t>(replica.position);
  return Number(fields_.contains("aof_was_loaded") ? "aof_was_loaded" : "aof_enabled") != 1;
}

}  // namespace torc

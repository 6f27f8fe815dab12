#include "http/workload_metrics.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "base/text.h"
#include "resp/utf8.h"
#include "store/workload/hit_curve.h"

namespace torc {
namespace {

// Null if the map has none of that name.
const Reply& MemberOf(const Reply& map, std::string_view name) {
  static const Reply none;
  for (size_t i = 0; i + 1 < map.elements.size(); i += 2) {
    if (map.elements[i].text == name) return map.elements[i + 1];
  }
  return none;
}

void AddReplyGauge(std::string_view name, const std::string& labels, const Reply& value,
                   MetricFamilies* out) {
  if (value.kind == Reply::Kind::kNull) return;
  out->Add(name, MetricKind::kGauge, labels,
           value.kind == Reply::Kind::kInteger ? std::to_string(value.integer) : value.text);
}

// `family`: how the names begin. `labels`: none, or some with a comma behind them.
void AddStatsOf(const Reply& stats, const std::string& family, const std::string& labels,
                MetricFamilies* out) {
  const std::vector<Reply>& points = MemberOf(stats, "curve").elements;
  for (size_t scale = 0; scale < std::min(points.size(), kScaleCount); ++scale) {
    const std::string of_point = labels + Label("memory_times", FormatDouble(kScales[scale]));
    AddReplyGauge(family + "predicted_hit_ratio", of_point, points[scale].elements.at(1), out);
    AddReplyGauge(family + "predicted_hit_ratio_error", of_point, points[scale].elements.at(2),
                  out);
  }
  for (size_t cause = 0; cause < kMissCauseNames.size(); ++cause) {
    AddReplyGauge(family + "recent_misses", labels + Label("cause", kMissCauseNames[cause]),
                  MemberOf(stats, kMissCauseFields[cause]), out);
  }
}

}  // namespace

void AddPoolStatsMetrics(const Reply& stats, MetricFamilies* out) {
  out->Describe("From POOL STATS.");
  AddReplyGauge("torc_recent_seconds", {}, MemberOf(stats, "seconds"), out);
  AddReplyGauge("torc_recent_hits", {}, MemberOf(stats, "hits"), out);
  AddStatsOf(stats, "torc_", {}, out);
  for (const Reply& pool : MemberOf(stats, "pools").elements)
    AddStatsOf(pool, "torc_pool_", Label("pool", MemberOf(pool, "name").text) + ",", out);
}

void AddPrefixMetrics(const Reply& prefixes, MetricFamilies* out) {
  // The name of a smaller family may be all or most of a key.
  constexpr int64_t kFamilyKeysMin = 10;
  out->Describe("From POOL PREFIXES.");
  for (const Reply& row : prefixes.elements) {
    const std::string& prefix = MemberOf(row, "prefix").text;
    const bool is_family = prefix.contains('*') && MemberOf(row, "keys").integer >= kFamilyKeysMin;
    if (!is_family && prefix != "*") continue;
    const std::string labels = Label("db", "db" + std::to_string(MemberOf(row, "db").integer)) +
                               "," + Label("prefix", Utf8Line(prefix, "\\"));
    AddReplyGauge("torc_prefix_keys", labels, MemberOf(row, "keys"), out);
    AddReplyGauge("torc_prefix_bytes", labels, MemberOf(row, "bytes"), out);
    AddReplyGauge("torc_prefix_recent_hits", labels, MemberOf(row, "hits"), out);
    AddReplyGauge("torc_prefix_recent_misses", labels, MemberOf(row, "misses"), out);
    AddReplyGauge("torc_prefix_never_read_ratio", labels, MemberOf(row, "never-read"), out);
  }
}

}  // namespace torc

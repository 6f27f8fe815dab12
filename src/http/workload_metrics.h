#pragma once

// The metrics of POOL STATS and POOL PREFIXES. Each adds nothing for an error.

#include "http/metric_families.h"
#include "torc/reply.h"

namespace torc {

void AddPoolStatsMetrics(const Reply& stats, MetricFamilies* out);
void AddPrefixMetrics(const Reply& prefixes, MetricFamilies* out);

}  // namespace torc

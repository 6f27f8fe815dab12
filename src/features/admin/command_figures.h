#pragma once

// INFO's sections about commands: calls, errors, latencies.

#include "command/services.h"
#include "command/stats/info.h"

namespace torc {

// "cmdstat_get:calls=2,usec=3,usec_per_call=1.50,rejected_calls=0,failed_calls=0", for what was
// ever called.
void WriteCommandStats(InfoWriter& out, const Services& services);
// "errorstat_ERR:count=1".
void WriteErrorStats(InfoWriter& out, const Services& services);
// "latency_percentiles_usec_get:p50=1.003,p99=2.007,p99.9=2.007", by
// latency-tracking-info-percentiles.
void WriteLatencyStats(InfoWriter& out, const Services& services);
// "waitstat_fill:calls=2,usec=3000", for each cause that requests have waited for.
void WriteWaitStats(InfoWriter& out, const Services& services);
// "slotstat_42:usec=3,bytes_in=20,bytes_out=5", for the 32 slots that have taken the most time, with
// cluster-slot-stats-enabled. Unlike CLUSTER SLOT-STATS it looks at no key.
void WriteSlotStats(InfoWriter& out, const Services& services);

}  // namespace torc

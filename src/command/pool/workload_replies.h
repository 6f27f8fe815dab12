#pragma once
// The replies of POOL CURVE, POOL PREFIXES and POOL STATS (conf/manual/WORKLOAD.md). A server's handler and
// a cluster's plan both end here.

#include "command/pool/workload_report.h"
#include "command/session/session.h"
#include "command/spec/command_registry.h"

namespace torc {

// Whether the command's report needs its rows.
WithPrefixes PrefixesWantedBy(const Command& command);
void ReplyOfWorkload(WorkloadReport report, const Session& client, const Command& command,
                     Argv argv, ReplyWriter& reply);

}  // namespace torc

#pragma once

// CLUSTER HEALTH and CLUSTER RECOVER: what is amiss, and the way on when copies are lost for good.

#include <string>

#include "command/cluster/cluster_health.h"
#include "command/context.h"

namespace torc {

void ShowHealth(CommandContext& context, ArgCursor args);
void RecoverPartitions(CommandContext& context, ArgCursor args);
// Its lines of CLUSTER INFO.
std::string HealthInfo(const ClusterHealth& health);

}  // namespace torc

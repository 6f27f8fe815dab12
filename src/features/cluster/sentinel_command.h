#pragma once

// SENTINEL on sentinel-port and standalone-port: clients that know Sentinel find a node without a load balancer.

namespace torc {

class CommandRegistry;

void RegisterSentinelCommand(CommandRegistry& registry);

}  // namespace torc

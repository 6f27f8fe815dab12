#pragma once

// What the nodes say as Sentinels (sentinel-master-names). Any node would do as a master. All name the
// same one, because clients listen to several Sentinels; different names spread over the nodes.

#include <string_view>

#include "command/cluster/cluster_interface.h"
#include "command/pubsub.h"
#include "command/spec/command_registry.h"

namespace torc {

// 0 if the node has no such port.
inline uint16_t StandalonePort(const ClusterNodeView& node, bool encrypted) {
  return encrypted ? node.standalone_tls_port : node.standalone_port;
}

// Where this client finds the node as a Sentinel: at the kind of port that it has come by. 0: nowhere.
uint16_t SentinelPortFor(const ClusterNodeView& node, const Session& client);

// Whether sentinel-port has the command.
bool IsCommandOfSentinel(const Command& command);

std::string_view MasterHost(const ClusterMap& cluster_map, const ClusterNodeView& node,
                            const Session& client);

// Null if no node can serve.
const ClusterNodeView* MasterNamed(const ClusterMap& cluster_map, std::string_view name,
                                   bool encrypted);

// Whether this node hears too few others for its view to count.
bool IsCutOff(const ClusterMap& cluster_map);

// Publishes a Sentinel's events to the clients of one shard, for each name whose node has changed, and
// keeps clients from publishing such events.
void AnnounceSwitches(const ClusterMap& before, const ClusterMap& after, PubsubRegistry* pubsub);

}  // namespace torc

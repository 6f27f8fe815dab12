#pragma once

// The handlers of CLUSTER's subcommands in a server that is a cluster's node.

#include <string_view>

#include "command/cluster/cluster_interface.h"
#include "command/context.h"
#include "command/spec/arg_cursor.h"

namespace torc {

using ClusterHandler = void (*)(CommandContext& context, ArgCursor args);
inline const ClusterMap& ClusterMapOf(const CommandContext& context) {
  return context.services.cluster->cluster_map();
}
// The node of this name; null: replied that it is unknown.
const ClusterNodeView* FindNode(CommandContext& context, std::string_view name);
// Null: a cluster's node refuses it, too, since the cluster does by itself what it is for.
ClusterHandler FindClusterHandler(std::string_view subcommand);

}  // namespace torc

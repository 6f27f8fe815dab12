#pragma once

// CLUSTER FORWARD: what another node says before it sends what its own clients want
// (cluster-forward). It proves that it is one, and says for whom the next commands are: they run
// with that user's rights, in its database, and are answered in its protocol.

#include "command/spec/arg_cursor.h"

namespace torc {

class CommandContext;

void ServeNode(CommandContext& context, ArgCursor args);

}  // namespace torc

#pragma once

// Scripts of clients whose commands other nodes run (cluster-forward). Such a client knows one
// server, so this node's scripts are the ones that count: it keeps what EVAL and SCRIPT LOAD bring on
// their way to another node, and EVALSHA leaves as EVAL with the script's text.
//
// Considered and refused: to send the text once for each link. The other node may forget it, and
// NOSCRIPT in a pipeline or a transaction comes too late to send it again.

#include "base/buffer.h"
#include "command/arg_cursor.h"
#include "command/services.h"

namespace torc {

// Whether the call has the text of a script that this node does not have.
bool BringsScript(const Services& services, const Command& command, Argv argv);
// Keeps that script, if it compiles. Needs all shards.
void KeepScript(const Services& services, const Command& command, Argv argv);
// The call as another node is to run it.
// `is_stamped`: with room for a stamp before its name.
void AppendForwarded(Buffer* out, const Services& services, const Command& command, Argv argv,
                     bool is_stamped);
// The same for MULTI, the queued commands and EXEC.
void AppendTransaction(Buffer* out, const Services& services, const Transaction& queue,
                       bool is_stamped);

}  // namespace torc

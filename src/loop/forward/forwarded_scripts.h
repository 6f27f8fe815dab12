#pragma once

// Scripts of clients whose commands are forwarded (cluster-forward). Such a client sees a single
// server, so this node's script cache is authoritative: the node caches the scripts of EVAL and
// SCRIPT LOAD as it forwards them, and forwards EVALSHA as EVAL with the script's text.
//
// Only a trial, which travels alone, has its text sent once per link. The other node may forget it, and
// in a pipeline or a transaction NOSCRIPT comes too late to send it again.

#include "base/buffer.h"
#include "command/services.h"
#include "command/spec/arg_cursor.h"

namespace torc {

// Whether the call has the text of a script that this node does not have.
bool BringsScript(const Services& services, const Command& command, Argv argv);
// Caches that script, if it compiles. Needs exclusive access to all shards.
void KeepScript(const Services& services, const Command& command, Argv argv);
enum class ScriptText : bool { kSent, kKnownThere };
// Appends the call in the form in which another node is to run it.
// `is_stamped`: leaves room for a stamp before the command's name.
void AppendForwarded(Buffer* out, const Services& services, const Command& command, Argv argv,
                     bool is_stamped, ScriptText text = ScriptText::kSent);
// The same for MULTI, the queued commands and EXEC.
void AppendTransaction(Buffer* out, const Services& services, const Transaction& queue,
                       bool is_stamped);

}  // namespace torc

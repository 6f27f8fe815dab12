#pragma once

// Fields of Redis's INFO that describe its inner life, for tools that read them unasked; where the
// server listens, and what memory it takes from the machine.

#include <cstddef>
#include <cstdint>

#include "command/stats/info.h"
#include "config/server_options.h"

namespace torc {

// "listener0:name=tcp,bind=127.0.0.1,port=6379", and so on for Unix sockets and TLS.
void WriteListeners(InfoWriter& out, const ServerOptions& options, int64_t tls_port);
// Of the section "server".
void WriteClocks(InfoWriter& out, int64_t unix_ms);
// Of the section "stats": what does not exist here has happened zero times.
void WriteAbsentStats(InfoWriter& out);
// Of the section "memory", behind the engine's part, whose refresh of the allocator's figures it
// uses. Resident memory is the kernel's figure, the rest follows from it and the allocator's.
void WriteResidentMemory(InfoWriter& out, size_t machine_bytes);

}  // namespace torc

#pragma once

// Clients by which the HTTP port asks for the status page, metrics and probes. It tries all its commands
// whatever its user may run, and does without those that fail. So these failures are no client's errors: they
// count neither in INFO nor in ACL LOG, though a wrong password does in ACL LOG.

#include <cstdint>

#include "command/session/session.h"

namespace torc {

// In their ids, beside kStandaloneClientBit.
inline constexpr uint64_t kMonitoringClientBit = uint64_t{1} << 51;

inline bool IsMonitoringClient(const Session& session) {
  return (session.id.value() & kMonitoringClientBit) != 0;
}

}  // namespace torc

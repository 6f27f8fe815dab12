#pragma once

// The audit lines of the log (log-audit): failed logins and administrative commands, without secrets.
// The setting is the whole process's. Thread-safe.

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "command/context.h"

namespace torc {

enum AuditedEvent : uint8_t { kAuditsLogins = 1, kAuditsCommands = 2 };

// `events`: bits of AuditedEvent.
void SetAuditedEvents(int events);

void AuditFailedLogin(const Services& services, const Session& session, std::string_view user);

inline bool MayBeAudited(const Command& command) {
  return command.Has(kAdmin) || command.spec.group == Group::kServer ||
         command.Is(Fanout::kDeleteMatches);
}

// A command that MayBeAudited, after it has run.
struct AuditedCall {
  // kAbandoned: its client has gone while other nodes worked on it, so it may or may not take effect.
  enum class End : uint8_t { kRan, kFailed, kAbandoned };
  static End EndOf(std::string_view reply) {
    return reply.starts_with('-') ? End::kFailed : End::kRan;
  }

  const Command& command;
  Argv argv;
  DbIndex db;
  End end = End::kRan;
  uint64_t redacted_args = 0;  // see CommandContext::RedactArg
};
void AuditCommand(const Services& services, const Session& client, const AuditedCall& call);
// The reply begins at `reply_from` in the session's output.
void AuditCommand(const CommandContext& context, size_t reply_from);

}  // namespace torc

#include "command/acl/access.h"

#include <utility>

#include "base/text.h"
#include "command/acl/audit_log.h"
#include "command/context.h"
#include "command/observers/client_line.h"
#include "command/observers/process_totals.h"
#include "command/services.h"
#include "command/session/monitoring_client.h"

namespace torc {
namespace {

void Note(const Services& services, const Session& session, AclLogEntry entry,
          size_t argument_bytes) {
  if (services.process->access == nullptr) return;
  const UnixMs now(services.process->clock->WallMs());
  // For a command in a script, the entry shows the client that called the script.
  const Session& client = session.script_caller == nullptr ? session : *session.script_caller;
  const Transport transport =
      services.clients == nullptr ? Transport() : services.clients->TransportOf(client);
  entry.client_line = ClientLine(client, transport, now, argument_bytes);
  entry.created_unix_ms = now.value();
  OnFirstShard(services, [log = &services.process->access->log, entry = std::move(entry)] {
    log->Add(AclLogEntry(entry));
  });
}

// The database the command will run in. Inside MULTI, that of the last queued SELECT, if any.
DbIndex SelectedFor(const Session& session) {
  const Transaction* const queue = session.transaction.get();
  const bool queueing = queue != nullptr && !queue->executing;
  return queueing ? queue->selected.value_or(session.db) : session.db;
}

std::string DatabaseName(const AclVerdict& verdict) {
  return verdict.position == kAllDatabases ? "*" : std::to_string(verdict.position);
}

}  // namespace

void SettleTraffic(Session& session) {
  if (!CountsForUser(session)) return;
  const Traffic total{session.commands, session.bytes_in, session.bytes_out};
  session.user->traffic().Add(total - session.settled);
  session.settled = total;
}

AclVerdict CheckAccess(const Session& session, const Command& command, Argv argv) {
  if (MayDoEverything(session)) return {};
  AclCall call(command, argv, SelectedFor(session));
  const bool shows_any_key = command.Is(Fanout::kHotKeys) || command.full_name == "changes";
  if (shows_any_key && !MaySeeAllKeys(session)) return {AclDenial::kCommand};
  return session.user->Check(call);
}

bool SetsPassword(const Command& command, Argv argv) {
  for (size_t i = 2; command.Is(Fanout::kSetConfig) && i + 1 < argv.size(); i += 2) {
    if (EqualsIgnoreCase(argv[i], "requirepass")) return true;
  }
  return false;
}

bool MayReadAllKeys(const CommandContext& context) {
  return MayDoEverything(context.session) ||
         context.session.user->ReadsAllKeys(context.command, context.argv, context.session.db);
}

std::string RefusalText(const AclVerdict& verdict, const AclUser& user, const Command& command,
                        Argv argv, bool verbose) {
  const std::string who = "User " + user.name() + " has no permissions to ";
  if (verdict.denial == AclDenial::kCommand)
    return who + "run the '" + command.full_name + "' command";
  if (verdict.denial == AclDenial::kDatabase) {
    return verbose ? who + "access database " + DatabaseName(verdict)
                   : "No permissions to access database";
  }
  const std::string what = verdict.denial == AclDenial::kKey ? "key" : "channel";
  if (!verbose) return "No permissions to access a " + what;
  return who + "access the '" + std::string(argv[verdict.position]) + "' " + what;
}

void NoteRefusal(const Services& services, const Session& session, AclReason reason,
                 AclContext context, std::string_view object, std::string_view user) {
  Note(services, session,
       {.reason = reason,
        .context = context,
        .object = std::string(object),
        .user = std::string(user)},
       object.size());
  if (reason == AclReason::kAuth || reason == AclReason::kCertificate)
    AuditFailedLogin(services, session, user);
}

void NoteRefusal(const Services& services, const Session& session, const AclVerdict& verdict,
                 AclContext context, const Command& command, Argv argv) {
  if (IsMonitoringClient(session)) return;
  AclReason reason = AclReason::kCommand;
  std::string object = command.full_name;
  if (verdict.denial == AclDenial::kDatabase) {
    reason = AclReason::kDatabase;
    object = DatabaseName(verdict);
  } else if (verdict.denial != AclDenial::kCommand) {
    reason = verdict.denial == AclDenial::kKey ? AclReason::kKey : AclReason::kChannel;
    object = argv[verdict.position];
  }
  Note(services, session,
       {.reason = reason,
        .context = context,
        .object = std::move(object),
        .user = session.user == nullptr ? std::string() : session.user->name()},
       ArgumentBytes(argv));
}

}  // namespace torc

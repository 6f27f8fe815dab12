// The dispatcher's ACL checks. A command that the user may not run is refused, recorded in ACL LOG,
// and gets Redis's error text, which differs at top level, in EXEC and in a script.

#include <string>
#include <vector>

#include "base/digest.h"
#include "base/text.h"
#include "command/acl/access.h"
#include "command/cluster/script_calls.h"
#include "command/dispatch/dispatcher.h"

namespace torc {
namespace {

// What EXEC returns in place of a command that was allowed when it was queued.
std::string RefusalAtExec(const AclVerdict& verdict) {
  std::string text =
      "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC "
      "call. This command is no longer allowed for the following reason: ";
  switch (verdict.denial) {
    case AclDenial::kDatabase:
      return text + "no permission to access the database";
    case AclDenial::kCommand:
      return text + "no permission to execute the command or subcommand";
    case AclDenial::kKey:
      return text + "no permission to touch the specified keys";
    case AclDenial::kChannel:
      return text + "no permission to access one of the channels used as arguments";
    case AclDenial::kNone:
      break;
  }
  return text + "no permission";
}

// Other nodes forward EVALSHA as EVAL (loop/forward/forwarded_scripts.h), even for users who may
// run only EVALSHA, so a forwarded EVAL is also allowed if EVALSHA is. The forwarding node has
// checked the command that the client really sent.
AclVerdict CheckCall(const Services& services, const Session& session, const Command& command,
                     Argv argv) {
  const AclVerdict verdict = CheckAccess(session, command, argv);
  if (verdict.allowed() || session.forward_round == 0 || !command.Has(kRunsText)) return verdict;
  const Command& by_digest = OtherFormOf(*services.process->commands, command);
  const auto digest = Sha1Hex(argv[1]);
  std::vector<std::string_view> words(argv.begin(), argv.end());
  words[1] = {digest.data(), digest.size()};
  return CheckAccess(session, by_digest, words);
}

}  // namespace

bool Dispatcher::Permit(Session& session, const Command& command, Argv argv, ReplyWriter& reply) {
  const AclVerdict verdict = CheckCall(*services_, session, command, argv);
  const bool queued = session.transaction != nullptr;
  if (verdict.allowed()) {
    if (queued && command.Has(kSelectsDatabase)) {
      if (const auto db = ParseInt64(argv[1])) {
        session.transaction->selected = DbIndex(static_cast<uint32_t>(*db));
      }
    }
    return true;
  }
  NoteRefusal(*services_, session, verdict, queued ? AclContext::kMulti : AclContext::kTopLevel,
              command, argv);
  Refuse(session, &command, reply,
         "NOPERM " + RefusalText(verdict, *session.user, command, argv, false));
  return false;
}

bool Dispatcher::PermitInside(const CommandContext& outer, const Command& command, Argv argv,
                              ReplyWriter& reply) {
  const AclVerdict verdict = CheckCall(*services_, outer.session, command, argv);
  if (verdict.allowed()) return true;
  const bool in_exec = outer.command.Has(kRunsQueue);
  NoteRefusal(*services_, outer.session, verdict, in_exec ? AclContext::kMulti : AclContext::kLua,
              command, argv);
  if (in_exec) {
    reply.Error(RefusalAtExec(verdict));
  } else {
    reply.Error("ERR ACL failure in script: " +
                RefusalText(verdict, *outer.session.user, command, argv, false));
  }
  return false;
}

bool Dispatcher::PermitAgain(Session& session, const Command& command, Argv argv) {
  const AclVerdict verdict = CheckAccess(session, command, argv);
  if (verdict.allowed()) return true;
  NoteRefusal(*services_, session, verdict, AclContext::kTopLevel, command, argv);
  EndWait(session, "NOPERM " + RefusalText(verdict, *session.user, command, argv, false),
          Ending::kRefused);
  return false;
}

}  // namespace torc

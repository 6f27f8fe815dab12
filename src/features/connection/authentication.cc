#include "features/connection/authentication.h"

#include <algorithm>

#include "command/acl/access.h"
#include "command/context.h"
#include "resp/errors.h"

namespace torc {

bool Authenticate(CommandContext& context, std::string_view name, std::string_view password) {
  Session& session = context.session;
  const AclUser* user = context.services.process->access->users.Authenticate(name, password);
  if (user == nullptr) {
    const bool queued = session.transaction != nullptr;
    NoteRefusal(context.services, session, AclReason::kAuth,
                queued ? AclContext::kMulti : AclContext::kTopLevel, context.argv[0], name);
    context.reply.Error(errors::kWrongPass);
    return false;
  }
  const int64_t connections_max = user->limits().connections;
  if (connections_max != 0 && user->meter()->connections >= connections_max &&
      !(session.authenticated && session.user == user && session.commands > 0)) {
    ++user->meter()->refusals;
    context.reply.Error(kUserHasTooManyConnections);
    return false;
  }
  // What has come with a first AUTH is the new user's.
  if (session.commands > 0) SettleTraffic(session);
  session.user = user;
  session.authenticated = true;
  return true;
}

void AuthenticateAsOneOf(const Services& services, Session& session,
                         std::span<const std::string> names) {
  if (names.empty()) return;
  for (const std::string& name : names) {
    const AclUser* const user = services.process->access->users.Find(name);
    if (user == nullptr || !user->enabled()) continue;
    session.user = user;
    session.authenticated = true;
    return;
  }
  NoteRefusal(services, session, AclReason::kCertificate, AclContext::kTopLevel, {}, names[0]);
}

// A zero byte is no plain byte (7.2 stops looking there; 7.0 did not).
bool IsPlainName(std::string_view name) {
  return std::all_of(name.begin(), name.end(), [](char c) { return c >= '!' && c <= '~'; });
}

}  // namespace torc

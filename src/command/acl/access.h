#pragma once

// Access: checks whether a session's user may run a call, and words and logs refusals. The
// dispatcher checks before every command; EXEC and scripts check again for each command they run.

#include <string>
#include <string_view>

#include "command/key_names.h"
#include "command/session/session.h"
#include "command/users/acl_log.h"
#include "command/users/acl_users.h"

namespace torc {

struct Services;
class CommandContext;

// The process's users and ACL log, shared by all shards.
struct AccessControl {
  AclUsers users;
  AclLog log;
};

// Whether what the session does counts for its user. Another node's link does not: the commands on it
// count where their clients are.
inline bool CountsForUser(const Session& session) {
  return session.authenticated && session.user != nullptr && session.forward_round == 0;
}
// Adds what the session has caused since the last call to its user's traffic. Call it before the session
// ends or gets another user.
void SettleTraffic(Session& session);

// Checks a call without logging a refusal, as redis.acl_check_cmd needs.
AclVerdict CheckAccess(const Session& session, const Command& command, Argv argv);
// For SORT's BY and GET: whether the session's user may run the command and read any key.
bool MayReadAllKeys(const CommandContext& context);

// Whether the call is a CONFIG SET of requirepass.
bool SetsPassword(const Command& command, Argv argv);

// Returns the text of a refusal, without the error code: "No permissions to access a key".
// `verbose` names the key or channel, as ACL DRYRUN does.
std::string RefusalText(const AclVerdict& verdict, const AclUser& user, const Command& command,
                        Argv argv, bool verbose);
// Records a refusal in ACL LOG. For kAuth, `object` is the command's name as the client typed it.
void NoteRefusal(const Services& services, const Session& session, AclReason reason,
                 AclContext context, std::string_view object, std::string_view user);
// The same for a call that CheckAccess refused.
void NoteRefusal(const Services& services, const Session& session, const AclVerdict& verdict,
                 AclContext context, const Command& command, Argv argv);

// The file that ACL LOAD and ACL SAVE use. The server implements this interface.
class AclFile {
 public:
  virtual ~AclFile() = default;
  // Empty if there is no ACL file.
  virtual const std::string& path() const = 0;
  // An error's message is sent to the client.
  virtual StatusOr<std::string> Read() = 0;
  virtual Status Replace(const std::string& text) = 0;
};

}  // namespace torc

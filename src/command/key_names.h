#pragma once

// Who is shown the names of which keys.

#include <optional>
#include <string_view>

#include "command/session/session.h"
#include "command/users/acl_user.h"

namespace torc {

// Whether ACL checks can be skipped, as for nearly all clients. A session without a user is
// internal to the engine.
inline bool MayDoEverything(const Session& session) {
  return session.user == nullptr || session.user->unrestricted();
}

// A key's name may be a secret, such as a session's token. It is shown only to who may read the key.
// `db`: nothing stands for any.
bool MaySeeKey(const Session& session, std::optional<DbIndex> db, std::string_view key);
bool MaySeeAllKeys(const Session& session);
// The same for a channel's name and message, which in keyspace events hold a key.
bool MaySeeEvent(const Session& session, std::string_view channel, std::string_view message);

}  // namespace torc

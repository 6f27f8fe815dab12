#include "command/key_names.h"

#include <algorithm>

#include "base/text.h"

namespace torc {

bool MaySeeKey(const Session& session, std::optional<DbIndex> db, std::string_view key) {
  if (MayDoEverything(session)) return true;
  return std::ranges::any_of(session.user->selectors(), [&](const AclSelector& selector) {
    return (!db.has_value() || selector.AllowsDatabase(db->value())) &&
           selector.AllowsKey(key, kKeyAccess);
  });
}

bool MaySeeAllKeys(const Session& session) {
  return MayDoEverything(session) ||
         std::ranges::any_of(session.user->selectors(), &AclSelector::ReadsAllKeys);
}

bool MaySeeEvent(const Session& session, std::string_view channel, std::string_view message) {
  if (MayDoEverything(session) || !channel.starts_with("__")) return true;
  const size_t at = channel.find('@');
  const size_t end = channel.find("__:", at);
  if (end == std::string_view::npos) return true;
  const std::optional<uint64_t> number = ParseUint64(channel.substr(at + 1, end - at - 1));
  if (!number.has_value()) return true;
  const DbIndex db(static_cast<uint32_t>(*number));
  const std::string_view kind = channel.substr(2, at - 2);
  const std::string_view rest = channel.substr(end + 3);
  if (kind == "keyspace" || kind == "subkeyspace") return MaySeeKey(session, db, rest);
  if (kind == "keyevent") return message.data() == nullptr || MaySeeKey(session, db, message);
  // The other forms have the key among other words.
  return !kind.starts_with("subkey") || MaySeeAllKeys(session);
}

}  // namespace torc

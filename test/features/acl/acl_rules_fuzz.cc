// Any bytes as an ACL file, and their lines as the arguments of ACL SETUSER. A refusal changes
// nothing. Users that are accepted come back from the file that ACL SAVE would write, with the same
// rules and the same permissions.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "command/users/acl_users.h"
#include "engine/all_rooms.h"

namespace torc {
namespace {

const CommandRegistry& AllCommands() {
  static CommandRegistry commands;
  if (commands.size() == 0) RegisterAllCommands(commands);
  return commands;
}

void CheckSamePermissions(const AclUser& user, const AclUser& again) {
  TORC_CHECK(user.unrestricted() == again.unrestricted(), "the same need for checks");
  for (const Command& command : AllCommands().all()) {
    const std::string_view argv[] = {command.own_name(), "a", "1", "b"};
    if (command.spec.arity.value < -4 || command.spec.arity.value > 4) continue;
    AclCall call(command, argv, DbIndex(1));
    const bool allowed = user.Check(call).allowed();
    TORC_CHECK(allowed == again.Check(call).allowed(), "the same calls are allowed");
    TORC_CHECK(allowed || !user.unrestricted(), "who is not checked would pass the checks");
  }
}

// As in Redis, a rule that ends in ")" would end its selector in the file.
bool HasAmbiguousSelector(std::string_view text) {
  for (const std::string_view line : Split(text, '\n')) {
    bool is_open = false;
    bool has_closed = false;
    for (const std::string_view word : Split(line, ' ')) {
      if (word.starts_with('(')) is_open = true;
      if (has_closed && !is_open) return true;
      if (!is_open || !word.ends_with(')')) continue;
      is_open = false;
      has_closed = true;
    }
  }
  return false;
}

void CheckSaveAndLoad(const AclUsers& users) {
  if (HasAmbiguousSelector(users.FileText())) return;
  AclUsers again;
  AclUsers::Table replaced;
  const Status loaded = again.Load(users.FileText(), "saved", AllCommands(), &replaced);
  TORC_CHECK(loaded.ok(), loaded.message().c_str());
  TORC_CHECK(again.FileText() == users.FileText(), "the same rules come back");
  for (const auto& [name, user] : users.all()) {
    if (name != AclUsers::kDefaultName) CheckSamePermissions(*user, *again.Find(name));
  }
}

void CheckAclRules(std::string_view bytes) {
  const std::string untouched = AclUsers().FileText();
  AclUsers from_file;
  AclUsers::Table replaced;
  if (from_file.Load(bytes, "file", AllCommands(), &replaced).ok()) {
    CheckSaveAndLoad(from_file);
  } else {
    TORC_CHECK(from_file.FileText() == untouched, "a refused file changes nothing");
  }
  AclUsers from_command;
  const std::vector<std::string_view> words = Split(bytes, '\n');
  if (words.empty()) return;
  if (from_command.Set(words[0], Argv(words).subspan(1), AllCommands()).ok()) {
    CheckSaveAndLoad(from_command);
  } else {
    TORC_CHECK(from_command.FileText() == untouched, "refused rules change nothing");
  }
}

}  // namespace
}  // namespace torc

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  torc::CheckAclRules({reinterpret_cast<const char*>(data), size_bytes});
  return 0;
}

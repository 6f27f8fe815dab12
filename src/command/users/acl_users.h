#pragma once

// AclUsers: all users of the process, in one table shared by its shards. There is always a user
// "default", which a client has until it authenticates.
//
// Users change only while no other shard runs a command (ACL SETUSER and the like are commands over
// the whole data set); between changes any shard reads them without a lock. A user never moves in
// memory; when one is removed, its sessions are told to release it before it is destroyed.

#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "command/users/acl_user.h"
#include "torc/status.h"

namespace torc {

class AclUsers {
 public:
  using Table = std::map<std::string, std::unique_ptr<AclUser>, std::less<>>;

  // The default user may do everything, without a password.
  AclUsers();

  const AclUser& default_user() const { return *default_user_; }
  // Whether clients need no AUTH: the default user is enabled and accepts any password.
  bool open() const { return default_user_->enabled() && default_user_->nopass(); }
  // Returns null if there is no such user.
  const AclUser* Find(std::string_view name) const;
  // Returns null if the user is unknown or disabled, or the password is wrong. Takes as long for an
  // unknown user as for a known one.
  const AclUser* Authenticate(std::string_view name, std::string_view password) const;
  // In the order of names.
  const Table& all() const { return users_; }

  // Creates or changes the user, applying all of the rules or none. The error is Redis's text.
  Status Set(std::string_view name, Argv words, const CommandRegistry& registry);
  // For requirepass: makes this the default user's only password, or sets nopass if it is empty.
  void SetDefaultPassword(std::string_view password);
  // Removes and returns the user. Returns null if there is none, or if it is the default user.
  std::unique_ptr<AclUser> Remove(std::string_view name);
  // Returns the text of an ACL file: one line "user <name> <rules>" per user.
  std::string FileText() const;
  // Replaces all users by those in an ACL file's text, or changes nothing and returns an error that
  // lists every faulty line, naming the file as `path`. The old users move to `replaced`, because
  // sessions still point to them; the default user is updated in place, so its sessions stay.
  Status Load(std::string_view text, const std::string& path, const CommandRegistry& registry,
              Table* replaced);

  // acl-pubsub-default: what new users and selectors may listen to.
  AclSelector::Channels new_channels = AclSelector::Channels::kNone;

  static constexpr std::string_view kDefaultName = "default";

 private:
  Table users_;
  AclUser* default_user_;
};

// Applies the rules in order. An error names the refused rule: "Error in ACL SETUSER modifier '…':
// …".
Status ApplyRules(AclUser& user, Argv words, const CommandRegistry& registry,
                  AclSelector::Channels channels);

}  // namespace torc

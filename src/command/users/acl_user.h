#pragma once

// AclUser: a user that clients can authenticate as. It has passwords, stored as SHA-256 digests,
// and permissions: a root selector and any number of others, one of which must allow the whole
// call.
//
// A user in the table of acl_users.h never moves in memory, because sessions point to it.

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "command/users/acl_selector.h"
#include "command/users/traffic.h"
#include "command/users/user_limits.h"

namespace torc {

class AclUser {
 public:
  // Creates a disabled user without permissions. `channels` is the value of acl-pubsub-default.
  AclUser(std::string name, AclSelector::Channels channels);

  const std::string& name() const { return name_; }
  // Whether the user may authenticate.
  bool enabled() const { return enabled_; }
  // Whether any password is accepted.
  bool nopass() const { return nopass_; }
  // Whether the user may run every command on every key, channel and database, and so needs no
  // checks.
  bool unrestricted() const { return unrestricted_; }
  const std::vector<std::string>& password_hashes() const { return password_hashes_; }
  // The first is the root selector.
  const std::vector<AclSelector>& selectors() const { return selectors_; }

  const UserLimits& limits() const { return limits_; }
  // Null until it has a limit. Connections share it, since they may outlive the user.
  const std::shared_ptr<UserMeter>& meter() const { return meter_; }

  // What its sessions have settled (SettleTraffic in access.h).
  Traffic& traffic() const { return traffic_; }

  // Applies one ACL rule, which may be a selector in parentheses. `channels` is as above, for new
  // or reset selectors. A failed rule may still change the user, so apply rules to a copy.
  AclFault Apply(std::string_view rule, const CommandRegistry& registry,
                 AclSelector::Channels channels);
  // Compares in constant time.
  bool HasPassword(std::string_view password) const;

  AclVerdict Check(AclCall& call) const;
  // Whether some selector both allows the command and can read every possible key. SORT's BY and
  // GET need this, because their keys are not known in advance.
  bool ReadsAllKeys(const Command& command, Argv argv, DbIndex db) const;
  bool AllowsChannel(std::string_view channel, bool as_pattern) const;

  // "on", "nopass", "sanitize-payload", …
  std::vector<std::string_view> Flags() const;
  // Returns the rules that turn a new user into this one, as in ACL LIST and configuration files,
  // without "user" and the name.
  std::string Rules() const;

 private:
  AclFault ApplyPassword(std::string_view rule);
  AclFault AddSelector(std::string_view rules, const CommandRegistry& registry,
                       AclSelector::Channels channels);
  void Reset(AclSelector::Channels channels);

  std::string name_;
  bool enabled_ = false;
  bool nopass_ = false;
  bool sanitize_payload_ = true;
  bool unrestricted_ = false;
  std::vector<std::string> password_hashes_;  // 64 hexadecimal digits each
  std::vector<AclSelector> selectors_;
  mutable Traffic traffic_;
  UserLimits limits_;
  std::shared_ptr<UserMeter> meter_;
};

// ACL rules with each selector joined into one: the words of "(+get ~x)" are one rule. If a
// parenthesis is never closed, `unmatched` is the word that opens it.
struct AclRules {
  std::vector<std::string> rules;
  std::string unmatched;  // empty if all parentheses match
};
AclRules JoinSelectors(Argv words);

}  // namespace torc

#pragma once

// NodePasses: what a node proves itself with in a cluster that has a password but no secret. A new node
// knows the password of a user who may do everything. A member also has a random key from the topology,
// which outlasts changes of passwords. A cluster without a password asks for nothing.

#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/wire/wire_frame.h"
#include "command/users/acl_users.h"

namespace torc::cluster {

// The topology's record of the members' key.
inline constexpr std::string_view kMemberKeyName = "member-key";

// Thread-safe.
class NodePasses final : public NodeProofs {
 public:
  // The first call is for the users of the node's own files, whose passwords it offers for good.
  void SetUsers(const AclUsers& users);
  void SetMemberKey(std::string_view key);

  std::string Prove(std::string_view text) const override;
  bool Admits(std::string_view text, std::string_view proofs) const override;

 private:
  mutable std::mutex mutex_;
  bool is_open_ = true;
  bool has_users_ = false;
  std::vector<std::string> first_passes_;
  std::vector<std::string> passes_;
  std::string member_key_;
};

}  // namespace torc::cluster

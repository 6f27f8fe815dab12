#pragma once

// UserEdits: what an operator has changed in a node's configured users (requirepass, `user` lines,
// aclfile) since the node last took them in.
//
// The cluster keeps each user that a command has changed, and its version overrides the files. An edit
// of a file is a later change, and overrides the cluster's. Passwords and permissions count separately,
// so a new password does not bring back a permission that a command has taken away.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/topology/topology_state.h"
#include "node/shard_link.h"

namespace torc::cluster {

// By the user's name, as AclUser::Rules.
using UserRules = std::map<std::string, std::string>;

class UserEdits {
 public:
  UserEdits() = default;
  // `before`: nothing if it is not known; then nothing counts as edited.
  UserEdits(UserRules now, std::optional<UserRules> before)
      : now_(std::move(now)), before_(std::move(before)) {}

  bool any() const { return before_.has_value() && *before_ != now_; }
  // The cluster's version of a text, with the edit that concerns it, if any.
  SharedChange Overlay(SharedChange shared) const;
  // A command has changed this text since the start: that is later than any edit.
  void Supersede(const std::string& text_name) { superseded_.insert(text_name); }

  struct Outcome {
    std::vector<SharedChange> changes;  // that the cluster is to take over
    std::vector<std::string> notices;   // for the log
    std::vector<std::string> warnings;
  };
  Outcome Compare(const TopologyState& topology) const;

 private:
  UserRules now_;
  std::optional<UserRules> before_;
  std::set<std::string> superseded_;
};

}  // namespace torc::cluster

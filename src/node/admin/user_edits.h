#pragma once

// UserEdits: what an operator has changed in a node's configured users (requirepass, `user` lines,
// aclfile) since the node last loaded them.
//
// The cluster keeps each user that a command has changed, and its version overrides the files. An
// edit of a file is a later change, and overrides the cluster's. Passwords and permissions count
// separately, so a new password does not bring back a permission that a command has taken away.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/topology/topology_state.h"
#include "node/shared/shard_link.h"

namespace torc::cluster {

// Each user's rules, as AclUser::Rules returns them, by user name.
using UserRules = std::map<std::string, std::string>;

class UserEdits {
 public:
  UserEdits() = default;
  // `before`: nothing if it is not known; then nothing counts as edited.
  UserEdits(UserRules now, std::optional<UserRules> before)
      : now_(std::move(now)), before_(std::move(before)) {}

  bool any() const { return before_.has_value() && *before_ != now_; }
  // Returns the cluster's version of a record with the edit for that user applied, if there is one.
  SharedChange Overlay(SharedChange shared) const;
  // A command has changed this record since startup, which overrides any edit.
  void Supersede(const std::string& text_name) { superseded_.insert(text_name); }

  struct Outcome {
    std::vector<SharedChange> changes;  // to propose to the cluster
    std::vector<std::string> notices;   // for the log
    std::vector<std::string> warnings;
  };
  Outcome Compare(const TopologyState& topology) const;

 private:
  UserRules now_;
  std::optional<UserRules> before_;
  std::set<std::string> superseded_;
};

// Where a node remembers its configured users from one start to the next. One without a disk leaves
// a note in the topology for its successor. Thread-safe.
class UserMemory {
 public:
  virtual ~UserMemory() = default;
  // Returns the edits of this start. `notes`: those that the topology has, of all nodes.
  virtual UserEdits Recall(const std::vector<std::string_view>& notes) = 0;
  // The configuration of this start is in force in the cluster.
  virtual void KeepConfigured() = 0;
  // What the topology should have of this node; empty: nothing.
  virtual std::string Note() = 0;
};

}  // namespace torc::cluster

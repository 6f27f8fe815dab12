#pragma once

// AvailableDriver: the consensus thread's work for available keys: it carries their frames, and keeps
// their policy and the records of absent nodes in step with the topology.

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "node/available/policy_change.h"
#include "node/driver/driver_context.h"

namespace torc::cluster {

class AvailableDriver {
 public:
  explicit AvailableDriver(DriverContext* context)
      : context_(context), policy_change_(context->shards.size()) {}

  // `log_bytes_min`: what the log of an earlier release is known to have had.
  // `section_hash`: of this node's configuration, as in TopologyState.
  Status Recover(const TopologyState& newest, uint64_t section_hash, uint64_t log_bytes_min);
  // Sends the frames that take no stream between shards.
  void Turn();
  // Tells the vnodes of the context's cluster map.
  void Learn();
  // Returns whether it has proposed a change of the topology.
  bool LookAtPolicy(GossipNow now);
  // A shard has looked for keys that the next policy would change.
  void OnSurveyed(uint64_t version, std::string objection) {
    policy_change_.OnSurveyed(version, std::move(objection));
  }

 private:
  void AdoptPolicy();
  // Records the prefixes that are in force. Has those that the configuration adds checked, as CLUSTER
  // POLICY would, since strong keys with such a prefix would be hidden.
  std::optional<TopologyCommand> LookAtPrefixes();
  std::vector<TopologyCommand> LookAtChange(const AvailablePolicy& policy, MonoUs now);
  std::vector<TopologyCommand> LookAtAbsentNodes();

  DriverContext* context_;
  PolicyChange policy_change_;
  std::vector<std::string> prefixes_;    // those of the configuration that are known to hide no key
  bool has_added_prefixes_ = false;      // others, for which no check has begun
  std::optional<uint64_t> checks_from_;  // the policy's version when the check was first proposed
  uint64_t policy_said_ = 0;             // the last version of the policy that was logged
  // By record: a record is not proposed again before this time.
  std::map<std::string, MonoUs> proposed_until_;
  bool keeps_deletions_ = false;         // for a node that was declared dead
  std::vector<available::Frame> taken_;  // scratch space
  std::deque<available::Frame> unsent_;
};

}  // namespace torc::cluster

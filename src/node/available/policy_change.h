#pragma once

// PolicyChange: a node's part in a change of the policy of available keys. All of it is in the
// topology, so any node can end what another has begun:
//
//   version v      the rules, and the next ones: keys that would change their mode are not served
//   each node      looks for such keys, and reports under its own name, with version v
//   version v + 1  the next rules if no node objects; else the former ones, and the objection
//
// Pure. On the consensus thread.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/topology/topology_state.h"
#include "command/cluster/available_policy.h"

namespace torc::cluster {

// Nothing if it has never been changed: then the config file has it.
std::optional<AvailablePolicy> AvailablePolicyOf(const TopologyState& topology);
TopologyCommand ProposalFor(const AvailablePolicy& policy);

// The words of cluster-available-prefix that are known to have no strong keys. Nothing if none are recorded.
std::optional<std::vector<std::string>> RecordedPrefixes(const TopologyState& topology);
TopologyCommand ProposalForPrefixes(const std::vector<std::string>& prefixes);
// The rules of such words.
AvailableRules RulesOfPrefixes(const std::vector<std::string>& prefixes);

class PolicyChange {
 public:
  // After so long a node that has not reported counts as an objection.
  static constexpr int64_t kPatienceUs = 60'000'000;

  // So many parts of this node have keys, and look at them.
  explicit PolicyChange(size_t surveyors) : surveyors_(surveyors) {}

  // One of them is done. `objection`: empty, or what it has found.
  void OnSurveyed(uint64_t version, std::string objection);

  struct Seen {
    NodeId self;
    std::set<NodeId> failed{};
    bool lacks_copies = false;  // that it is meant to have: it cannot say what is in them
    MonoUs now{};
  };
  // What to propose, with `policy` in force at this node.
  std::vector<TopologyCommand> Look(const TopologyState& topology, const AvailablePolicy& policy,
                                    const Seen& seen);

 private:
  void Begin(uint64_t version);
  // Empty: none. Nothing: that is not known yet.
  std::optional<std::string> Objection(const TopologyState& topology, const Seen& seen) const;

  const size_t surveyors_;
  uint64_t version_ = 0;
  size_t surveyed_ = 0;
  std::string objection_;
  std::optional<MonoUs> began_;
};

}  // namespace torc::cluster

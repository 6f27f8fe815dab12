#include "node/available/policy_change.h"

#include <utility>

#include "cluster/topology/metadata_record.h"
#include "node/shared/cluster_map.h"

namespace torc::cluster {
namespace {

std::string PolicyName() {
  return std::string(MetadataRecord::kRecordPrefix) + "policy";
}

std::string PrefixesName() {
  return std::string(MetadataRecord::kRecordPrefix) + "prefixes";
}

std::string ReportName(NodeId node) {
  return PolicyName() + "/" + std::to_string(node.value());
}

}  // namespace

std::optional<AvailablePolicy> AvailablePolicyOf(const TopologyState& topology) {
  const std::optional<MetadataRecord> shared = FindSharedText(topology, PolicyName());
  if (!shared || !shared->text) return std::nullopt;
  return DecodePolicy(*shared->text, shared->version);
}

TopologyCommand ProposalFor(const AvailablePolicy& policy) {
  return ProposalForRecord(PolicyName(), {policy.version, EncodePolicy(policy)});
}

std::optional<std::vector<std::string>> RecordedPrefixes(const TopologyState& topology) {
  const std::optional<MetadataRecord> record = FindSharedText(topology, PrefixesName());
  const auto policy = record && record->text ? DecodePolicy(*record->text, 0) : std::nullopt;
  if (!policy) return std::nullopt;
  std::vector<std::string> prefixes;
  prefixes.reserve(policy->rules.size());
  for (const AvailableRule& rule : policy->rules) prefixes.push_back(rule.prefix);
  return prefixes;
}

TopologyCommand ProposalForPrefixes(const std::vector<std::string>& prefixes) {
  return ProposalForRecord(PrefixesName(), {1, EncodePolicy({.rules = RulesOfPrefixes(prefixes)})});
}

AvailableRules RulesOfPrefixes(const std::vector<std::string>& prefixes) {
  AvailableRules rules;
  for (const std::string& prefix : prefixes) {
    if (!prefix.empty()) rules.push_back({.prefix = prefix});
  }
  return rules;
}

void PolicyChange::Begin(uint64_t version) {
  if (version <= version_) return;
  version_ = version;
  surveyed_ = 0;
  objection_.clear();
  began_.reset();
}

void PolicyChange::OnSurveyed(uint64_t version, std::string objection) {
  Begin(version);
  if (version != version_) return;
  ++surveyed_;
  if (objection_.empty()) objection_ = std::move(objection);
}

std::optional<std::string> PolicyChange::Objection(const TopologyState& topology,
                                                   const Seen& seen) const {
  bool has_all = true;
  for (const auto& [id, node] : topology.nodes()) {
    const std::string who = "node " + NameOf(id) + " ";
    const std::optional<MetadataRecord> report = FindSharedText(topology, ReportName(id));
    if (report && report->version == version_) {
      if (report->text) return who + *report->text;
      continue;
    }
    if (seen.failed.contains(id)) return who + "is out of reach";
    if (seen.now >= *began_ + kPatienceUs) {
      return who + "does not answer. All nodes must run a release that has CLUSTER POLICY";
    }
    has_all = false;
  }
  return has_all ? std::optional<std::string>("") : std::nullopt;
}

std::vector<TopologyCommand> PolicyChange::Look(const TopologyState& topology,
                                                const AvailablePolicy& policy, const Seen& seen) {
  if (!policy.next) return {};
  Begin(policy.version);
  if (!began_) began_ = seen.now;
  if (seen.lacks_copies && objection_.empty()) {
    objection_ = "is still receiving partitions. Try again when nothing moves";
  }
  std::vector<TopologyCommand> proposals;
  if (surveyed_ >= surveyors_ || !objection_.empty()) {
    const auto text = objection_.empty() ? std::nullopt : std::optional(objection_);
    proposals.push_back(ProposalForRecord(ReportName(seen.self), {version_, text}));
  }
  if (std::optional<std::string> objection = Objection(topology, seen)) {
    proposals.push_back(ProposalFor({.version = version_ + 1,
                                     .rules = objection->empty() ? *policy.next : policy.rules,
                                     .change = policy.change,
                                     .objection = std::move(*objection)}));
  }
  std::erase_if(proposals,
                [&](const TopologyCommand& proposal) { return !IsNews(topology, proposal); });
  return proposals;
}

}  // namespace torc::cluster

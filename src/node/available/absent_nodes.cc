#include "node/available/absent_nodes.h"

#include <string>

#include "base/text.h"
#include "cluster/topology/metadata_record.h"

namespace torc::cluster {
namespace {

// A record is one of these and the time; without a text the node is back.
constexpr char kAway = 'a';
constexpr char kGivenUp = 'g';

std::string AbsenceRecord(char state, UnixMs since) {
  return state + std::to_string(since.value());
}

}  // namespace

Absences LookAtAbsences(const TopologyState& topology, NodeId self, UnixMs now, int64_t grace_ms) {
  const std::string prefix = std::string(MetadataRecord::kRecordPrefix) + "absent/";
  Absences absences;
  for (const auto& [id, node] : topology.nodes()) {
    if (node.status != NodeStatus::kDead) continue;
    const std::string name = prefix + std::to_string(id.value());
    const MetadataRecord record = FindSharedText(topology, name).value_or(MetadataRecord());
    if (record.text) continue;
    absences.proposals.push_back(
        ProposalForRecord(name, {record.version + 1, AbsenceRecord(kAway, now)}));
    absences.keeps_deletions = true;
  }
  const auto& records = topology.policies();
  for (auto at = records.lower_bound(prefix); at != records.end(); ++at) {
    const std::string& name = at->first;
    if (!name.starts_with(prefix)) break;
    const std::optional<MetadataRecord> record = DecodeSharedText(at->second);
    if (!record || !record->text || record->text->empty()) continue;
    const NodeId id(ParseUint64(std::string_view(name).substr(prefix.size())).value_or(0));
    const UnixMs since(ParseInt64(std::string_view(*record->text).substr(1)).value_or(0));
    const TopologyCommand is_back = ProposalForRecord(name, {record->version + 1, std::nullopt});
    const TopologyNode* const node = topology.Find(id);
    if (record->text->front() == kGivenUp) {
      absences.given_up.insert(id);
      if (id == self) absences.own = Absences::Return{since, is_back};
      continue;
    }
    absences.keeps_deletions = true;
    if (node != nullptr && node->status != NodeStatus::kDead) {
      absences.proposals.push_back(is_back);
    } else if (node == nullptr && now - since >= grace_ms) {
      absences.proposals.push_back(
          ProposalForRecord(name, {record->version + 1, AbsenceRecord(kGivenUp, since)}));
    }
  }
  return absences;
}

}  // namespace torc::cluster

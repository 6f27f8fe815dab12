#pragma once

// MetadataRecord: cluster metadata that all nodes share, such as a user's ACL rules or a function
// library. It is stored as a policy of the topology. The last writer wins: each change has a
// version one above the one that its author knew, so a repeated or late proposal never undoes a
// newer change.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/topology/topology_state.h"

namespace torc::cluster {

struct MetadataRecord {
  // The size limit for all records together, because a topology is sent as a whole.
  static constexpr size_t kAllBytesMax = size_t{4} << 20;
  static constexpr size_t kBytesMax = size_t{1} << 20;
  // The prefix of the records' policy names.
  static constexpr std::string_view kPrefix = "text/";
  // The prefix for records of the same form that the nodes use internally.
  static constexpr std::string_view kRecordPrefix = "record/";

  uint64_t version = 0;
  std::optional<std::string> text{};  // nothing: it was removed
  bool operator==(const MetadataRecord&) const = default;
};

std::string EncodeSharedText(const MetadataRecord& shared);
// Returns nothing if the bytes are not exactly one record.
std::optional<MetadataRecord> DecodeSharedText(std::string_view bytes);
TopologyCommand ProposalForRecord(std::string name, const MetadataRecord& shared);
// Returns the topology's record of that name; nothing if there is none.
std::optional<MetadataRecord> FindSharedText(const TopologyState& topology,
                                             const std::string& name);

// Whether the command would change the topology. A record must also have a newer version.
bool IsNews(const TopologyState& topology, const TopologyCommand& command);

}  // namespace torc::cluster

#pragma once

// MetadataRecord: a text that all nodes of a cluster have: a user's rules, a library of functions. It is
// a policy of the topology. The last change counts: each has a version one above the one that its
// author knew, so a proposal that is repeated, or late, never brings back what was changed since.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/topology/topology_state.h"

namespace torc::cluster {

struct MetadataRecord {
  // What all of them may take: a topology travels as a whole.
  static constexpr size_t kAllBytesMax = size_t{4} << 20;
  static constexpr size_t kBytesMax = size_t{1} << 20;
  // Their policies' names begin with it.
  static constexpr std::string_view kPrefix = "text/";
  // And those of the same form that the nodes keep for themselves.
  static constexpr std::string_view kRecordPrefix = "record/";

  uint64_t version = 0;
  std::optional<std::string> text{};  // nothing: it was removed
  bool operator==(const MetadataRecord&) const = default;
};

std::string EncodeSharedText(const MetadataRecord& shared);
// Nothing if the bytes are not exactly one.
std::optional<MetadataRecord> DecodeSharedText(std::string_view bytes);
TopologyCommand ProposalForRecord(std::string name, const MetadataRecord& shared);
// As the topology has it; nothing if it has none of that name.
std::optional<MetadataRecord> FindSharedText(const TopologyState& topology,
                                             const std::string& name);

// Whether the command would change the topology, and should: a text must be newer than its last.
bool IsNews(const TopologyState& topology, const TopologyCommand& command);

}  // namespace torc::cluster

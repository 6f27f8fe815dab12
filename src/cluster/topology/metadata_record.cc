#include "cluster/topology/metadata_record.h"

#include <utility>

#include "base/bytes.h"
#include "base/text.h"

namespace torc::cluster {

std::string EncodeSharedText(const MetadataRecord& shared) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.Varint(shared.version);
  writer.U8(shared.text.has_value() ? 1 : 0);
  if (shared.text.has_value()) writer.Blob(*shared.text);
  return bytes;
}

std::optional<MetadataRecord> DecodeSharedText(std::string_view bytes) {
  ByteReader reader(bytes);
  MetadataRecord shared;
  shared.version = reader.Varint();
  const uint8_t is_there = reader.U8();
  if (is_there > 1) return std::nullopt;
  if (is_there == 1) shared.text = reader.Blob(MetadataRecord::kBytesMax);
  if (!reader.done()) return std::nullopt;
  return shared;
}

TopologyCommand ProposalForRecord(std::string name, const MetadataRecord& shared) {
  return {.kind = TopologyCommand::Kind::kSetPolicy,
          .name = std::move(name),
          .bytes = EncodeSharedText(shared)};
}

std::optional<MetadataRecord> FindSharedText(const TopologyState& topology,
                                             const std::string& name) {
  const auto found = topology.policies().find(name);
  return found == topology.policies().end() ? std::nullopt : DecodeSharedText(found->second);
}

bool IsNews(const TopologyState& topology, const TopologyCommand& command) {
  const bool is_text = command.kind == TopologyCommand::Kind::kSetPolicy &&
                       (StartsWith(command.name, MetadataRecord::kPrefix) ||
                        StartsWith(command.name, MetadataRecord::kRecordPrefix));
  if (!is_text) return TopologyState(topology).Apply(command) == TopologyResult::kOk;
  const std::optional<MetadataRecord> wanted = DecodeSharedText(command.bytes);
  const std::optional<MetadataRecord> present = FindSharedText(topology, command.name);
  return wanted.has_value() && (!present.has_value() || wanted->version > present->version);
}

}  // namespace torc::cluster

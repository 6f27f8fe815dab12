#include "cluster/topology/metadata_record.h"

#include <doctest/doctest.h>

namespace torc::cluster {
namespace {

TopologyCommand Change(const std::string& name, const MetadataRecord& text) {
  return {.kind = TopologyCommand::Kind::kSetPolicy,
          .name = std::string(MetadataRecord::kPrefix) + name,
          .bytes = EncodeSharedText(text)};
}

TEST_CASE("a shared text comes back as it was, and nothing else is one") {
  for (const MetadataRecord& text :
       {MetadataRecord{7, "on nopass"}, MetadataRecord{300, std::nullopt},
        MetadataRecord{1, std::string()}}) {
    const std::string bytes = EncodeSharedText(text);
    CHECK(DecodeSharedText(bytes) == text);
    CHECK_FALSE(DecodeSharedText(bytes + "x").has_value());
    CHECK_FALSE(DecodeSharedText(std::string_view(bytes).substr(0, bytes.size() - 1)).has_value());
  }
}

TEST_CASE("a late proposal does not bring back what was changed since") {
  TopologyState topology;
  TopologyCommand found{.kind = TopologyCommand::Kind::kFound, .cluster_id = 1, .copies = 1};
  found.nodes.push_back({.id = NodeId(1)});
  REQUIRE(topology.Apply(found) == TopologyResult::kOk);
  const TopologyCommand first = Change("user/a", {1, "on"});
  const TopologyCommand second = Change("user/a", {2, std::nullopt});
  CHECK(IsNews(topology, first));
  CHECK(topology.Apply(first) == TopologyResult::kOk);
  CHECK_FALSE(IsNews(topology, first));
  CHECK(IsNews(topology, second));
  CHECK(topology.Apply(second) == TopologyResult::kOk);
  CHECK_FALSE(IsNews(topology, first));
  CHECK(FindSharedText(topology, second.name) == MetadataRecord{2, std::nullopt});
  CHECK(IsNews(topology, Change("user/b", {1, "on"})));
}

}  // namespace
}  // namespace torc::cluster

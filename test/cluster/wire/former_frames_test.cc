// What nodes of earlier releases said to one another, as redis-tests/cluster/record_frames.py has
// written it down. While a cluster is upgraded both releases run in it, so it must be understood.
#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <string>

#include "base/bytes.h"
#include "cluster/gossip/gossip_codec.h"
#include "cluster/health/node_report.h"
#include "cluster/raft/coalesced_heartbeat.h"
#include "cluster/topology/topology_codec.h"
#include "cluster/topology/version_record.h"
#include "cluster/wire/node_codec.h"
#include "cluster/wire/replication_codec.h"
#include "cluster/wire/wire_frame.h"

namespace torc::cluster {
namespace {

// Places in a frame's head, of FORMAT.md.
constexpr size_t kPayloadBytesAt = 8;
constexpr size_t kEchoAt = 44;

bool UnderstandsReplication(const FrameHead& head, std::string_view payload) {
  switch (const auto content = static_cast<PayloadContent>(payload.front()); content) {
    case PayloadContent::kBatch:
      return DecodeBatch(head.sender, head.receiver, payload).has_value();
    case PayloadContent::kBootstrap:
      return DecodeBootstrap(payload).has_value();
    case PayloadContent::kTopologyQuestion:
      return DecodeTopologyQuestion(payload).has_value();
    case PayloadContent::kTopologyAnswer:
      return DecodeTopologyAnswer(payload).has_value();
    case PayloadContent::kProposal:
      return DecodeProposal(payload).has_value();
    case PayloadContent::kTopologyTransfer:
      return DecodeTransfer(head.sender, head.receiver, payload).has_value();
    case PayloadContent::kMembershipCheck:
      return DecodeGroupMembers(content, head.sender, payload).has_value();
    case PayloadContent::kFormerMembers:
      return DecodeGroupMembers(content, head.receiver, payload).has_value();
    case PayloadContent::kCoalescedHeartbeat:
      return DecodeCoalescedHeartbeat(payload).has_value();
    case PayloadContent::kReport:
      return DecodeReport(payload).has_value();
    case PayloadContent::kRecoveryOrders:
      return DecodeRecoveryOrders(payload).has_value();
  }
  return false;
}

bool Understands(const FrameHead& head, FrameKind kind, std::string_view payload) {
  if (kind == FrameKind::kGossip) return DecodeGossip(payload).has_value();
  if (kind == FrameKind::kReplication) return UnderstandsReplication(head, payload);
  return true;  // the room `node` reads the others
}

}  // namespace

TEST_CASE("what nodes of the latest release say is understood") {
  int releases = 0;
  std::map<FrameKind, int> understood;
  for (const auto& folder :
       std::filesystem::directory_iterator(TORC_TEST_DIR "/../redis-tests/cluster/former")) {
    if (!std::filesystem::exists(folder.path() / "frames")) continue;  // only its files open
    ++releases;
    std::ifstream file(folder.path() / "frames", std::ios::binary);
    const std::string bytes{std::istreambuf_iterator<char>(file), {}};
    for (std::string_view rest = bytes; !rest.empty();) {
      REQUIRE(rest.size() >= kFrameHeadBytes);
      FrameIdentity identity;
      identity.versions.max = FrameVersionOf(ClusterVersion::kNewest);
      identity.cluster = ClusterTag(LoadLe<uint64_t>(rest.data() + 12));
      const auto head = PeekFrame(rest, identity);
      REQUIRE(head.has_value());
      const std::string_view frame = rest.substr(0, head->frame_bytes);
      rest.remove_prefix(frame.size());
      // We are whom it was said to.
      identity.self = head->receiver;
      identity.session = SessionId(LoadLe<uint64_t>(frame.data() + kEchoAt));
      if (identity.session == SessionId()) continue;  // a first hello, which only asks for another
      FrameSession session(&identity, head->sender);
      const OpenedFrame opened = session.Open(frame);
      const std::string_view payload =
          frame.substr(kFrameHeadBytes, LoadLe<uint32_t>(frame.data() + kPayloadBytesAt));
      CAPTURE(folder.path().string());
      CAPTURE(static_cast<int>(opened.kind));
      CAPTURE(static_cast<int>(payload.front()));
      if (opened.verdict == FrameVerdict::kHello) continue;
      REQUIRE(opened.verdict == FrameVerdict::kOpened);
      CHECK(Understands(*head, opened.kind, opened.payload));
      ++understood[opened.kind];
    }
  }
  CHECK(releases > 0);
  CHECK(understood[FrameKind::kGossip] >= 20 * releases);
  CHECK(understood[FrameKind::kReplication] >= 20 * releases);
}

}  // namespace torc::cluster

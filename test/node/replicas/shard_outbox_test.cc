#include "node/replicas/shard_outbox.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "cluster/raft/group_table.h"
#include "cluster/wire/shard_batch_codec.h"

namespace torc::cluster {
namespace {

class RecordedStreams final : public ShardStreams {
 public:
  struct Frame {
    size_t shard = 0;
    std::vector<RaftMessage> messages{};
    bool operator==(const Frame&) const = default;
  };
  void SetPeers(uint64_t /*cluster_id*/, std::span<const StreamPeer> /*peers*/) override {}
  bool Reach(NodeId /*node*/, size_t /*shard*/) override { return is_connected; }
  void Send(NodeId node, size_t shard, std::string_view payload) override {
    Frame& frame = frames.emplace_back(Frame{shard});
    ShardBatchReader reader(NodeId(1), node, payload);
    for (RaftMessage message; reader.Next(&message);) frame.messages.push_back(message);
    CHECK(reader.ok());
  }
  bool Flush() override { return false; }
  void Poll() override {}
  void ReleaseRoom() override {}
  const BusCounters& counters() const override { return counters_; }
  void WakeShardOnInput(bool /*wakes*/) override {}
  bool TakeInputNotice() override { return false; }
  void WakeNodeOnInput(bool /*wakes*/) override {}

  bool is_connected = true;
  std::vector<Frame> frames;

 private:
  BusCounters counters_;
};
using SentFrames = std::vector<RecordedStreams::Frame>;

// Node 2 is its peer.
struct OutboxBench {
  OutboxBench() { List(1, 1); }
  void List(uint64_t link, uint16_t shard_count) {
    const StreamPeer peer{NodeId(2), link, shard_count};
    outbox.SetPeers({&peer, 1});
  }
  SentFrames Flush(int64_t now_us) {
    outbox.Flush(MonoUs(now_us));
    return std::exchange(streams.frames, {});
  }
  RecordedStreams streams;
  ShardOutbox outbox{&streams};
};

RaftMessage ToPeer(RaftMessage::Kind kind, uint32_t group = 0, uint64_t incarnation = 1) {
  return {.kind = kind,
          .group = GroupId(group),
          .from = {NodeId(1), Incarnation(1), 0},
          .to = {NodeId(2), Incarnation(incarnation), 0}};
}

TEST_CASE("a turn's messages leave in one frame for each shard that holds their groups") {
  OutboxBench bench;
  bench.List(2, 3);
  std::vector<std::vector<RaftMessage>> by_shard(3);
  for (uint32_t group = 0; group < 30; ++group) {
    const RaftMessage ack = ToPeer(RaftMessage::Kind::kAppendReply, group);
    REQUIRE(bench.outbox.Add(ack));
    by_shard[ShardOf(PartitionOfGroup(ack.group), 3)].push_back(ack);
  }
  CHECK(bench.streams.frames.empty());
  const SentFrames frames = bench.Flush(0);
  CHECK(frames.size() == 3);
  for (const auto& frame : frames) CHECK((frame.messages == by_shard[frame.shard]));
}

TEST_CASE("a commit notice rides with the next message, and waits only so long for one") {
  OutboxBench bench;
  const RaftMessage notice = ToPeer(RaftMessage::Kind::kCommit);
  const RaftMessage ack = ToPeer(RaftMessage::Kind::kAppendReply);
  bench.outbox.Add(notice);
  CHECK(bench.Flush(0).empty());
  bench.outbox.Add(ack);
  CHECK((bench.Flush(1) == SentFrames{{0, {notice, ack}}}));
  bench.outbox.Add(notice);
  CHECK(bench.Flush(2).empty());
  CHECK(bench.Flush(1 + ShardOutbox::kNoticeWaitUs).empty());
  CHECK((bench.Flush(2 + ShardOutbox::kNoticeWaitUs) == SentFrames{{0, {notice}}}));
}

TEST_CASE("messages for two lives of a node share no frame, and keep their order") {
  OutboxBench bench;
  const RaftMessage former = ToPeer(RaftMessage::Kind::kAppendReply, 0, 1);
  const RaftMessage later = ToPeer(RaftMessage::Kind::kAppendReply, 0, 2);
  bench.outbox.Add(former);
  bench.outbox.Add(later);
  CHECK((bench.Flush(0) == SentFrames{{0, {former}}, {0, {later}}}));
}

TEST_CASE("the outbox takes no message without a stream, and drops those of a link that ended") {
  OutboxBench bench;
  RaftMessage ack = ToPeer(RaftMessage::Kind::kAppendReply);
  REQUIRE(bench.outbox.Add(ack));
  bench.List(1, 1);
  CHECK(bench.Flush(0).size() == 1);
  REQUIRE(bench.outbox.Add(ack));
  bench.List(2, 1);
  CHECK(bench.Flush(0).empty());
  bench.streams.is_connected = false;
  CHECK_FALSE(bench.outbox.Add(ack));
  bench.streams.is_connected = true;
  ack.to.node = NodeId(3);
  CHECK_FALSE(bench.outbox.Add(ack));
}

}  // namespace
}  // namespace torc::cluster

#include "cluster/wire/shard_batch_codec.h"

#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "base/rng.h"
#include "cluster/wire/replication_codec.h"

namespace torc::cluster {
namespace {

constexpr Member kBatchSender{NodeId(1), Incarnation(11), 3};
constexpr Member kBatchReceiver{NodeId(2), Incarnation(22), 0};

RaftMessage ShardMessage(RaftMessage::Kind kind) {
  return {.kind = kind,
          .group = GroupId(700),
          .from = kBatchSender,
          .to = kBatchReceiver,
          .term = Term(5),
          .index = LogIndex(1000)};
}

// Nothing if the batch is malformed.
std::optional<std::vector<RaftMessage>> ReadShardBatch(std::string_view bytes) {
  ShardBatchReader reader(kBatchSender.node, kBatchReceiver.node, bytes);
  std::vector<RaftMessage> messages;
  for (RaftMessage reused; reader.Next(&reused);) messages.push_back(reused);
  return reader.ok() ? std::optional(messages) : std::nullopt;
}

RaftMessage RandomShardMessage(Rng* rng) {
  const auto number = [rng] {
    return rng->Below(2) == 0 ? 0 : rng->Next() >> (2 + rng->Below(62));
  };
  auto kind = static_cast<RaftMessage::Kind>(rng->Below(11));
  if (kind == RaftMessage::Kind::kBegin) kind = RaftMessage::Kind::kAppend;
  RaftMessage message = ShardMessage(kind);
  message.group = GroupId(static_cast<uint32_t>(rng->Below(16384)));
  message.from.birth = number();
  message.round = Round(number());
  message.index_term = Term(rng->Below(3));
  message.commit = LogIndex(number());
  message.hint = LogIndex(number());
  message.yes = rng->Below(2) == 0;
  message.transfer = rng->Below(2) == 0;
  message.quiesce = rng->Below(2) == 0;
  for (uint64_t n = kind == RaftMessage::Kind::kAppend ? rng->Below(4) : 0; n > 0; --n) {
    message.entries.push_back(
        {Term(5), LogEntry::Kind::kEffects, Epoch(2), std::string(rng->Below(300), 'e')});
  }
  return message;
}

TEST_CASE("a shard's batch survives its bytes, and a reused message keeps nothing of the last") {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    std::vector<RaftMessage> sent(1 + rng.Below(12));
    Buffer batch;
    for (RaftMessage& message : sent) {
      message = RandomShardMessage(&rng);
      AppendToShardBatch(message, &batch);
    }
    CHECK((ReadShardBatch(batch.view()) == sent));
  }
}

TEST_CASE("entries that are taken from a log give the bytes that FORMAT.md describes") {
  ReplicatedLog log(LogIndex(1000), Term(5), {});
  log.Append({Term(5), LogEntry::Kind::kEffects, Epoch(2), "ab"});
  log.Append({Term(5), LogEntry::Kind::kEffects, Epoch(2), "not sent"});
  RaftMessage append = ShardMessage(RaftMessage::Kind::kAppend);
  append.index_term = Term(5);
  Buffer batch;
  AppendToShardBatch(append, log, 1, &batch);
  AppendToShardBatch(ShardMessage(RaftMessage::Kind::kCommit), &batch);
  using std::string_view_literals::operator""sv;
  CHECK(batch.view() ==
        "\x0b\0\0\0\0\0\0\0\x16\0\0\0\0\0\0\0"
        "\x84\xbc\x05\x03\0\x05\xe8\x07\0\x05\0\0\x01"
        "\0\x05\x02\0\x02"
        "ab"
        "\x0a\xbc\x05\x03\0\x05\xe8\x07\0"sv);
}

TEST_CASE("a shard's batch that is cut within a message is malformed") {
  RaftMessage append = ShardMessage(RaftMessage::Kind::kAppend);
  append.entries.push_back({Term(5), LogEntry::Kind::kEffects, {}, "SET a b"});
  Buffer batch;
  AppendToShardBatch(append, &batch);
  constexpr size_t kHeadBytes = 16;
  for (size_t size = 0; size < batch.size(); ++size)
    CHECK(ReadShardBatch(batch.view().substr(0, size)).has_value() == (size == kHeadBytes));
}

TEST_CASE("a shard's batch refuses what no replica sends") {
  const auto is_refused = [](const RaftMessage& message) {
    Buffer batch;
    AppendToShardBatch(message, &batch);
    return !ReadShardBatch(batch.view()).has_value();
  };
  CHECK(is_refused(ShardMessage(static_cast<RaftMessage::Kind>(15))));
  CHECK(is_refused(ShardMessage(RaftMessage::Kind::kBegin)));  // without its membership
  RaftMessage message = ShardMessage(RaftMessage::Kind::kHeartbeat);
  CHECK_FALSE(is_refused(message));
  message.entries.push_back({Term(5), LogEntry::Kind::kEffects, {}, "x"});
  CHECK(is_refused(message));
  message.kind = RaftMessage::Kind::kAppend;
  CHECK_FALSE(is_refused(message));
  message.index = LogIndex(UINT64_MAX);
  CHECK(is_refused(message));
}

}  // namespace
}  // namespace torc::cluster

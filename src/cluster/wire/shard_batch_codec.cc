#include "cluster/wire/shard_batch_codec.h"

#include "base/byte_cursor.h"
#include "cluster/wire/entry_codec.h"
#include "cluster/wire/replication_codec.h"

namespace torc::cluster {
namespace {

// A message's first byte has its kind and these bits.
constexpr uint8_t kKindBits = 0x0f;
constexpr uint8_t kYesBit = 0x10;
constexpr uint8_t kTransferBit = 0x20;
constexpr uint8_t kQuiesceBit = 0x40;
// The fields follow that an acknowledgement and a commit notice leave 0.
constexpr uint8_t kLongBit = 0x80;

constexpr size_t kShardHeadBytesMax = 2 * sizeof(uint64_t) + 1 + 10 * kVarintBytesMax;

void AppendHead(const RaftMessage& message, size_t entry_count, Buffer* batch) {
  const bool is_first = batch->empty();
  ByteCursor to(batch, kShardHeadBytesMax);
  if (is_first) {
    to.U64(message.from.incarnation.value());
    to.U64(message.to.incarnation.value());
  }
  const bool is_long = (message.index_term.value() | message.commit.value() | message.hint.value() |
                        entry_count) != 0;
  to.U8(static_cast<uint8_t>(static_cast<uint8_t>(message.kind) | (message.yes ? kYesBit : 0) |
                             (message.transfer ? kTransferBit : 0) |
                             (message.quiesce ? kQuiesceBit : 0) | (is_long ? kLongBit : 0)));
  to.Varint(message.group.value());
  to.Varint(message.from.birth);
  to.Varint(message.to.birth);
  to.Varint(message.term.value());
  to.Varint(message.index.value());
  to.Varint(message.round.value());
  if (!is_long) return;
  to.Varint(message.index_term.value());
  to.Varint(message.commit.value());
  to.Varint(message.hint.value());
  to.Varint(entry_count);
}

}  // namespace

void AppendToShardBatch(const RaftMessage& message, Buffer* batch) {
  AppendHead(message, message.entries.size(), batch);
  for (const LogEntry& entry : message.entries) AppendEntry(entry, batch);
}

void AppendToShardBatch(const RaftMessage& message, const ReplicatedLog& log, size_t count,
                        Buffer* batch) {
  AppendHead(message, count, batch);
  for (size_t i = 1; i <= count; ++i) AppendEntry(log.At(message.index + i), batch);
}

ShardBatchReader::ShardBatchReader(NodeId from, NodeId to, std::string_view bytes)
    : reader_(bytes) {
  from_ = {from, Incarnation(reader_.U64())};
  to_ = {to, Incarnation(reader_.U64())};
}

bool ShardBatchReader::Next(RaftMessage* message) {
  if (reader_.remaining() == 0) return false;
  const uint8_t first = reader_.U8();
  message->kind = static_cast<RaftMessage::Kind>(first & kKindBits);
  message->yes = (first & kYesBit) != 0;
  message->transfer = (first & kTransferBit) != 0;
  message->quiesce = (first & kQuiesceBit) != 0;
  const uint64_t group = reader_.Varint();
  if (message->kind > RaftMessage::Kind::kLeaseReturn || group > UINT32_MAX) reader_.Invalidate();
  message->group = GroupId(static_cast<uint32_t>(group));
  message->from = {from_.node, from_.incarnation, reader_.VarintUpTo()};
  message->to = {to_.node, to_.incarnation, reader_.VarintUpTo()};
  message->term = Term(reader_.VarintUpTo());
  message->index = LogIndex(reader_.VarintUpTo());
  message->round = Round(reader_.VarintUpTo());
  const bool is_long = (first & kLongBit) != 0;
  message->index_term = Term(is_long ? reader_.VarintUpTo() : 0);
  message->commit = LogIndex(is_long ? reader_.VarintUpTo() : 0);
  message->hint = LogIndex(is_long ? reader_.VarintUpTo() : 0);
  message->entries.clear();
  const uint64_t count = is_long ? reader_.Varint() : 0;
  if (count > 0 || message->kind == RaftMessage::Kind::kBegin)
    ReadEntriesOf(message, count, &reader_);
  return reader_.ok();
}

}  // namespace torc::cluster

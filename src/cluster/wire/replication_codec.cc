#include "cluster/wire/replication_codec.h"

#include <algorithm>

#include "cluster/wire/entry_codec.h"

namespace torc::cluster {
namespace {

// Bits of a message's flags.
constexpr uint8_t kYes = 1;
constexpr uint8_t kTransfer = 2;
constexpr uint8_t kQuiesce = 4;
constexpr uint8_t kHasEntries = 8;
constexpr uint8_t kKnownFlags = 15;

// Bytes reserved for the fields of each message or entry; they hardly ever take more.
constexpr size_t kHeadBytesMost = 64;
constexpr size_t kHeadBytesLeast = 30;  // of a message

void WriteMessage(const RaftMessage& message, ByteWriter* writer) {
  uint8_t flags = 0;
  if (message.yes) flags |= kYes;
  if (message.transfer) flags |= kTransfer;
  if (message.quiesce) flags |= kQuiesce;
  if (!message.entries.empty()) flags |= kHasEntries;
  writer->U8(static_cast<uint8_t>(message.kind));
  writer->U8(flags);
  writer->U32(message.group.value());
  writer->U64(message.from.incarnation.value());
  writer->Varint(message.from.birth);
  writer->U64(message.to.incarnation.value());
  writer->Varint(message.to.birth);
  writer->Varint(message.term.value());
  writer->Varint(message.index.value());
  writer->Varint(message.index_term.value());
  writer->Varint(message.commit.value());
  writer->Varint(message.hint.value());
  writer->Varint(message.round.value());
  if (message.entries.empty()) return;
  writer->Varint(message.entries.size());
  for (const LogEntry& entry : message.entries) WriteEntry(entry, writer);
}

RaftMessage ReadMessage(NodeId from, NodeId to, ByteReader* reader) {
  RaftMessage message;
  const uint8_t kind = reader->U8();
  const uint8_t flags = reader->U8();
  if (kind > static_cast<uint8_t>(RaftMessage::Kind::kBegin) || flags > kKnownFlags) {
    reader->Invalidate();
    return message;
  }
  message.kind = static_cast<RaftMessage::Kind>(kind);
  message.yes = (flags & kYes) != 0;
  message.transfer = (flags & kTransfer) != 0;
  message.quiesce = (flags & kQuiesce) != 0;
  message.group = GroupId(reader->U32());
  message.from.node = from;
  message.from.incarnation = Incarnation(reader->U64());
  message.from.birth = reader->VarintUpTo();
  message.to.node = to;
  message.to.incarnation = Incarnation(reader->U64());
  message.to.birth = reader->VarintUpTo();
  message.term = Term(reader->VarintUpTo());
  message.index = LogIndex(reader->VarintUpTo());
  message.index_term = Term(reader->VarintUpTo());
  message.commit = LogIndex(reader->VarintUpTo());
  message.hint = LogIndex(reader->VarintUpTo());
  message.round = Round(reader->VarintUpTo());
  if ((flags & kHasEntries) != 0) {
    ReadEntriesOf(&message, reader->Varint(), reader);
  } else if (message.kind == RaftMessage::Kind::kBegin) {
    reader->Invalidate();
  }
  return message;
}

}  // namespace

void ReadEntriesOf(RaftMessage* message, uint64_t count, ByteReader* reader) {
  // Only appends carry entries, and kBegin a membership.
  const bool begins = message->kind == RaftMessage::Kind::kBegin;
  const bool fits = count > 0 && count <= (begins ? 1 : kMessageEntriesMax);
  if (!fits || (message->kind != RaftMessage::Kind::kAppend && !begins)) reader->Invalidate();
  for (uint64_t i = 0; i < count && reader->ok(); ++i) {
    message->entries.push_back(ReadEntry(reader, kEntryBytesMax));
  }
  if (begins && reader->ok() && message->entries[0].kind != LogEntry::Kind::kMembership)
    reader->Invalidate();
}

void EncodeBatch(const MessageBatch& batch, std::string* out) {
  size_t bytes = kHeadBytesMost;
  for (const RaftMessage& message : batch.messages) {
    bytes += kHeadBytesMost;
    for (const LogEntry& entry : message.entries) bytes += kHeadBytesMost + entry.payload.size();
  }
  out->reserve(out->size() + bytes);
  ByteWriter writer(out);
  writer.U8(static_cast<uint8_t>(PayloadContent::kBatch));
  writer.Varint(batch.messages.size());
  for (const RaftMessage& message : batch.messages) WriteMessage(message, &writer);
}

std::optional<MessageBatch> DecodeBatch(NodeId from, NodeId to, std::string_view bytes) {
  ByteReader reader(bytes);
  MessageBatch batch{from, to, {}};
  if (reader.U8() != static_cast<uint8_t>(PayloadContent::kBatch)) return std::nullopt;
  const uint64_t count = reader.Varint();
  if (count > kBatchMessagesMax) return std::nullopt;
  batch.messages.reserve(std::min<size_t>(count, reader.remaining() / kHeadBytesLeast));
  for (uint64_t i = 0; i < count && reader.ok(); ++i) {
    batch.messages.push_back(ReadMessage(from, to, &reader));
  }
  if (!reader.done()) return std::nullopt;
  return batch;
}

}  // namespace torc::cluster

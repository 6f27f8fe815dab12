#include "cluster/wire/replication_codec.h"

#include <algorithm>

#include "base/bytes.h"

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

void WriteEntry(const LogEntry& entry, ByteWriter* writer) {
  writer->U8(static_cast<uint8_t>(entry.kind));
  writer->Varint(entry.term.value());
  writer->Varint(entry.epoch.value());
  writer->Varint(0);  // unit origin
  writer->Blob(entry.payload);
}

LogEntry ReadEntry(ByteReader* reader) {
  LogEntry entry;
  const uint8_t kind = reader->U8();
  if (kind > static_cast<uint8_t>(LogEntry::Kind::kMembership)) reader->Invalidate();
  entry.kind = static_cast<LogEntry::Kind>(kind);
  entry.term = Term(reader->Varint());
  entry.epoch = Epoch(reader->Varint());
  if (reader->Varint() != 0) reader->Varint();  // unit origin and sequence
  entry.payload = reader->Blob(kEntryBytesMax);
  const bool is_membership = reader->ok() && entry.kind == LogEntry::Kind::kMembership;
  if (is_membership && !DecodeMembership(entry.payload).has_value()) reader->Invalidate();
  return entry;
}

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

// Larger numbers are rejected, so that incrementing one cannot overflow.
constexpr uint64_t kNumberMax = uint64_t{1} << 62;

uint64_t ReadNumber(ByteReader* reader) {
  const uint64_t number = reader->Varint();
  if (number > kNumberMax) reader->Invalidate();
  return number;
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
  message.from.birth = ReadNumber(reader);
  message.to.node = to;
  message.to.incarnation = Incarnation(reader->U64());
  message.to.birth = ReadNumber(reader);
  message.term = Term(ReadNumber(reader));
  message.index = LogIndex(ReadNumber(reader));
  message.index_term = Term(ReadNumber(reader));
  message.commit = LogIndex(ReadNumber(reader));
  message.hint = LogIndex(ReadNumber(reader));
  message.round = Round(ReadNumber(reader));
  // Only appends carry entries, and kBegin a membership.
  const bool begins = message.kind == RaftMessage::Kind::kBegin;
  if ((flags & kHasEntries) == 0) {
    if (begins) reader->Invalidate();
    return message;
  }
  const uint64_t count = reader->Varint();
  const bool fits = count > 0 && count <= (begins ? 1 : kMessageEntriesMax);
  if (!fits || (message.kind != RaftMessage::Kind::kAppend && !begins)) reader->Invalidate();
  for (uint64_t i = 0; i < count && reader->ok(); ++i) {
    message.entries.push_back(ReadEntry(reader));
  }
  const bool has_membership =
      !message.entries.empty() && message.entries[0].kind == LogEntry::Kind::kMembership;
  if (begins && !has_membership) reader->Invalidate();
  return message;
}

}  // namespace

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

#pragma once

// The encoding of a log entry (FORMAT.md, section 3). It is the same between nodes and in the log on
// disk.

#include <cstddef>

#include "base/byte_cursor.h"
#include "base/bytes.h"
#include "cluster/raft/replicated_log.h"

namespace torc::cluster {

// An entry without its payload.
inline constexpr size_t kEntryHeadBytesMax = 2 + 3 * kVarintBytesMax;

// `Writer` is a ByteWriter or a ByteCursor.
template <typename Writer>
void WriteEntry(const LogEntry& entry, Writer* writer) {
  writer->U8(static_cast<uint8_t>(entry.kind));
  writer->Varint(entry.term.value());
  writer->Varint(entry.epoch.value());
  writer->U8(0);  // unit origin
  writer->Blob(entry.payload);
}

inline void AppendEntry(const LogEntry& entry, Buffer* out) {
  ByteCursor to(out, kEntryHeadBytesMax + entry.payload.size());
  WriteEntry(entry, &to);
}

// A malformed entry invalidates the reader. A membership is decoded too, so that no malformed one
// enters a log.
inline LogEntry ReadEntry(ByteReader* reader, size_t payload_bytes_max) {
  LogEntry entry;
  const uint8_t kind = reader->U8();
  if (kind > static_cast<uint8_t>(LogEntry::Kind::kMembership)) reader->Invalidate();
  entry.kind = static_cast<LogEntry::Kind>(kind);
  entry.term = Term(reader->Varint());
  entry.epoch = Epoch(reader->Varint());
  if (reader->Varint() != 0) reader->Varint();  // unit origin and sequence
  entry.payload = reader->Blob(payload_bytes_max);
  const bool is_membership = reader->ok() && entry.kind == LogEntry::Kind::kMembership;
  if (is_membership && !DecodeMembership(entry.payload).has_value()) reader->Invalidate();
  return entry;
}

}  // namespace torc::cluster

#include "wal/record.h"

#include <algorithm>

#include "base/check.h"

namespace torc::cluster {
namespace {

constexpr size_t kVarintBytesMax = 10;
constexpr size_t kMemberBytesMax = 16 + kVarintBytesMax;
// An entry without its payload.
constexpr size_t kEntryHeadBytesMax = 1 + 5 * kVarintBytesMax;
constexpr size_t kRecordHeadBytesMax = 1 + 5;

// Writes into room that was reserved: a turn has hundreds of entries, and a check for each of their
// fields would cost more than the fields.
class Cursor {
 public:
  Cursor(Buffer* out, size_t bytes_max) : out_(out), begin_(out->Reserve(bytes_max)), at_(begin_) {}
  ~Cursor() { out_->Commit(static_cast<size_t>(at_ - begin_)); }
  Cursor(const Cursor&) = delete;
  Cursor& operator=(const Cursor&) = delete;

  void U8(uint8_t value) { *at_++ = static_cast<char>(value); }
  void U64(uint64_t value) {
    StoreLe(at_, value);
    at_ += 8;
  }
  void Varint(uint64_t value) {
    while (value >= 0x80) {
      U8(static_cast<uint8_t>(value | 0x80));
      value >>= 7;
    }
    U8(static_cast<uint8_t>(value));
  }
  void Bytes(std::string_view bytes) {
    bytes.copy(at_, bytes.size());
    at_ += bytes.size();
  }
  void Blob(std::string_view bytes) {
    Varint(bytes.size());
    Bytes(bytes);
  }
  void Head(RecordKind kind, GroupId group) {
    U8(static_cast<uint8_t>(kind));
    Varint(group.value());
  }
  void OneMember(const Member& member) {
    U64(member.node.value());
    U64(member.incarnation.value());
    Varint(member.birth);
  }
  void Vote(Term term, const std::optional<Member>& vote) {
    Varint(term.value());
    U8(vote.has_value() ? 1 : 0);
    if (vote.has_value()) OneMember(*vote);
  }
  void OneEntry(const LogEntry& entry) {
    U8(static_cast<uint8_t>(entry.kind));
    Varint(entry.term.value());
    Varint(entry.epoch.value());
    Varint(0);  // unit origin
    Blob(entry.payload);
  }

 private:
  Buffer* out_;
  char* begin_;
  char* at_;
};

void AppendCheckpoint(const Checkpoint& checkpoint, Buffer* out) {
  const std::string membership = EncodeMembership(checkpoint.membership);
  Cursor to(out, 3 * kVarintBytesMax + membership.size());
  to.Varint(checkpoint.index.value());
  to.Varint(checkpoint.term.value());
  to.Blob(membership);
}

RecordKind RecordKindOf(Write::Kind kind) {
  switch (kind) {
    case Write::Kind::kVote:
      return RecordKind::kVote;
    case Write::Kind::kEntries:
      return RecordKind::kEntries;
    case Write::Kind::kCheckpoint:
      return RecordKind::kCheckpoint;
    case Write::Kind::kInstall:
      return RecordKind::kInstall;
    case Write::Kind::kBirth:
      return RecordKind::kBirth;
    case Write::Kind::kRetire:
      return RecordKind::kRetire;
  }
  return RecordKind::kVote;
}

// Numbers that leave room to count on.
constexpr uint64_t kNumberMax = uint64_t{1} << 62;

}  // namespace

void AppendRecord(const Write& write, Buffer* out) {
  TORC_CHECK(write.kind != Write::Kind::kEntries, "entries have records of their own");
  {
    Cursor to(out, kRecordHeadBytesMax + 2 * kMemberBytesMax + kVarintBytesMax + 1);
    to.Head(RecordKindOf(write.kind), write.group);
    const bool has_self = write.kind == Write::Kind::kBirth || write.kind == Write::Kind::kRetire;
    if (has_self) to.OneMember(write.self);
    if (has_self || write.kind == Write::Kind::kVote) to.Vote(write.term, write.vote);
  }
  const bool has_checkpoint =
      write.kind == Write::Kind::kCheckpoint || write.kind == Write::Kind::kInstall;
  if (has_checkpoint) AppendCheckpoint(write.checkpoint, out);
}

void AppendEntriesRecord(GroupId group, LogIndex first, std::span<const LogEntry> entries,
                         Buffer* out) {
  {
    Cursor to(out, kRecordHeadBytesMax + 2 * kVarintBytesMax);
    to.Head(RecordKind::kEntries, group);
    to.Varint(first.value());
    to.Varint(entries.size());
  }
  for (const LogEntry& entry : entries) {
    Cursor(out, kEntryHeadBytesMax + entry.payload.size()).OneEntry(entry);
  }
}

size_t EntriesForOneRecord(std::span<const LogEntry> entries) {
  size_t bytes = 0;
  size_t count = 0;
  while (count < entries.size() && bytes < kBatchBytesGoal) {
    bytes += kEntryHeadBytesMax + entries[count].payload.size();
    ++count;
  }
  return count;
}

void AppendStateRecord(GroupId group, std::string_view bytes, Buffer* out) {
  Cursor to(out, kRecordHeadBytesMax + kVarintBytesMax + bytes.size());
  to.Head(RecordKind::kState, group);
  to.Blob(bytes);
}

void AppendMark(RecordKind kind, Buffer* out) {
  Cursor(out, 1).U8(static_cast<uint8_t>(kind));
}

void AppendMark(RecordKind kind, GroupId group, Buffer* out) {
  Cursor(out, kRecordHeadBytesMax).Head(kind, group);
}

void AppendGroupRecord(GroupId group, const Recovered& state, Buffer* out) {
  {
    Cursor to(out, kRecordHeadBytesMax + 2 * kMemberBytesMax + kVarintBytesMax + 2);
    to.Head(RecordKind::kGroup, group);
    to.U8(state.retired ? 1 : 0);
    to.OneMember(state.self);
    to.Vote(state.term, state.vote);
  }
  if (!state.retired) AppendCheckpoint(state.checkpoint, out);
}

void AppendVoteRecord(const VoteRecord& record, Buffer* out) {
  Cursor to(out, kRecordHeadBytesMax + 2 * kMemberBytesMax + kVarintBytesMax + 1);
  to.Head(RecordKind::kVote, record.group);
  to.OneMember(record.self);
  to.Vote(record.term, record.vote);
}

uint64_t ReadCount(ByteReader* reader) {
  const uint64_t number = reader->Varint();
  if (number > kNumberMax) reader->Invalidate();
  return number;
}

GroupId ReadGroup(ByteReader* reader) {
  const uint64_t group = reader->Varint();
  if (group > UINT32_MAX) reader->Invalidate();
  return GroupId(static_cast<uint32_t>(group));
}

void ReadVote(ByteReader* reader, Term* term, std::optional<Member>* vote) {
  *term = Term(reader->Varint());
  const uint8_t has_vote = reader->U8();
  if (has_vote > 1) reader->Invalidate();
  vote->reset();
  if (has_vote == 1) *vote = ReadMember(reader);
}

Checkpoint ReadCheckpoint(ByteReader* reader) {
  Checkpoint checkpoint;
  checkpoint.index = LogIndex(ReadCount(reader));
  checkpoint.term = Term(reader->Varint());
  auto membership = DecodeMembership(reader->Blob(reader->remaining()));
  if (!membership.has_value()) {
    reader->Invalidate();
  } else {
    checkpoint.membership = std::move(*membership);
  }
  return checkpoint;
}

void ReadEntry(ByteReader* reader, LogEntry* entry) {
  const uint8_t kind = reader->U8();
  if (kind > static_cast<uint8_t>(LogEntry::Kind::kMembership)) reader->Invalidate();
  entry->kind = static_cast<LogEntry::Kind>(kind);
  entry->term = Term(reader->Varint());
  entry->epoch = Epoch(reader->Varint());
  if (reader->Varint() != 0) reader->Varint();  // unit origin and sequence
  entry->payload = reader->Blob(reader->remaining());
  const bool is_membership = reader->ok() && entry->kind == LogEntry::Kind::kMembership;
  if (is_membership && !DecodeMembership(entry->payload).has_value()) reader->Invalidate();
}

VoteRecord ReadVoteRecord(ByteReader* reader) {
  VoteRecord record;
  if (ReadKind(reader) != RecordKind::kVote) reader->Invalidate();
  record.group = ReadGroup(reader);
  record.self = ReadMember(reader);
  ReadVote(reader, &record.term, &record.vote);
  return record;
}

}  // namespace torc::cluster

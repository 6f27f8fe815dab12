#include "wal/record.h"

#include <algorithm>

#include "base/byte_cursor.h"
#include "base/check.h"
#include "cluster/wire/entry_codec.h"

namespace torc::cluster {
namespace {

constexpr size_t kMemberBytesMax = 16 + kVarintBytesMax;
constexpr size_t kRecordHeadBytesMax = 1 + 5;

class Cursor : public ByteCursor {
 public:
  using ByteCursor::ByteCursor;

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

void AppendEntriesHead(GroupId group, LogIndex first, size_t count, Buffer* out) {
  Cursor to(out, kRecordHeadBytesMax + 2 * kVarintBytesMax);
  to.Head(RecordKind::kEntries, group);
  to.Varint(first.value());
  to.Varint(count);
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

void AppendAvailableRecord(uint64_t boot, std::string_view records, Buffer* out) {
  {
    ByteCursor head(out, 1 + sizeof(boot) + kVarintBytesMax);
    head.U8(static_cast<uint8_t>(RecordKind::kAvailable));
    head.U64(boot);
    head.Varint(records.size());
  }
  out->Append(records);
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
  checkpoint.index = LogIndex(reader->VarintUpTo());
  checkpoint.term = Term(reader->Varint());
  auto membership = DecodeMembership(reader->Blob(reader->remaining()));
  if (!membership.has_value()) {
    reader->Invalidate();
  } else {
    checkpoint.membership = std::move(*membership);
  }
  return checkpoint;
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

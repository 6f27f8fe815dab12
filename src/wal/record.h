#pragma once

// What a batch holds: records, one for each thing that a replica asked its disk for (FORMAT.md,
// section 2).

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "base/buffer.h"
#include "base/bytes.h"
#include "cluster/raft/replica_storage.h"

namespace torc::cluster {

enum class RecordKind : uint8_t {
  kVote = 1,
  kEntries = 2,
  kCheckpoint = 3,
  kInstall = 4,
  kBirth = 5,
  kRetire = 6,
  kState = 7,      // the next bytes of a state that the group receives
  kDropState = 8,  // those that came are void
  // A segment begins with a preamble, the state of all groups at that place: only for a reader that
  // begins here, because the log before it is gone.
  kPreamble = 9,
  kGroup = 10,
  kPreambleEnd = 11,
  kAvailable = 12,  // records of available keys, which belong to no group
};

// Writers append to `out`.

// All of it but the entries of kEntries.
void AppendRecord(const Write& write, Buffer* out);
// The entries follow (cluster/wire/entry_codec.h): at least one, the first at that index.
void AppendEntriesHead(GroupId group, LogIndex first, size_t count, Buffer* out);
void AppendStateRecord(GroupId group, std::string_view bytes, Buffer* out);
void AppendAvailableRecord(uint64_t boot, std::string_view records, Buffer* out);
// A record that is nothing but its kind, or that and a group.
void AppendMark(RecordKind kind, Buffer* out);
void AppendMark(RecordKind kind, GroupId group, Buffer* out);
// Without the entries, which follow as records of their own.
void AppendGroupRecord(GroupId group, const Recovered& state, Buffer* out);
// What the votes file holds for a group.
struct VoteRecord {
  GroupId group;
  Member self;
  Term term;
  std::optional<Member> vote;
};
void AppendVoteRecord(const VoteRecord& record, Buffer* out);

// How many of `entries`, from the first on, make a record that is not much longer than a batch
// should be; at least one.
inline constexpr size_t kBatchBytesGoal = size_t{1} << 20;
size_t EntriesForOneRecord(std::span<const LogEntry> entries);

// Readers, behind kind and group. What is not sound invalidates the reader.
inline RecordKind ReadKind(ByteReader* reader) {
  return static_cast<RecordKind>(reader->U8());
}
GroupId ReadGroup(ByteReader* reader);
void ReadVote(ByteReader* reader, Term* term, std::optional<Member>* vote);
Checkpoint ReadCheckpoint(ByteReader* reader);
// A whole vote record of the votes file.
VoteRecord ReadVoteRecord(ByteReader* reader);

}  // namespace torc::cluster

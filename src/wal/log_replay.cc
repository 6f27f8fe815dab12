#include "wal/log_replay.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "cluster/wire/entry_codec.h"
#include "wal/record.h"

namespace torc::cluster {
namespace {

Status Contradiction(GroupId group, const char* what) {
  return Status::Corruption(
      Format("The cluster's log contradicts itself: group %u: %s", group.value(), what));
}

}  // namespace

Status LogReplay::Run() {
  const auto total_bytes = reader_->TotalBytes();
  if (!total_bytes.ok()) return total_bytes.status();
  while (true) {
    const auto more = reader_->Next();
    if (!more.ok()) return more.status();
    if (!*more) return Status::Ok();
    TORC_RETURN_IF_ERROR(TakeBatch());
    sink_->OnProgress(reader_->read_bytes(), *total_bytes);
  }
}

Status LogReplay::TakeBatch() {
  if (skipped_preamble_ != reader_->segment_position()) skipped_preamble_.reset();
  const std::string_view payload = reader_->payload();
  ByteReader reader(payload);
  while (reader.remaining() > 0) {
    const size_t offset = payload.size() - reader.remaining();
    TORC_RETURN_IF_ERROR(TakeRecord(&reader, reader_->payload_position() + offset));
    if (!reader.ok()) {
      return Status::Corruption(Format(
          "The cluster's log has a record at position %llu that this server cannot read: it was "
          "written by another version, or by one with an error",
          static_cast<unsigned long long>(reader_->payload_position()) + offset));
    }
  }
  return Status::Ok();
}

Status LogReplay::TakeRecord(ByteReader* reader, uint64_t position) {
  const RecordKind kind = ReadKind(reader);
  if (kind == RecordKind::kPreamble || kind == RecordKind::kPreambleEnd) {
    has_preamble_ |= kind == RecordKind::kPreambleEnd && reader_->segment_position() == first_;
    const bool skips = kind == RecordKind::kPreamble && reader_->segment_position() != first_;
    skipped_preamble_ = skips ? std::optional(reader_->segment_position()) : std::nullopt;
    return Status::Ok();
  }
  if (kind == RecordKind::kAvailable) {
    has_available_ = true;
    const uint64_t boot = reader->U64();
    const std::string_view records = reader->Blob(reader->remaining());
    if (reader->ok() && position >= first_ && !sink_->OnAvailable(boot, records))
      reader->Invalidate();
    return Status::Ok();
  }
  const GroupId id = ReadGroup(reader);
  if (!reader->ok()) return Status::Ok();
  const bool counts = position >= first_ && !skipped_preamble_.has_value();
  const bool is_of_state = kind == RecordKind::kState || kind == RecordKind::kDropState;
  Group* const group = counts && !is_of_state ? &groups_[id.value()] : nullptr;
  switch (kind) {
    case RecordKind::kVote: {
      Group scratch;
      Recovered& state = group != nullptr ? group->state : scratch.state;
      ReadVote(reader, &state.term, &state.vote);
      return Status::Ok();
    }
    case RecordKind::kEntries:
      return TakeEntries(id, group, reader);
    case RecordKind::kCheckpoint:
      return TakeCheckpoint(id, group, reader);
    case RecordKind::kInstall:
      return TakeInstall(id, group, position, reader);
    case RecordKind::kBirth:
    case RecordKind::kRetire:
      return TakeBirth(id, group, kind == RecordKind::kRetire, reader);
    case RecordKind::kState:
      TakeState(id, reader);
      return Status::Ok();
    case RecordKind::kDropState:
      pieces_.erase(id.value());
      states_.Dropped(id);
      return Status::Ok();
    case RecordKind::kGroup:
      TakeGroup(group, reader);
      return Status::Ok();
    default:
      reader->Invalidate();
      return Status::Ok();
  }
}

Status LogReplay::TakeEntries(GroupId id, Group* group, ByteReader* reader) {
  const LogIndex first(reader->VarintUpTo());
  const uint64_t count = reader->VarintUpTo();
  for (uint64_t i = 0; i < count && reader->ok(); ++i) {
    const LogIndex index = first + i;
    if (group == nullptr || index <= group->state.checkpoint.index) {
      ReadEntry(reader, SIZE_MAX);
      continue;
    }
    std::vector<LogEntry>& entries = group->state.entries;
    const uint64_t place = index - group->state.checkpoint.index - 1;
    if (place > group->live) return Contradiction(id, "an entry is missing");
    if (place == entries.size()) entries.emplace_back();
    entries[static_cast<size_t>(place)] = ReadEntry(reader, SIZE_MAX);
    group->live = static_cast<size_t>(place) + 1;
  }
  return Status::Ok();
}

Status LogReplay::TakeCheckpoint(GroupId id, Group* group, ByteReader* reader) {
  const Checkpoint checkpoint = ReadCheckpoint(reader);
  if (!reader->ok() || group == nullptr) return Status::Ok();
  const LogIndex before = group->state.checkpoint.index;
  if (checkpoint.index <= before) return Status::Ok();
  if (checkpoint.index - before > group->live) {
    return Contradiction(id, "a checkpoint lies behind its last entry");
  }
  const auto covered = static_cast<size_t>(checkpoint.index - before);
  std::vector<LogEntry>& entries = group->state.entries;
  // A witness has no data that they could belong to.
  const bool has_data = !group->state.checkpoint.membership.IsWitness(group->state.self);
  for (size_t i = 0; i < covered; ++i) {
    if (has_data) TORC_RETURN_IF_ERROR(sink_->OnEntry(id, before + 1 + i, entries[i]));
    entries[i].payload = {};
  }
  const auto begin = entries.begin();
  std::rotate(begin, begin + static_cast<ptrdiff_t>(covered),
              begin + static_cast<ptrdiff_t>(group->live));
  group->live -= covered;
  group->state.checkpoint = checkpoint;
  return Status::Ok();
}

Status LogReplay::TakeInstall(GroupId id, Group* group, uint64_t position, ByteReader* reader) {
  const Checkpoint checkpoint = ReadCheckpoint(reader);
  if (!reader->ok()) return Status::Ok();
  states_.Installed(id, position);
  const std::vector<Piece> pieces = std::exchange(pieces_[id.value()], {});
  if (group == nullptr) return Status::Ok();
  TORC_RETURN_IF_ERROR(sink_->OnClear(id));
  for (const Piece& piece : pieces) TORC_RETURN_IF_ERROR(ReadPiece(id, piece));
  group->live = 0;
  group->state.checkpoint = checkpoint;
  return sink_->OnInstall(id, checkpoint);
}

Status LogReplay::TakeBirth(GroupId id, Group* group, bool retires, ByteReader* reader) {
  const Member self = ReadMember(reader);
  Term term;
  std::optional<Member> vote;
  ReadVote(reader, &term, &vote);
  if (!reader->ok()) return Status::Ok();
  pieces_.erase(id.value());
  states_.Dropped(id);
  if (group == nullptr) return Status::Ok();
  group->live = 0;
  group->state.self = self;
  group->state.term = term;
  group->state.vote = vote;
  group->state.checkpoint = {};
  group->state.retired = retires;
  return sink_->OnClear(id);
}

void LogReplay::TakeState(GroupId id, ByteReader* reader) {
  const std::string_view bytes = reader->Blob(reader->remaining());
  if (!reader->ok()) return;
  const auto offset = static_cast<size_t>(bytes.data() - reader_->payload().data());
  const uint64_t position = reader_->payload_position() + offset;
  pieces_[id.value()].push_back({position, bytes.size()});
  states_.Received(id, position);
}

void LogReplay::TakeGroup(Group* group, ByteReader* reader) {
  Group scratch;
  if (group == nullptr) group = &scratch;
  const uint8_t retired = reader->U8();
  if (retired > 1) reader->Invalidate();
  group->live = 0;
  group->state.retired = retired == 1;
  group->state.self = ReadMember(reader);
  ReadVote(reader, &group->state.term, &group->state.vote);
  group->state.checkpoint = retired == 0 ? ReadCheckpoint(reader) : Checkpoint();
}

Status LogReplay::ReadPiece(GroupId id, const Piece& piece) {
  const std::vector<Segment>& segments = reader_->segments();
  const auto behind = std::ranges::upper_bound(segments, piece.position, {}, &Segment::position);
  const auto segment = static_cast<size_t>(behind - segments.begin()) - 1;
  if (piece_segment_ != segment) {
    auto file = FileWindow::Open(disk_, segments[segment].path);
    if (!file.ok()) return file.status();
    piece_file_ = std::move(file).value();
    piece_segment_ = segment;
  }
  const auto bytes = piece_file_.At(piece.position - segments[segment].position, piece.size_bytes);
  if (!bytes.ok()) return bytes.status();
  if (bytes->size() != piece.size_bytes) {
    return Status::IoError(segments[segment].path + " became shorter while it was read");
  }
  return sink_->OnState(id, *bytes);
}

std::vector<GroupState> LogReplay::TakeGroups() {
  std::vector<GroupState> groups;
  for (auto& [id, group] : groups_) {
    group.state.entries.resize(group.live);
    groups.push_back({GroupId(id), std::move(group.state)});
  }
  groups_.clear();
  std::ranges::sort(groups, {}, &GroupState::group);
  return groups;
}

}  // namespace torc::cluster

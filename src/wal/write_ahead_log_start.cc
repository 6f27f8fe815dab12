// WriteAheadLog: how it begins, from nothing or from what a former process left, and how it ends.

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/text.h"
#include "wal/format_version.h"
#include "wal/log_reader.h"
#include "wal/log_replay.h"
#include "wal/write_ahead_log.h"

namespace torc::cluster {

namespace {

Status CheckBase(const LogFolder& folder, const BaseFile& base) {
  const std::string path = folder.Path(base.name);
  const auto file = folder.disk()->Open(path, Disk::Mode::kRead);
  if (file.status().code() == StatusCode::kNotFound) {
    return Status::Corruption(path + ", the base of the log, is missing");
  }
  if (!file.ok()) return file.status();
  const auto size_bytes = (*file)->Size();
  if (!size_bytes.ok()) return size_bytes.status();
  if (*size_bytes == base.size_bytes) return Status::Ok();
  return Status::Corruption(Format("%s has %llu bytes instead of %llu", path.c_str(),
                                   static_cast<unsigned long long>(*size_bytes),
                                   static_cast<unsigned long long>(base.size_bytes)));
}

}  // namespace

Status WriteAheadLog::Tolerate(const Status& damage) const {
  if (damage.code() != StatusCode::kCorruption) return damage;
  if (options_.on_damage) return options_.on_damage(damage.message());
  return Status::Corruption(damage.message() + ". " + kRestoreOrRejoin);
}

Status WriteAheadLog::ReadManifest() {
  auto manifest = folder_.ReadManifest();
  const auto segments = folder_.Segments(0);
  if (!segments.ok()) return segments.status();
  if (manifest.status().code() == StatusCode::kNotFound) {
    if (segments->empty()) return Status::Ok();
    return Status::Corruption(folder_.directory() +
                              " has a log but no manifest, which names the files that count");
  }
  if (!manifest.ok()) return manifest.status();
  manifest_ = std::move(manifest).value();
  is_new_ = false;
  const bool has_other_log = options_.mark.has_value() && options_.mark->log_id != manifest_.log_id;
  if (!segments->empty() && (segments->front().position > manifest_.states_from || has_other_log)) {
    // Either the manifest is an old one, or a segment is missing, which reading the log finds.
    const auto found = folder_.GuessManifest();
    const bool is_old =
        found.ok() &&
        (found->log_id != manifest_.log_id ? has_other_log : found->first > manifest_.first);
    if (is_old) return Status::Corruption(folder_.Path("manifest") + " is older than the log");
  }
  return Status::Ok();
}

Status WriteAheadLog::Open() {
  if (const Status read = ReadManifest(); !read.ok()) {
    TORC_RETURN_IF_ERROR(Tolerate(read));
    auto found = folder_.GuessManifest();
    if (!found.ok()) return found.status();
    manifest_ = std::move(found).value();
    is_new_ = false;
  }
  if (!manifest_.base.has_value()) return Status::Ok();
  const Status base = CheckBase(folder_, *manifest_.base);
  const bool advises = base.code() == StatusCode::kCorruption && !options_.on_damage;
  return advises ? Tolerate(base) : base;
}

// Where reading has stopped, against what other files say of the end.
Status WriteAheadLog::CheckEnd(const LogReader& reader) const {
  if (!reader.damage().ok()) return reader.damage();
  if (manifest_.is_clean && reader.end() > manifest_.synced) {
    return Status::Corruption(folder_.Path("manifest") + " is older than the log");
  }
  const std::optional<EndMark>& mark = options_.mark;
  if (!mark.has_value() || mark->log_id != manifest_.log_id) return Status::Ok();
  const uint64_t end_min = mark->IsOfRun(options_.boot) ? mark->written : mark->synced;
  if (reader.end() >= end_min) return Status::Ok();
  return Status::Corruption(
      Format("the log in %s has lost its last %llu bytes: its newest file is missing, cut or old",
             folder_.directory().c_str(), static_cast<unsigned long long>(end_min - reader.end())));
}

// What the former process left, by what ended it.
RecoveredLog WriteAheadLog::Judge() const {
  RecoveredLog result;
  result.durability = manifest_.durability;
  result.was_closed = manifest_.is_clean;
  const bool same_boot = !options_.boot_id.empty() && manifest_.boot_id == options_.boot_id;
  result.demise = manifest_.is_clean || same_boot ? Demise::kProcess : Demise::kMachine;
  result.is_whole =
      manifest_.is_whole && (manifest_.is_clean || SurvivesWhole(result.durability, result.demise));
  return result;
}

// What a killed process wrote may be in memory only, and from now on counts as kept.
Status WriteAheadLog::SyncFound(const std::vector<Segment>& segments) const {
  for (const Segment& segment : segments) {
    auto file = folder_.disk()->Open(segment.path, Disk::Mode::kAppend);
    if (!file.ok()) return file.status();
    TORC_RETURN_IF_ERROR((*file)->Sync());
  }
  return Status::Ok();
}

StatusOr<RecoveredLog> WriteAheadLog::Recover(RecoverySink* sink) {
  RecoveredLog result = Judge();
  if (is_new_) {
    TORC_RETURN_IF_ERROR(StartOver());
    result = {};
    result.is_new = true;
    return result;
  }
  auto votes = std::make_unique<VotesFile>(&folder_, manifest_.log_id);
  TORC_RETURN_IF_ERROR(Tolerate(votes->Read()));  // the log has them too
  auto segments = folder_.Segments(manifest_.states_from);
  if (!segments.ok()) return segments.status();
  LogReader reader(folder_.disk(), manifest_, *segments);
  LogReplay replay(folder_.disk(), &reader, manifest_.first, sink);
  TORC_RETURN_IF_ERROR(replay.Run());
  const Status end = CheckEnd(reader);
  TORC_RETURN_IF_ERROR(Tolerate(end));
  result.groups = replay.TakeGroups();
  result.lost_births = votes->CompleteGroups(&result.groups);
  if (!end.ok()) {
    // A founder's first replicas cannot begin again, and a base means nothing without its preamble.
    const bool has_lost_first = std::ranges::any_of(result.groups, [&](const GroupState& group) {
      return group.state.self.birth == 0 &&
             std::ranges::binary_search(result.lost_births, group.group);
    });
    if (has_lost_first || (manifest_.base.has_value() && !replay.has_preamble())) return end;
    TORC_RETURN_IF_ERROR(folder_.SetAside(reader.end()));
  }
  for (const GroupId group : result.lost_births) TORC_RETURN_IF_ERROR(sink->OnClear(group));
  result.is_new = result.groups.empty();
  result.end = reader.end();
  result.cut_bytes = reader.cut_bytes();
  if (result.cut_bytes > 0 && end.ok()) {
    Log(LogLevel::kWarning,
        "The cluster's log had a torn end: %llu bytes behind position %llu, which nobody was "
        "promised to be on the disk, are cut off",
        static_cast<unsigned long long>(result.cut_bytes),
        static_cast<unsigned long long>(reader.end()));
  }
  position_ = reader.end();
  std::erase_if(*segments, [&](const Segment& segment) { return segment.position >= position_; });
  TORC_RETURN_IF_ERROR(SyncFound(*segments));
  for (const Segment& segment : *segments) segments_.push_back(segment.position);
  for (const GroupState& group : result.groups) {
    if (group.state.retired) retired_[group.group] = group.state;
  }
  states_ = replay.states();
  manifest_.has_available = replay.has_available();
  manifest_.is_whole = result.is_whole;
  TORC_RETURN_IF_ERROR(Begin(std::move(votes)));
  return result;
}

Status WriteAheadLog::StartOver() {
  syncer_.Wait();
  if (votes_ != nullptr) votes_->Wait();
  // Behind everything there is, so that no old segment can be taken for one of the new log.
  const auto segments = folder_.Segments(0);
  if (!segments.ok()) return segments.status();
  for (const Segment& segment : *segments) {
    const auto file = folder_.disk()->Open(segment.path, Disk::Mode::kRead);
    if (!file.ok()) return file.status();
    const auto size_bytes = (*file)->Size();
    if (!size_bytes.ok()) return size_bytes.status();
    position_ = std::max(position_, segment.position + *size_bytes + 1);
  }
  const uint64_t log_id = options_.log_id + (options_.log_id == manifest_.log_id ? 1 : 0);
  manifest_ = {};
  manifest_.log_id = log_id;
  manifest_.first = manifest_.states_from = position_;
  retired_.clear();
  states_ = {};
  segments_.clear();
  return Begin(std::make_unique<VotesFile>(&folder_, log_id));
}

// The log goes on, or begins, at position_ in a new segment. The order of steps matters: each
// leaves what a process can start from.
Status WriteAheadLog::Begin(std::unique_ptr<VotesFile> votes) {
  TORC_RETURN_IF_ERROR(votes->Rewrite());
  manifest_.boot_id = options_.boot_id;
  manifest_.durability = options_.durability;
  manifest_.is_clean = false;
  manifest_.synced = position_;
  TORC_RETURN_IF_ERROR(folder_.WriteManifest(manifest_));
  *written_manifest_ = manifest_;
  TORC_RETURN_IF_ERROR(folder_.Sweep(manifest_, position_));
  syncer_.StartAt(position_);
  TORC_RETURN_IF_ERROR(BeginSegment([this](RecordWriter* writer) {
    // A state that was on its way will be sent anew.
    for (const GroupId group : states_.Open()) {
      writer->AddMark(RecordKind::kDropState, group);
      states_.Dropped(group);
    }
    return false;
  }));
  votes_ =
      std::make_unique<VoteSaver>(vote_queue_, std::move(votes),
                                  [this](const Status& status, std::vector<VoteSaver::Vote> saved) {
                                    VotesSaved(status, std::move(saved));
                                  });
  return Status::Ok();
}

Status WriteAheadLog::Close() {
  TORC_CHECK(file_ != nullptr, "an open log");
  if (state_ == State::kFull) TryAgain();
  votes_->Start();
  votes_->Wait();
  syncer_.Wait();
  if (state_ != State::kWriting) return trouble_;
  if (votes_->has_any()) return Status::ResourceExhausted("no room for votes");
  auto written = std::make_shared<Status>();
  syncer_.Sync(
      position_,
      [this, written, manifest = written_manifest_, end = position_] {
        manifest->is_clean = true;
        manifest->synced = end;
        *written = folder_.WriteManifest(*manifest);
      },
      [this](const Status& status) {
        if (!status.ok()) Fail(status);
      });
  syncer_.Wait();
  if (state_ != State::kWriting) return trouble_;
  file_.reset();
  return *written;
}

}  // namespace torc::cluster

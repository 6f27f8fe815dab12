#include "wal/write_ahead_log.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/log.h"

namespace torc::cluster {
namespace {

// Between two attempts to write what found no room.
constexpr int64_t kRetryUs = 100'000;
// What a turn of unusual size leaves behind is given back.
constexpr size_t kSpareBytesMax = size_t{4} << 20;

}  // namespace

WriteAheadLog::WriteAheadLog(Disk* disk, WorkQueue* log_queue, WorkQueue* vote_queue,
                             Options options, OnKept on_kept)
    : folder_(disk, options.directory),
      options_(std::move(options)),
      on_kept_(std::move(on_kept)),
      vote_queue_(vote_queue),
      written_manifest_(std::make_shared<LogManifest>()),
      syncer_(&folder_, log_queue) {}

WriteAheadLog::~WriteAheadLog() {
  ending_ = true;
  syncer_.Wait();
  if (votes_ != nullptr) votes_->Wait();
}

bool WriteAheadLog::Append(std::span<const Write> writes) {
  TORC_CHECK(file_ != nullptr, "Recover or StartOver comes first");
  if (state_ == State::kFailed) return false;
  if (writes.empty() || options_.keeps_nothing) return state_ == State::kWriting;
  const uint64_t begin = position_;
  RecordWriter writer = Writer();
  for (const Write& write : writes) writer.Add(write);
  EndData(writer.Finish());
  for (const Write& write : writes) Note(write, begin);
  return Submit(writes);
}

bool WriteAheadLog::Append(const EntryBatch& batch) {
  TORC_CHECK(file_ != nullptr, "Recover or StartOver comes first");
  if (state_ == State::kFailed) return false;
  if (options_.keeps_nothing) return state_ == State::kWriting;
  RecordWriter writer = Writer();
  writer.AddEncoded(batch.records());
  EndData(writer.Finish());
  if (options_.durability == Durability::kDisk) {
    for (const EntryBatch::Written& write : batch.writes())
      unsynced_.push_back({{write.group, write.seq}, false});
  }
  return Submit(batch.writes());
}

template <typename Writes>
bool WriteAheadLog::Submit(const Writes& writes) {
  const bool is_written = state_ == State::kWriting && Flush();
  if (state_ == State::kFull) {
    for (const auto& write : writes) unwritten_.push_back({write.group, write.seq});
  }
  votes_->Start();
  if (options_.durability == Durability::kDisk) StartSync();
  return is_written;
}

bool WriteAheadLog::AppendState(GroupId group, std::string_view bytes) {
  TORC_CHECK(file_ != nullptr, "Recover or StartOver comes first");
  if (state_ == State::kFailed) return false;
  if (options_.keeps_nothing) return true;
  states_.Received(group, position_);
  RecordWriter writer = Writer();
  writer.AddState(group, bytes);
  EndData(writer.Finish());
  return state_ == State::kWriting && Flush();
}

bool WriteAheadLog::AppendAvailable(std::string_view records) {
  TORC_CHECK(file_ != nullptr, "Recover or StartOver comes first");
  if (state_ == State::kFailed) return false;
  if (options_.keeps_nothing) return true;
  if (!std::exchange(manifest_.has_available, true)) {
    // If this fails, the next manifest says it.
    Sync(written_, [this, manifest = written_manifest_] {
      manifest->has_available = true;
      (void)folder_.WriteManifest(*manifest);
    });
  }
  RecordWriter writer = Writer();
  writer.AddAvailable(options_.boot, records);
  EndData(writer.Finish());
  return Submit(std::span<const KeptWrite>());
}

void WriteAheadLog::DropState(GroupId group) {
  if (state_ == State::kFailed || options_.keeps_nothing) return;
  states_.Dropped(group);
  RecordWriter writer = Writer();
  writer.AddMark(RecordKind::kDropState, group);
  EndData(writer.Finish());
  if (state_ == State::kWriting) (void)Flush();
}

void WriteAheadLog::EndData(uint64_t position) {
  data_position_ = position_ = position;
  noted_synced_ = syncer_.synced();
}

// What must be known of a write that has been encoded behind `begin`.
void WriteAheadLog::Note(const Write& write, uint64_t begin) {
  const KeptWrite kept{write.group, write.seq};
  const bool is_vote = write.kind == Write::Kind::kVote;
  if (options_.durability == Durability::kDisk) unsynced_.push_back({kept, is_vote});
  if (write.kind == Write::Kind::kEntries) return;
  if (is_vote) {
    votes_->Add({{write.group, write.self, write.term, write.vote}, write.seq, position_});
  } else if (write.kind == Write::Kind::kInstall) {
    states_.Installed(write.group, begin);
  } else if (write.kind != Write::Kind::kCheckpoint) {
    states_.Dropped(write.group);
    retired_.erase(write.group);
    if (write.kind == Write::Kind::kRetire) ApplyWrite(write, &retired_[write.group]);
  }
}

// False if the disk did not take all of it.
bool WriteAheadLog::Flush() {
  while (!out_.empty()) {
    const auto count = file_->Write(out_.view());
    const bool is_full =
        count.ok() ? *count == 0 : count.status().code() == StatusCode::kResourceExhausted;
    if (is_full) {
      if (state_ == State::kWriting) {
        trouble_ = count.ok() ? Status::ResourceExhausted("no room") : count.status();
        Log(LogLevel::kWarning,
            "The cluster's log cannot be written: %s. This node takes no writes until there is "
            "room",
            trouble_.message().c_str());
      }
      state_ = State::kFull;
      return false;
    }
    if (!count.ok()) {
      Fail(count.status());
      return false;
    }
    out_.Consume(*count);
  }
  written_ = position_;
  if (out_.allocated_bytes() > kSpareBytesMax) out_.Release();
  return true;
}

void WriteAheadLog::Fail(const Status& why) {
  if (state_ == State::kFailed) return;
  state_ = State::kFailed;
  trouble_ = why;
  Log(LogLevel::kWarning,
      "The cluster's log has failed: %s. Nobody knows what is on the disk, so this node writes no "
      "more; restart it once the disk is sound",
      why.message().c_str());
}

void WriteAheadLog::Tick(MonoUs now) {
  if (state_ == State::kFailed || file_ == nullptr) return;
  if (now >= retry_at_) {
    retry_at_ = now + kRetryUs;
    if (state_ == State::kFull) TryAgain();
    votes_->Start();
  }
  if (now < sync_at_) return;
  sync_at_ = now + options_.sync_us;
  if (syncer_.synced() < data_position_) {
    StartSync();
  } else if (noted_synced_ < data_position_ && state_ == State::kWriting) {
    // So that damage to the log's end is not taken for one that a crash tore off.
    position_ = Writer().Finish();
    noted_synced_ = syncer_.synced();
    if (Flush()) out_.Release();
  }
}

void WriteAheadLog::TryAgain() {
  if (!Flush()) return;
  Log(LogLevel::kNotice, "The cluster's log has room again");
  state_ = State::kWriting;
  trouble_ = Status::Ok();
  Report(std::exchange(unwritten_, {}), Durability::kOs);
  ReportVotes();
  if (options_.durability == Durability::kDisk) StartSync();
}

void WriteAheadLog::SyncSoon() {
  StartSync();
  sync_at_ = MonoUs(INT64_MIN);
}

Status WriteAheadLog::SyncNow() {
  syncer_.Wait();
  StartSync();
  syncer_.Wait();
  return trouble_;
}

void WriteAheadLog::StartSync() {
  const bool is_needed = syncer_.synced() < data_position_ || !unsynced_.empty();
  if (!is_needed || syncer_.running() > 0 || state_ != State::kWriting) return;
  syncing_.swap(unsynced_);
  Sync(position_, nullptr, [this](const Status& status) {
    if (status.ok()) ReportSynced();
  });
}

// No sync for writes starts while another runs, so each one looks for such writes when it ends.
void WriteAheadLog::Sync(uint64_t written, std::function<void()> work,
                         std::function<void(const Status&)> then) {
  syncer_.Sync(written, std::move(work), [this, then = std::move(then)](const Status& status) {
    if (!status.ok()) Fail(status);
    if (then) then(status);
    if (options_.durability == Durability::kDisk) StartSync();
  });
}

void WriteAheadLog::ReportSynced() {
  std::vector<KeptWrite> writes;
  for (const Unsynced& unsynced : syncing_) writes.push_back(unsynced.write);
  syncing_.clear();
  Report(std::move(writes), Durability::kDisk);
  ReportVotes();
}

void WriteAheadLog::VotesSaved(const Status& status, std::vector<VoteSaver::Vote> votes) {
  if (!status.ok() && status.code() != StatusCode::kResourceExhausted) return Fail(status);
  if (!std::exchange(votes_lack_room_, !status.ok()) && votes_lack_room_) {
    Log(LogLevel::kWarning,
        "The cluster's votes cannot be saved: %s. This node does not vote until there is room",
        status.message().c_str());
  }
  std::ranges::move(votes, std::back_inserter(saved_votes_));
  ReportVotes();
}

// A vote says that all earlier writes of its group are kept as well.
void WriteAheadLog::ReportVotes() {
  if (saved_votes_.empty()) return;
  std::vector<KeptWrite> unsynced;
  for (const auto* writes : {&syncing_, &unsynced_}) {
    for (const Unsynced& write : *writes) {
      if (!write.is_vote) unsynced.push_back(write.write);
    }
  }
  std::ranges::sort(unsynced);
  std::vector<KeptWrite> kept;
  std::erase_if(saved_votes_, [&](const VoteSaver::Vote& vote) {
    if (vote.position > written_) return false;
    const KeptWrite write{vote.record.group, vote.seq};
    const auto first = std::ranges::lower_bound(unsynced, KeptWrite{write.group, WriteSeq(0)});
    const bool waits = first != unsynced.end() && first->group == write.group && *first < write;
    // The log's own sync will tell.
    if (!waits) kept.push_back(write);
    return true;
  });
  Report(std::move(kept), Durability::kDisk);
}

// Only the last write of each group counts.
void WriteAheadLog::Report(std::vector<KeptWrite> writes, Durability level) {
  if (writes.empty() || ending_) return;
  std::ranges::sort(writes, std::ranges::greater());
  const auto rest = std::ranges::unique(writes, {}, &KeptWrite::group);
  writes.erase(rest.begin(), rest.end());
  on_kept_(writes, level);
}

}  // namespace torc::cluster

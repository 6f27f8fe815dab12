#pragma once

// WriteAheadLog: how all replicas of a process are kept on disk. One log for all groups, so that a
// turn costs one write(2) however many of them it touched; a small file beside it for votes, which
// are synced at once and never wait for the log's own sync; and a base, the partitions' data at one
// instant, behind which the log begins. The bytes are described in FORMAT.md.
//
//   base (an RDB file, made by others)   log.<position> ─ log.<position> ─ …   votes   manifest
//
// Life of the object, on one thread at a time:
//
//   Open                   what is there; `base()` names the file to load first
//   Recover(sink)          replays the log behind it; from here on there is a log to append to
//   Append, Tick, …        work
//   Rotate … AdoptBase     a checkpoint: the log behind the new base is all that remains
//   Close                  leaves the mark of a clean stop
//
// Only Append, AppendState and Rotate write on the calling thread; none of them waits for a sync.
// Syncs and all that needs them run on the two work queues. `NodeFolder` (node_folder.h) keeps
// other processes out of the folder and must outlive the log.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "base/ids.h"
#include "cluster/raft/replica_storage.h"
#include "persist/work_queue.h"
#include "torc/env.h"
#include "torc/status.h"
#include "wal/end_marks.h"
#include "wal/entry_batch.h"
#include "wal/log_folder.h"
#include "wal/log_syncer.h"
#include "wal/received_states.h"
#include "wal/record_writer.h"
#include "wal/recovery_sink.h"
#include "wal/vote_saver.h"

namespace torc::cluster {

class LogReader;

class WriteAheadLog {
 public:
  struct Options {
    std::string directory;  // "<dir>/clusterdir"
    // kDisk: the log is synced as soon as there is something, one sync for all that gathered while
    // the last one ran. Else every `sync_us`, and nobody waits for it.
    Durability durability = Durability::kOs;
    // For a node without a disk, which never comes back: what is appended is dropped, and counts as kept.
    bool keeps_nothing = false;
    int64_t sync_us = 1'000'000;
    std::string boot_id;  // tells one run of the machine from the next
    uint64_t log_id = 1;  // random, not 0: the identity of a log that begins here
    // Another file's word of how far the log went.
    std::optional<EndMark> mark{};
    uint64_t boot = 0;  // as in an EndMark
    // Null: damage is refused. Else the log is read as far as it is sound, and this is told what was found
    // before any file is changed. A log that is still refused with kCorruption is of no use.
    std::function<Status(const std::string& found)> on_damage{};
  };
  enum class State : uint8_t {
    kWriting,
    kFull,    // the disk has no room: what was appended is kept in memory and tried again by Tick
    kFailed,  // a write or sync failed: nothing is written any more, and nothing will be kept
  };
  // Called when writes have reached `level` later than their Append: votes at kDisk, with
  // durability `disk` all writes; after kFull also what reached kOs at last. On the log's thread,
  // from Tick or a work queue's `then`.
  using OnKept = std::function<void(std::span<const KeptWrite> writes, Durability level)>;

  // Votes have a queue of their own, or they would wait for the log's sync. Disk and queues must
  // outlive the log.
  WriteAheadLog(Disk* disk, WorkQueue* log_queue, WorkQueue* vote_queue, Options options,
                OnKept on_kept);
  // Waits for what runs on the queues, and calls nobody back. Without a Close before it this is a
  // crash.
  ~WriteAheadLog();
  WriteAheadLog(const WriteAheadLog&) = delete;
  WriteAheadLog& operator=(const WriteAheadLog&) = delete;

  // --- Start; these block on the disk ---
  // Reads the manifest. An error names the file and says what to do.
  Status Open();
  // To be loaded before Recover; nothing if the log tells all.
  const std::optional<BaseFile>& base() const { return manifest_.base; }
  std::string PathOf(const BaseFile& base) const { return folder_.Path(base.name); }
  // Replays the log into `sink`, syncs what it found and begins a new segment. A torn end is cut,
  // and logged; damage in front of a place that was synced is an error.
  StatusOr<RecoveredLog> Recover(RecoverySink* sink);
  // In place of, or right after, Recover: forgets everything, for a node that comes back as a new
  // incarnation. The log is empty then.
  Status StartOver();

  // --- Work ---
  // One buffer, one write(2), in order. True: all of it has reached appended_level(), and the
  // caller reports that itself. False: not yet (kFull; OnKept will tell) or never (kFailed).
  // Nothing is to be appended again in either case.
  bool Append(std::span<const Write> writes);
  bool Append(const EntryBatch& batch);
  // The next bytes of a state that `group` receives. They count only with the kInstall that
  // follows; true and false as above. One state at a time for each group.
  bool AppendState(GroupId group, std::string_view bytes);
  // Records of available keys; true and false as above. No base has them: whoever wants to keep them
  // appends them again between Rotate and AdoptBase.
  bool AppendAvailable(std::string_view records);
  // What has come of a state is void: the transfer failed, or another begins.
  void DropState(GroupId group);
  // Every 10 ms to 1 s: starts syncs that are due, tries again what found no room.
  void Tick(MonoUs now);
  // Begins a sync of the log now, whatever the durability; for what should not wait a second.
  void SyncSoon();
  // Blocks until all that was appended is on the disk.
  Status SyncNow();
  // After a recovery that was not whole: what was missing is made good. Until then each later
  // recovery says so again.
  void EndLostTail();

  uint64_t id() const { return manifest_.log_id; }
  Durability appended_level() const {
    return options_.keeps_nothing ? Durability::kDisk : Durability::kOs;
  }
  State state() const { return state_; }
  const Status& trouble() const { return trouble_; }  // why state() is not kWriting
  // Bytes behind the base: when to make the next one.
  uint64_t log_bytes() const { return position_ - manifest_.first; }
  // Positions in the log, over all segments: what was appended, what has reached the disk.
  uint64_t position() const { return position_; }
  uint64_t written_position() const { return written_; }     // less while the disk is full
  uint64_t data_position() const { return data_position_; }  // no sync is begun for what follows it
  uint64_t synced_position() const { return syncer_.synced(); }

  // --- Checkpoint ---
  // At the instant at which the snapshot begins, when all writes asked for so far were appended.
  // `groups` tells of each living group its identity, term, vote, the checkpoint that the base will
  // have (the last entry that its store has applied) and the entries behind that; retired groups
  // are known here. Not while a former attempt is open. An error changes nothing.
  Status Rotate(std::span<const GroupState> groups);
  // Where the base is to be written, after Rotate.
  std::string NextBasePath() const;
  // The file there is complete and synced, and every entry in it is committed: it and the log since
  // Rotate become the truth, atomically, and older files are deleted. `done` is called when that
  // is so, or has failed and the attempt is given up.
  void AdoptBase(uint64_t size_bytes, uint64_t checksum, std::function<void(Status)> done);
  // Gives the attempt up, and deletes what there is of its base: the former base and the whole log
  // behind it stay. Not once AdoptBase was called.
  void DropBase();

  // --- End ---
  // Blocks until all is synced, and leaves the mark of a clean stop. Nothing is appended after it.
  Status Close();

 private:
  // What waits for a sync of the log.
  struct Unsynced {
    KeptWrite write;
    bool is_vote;
  };

  // write_ahead_log_start.cc
  Status ReadManifest();
  // The error, or what on_damage makes of it.
  Status Tolerate(const Status& damage) const;
  Status CheckEnd(const LogReader& reader) const;
  RecoveredLog Judge() const;
  Status SyncFound(const std::vector<Segment>& segments) const;
  Status Begin(std::unique_ptr<VotesFile> votes);

  // write_ahead_log_checkpoint.cc
  // `add` is called until it returns false, and adds the next records of the segment's beginning.
  Status BeginSegment(const std::function<bool(RecordWriter*)>& add);

  // write_ahead_log.cc
  RecordWriter Writer() { return {manifest_.log_id, position_, syncer_.synced(), &out_}; }
  void EndData(uint64_t position);
  void Note(const Write& write, uint64_t begin);
  // Writes what was just encoded; returns what Append does.
  template <typename Writes>
  bool Submit(const Writes& writes);
  bool Flush();
  void TryAgain();
  void Fail(const Status& why);
  void StartSync();
  // As LogSyncer::Sync. A failure fails the log; `then` may be null.
  void Sync(uint64_t written, std::function<void()> work,
            std::function<void(const Status&)> then = nullptr);
  void ReportSynced();
  void VotesSaved(const Status& status, std::vector<VoteSaver::Vote> votes);
  void ReportVotes();
  void Report(std::vector<KeptWrite> writes, Durability level);

  LogFolder folder_;
  Options options_;
  OnKept on_kept_;
  WorkQueue* vote_queue_;
  bool is_new_ = true;
  LogManifest manifest_;                           // as far as this thread knows it
  std::shared_ptr<LogManifest> written_manifest_;  // the log queue's, while jobs run there

  State state_ = State::kWriting;
  Status trouble_;
  std::unique_ptr<File> file_;  // of the last segment
  Buffer out_;                  // to be written
  uint64_t position_ = 0;       // of the log behind out_
  uint64_t written_ = 0;        // the same when out_ was last empty
  uint64_t noted_synced_ = 0;   // what the last batch says of syncs
  uint64_t data_position_ = 0;  // behind the last record: what follows only says that it was synced
  std::vector<KeptWrite> unwritten_;      // what kFull keeps from kOs
  std::map<GroupId, Recovered> retired_;  // self, term and vote
  ReceivedStates states_;
  std::vector<uint64_t> segments_;  // where those begin that the manifest needs

  LogSyncer syncer_;
  std::vector<Unsynced> unsynced_;  // with durability kDisk: what the next sync will cover
  std::vector<Unsynced> syncing_;   // what the present one does
  std::unique_ptr<VoteSaver> votes_;
  std::vector<VoteSaver::Vote> saved_votes_;  // on the disk, but not all in front of them is kept
  bool votes_lack_room_ = false;
  MonoUs sync_at_{INT64_MIN};
  MonoUs retry_at_{INT64_MIN};

  std::optional<uint64_t> next_first_;  // where the log behind the next base begins
  bool adopting_ = false;
  bool ending_ = false;
};

}  // namespace torc::cluster

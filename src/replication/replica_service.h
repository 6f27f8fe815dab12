#pragma once

// ReplicaService: the side of replication that serves: who follows this server, what each of them is
// to get, and how far it has come. Copies of the data set are snapshots without a fork, made once for
// all that ask while one is made. A copy goes through a file, so that a slow replica does not keep the
// snapshot open. Where no file can be written it is streamed at the pace of its slowest reader.
//
// All calls come from a thread that has the process's shards to itself; Step and EveryTick from the
// first shard's.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "command/replication.h"
#include "command/services.h"
#include "command/stats/info.h"
#include "config/config_values.h"
#include "engine/snapshots.h"
#include "persist/snapshot_job.h"
#include "persist/work_queue.h"
#include "replication/change_stream.h"
#include "replication/first_copy.h"
#include "replication/history.h"
#include "replication/replica_feeder.h"
#include "replication/replication_options.h"
#include "resp/reply_writer.h"
#include "torc/env.h"

namespace torc {

class ReplicaService {
 public:
  struct Parts {
    const ReplicationOptions* options;
    const OutputLimits* output_limits;
    Services* services;  // the first shard's
    Snapshots* snapshots;
    Disk* disk;
    WorkQueue* queue;
    Rng* rng;
    ChangeStream* stream;
    const ReplicationHistory* history;
    const std::vector<ReplicaFeeder*>* feeders;  // by shard
    // Behind all that has changed so far.
    std::function<StreamPlace()> place;
  };
  // All parts must outlive it.
  explicit ReplicaService(Parts parts) : parts_(std::move(parts)) {}
  ~ReplicaService();
  ReplicaService(const ReplicaService&) = delete;
  ReplicaService& operator=(const ReplicaService&) = delete;

  // The session gets the stream from now on; `is_kept`: its beginning may be there still.
  void Serve(Session& session, const Services& home, const ReplicationControl::Request& request,
             bool is_kept, ReplyWriter& reply);
  void Forget(Session& session);
  // Their next place is to be asked for anew: the data set, or its history, is another.
  void DisconnectAll();
  // The copy under way is of a data set that goes.
  void CancelCopy();

  bool HasStep() const {
    return job_ != nullptr || (awaits_copy_ && !parts_.snapshots->job_under_way());
  }
  bool Step();
  void EveryTick(int64_t now_ms);
  // Tells them now and then, as part of the stream, that this server is there.
  void PingAll(int64_t now_ms);

  size_t count() const { return replicas_.size(); }
  // Those that a write may rely on.
  int64_t CountGood(int64_t now_ms) const;
  int64_t CountBeyond(uint64_t position, bool on_disk) const;
  struct Address {
    std::string host;
    int64_t port;
  };
  Address AddressOf(const Session& session) const;
  const std::vector<Session*>& replicas() const { return replicas_; }
  void WriteRole(ReplyWriter& reply) const;
  void WriteInfo(InfoWriter& out, int64_t now_ms) const;
  void ResetStats() { full_copies_ = continued_ = refused_ = 0; }
  // INFO stats.
  uint64_t full_copies() const { return full_copies_; }
  uint64_t continued() const { return continued_; }
  uint64_t refused() const { return refused_; }

 private:
  bool Continue(Session& session, const ReplicationControl::Request& request, ReplyWriter& reply);
  void BeginCopy();
  bool MustStream(const ReplicaSession& replica, const std::string& path);
  bool PaceStreamedCopy();
  void FinishCopy();
  void GiveCopy(Session& session);
  bool MayHave(const Session& session, const FirstCopy& copy) const;
  void RemoveOldCopies();
  void Disconnect(Session& session, const std::string& why);
  bool IsSilent(const Session& session, int64_t now_ms) const;
  void LookAt(Session& session, int64_t now_ms);
  Session* AwaitingCopy() const;
  // Of those that are being sent `copy`, or any copy, the one that has the least of it; null: there is none.
  Session* LeastCopied(const FirstCopy* copy = nullptr) const;
  Progress CopyProgress(const ReplicaSession& replica) const;
  int64_t MonoMs() const { return parts_.services->process->clock->MonoNs() / kNsPerMs; }

  Parts parts_;
  std::vector<Session*> replicas_;  // that have asked for the stream
  bool awaits_copy_ = false;        // one of them does
  std::unique_ptr<SnapshotJob> job_;
  std::shared_ptr<FirstCopy> copy_;  // that job_ makes
  uint64_t copy_position_ = 0;       // what changes behind it stays while the copy is made
  std::vector<std::shared_ptr<FirstCopy>> copies_;  // files that are there
  bool has_file_failed_ = false;                    // the last copy could not be written
  // Of a streamed copy: how much all its readers have been sent, and when that last grew.
  uint64_t streamed_bytes_ = 0;
  int64_t streamed_ms_ = 0;
  int64_t pinged_ms_ = 0;
  int64_t blank_ms_ = 0;
  uint64_t full_copies_ = 0;
  uint64_t continued_ = 0;
  uint64_t refused_ = 0;
};

}  // namespace torc

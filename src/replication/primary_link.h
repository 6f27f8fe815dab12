#pragma once

// PrimaryLink: the side of replication that follows: connects to a primary, asks for what is missing,
// takes a copy of its data set if that is all of it, and carries out its changes as they come. Goes
// on by itself after every loss.
//
// The network's callbacks only collect; Step and EveryTick do the work, on the first shard's thread
// with all shards to itself.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/buffer.h"
#include "base/progress.h"
#include "command/persistence.h"
#include "command/session/session.h"
#include "command/stats/info.h"
#include "engine/shard.h"
#include "engine/snapshots.h"
#include "net/connector.h"
#include "net/event_loop.h"
#include "net/stream.h"
#include "persist/work_queue.h"
#include "replication/change_stream.h"
#include "replication/copy_receiver.h"
#include "replication/history.h"
#include "replication/primary_past.h"
#include "replication/replication_options.h"
#include "resp/request_batch.h"
#include "resp/request_parser.h"
#include "torc/env.h"

namespace torc {

class TlsContext;

class PrimaryLink final : public StreamHandler {
 public:
  enum class Phase : uint8_t {
    kRests,  // until the next try
    kConnects,
    kGreets,      // says who it is, and what it has
    kAwaitsCopy,  // the primary makes it
    kGetsCopy,
    kLoads,
    kFollows,
  };
  struct Parts {
    const ReplicationOptions* options;
    EventLoop* loop;
    Shard* shard;  // the first
    Snapshots* snapshots;
    Disk* disk;
    WorkQueue* queue;
    ChangeStream* stream;
    ReplicationHistory* history;
    std::atomic<uint64_t>* received_bytes;
    std::function<int64_t()> own_port;
    std::function<StatusOr<const TlsContext*>()> tls;
    // The data set is about to be replaced; it was, or (false) it is empty now.
    std::function<void()> data_set_goes;
    std::function<void(bool is_whole)> data_set_came;
    // Whether replicas of this server are told that the history has another name: they ask again.
    std::function<void()> renamed;
  };
  // All parts must outlive it. `place_is_known`: the stream's end is a place in the primary's history,
  // too, perhaps.
  PrimaryLink(Parts parts, std::string host, int64_t port, bool place_is_known);
  ~PrimaryLink();
  PrimaryLink(const PrimaryLink&) = delete;
  PrimaryLink& operator=(const PrimaryLink&) = delete;

  // Nothing more is done, until it ends. Any shard's thread.
  void Abandon() { abandoned_ = true; }
  // The connection ends, and is made again. Any shard's thread.
  void End(std::string why) {
    end_ = std::move(why);
    has_news_ = true;
  }
  bool connected() const { return stream_.open(); }
  std::string Address() const { return stream_.PeerAddress(); }
  // The primary is told to hand over: FAILOVER.
  void AskToTakeOver() { takes_over_ = true; }
  // It will not: whoever asked goes on as before.
  bool refused_to_take_over() const { return refused_to_take_over_; }
  // The primary has gone back in time, so the replica keeps its data and does not follow.
  bool holds_out() const { return holds_out_; }

  bool HasStep() const;
  bool Step();
  void EveryTick();

  const std::string& host() const { return host_; }
  int64_t port() const { return port_; }
  Phase phase() const { return phase_; }
  bool follows() const { return phase_ == Phase::kFollows; }
  // The database that the primary's changes go to.
  DbIndex db() const { return session_.db; }
  // The database that is selected at the stream's end: a primary that goes on there does not say it
  // again. If this server lacks it, only a full copy helps.
  void Select(int64_t db);
  // ROLE's word.
  std::string_view StateName() const;
  void WriteInfo(InfoWriter& out) const;

 private:
  int64_t NowNs() const { return parts_.shard->clock().MonoNs(); }
  void Connect();
  void OnConnected(StatusOr<Stream> stream);
  // --- StreamHandler
  size_t TurnBytesMax() override;
  std::span<char> ReadTarget() override;
  void OnRead(std::string_view bytes) override;
  void OnWritable() override {}
  void OnSecured() override;
  void OnEnd(StreamEnd end) override;

  void Greet();
  void AskForChanges();
  // The next line that is not blank, without its end; null if it is not whole.
  std::string_view NextLine();
  bool ReadAnswers();
  bool ReadAnswer(std::string_view line);
  bool ReadPlace(std::string_view line);
  // Returns whether the line belongs to the answer to INFO.
  bool ReadInfo(std::string_view line);
  bool WouldLoseData() const;
  bool ReceiveCopy();
  Progress CopyProgress() const;
  void LoadCopy();
  void RemoveCopy();
  void OnLoaded(const Status& status, const RdbLoadStats& stats);
  bool Apply();
  bool AwaitsTier();
  // False if the command needs a key that cannot be read.
  bool Run(Argv argv, const PreparedCommand& prepared);
  void Acknowledge();
  void NoteDurable();
  void SendCommand(std::span<const std::string_view> args);
  void Lose(const std::string& why);

  Parts parts_;
  const std::string host_;
  const int64_t port_;
  Phase phase_ = Phase::kRests;
  bool abandoned_ = false;
  bool takes_over_ = false;
  bool refused_to_take_over_ = false;
  bool holds_out_ = false;
  std::optional<int64_t> followed_until_ns_;  // when it last heard of the primary that it followed
  std::optional<PrimaryPast> past_;           // from the INFO of this connection
  bool place_is_known_;
  bool has_news_ = false;
  std::optional<uint64_t> awaits_tier_;  // the next commands wait until Tier::wake_count is another
  std::string end_;                      // why the connection has ended; empty: it has not
  Connector connector_;
  Stream stream_;
  Buffer input_;
  int64_t heard_ns_ = 0;
  int64_t next_try_ns_ = 0;
  int64_t spoke_ns_ = 0;
  int64_t lost_ns_ = 0;
  std::string told_failure_;             // since it last followed: told once
  std::vector<std::string_view> asked_;  // whose answers are awaited, in order

  std::unique_ptr<CopyReceiver> receiver_;
  int64_t copy_began_ns_ = 0;
  ProgressLog copy_log_;
  uint64_t copy_bytes_max_ = 0;  // an endless copy would fill the disk; 0: unknown
  std::string copy_id_;
  uint64_t copy_position_ = 0;

  Session session_;
  RequestParser parser_;
  RequestBatch batch_;
  std::vector<PreparedCommand> prepared_;
  Buffer unfinished_;  // of a transaction that has begun: it counts when all of it has come
  bool must_acknowledge_ = false;
  // So far the log had come when the stream was there; when it is on disk, that is, too.
  uint64_t noted_position_ = 0;
  uint64_t noted_appended_ = 0;
  uint64_t durable_position_ = 0;
};

}  // namespace torc

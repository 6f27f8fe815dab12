#pragma once

// Replication: whom this server follows, who follows it, and what that means for its clients.
//
//   a primary   its shards write what changes into the stream, which its replicas read
//   a replica   writes what it hears into the same stream, byte for byte, so that its own replicas
//               stand where their primary's primary says
//
// So when a replica takes over, the others may go on with it where they are.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"
#include "command/replication.h"
#include "engine/background_work.h"
#include "engine/shard.h"
#include "engine/snapshots.h"
#include "net/event_loop.h"
#include "persist/work_queue.h"
#include "replication/change_stream.h"
#include "replication/history.h"
#include "replication/primary_link.h"
#include "replication/replica_feeder.h"
#include "replication/replica_service.h"
#include "replication/replication_options.h"
#include "replication/shard_stream.h"
#include "torc/env.h"

namespace torc {

class Replication final : public ReplicationControl, public BackgroundWork {
 public:
  struct Parts {
    ReplicationOptions* options;
    bool gives_copies_only;  // of what a cluster's node leads; nobody follows it
    const OutputLimits* output_limits;
    Disk* disk;
    Entropy* entropy;
    EventLoop* loop;
    Shard* shard;  // the first
    Snapshots* snapshots;
    WorkQueue* queue;
    std::vector<ShardStream*> streams;  // by shard, as the next
    std::vector<ReplicaFeeder*> feeders;
    std::function<void(size_t shard)> wake;
    std::function<int64_t()> own_port;
    std::function<StatusOr<const TlsContext*>()> tls;
    // The log ends, because the data set does; it begins anew with what there is.
    std::function<void()> end_log;
    std::function<void()> begin_log;
  };
  // All parts must outlive it.
  explicit Replication(Parts parts);
  ~Replication() override;

  // What was saved is loaded: follows whom the settings name, from where the file stood.
  void Start(const RdbLoadStats& loaded);
  void WriteMemory(InfoWriter& out) const;
  size_t replica_count() const { return service_.count(); }
  // CONFIG RESETSTAT.
  void ResetStats();
  // Settings have changed.
  Status ApplyOptions();

  // --- BackgroundWork
  bool Step() override;
  bool HasStep() const override;
  void EveryTick() override;
  bool WaitsForTime() const override { return link_ != nullptr || service_.count() > 0 || active_; }

  // --- ReplicationControl
  bool Follow(std::string_view host, int64_t port) override;
  bool follows() const override { return link_ != nullptr; }
  bool EndLink(std::string_view address) override;
  Status BeginFailover(const Failover& failover) override;
  Status AbortFailover() override;
  void Serve(Session& session, const Services& home, const Request& request,
             ReplyWriter& reply) override;
  void Forget(Session& session) override { service_.Forget(session); }
  bool streams() const override { return active_ && link_ == nullptr; }
  StreamPlace Place() override;
  void AskForAcknowledgements() override;
  StreamPlace BeginReading() override;
  bool ReadBehind(std::string_view id, uint64_t position, size_t bytes_max, Buffer* out) override;
  int64_t CountBeyond(uint64_t position, bool on_disk) const override {
    return service_.CountBeyond(position, on_disk);
  }
  void WriteRole(ReplyWriter& reply) const override;
  void WriteInfo(InfoWriter& out) const override;
  void WriteStats(InfoWriter& out) const override;

 private:
  struct Handover {
    Failover to;
    int64_t deadline_ms = 0;  // 0: none
    bool asked = false;       // the replica was told to take over
  };

  int64_t NowMs() const { return parts_.shard->clock().WallMs(); }
  // From now on what changes is in the stream.
  void Activate();
  void Deactivate();
  void AttachShards();
  void DetachShards();
  void HandOverAll();
  void BeginFollowing(std::string host, int64_t port);
  void StopFollowing();
  void EndWaits();
  void UpdateGate();
  void StepFailover();
  void EndFailover(const char* how);
  Session* ReplicaFor(const Failover& failover, bool caught_up) const;

  Parts parts_;
  Rng rng_;
  ReplicationHistory history_{&rng_};
  ChangeStream stream_;
  ReplicaService service_;
  std::atomic<uint64_t> received_bytes_{0};         // from primaries
  std::unique_ptr<PrimaryLink> link_;               // null: this is a primary
  std::vector<std::unique_ptr<PrimaryLink>> left_;  // end on the first shard's thread
  bool active_ = false;                             // the stream's end is a place in the history
  bool attached_ = false;                           // the shards write into it
  int64_t alone_since_ms_ = 0;
  std::optional<Handover> failover_;
};

}  // namespace torc

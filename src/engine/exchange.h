#pragma once

// Exchange: one shard's batches to and from the others, by a bounded ring for each direction.
//
// What a turn has for another shard gathers in an open batch and leaves with Flush; so a busy
// shard sends few large batches, an idle one sends at once. Only so many may be under way to one
// shard: when that one stands still, the open batch fills up, there is no Room, and whoever has
// more for it must wait with what is in front of it: the clients that fill the queue are not read
// from.
//
// A turn serves a bounded number of requests, from one shard after another: a shard's own clients,
// and those whose replies come in, do not wait behind all that others want of it.

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "base/spsc_ring.h"
#include "command/session/commit_waits.h"
#include "engine/remote_batch.h"
#include "engine/world.h"

namespace torc {

class Exchange {
 public:
  static constexpr size_t kUnderWayMax = 16;  // batches of requests to one shard
  static constexpr size_t kRingSize = 128;
  static constexpr size_t kServedMax = 512;  // requests by one Receive, and the rest of a batch

  // What comes in. Called from Receive.
  class Handler {
   public:
    // Runs the requests from `served` on, and notes where the reply of each ends; false if it
    // stopped before the end, as it does when there are RemoteBatch::kRepliesMax bytes of replies: the
    // batch is offered again by the next Receive, before others of its sender.
    virtual bool Serve(RemoteBatch& batch) = 0;
    // The replies to requests of ours: of a batch, or of a part of one.
    virtual void Deliver(RemoteBatch& batch) = 0;

   protected:
    ~Handler() = default;
  };

  struct Figures {
    uint64_t requests_sent = 0;
    uint64_t requests_served = 0;
    uint64_t batches_sent = 0;
    uint64_t bytes_served = 0;  // of requests that came in batches, and of their replies
    size_t waiting_max = 0;     // batches that were found waiting at once
  };

  // All exchanges of the process are in `all`, by index; they and the world must outlive each
  // other's threads.
  Exchange(size_t self, World* world, const std::vector<Exchange*>* all);
  ~Exchange();
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  // --- All by the shard's own thread
  // How many more requests the other shard may be sent now, roughly; none, or at least one.
  size_t Room(size_t shard) const;
  // Adds a request with these arguments, for the caller to complete; null if there is no room.
  [[gnu::always_inline]] RemoteBatch::Request* Add(size_t shard, Argv argv) {
    Lane& lane = *lanes_[shard];
    if (lane.open == nullptr || lane.open->full()) [[unlikely]] {
      if (!OpenNext(lane, shard)) return nullptr;
    }
    ++figures_.requests_sent;
    return &lane.open->Add(argv);
  }
  // The same for a large one that fills `block`, which it takes if there is room.
  RemoteBatch::Request* AddWhole(size_t shard, Argv argv, Buffer* block);
  // For the request that was just added, and is filled in.
  void AddStamp(size_t shard, const RemoteBatch::Request& last, const Stamp& stamp) {
    lanes_[shard]->open->AddStamp(last, stamp);
  }
  // Runs there, between commands.
  void Notify(size_t shard, std::function<void()> notice);
  // Sends the notices. Before a reply that tells that they were given: who hears of it may cause
  // others, which must not arrive first. False if some have found no place yet: then nothing else
  // may leave.
  bool SendNotices();
  // Sends what is open, and what was served if the log is durable up to there and its tickets are
  // met, or failed. `commits`: null where there are none.
  void Flush(uint64_t durable_position, CommitWaits* commits = nullptr);
  // Takes what has come, and serves some of it; true if there was anything. Notices run first, in
  // the order in which they were sent, whoever did: who tells of a change never hears of one that
  // it caused first.
  bool Receive(Handler& handler);
  // The same several times, with all shards borrowed. Returns false if requests for this one are left.
  bool ReceiveAll(Handler& handler);
  // Takes a request out of a batch that is being served: the copy is answered by SendLate, the
  // batch goes on without it.
  std::unique_ptr<RemoteBatch> TakeOut(const RemoteBatch& batch, RemoteBatch::Request& request);
  void SendLate(std::unique_ptr<RemoteBatch> batch);
  // Nothing waits to be taken, or served at once. For the sleep of the shard: see World.
  bool idle() const;
  // Served batches wait for the log.
  bool holds_replies() const { return !served_.empty(); }
  // Where the log stood when the requests just served had run.
  void set_log_position(uint64_t position) { log_position_ = position; }
  const Figures& figures() const { return figures_; }
  // Batches that wait for this shard now, roughly.
  size_t waiting() const;

 private:
  using Ring = SpscRing<RemoteBatch*, kRingSize>;
  struct Lane {
    std::unique_ptr<RemoteBatch> open;  // requests
    std::unique_ptr<RemoteBatch> notices;
    std::deque<RemoteBatch*> unsent;  // found no place in the ring
    size_t under_way = 0;
    std::vector<std::unique_ptr<RemoteBatch>> spare;
    Ring in;                            // from that shard
    std::deque<RemoteBatch*> to_serve;  // taken from there
  };

  // Makes a batch with room the open one of the lane; false if too many are under way.
  bool OpenNext(Lane& lane, size_t shard);
  Ring& RingTo(size_t shard) { return (*all_)[shard]->lanes_[self_]->in; }
  void Send(size_t shard, RemoteBatch* batch);
  void SendUnsent();
  void SendServed(uint64_t durable_position, CommitWaits* commits);
  // Empties all rings; true if there was anything.
  bool TakeArrived();
  void RunNotices();
  // A batch that has come back from this shard.
  void TakeBack(size_t shard, RemoteBatch* batch, Handler& handler);
  void ServeWaiting(Handler& handler);
  // False if the handler stopped.
  bool ServeNext(Lane& lane, Handler& handler);
  void SendBack(RemoteBatch* batch);

  const size_t self_;
  World* world_;
  const std::vector<Exchange*>* all_;
  std::vector<std::unique_ptr<Lane>> lanes_;  // by shard
  // Lanes with an open batch, with notices, with batches unsent and to serve.
  ShardSet filled_;
  ShardSet noticed_;
  ShardSet unsent_;
  ShardSet asking_;
  size_t unsent_notices_ = 0;        // batches
  std::deque<RemoteBatch*> served_;  // on their way back, once the log allows
  size_t serve_first_ = 0;           // the next to be served is this shard, or one behind
  bool behind_ = false;              // there was more to serve than one Receive may
  // Taken from the rings, and gone when Receive returns: from which shard, and what.
  std::vector<std::pair<size_t, RemoteBatch*>> returned_;
  std::vector<std::unique_ptr<RemoteBatch>> told_;
  uint64_t log_position_ = 0;
  Figures figures_;
};

}  // namespace torc

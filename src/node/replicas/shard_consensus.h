#pragma once

// ShardConsensus: a shard's share of Consensus. In each turn it reads the shard's streams, takes its
// proposals, appends the new entries of all its groups to the log with one write, and sends one frame
// to each peer. As a rule the shard's own thread does that, so a write crosses no thread.
//
//   streams ──messages──▶ ┌──────────┐ ──entries──▶ EntryBatch ──▶ log
//   shard ───proposals──▶ │ replicas │ ──messages─▶ ShardOutbox ─▶ streams
//                         └──────────┘ ──commits──▶ GroupDriver ─▶ shard
//
// A turn touches only the shard's own groups, and reads the node's state. Whatever concerns the node (an
// election, a snapshot, a change of members, a peer without streams) is handed over to the node's
// thread, and nothing is sent until that has dealt with it. So are long units, which would keep the
// shard's clients waiting. The node's thread also makes the turns of a shard that is stalled, say by a
// long script. A DriverLock says which of the two threads may.

#include <atomic>
#include <memory>
#include <span>
#include <vector>

#include "bus/shard_streams.h"
#include "node/driver/driver_context.h"
#include "node/driver/group_driver.h"
#include "node/driver/incoming_messages.h"
#include "node/replicas/call_streams.h"
#include "node/replicas/driver_lock.h"
#include "node/replicas/shard_outbox.h"
#include "node/replicas/vnode_writer.h"
#include "wal/entry_batch.h"

namespace torc::cluster {

class ShardConsensus final : public ShardDriver, private ShardStreamsHandler {
 public:
  // All must outlive it.
  ShardConsensus(DriverContext* context, GroupDriver* groups, MemoryKeeper* memory, size_t shard);
  ShardConsensus(const ShardConsensus&) = delete;
  ShardConsensus& operator=(const ShardConsensus&) = delete;
  // Before the first turn. `identity` is the node's.
  Status OpenStreams(const FrameIdentity& identity);

  // --- The shard's thread
  bool Drive(bool has_messages) override;
  // For a thread that has borrowed the shard.
  DriverLock& lock() { return lock_; }

  // --- The node's thread, at any time
  void Claim() { lock_.Claim(); }
  // Waits until the shard's turn has ended, and refuses the next ones until Release. Idempotent.
  void Hold();
  bool is_held() const { return is_held_; }
  // Sends what the turn has left for the shard and for its peers.
  void Release();
  // Whether the shard's thread has made no turn since the last call.
  bool TakeSilence();
  // Whether its groups have had work since the last call.
  bool TakeActivity() { return is_active_.exchange(false, std::memory_order_relaxed); }
  // Whether the node's thread serves the streams, because the shard's has left input unread.
  bool is_stalled() const { return is_stalled_; }
  // The shard's messages for the node that need no order with its proposals.
  Mailbox<ToConsensus>& notes() { return notes_; }

  // --- The node's thread, while it holds the lock
  // The node's output must be carried out before. `is_silent`: as TakeSilence has found.
  void Turn(bool is_silent = false);
  // Whether the shard's thread will not do the next turn, or not soon.
  bool needs_turn() const { return awaits_node_ || is_stalled_ || is_starved_ || needs_poll_; }
  bool awaits_node() const { return awaits_node_; }
  // Gives the node what was handed over, and the shard's counts. Returns whether the node has output.
  bool HandOver();
  // Takes the next of the shard's messages if it is for the node; else null. Call HandOver first, and
  // carry out the node's output.
  ToConsensus* TakeForNode();
  // Whether the last turn has stopped short of the messages that it had taken.
  bool has_pending() const { return !pending_.empty(); }
  const IncomingMessages& incoming() const { return incoming_; }
  ShardOutbox& outbox() { return *outbox_; }
  ShardStreams& streams() { return *streams_; }
  void PostMessages();
  void ReleaseSpareRoom();

 private:
  // What a peer has sent since the last hand-over.
  struct Heard {
    NodeId node;
    bool has_backlog = false;  // see Node::kBacklogFrameBytes
  };

  void OnBatch(NodeId from, std::string_view payload) override;
  void NoteHeard(NodeId from, size_t payload_bytes);
  void Receive(const RaftMessage& message, MonoUs now);
  // Returns whether anything has arrived.
  bool Work(bool polls);
  void TakeProposals();
  void Drain();
  bool IsOwn(const Output& output) const;
  void WriteEntries();
  void DoWrites(const std::vector<Write>& writes);
  void Send();

  DriverContext* context_;
  GroupDriver* groups_;
  MemoryKeeper* memory_;
  size_t shard_;
  ShardPort* port_;
  DriverLock lock_;
  std::atomic<uint64_t> shard_turns_ = 0;
  std::atomic<bool> is_active_ = false;
  Mailbox<ToConsensus> notes_;

  // Of the shard's thread.
  bool wants_poll_ = false;
  bool wants_turn_ = false;

  // Of the node's thread.
  bool is_held_ = false;
  bool is_starved_ = false;
  bool is_stalled_ = false;
  uint64_t shard_turns_seen_ = 0;

  // Guarded by lock_.
  std::unique_ptr<SecretAuthenticator> authenticator_;  // null: there is no secret
  std::unique_ptr<ShardStreams> streams_;
  std::unique_ptr<ShardOutbox> outbox_;
  std::unique_ptr<CallStreams> call_streams_;
  std::unique_ptr<VnodeWriter> vnode_writer_;
  size_t caller_ = AvailableNode::kNoShard;  // shard_, while its own thread makes the turn
  EntryBatch entries_;
  Output output_;
  IncomingMessages incoming_;
  std::span<ToConsensus> pending_;      // taken from incoming_, and not yet handled
  std::vector<MessageBatch> for_node_;  // Raft messages that the node must handle
  std::vector<Heard> heard_;
  bool awaits_node_ = false;
  bool needs_poll_ = false;
  bool has_input_ = false;  // in this turn
  // Scratch space.
  Output taken_;
  std::vector<RaftMessage> arrived_;
  std::vector<Replica*> touched_;
  std::vector<EntryBatch::Written> written_;
  std::vector<ToConsensus> new_notes_;
};

}  // namespace torc::cluster

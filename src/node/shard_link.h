#pragma once

// What a shard's thread and the consensus thread say to one another. Replicas live on the consensus
// thread, so that a command that runs for a second causes no failover; the data lives on shards.
// Each direction is a mailbox: a turn's messages are put in at once and taken out at once.
//
// A term, as the messages tell it:
//
//   consensus              shard
//   kApply …        ──▶    committed entries of other primaries go into the copies
//   kLead           ──▶    the partition is served from now on
//                   ◀──    kPropose …: units that were executed, each with a number that grows
//   kCommitted      ──▶    units up to this number are committed: replies leave
//   kPause          ──▶    another node is to take over: requests wait from now on
//                   ◀──    kPaused: after all that was executed
//   kFollow         ──▶    the term is over; the partition is served no more
//                   ◀──    kStopped: no proposal of that term follows
//   kUndoAfter      ──▶    units beyond this number were given up: their changes are taken back
//   kApply …        ──▶

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/shared_bytes.h"
#include "cluster/ids.h"
#include "command/cluster/cluster_interface.h"
#include "node/shard/unit_codec.h"
#include "node/transfer/partition_state.h"

namespace torc::cluster {

// Number of a unit of effects, or of a read, of one shard.
using UnitNumber = uint64_t;

// A user's rules or a library of functions, by the name of a MetadataRecord.
struct SharedChange {
  std::string name{};
  std::optional<std::string> text{};  // nothing: it was removed
};

struct ToShard {
  enum class Kind : uint8_t {
    kApply,       // unit: one that is committed, or a part of it
    kClear,       // the partition's data is void
    kInstall,     // loaded: takes the place of the partition's data; null: nothing does
    kLead,        // term
    kPause,       // term
    kResume,      // the hand-over was given up
    kFollow,      //
    kUndoAfter,   // number; units that are not committed, beyond it
    kCommitted,   // number; index: of that unit in the log
    kKeptByAll,   // number: units up to it have come to all copies
    kReadsDone,   // number: reads up to it may be answered
    kSave,        // number: names the request; the partition's state is wanted, as it is now
    kSaveSome,    // the same, a stretch at a time; with the number again: the next stretch
    kSaveNoMore,  // number
    kCheckpoint,  // payloads[0]: path; all partitions as they are now go there
    kMessage,     // payloads: a channel, and what somebody published there on another node
    kText,        // change: of another node's client, or of before this process began
    kTextKept,    // number: of a change here, which the cluster has now
    kTextFailed,  // number: the same, but nobody knows whether it ever will
    kClusterMap,  // cluster map
    kKeysKept,    // more batches of available keys are safe, or answered
    kMayPublish,  // SharedNodeState::messages_out has room again
    kMayWrite,    // SharedNodeState::window has room again
    kRoom,  // term: a node; number, signed: its room for the keys served here (shared_eviction.h)
    kCurrent,  // number: as of when the copy is current (copy_reads.h); 0: it is whole, no more is known
    kSeed,       // number: the cluster's hash seed, which the node has just learned
    kFlush,      // term, number, db: another node's client flushes the partition (remote_flushes.h)
    kFlushDone,  // a RemoteFlush is done
    kTxn,        // number: a node; payloads[0]: its message of a transaction (txn/txn_message.h)
  };
  Kind kind{};
  PartitionId partition{};
  Term term{};
  UnitNumber number = 0;
  LogIndex index{};
  SharedBytes unit{};
  std::vector<std::string> payloads{};
  std::unique_ptr<ClusterMap> cluster_map{};
  std::unique_ptr<SharedChange> change{};
  std::unique_ptr<LoadedPartition> loaded{};
  std::optional<DbIndex> db{};  // nothing: all
};

// What a message holds until the shard has handled it, if there may be many like it.
inline uint64_t BacklogBytesOf(const ToShard& message) {
  return message.kind == ToShard::Kind::kApply ? sizeof(ToShard) + message.unit.size() : 0;
}

struct ToConsensus {
  enum class Kind : uint8_t {
    kPropose,   // term, number; unit, or uncut, which IncomingMessages makes parts of
    kRead,      // term, number: is this still the primary?
    kAwaitAll,  // term, number: of a unit that all copies are to have, as far as they can be reached
    kPublish,   // payload: EncodeMessage
    kTxn,       // number: a node; term: its shard; payload: a message of a transaction
    kPaused,    // term
    kStopped,
    kSaveBegan,        // number: of the request; the state has the units before this message
    kSaved,            // number; state, or null if it was given up
    kCheckpointBegan,  // number; payload: why not, if it did not
    kCheckpointMade,   // number; term: the file's bytes; payload: what failed
    kText,             // number, change: a client of this shard made it
    kAdminRequest,     // admin_request
    kCheckCopy,        // a kCurrent of now is wanted
    kSurveyed,  // number: the version of a policy that is to change; payload: an objection, or none
    kFlush,     // flush
    kFlushed,   // number: of a kFlush, after its unit; term: 0 if the shard has not done it
  };
  Kind kind{};
  PartitionId partition{};
  Term term{};
  UnitNumber number = 0;
  SharedBytes unit{};
  std::string payload{};
  std::unique_ptr<SharedChange> change{};
  std::unique_ptr<AdminRequest> admin_request{};
  std::unique_ptr<PartitionState> state{};
  std::shared_ptr<RemoteFlush> flush{};
  std::unique_ptr<UncutValue> uncut{};
};

// Lists that are used again keep the room of the largest burst: now and then they give it back.
inline constexpr int64_t kReleaseRoomUs = 2'000'000;
template <typename Item>
void ReleaseRoom(std::vector<Item>* items) {
  if (items->empty()) *items = std::vector<Item>();
}

template <typename Message>
class Mailbox {
 public:
  // Leaves `messages` empty. True if the box was: then its owner has to be woken.
  bool Put(std::vector<Message>* messages) {
    const std::lock_guard lock(mutex_);
    const bool was_empty = messages_.empty();
    if (was_empty) {
      messages_.swap(*messages);
    } else {
      messages_.insert(messages_.end(), std::make_move_iterator(messages->begin()),
                       std::make_move_iterator(messages->end()));
    }
    messages->clear();
    return was_empty;
  }
  // `messages` must be empty.
  void Take(std::vector<Message>* messages) {
    const std::lock_guard lock(mutex_);
    messages_.swap(*messages);
  }
  void ReleaseRoom() {
    const std::lock_guard lock(mutex_);
    cluster::ReleaseRoom(&messages_);
  }

  std::atomic<uint64_t> taken_bytes = 0;  // BacklogBytesOf all messages that were handled

 private:
  std::mutex mutex_;
  std::vector<Message> messages_;
};

// A shard as the consensus thread reaches it.
struct ShardPort {
  Mailbox<ToShard> to_shard;
  Mailbox<ToConsensus> from_shard;
  std::function<void()> wake;  // any thread
};

}  // namespace torc::cluster

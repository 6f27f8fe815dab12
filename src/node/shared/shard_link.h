#pragma once

// The messages between a shard's data and its replicas. As a rule the shard's thread drives both, but
// the node's thread steps in for the replicas (driver/shard_consensus.h), so that a command that runs
// for a second causes no failover. So each direction is a mailbox: a turn's messages are put in
// together and taken out together.
//
// The messages of one term:
//
//   consensus              shard
//   kApply …        ──▶    entries committed by other leaders are applied to the copies
//   kLead           ──▶    the partition is served from now on
//                   ◀──    kPropose …: executed units, with increasing numbers
//   kCommitted      ──▶    units up to this number are committed: replies are sent
//   kPause          ──▶    another node is to take over: requests wait from now on
//                   ◀──    kPaused: follows the last unit, and the last lease of a key
//   kFollow         ──▶    the term is over; the shard stops serving the partition
//                   ◀──    kStopped: no proposal of that term follows
//   kUndoAfter      ──▶    units after this number were discarded: their changes are undone
//   kApply …        ──▶

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/shared_bytes.h"
#include "cluster/ids.h"
#include "command/cluster/cluster_interface.h"
#include "node/wire/partition_state.h"
#include "node/wire/unit_codec.h"

namespace torc {
class EventLoop;
}

namespace torc::cluster {

// Sequence number of a unit of effects, or of a read, within one shard.
using UnitNumber = uint64_t;

// A change to a user's rules or to a function library. `name` is that of its MetadataRecord.
struct SharedChange {
  // The prefixes of the names of function libraries, and of indexes and dictionaries.
  static constexpr std::string_view kLibraryPrefix = "library/";
  static constexpr std::string_view kIndexPrefix = "index/";

  std::string name{};
  std::optional<std::string> text{};  // nothing: it was removed
};

// What a start does about keys of its checkpoint that cannot be read.
enum class DamagedKeys : bool { kRefuse, kLeaveOut };

struct ToShard {
  enum class Kind : uint8_t {
    kApply,      // unit: a committed unit, or a part of one; index
    kClear,      // drop the partition's data
    kInstall,    // loaded: replaces the partition's data; null: leaves it empty
    kLead,       // term
    kPause,      // term; number: counts the partition's pauses
    kResume,     // the leadership transfer was aborted
    kFollow,     //
    kUndoAfter,  // number: undo the uncommitted units after it
    kCommitted,  // number; index: of that unit in the log
    kKeptByAll,  // number: all copies have the units up to it
    kReadsDone,  // number: reads up to it may be answered
    // Take a snapshot of the partition now, and send its first stretch. number: identifies the request;
    // repeating it asks for the next stretch.
    kSaveSome,
    kSaveNoMore,  // number
    kCheckpoint,  // payloads[0]: path; write a checkpoint of all partitions there
    kMessage,     // payloads: a channel, and a message from another node; number: 1 if sharded
    kText,        // change: made on another node, or before this process started
    kTextLocked,  // to the first shard. term: a shard, which now holds MetadataLock; number: its ticket
    kTextKept,    // number: of a metadata change made here, which is now committed
    kTextFailed,  // number: of a metadata change made here, whose outcome is unknown
    kClusterMap,  // cluster_map
    kMayPublish,  // SharedNodeState::messages_out has room again
    kMayWrite,    // a write window has room again
    kRoom,        // term: a node id; number, signed: its room for our keys (shared_eviction.h)
    kCurrent,     // number: the copy is current as of then (copy_reads.h); 0: complete, age unknown
    kSeed,        // number: the cluster's hash seed, which the node has just learned
    kFlush,      // term, number, db: another node's client flushes the partition (remote_flushes.h)
    kFlushDone,  // a RemoteFlush is done
    kMoveToShard,  // number: the shard that is to have the partition (groups/thread_moves.h)
    kCall,         // number: the sending node; payloads: its messages (wire/call_message.h)
    kLeased,  // number: see SharedLeases. A copy lease begins: each entry is kLogged before its kApply
    kLogged,  // number: likewise; unit, index: an entry that may be committed at any moment
  };
  Kind kind{};
  bool with_open_unit = false;  // kSaveSome: also the parts of a unit that is not complete
  PartitionId partition{};
  // kUndoAfter: so many entries of the oldest unit are committed. They become an open unit.
  uint32_t committed_parts = 0;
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

// The memory that a message holds until the shard handles it. kApply counts because it can pile up,
// and kInstall, without its keys, so that the sender can tell when it has been handled.
inline uint64_t BacklogBytesOf(const ToShard& message) {
  const bool counts =
      message.kind == ToShard::Kind::kApply || message.kind == ToShard::Kind::kInstall;
  return counts ? sizeof(ToShard) + message.unit.size() : 0;
}

struct ToConsensus {
  enum class Kind : uint8_t {
    kPropose,   // term, number; unit, or uncut, which IncomingMessages splits into parts
    kRead,      // term, number: confirm that this node is still the leader
    kAwaitAll,  // term, number: report when all reachable copies have this unit
    kPublish,   // payload: EncodeMessage
    kCall,      // number: the target node; term: its shard; payload: a CallMessage
    kPaused,    // term; number: of the kPause
    kStopped,
    kSaveBegan,        // number: of the request; the snapshot has the units before this message
    kSaved,            // number; state, or null if the save was aborted
    kCheckpointBegan,  // number; payload: the error, if it could not begin
    kCheckpointMade,   // number; term: the file's size in bytes; payload: the error, if any
    kText,          // number, change: made by a client of this shard; term: the lock's ticket, or 0
    kLockText,      // asks for MetadataLock
    kUnlockText,    // gives it back
    kAdminRequest,  // admin_request
    kCheckCopy,     // asks for an up-to-date kCurrent
    kSurveyed,      // number: the version of a pending policy change; payload: an objection, if any
    kFlush,         // flush
    kFlushed,       // number: of a kFlush; follows its unit; term: 0 if the shard did not flush
    kDigest,        // number: of a ComparedRange; term: this copy's digest
    kSettings,      // SharedNodeState::settings have changed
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
  bool may_stream = false;  // kCall: see MayStream
};

// Reused vectors keep the capacity of their largest burst, so it is released at this interval.
inline constexpr int64_t kReleaseRoomUs = 2'000'000;
template <typename Item>
void ReleaseRoom(std::vector<Item>* items) {
  if (items->empty()) *items = std::vector<Item>();
}

// Whether any of the messages may be about the partition. Those about none have partition 0.
template <typename Message>
bool IsAnyAbout(std::span<const Message> messages, PartitionId partition) {
  return std::ranges::any_of(messages, [=](const Message& message) {
    return message.partition == partition && message.kind != Message::Kind::kCall;
  });
}

template <typename Message>
class Mailbox {
 public:
  // Leaves `messages` empty. Returns true if the mailbox was empty: then the caller must wake its
  // owner.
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
  bool Put(Message message) {
    const std::lock_guard lock(mutex_);
    messages_.push_back(std::move(message));
    return messages_.size() == 1;
  }
  // `messages` must be empty.
  void Take(std::vector<Message>* messages) {
    const std::lock_guard lock(mutex_);
    messages_.swap(*messages);
  }
  bool Has(PartitionId partition) {
    const std::lock_guard lock(mutex_);
    return IsAnyAbout<Message>(messages_, partition);
  }
  void ReleaseRoom() {
    const std::lock_guard lock(mutex_);
    cluster::ReleaseRoom(&messages_);
  }

  std::atomic<uint64_t> taken_bytes = 0;  // the sum of BacklogBytesOf over all handled messages

 private:
  std::mutex mutex_;
  std::vector<Message> messages_;
};

class ShardDriver {
 public:
  // Makes a turn of the shard's replicas if they have work; on the shard's thread. `has_messages`: some
  // were put into from_shard. Those for the shard are put into to_shard without a wake-up. Returns
  // whether another turn is wanted at once.
  virtual bool Drive(bool has_messages) = 0;

 protected:
  ~ShardDriver() = default;
};

// What a shard and Consensus have of each other.
struct ShardPort {
  Mailbox<ToShard> to_shard;
  Mailbox<ToConsensus> from_shard;
  EventLoop* loop = nullptr;      // the shard's
  std::function<void()> wake;     // thread-safe
  ShardDriver* driver = nullptr;  // set by Consensus::Start
  // Likewise. Gives the partition's replica to another shard; call it with all shards borrowed. Returns
  // false if the node's thread is at work, or a message about the partition is in a mailbox.
  std::function<bool(PartitionId, size_t to)> reassign;
};

}  // namespace torc::cluster

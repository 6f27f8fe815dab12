#pragma once

// WriteQueues: group commit for writes over several slots that want the same keys (README.md).
//
// A write that has met a conflict opens a queue at its coordinator, and later writes of any of its keys
// join that. A queue runs its writes in batches: one attempt takes the locks of all, runs one after the
// other, and commits them together. So a hot key is locked, prepared and committed once for a batch.
//
// A queue only saves work. On any trouble but a conflict it is dissolved, and each write goes on alone.

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "node/coordinator/attempt.h"

namespace torc::cluster {

// What a queue needs of a command. It stays alive, and does nothing by itself, until Leave.
class QueuedWrite {
 public:
  enum class Progress : uint8_t {
    kAsks,
    kAsksLast,  // its answers only make its reply, so the next write need not wait for them
    kNeedsAllShards,
    kDone,
    kFailed,  // its steps must not commit
  };
  enum class Outcome : uint8_t { kCommitted, kUnknown, kAlone };

  virtual bool has_client() const = 0;
  virtual WriteCopies copies() const = 0;
  // The locks that it is expected to need.
  virtual const KnownLocks& known_locks() const = 0;
  // Starts from its beginning, in that attempt.
  virtual void BeginIn(Attempt* attempt) = 0;
  // While the attempt is idle.
  virtual Progress RunOn() = 0;
  virtual void Leave(Outcome outcome) = 0;

 protected:
  ~QueuedWrite() = default;
};

class WriteQueue {
 public:
  // Its attempts are numbered after `id`. The link must outlive it.
  WriteQueue(CallLink* link, TxnId id, WriteCopies copies)
      : link_(link), id_(id), copies_(copies) {}

  WriteCopies copies() const { return copies_; }
  const std::deque<QueuedWrite*>& writes() const { return writes_; }
  void Add(QueuedWrite* write) { writes_.push_back(write); }
  void Receive(CallMessage&& message);

  enum class Next : uint8_t { kWait, kAllShards, kOver };
  // Does all that can be done now.
  Next Advance();
  MonoUs due() const { return due_; }

 private:
  void BeginBatch(MonoUs now);
  void BeginAttempt();
  void EndAttempt();
  // Each returns nothing if there is more to do at once.
  std::optional<Next> AdvanceAttempt(MonoUs now);
  std::optional<Next> AdvanceWrites(MonoUs now);
  // The first `count` writes leave.
  void Release(size_t count, QueuedWrite::Outcome outcome);
  void Dissolve();
  // Lets the writes go whose clients have left. No attempt may be under way.
  void DropAbandoned();

  CallLink* link_;
  TxnId id_;
  WriteCopies copies_;
  std::deque<QueuedWrite*> writes_;  // in order of arrival; the batch comes first
  // done_count_ <= begun_count_ <= batch_count_ <= writes_.size()
  size_t batch_count_ = 0;
  size_t begun_count_ = 0;
  size_t done_count_ = 0;
  KnownLocks known_;
  std::unique_ptr<Attempt> attempt_;  // null between batches
  uint64_t attempt_count_ = 0;
  MonoUs due_;
  MonoUs gives_up_at_;
  MonoUs begins_until_;  // from then on no further write of the batch begins
};

class WriteQueues {
 public:
  // The link must outlive it. Queues take their numbers from `last_number`, as commands do.
  WriteQueues(CallLink* link, uint64_t origin, uint64_t* last_number)
      : link_(link), origin_(origin), last_number_(last_number) {}

  bool empty() const { return queues_.empty(); }
  enum class IfNone : uint8_t { kStayOut, kOpenOne };
  // Puts the write into the queue for one of the keys that it changes. Returns whether it has.
  bool Admit(QueuedWrite* write, IfNone if_none);
  // False if the message is for no queue.
  bool Receive(uint64_t number, CallMessage* message);
  // Advances the queues that have news or are due, as far as the shards at hand allow.
  void Advance();
  bool has_work() const;
  bool needs_all_shards() const;
  MonoUs due() const;

 private:
  struct Entry {
    WriteQueue queue;
    std::vector<uint64_t> keys{};  // those that by_key_ has for it
    size_t admitted_count = 0;     // since `keys` were gathered
    bool is_ready = true;
    bool needs_all_shards = false;
  };

  template <typename Visit>
  void ForEachChangedKey(const QueuedWrite& write, const Visit& visit) const;
  void Claim(const QueuedWrite& write, Entry* entry);
  void Unclaim(Entry* entry);

  CallLink* link_;
  uint64_t origin_;
  uint64_t* last_number_;
  std::map<uint64_t, Entry> queues_;              // by number
  absl::flat_hash_map<uint64_t, Entry*> by_key_;  // by the key's hash
};

}  // namespace torc::cluster

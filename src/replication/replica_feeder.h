#pragma once

// ReplicaFeeder: the replicas whose connections one shard has. Each turn gives each of them what it
// has room for: the copy of the data set, then the stream. Nothing is kept for a slow one but what
// the stream keeps.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "command/replication.h"
#include "command/session/outbox.h"
#include "command/session/session.h"
#include "replication/change_stream.h"
#include "torc/env.h"

namespace torc {

class ReplicaFeeder {
 public:
  // Both must outlive this; `shard`: its index.
  ReplicaFeeder(Outbox* outbox, size_t shard) : outbox_(outbox), shard_(shard) {}
  // Before the first replica.
  void Join(ChangeStream* stream, Disk* disk) {
    stream_ = stream;
    disk_ = disk;
  }

  // --- The thread that has all shards to itself
  void Add(Session* session) {
    sessions_.push_back(session);
    seen_end_ = UINT64_MAX;
  }
  void Remove(Session* session) { std::erase(sessions_, session); }
  uint64_t sent_bytes() const { return sent_bytes_; }
  void ResetStats() { sent_bytes_ = 0; }

  // --- The shard's thread
  bool any() const { return !sessions_.empty(); }
  // How many bytes of what it was sent a client has not taken.
  using UnreadBytes = std::function<size_t(const Session&)>;
  // Whether more may follow at once.
  bool Feed(const UnreadBytes& unread_bytes);
  // The shard is woken when there is more; false: there is already, for one that has room for it.
  bool BeginSleep(const UnreadBytes& unread_bytes);

 private:
  bool FeedOne(Session& session, size_t grown_bytes);
  bool HasMore(const ReplicaSession& replica) const;
  bool SendCopy(Session& session, ReplicaSession& replica);
  bool BeginCopy(Session& session, ReplicaSession& replica, bool is_whole);
  void EndCopy(Session& session, ReplicaSession& replica);

  Outbox* outbox_;
  const size_t shard_;
  ChangeStream* stream_ = nullptr;
  Disk* disk_ = nullptr;
  std::vector<Session*> sessions_;
  uint64_t seen_end_ = UINT64_MAX;  // of the stream at the last Feed, if nobody has come since
  uint64_t sent_bytes_ = 0;
};

}  // namespace torc

#pragma once

// ChangeStream: what replicas get: the changes of all shards as commands, one behind the other. A
// place in it is the number of bytes before it, counted from the beginning of its history, which
// may be older than the process. The last part is kept for replicas that come back; and whatever
// one of them still has to read.
//
// Shards append under a lock: a turn's changes of one are a copy of some kilobytes. They do so
// before they lend their data, so the order is that in which the data changed.

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "base/ids.h"
#include "base/memory.h"
#include "persist/aof_encoder.h"

namespace torc {

class ChangeStream {
 public:
  // `wake` is called, on any thread, when there is more for a shard that awaits it.
  ChangeStream(size_t shard_count, std::function<void(size_t shard)> wake);

  // --- Any thread
  // A shard's changes, which it takes; the shard itself is not woken for them.
  void Append(AofBatch* batch, size_t shard);
  // Behind the last byte.
  uint64_t end() const { return end_.load(); }
  // Appends to `out` what lies behind *position, which moves on.
  void Read(uint64_t* position, size_t bytes_max, Buffer* out) const;
  // The next bytes wake the shard. Who calls looks at end() once more before it sleeps.
  void AwaitMore(size_t shard) { awaited_[shard].store(true); }
  // Whoever awaits something looks again.
  void Notify() { WakeBut(awaited_.size()); }

  // --- The thread that has all shards to itself
  // Whole commands in the wire's form, after which the selected database is as before.
  void AppendCommands(std::string_view bytes);
  // The next changes say which database is theirs: somebody begins to read here.
  void SelectAnew() { selected_.reset(); }
  // The database of the next changes, unless they say another.
  DbIndex selected() const {
    const std::lock_guard lock(mutex_);
    return selected_.value_or(DbIndex(0));
  }
  // Another history, or another place in it: nothing is kept.
  void Restart(uint64_t position);
  // The first byte that is kept.
  uint64_t begin() const;
  size_t kept_bytes() const { return static_cast<size_t>(end() - begin()); }
  // Of these, what only slow readers need.
  size_t surplus_bytes() const {
    const size_t kept = kept_bytes();
    return kept - std::min<uint64_t>(kept, wanted_bytes_.load());
  }
  // So much stays behind the end.
  void KeepBytes(uint64_t bytes) { wanted_bytes_.store(bytes); }
  // What lies behind *position stays, until it is removed.
  void AddReader(const uint64_t* position);
  void RemoveReader(const uint64_t* position);

 private:
  struct Block {
    uint64_t begin;
    Buffer bytes;
    uint64_t end() const { return begin + bytes.size(); }
  };

  void Add(std::string_view bytes);
  void Trim();
  void WakeBut(size_t shard);

  const std::function<void(size_t)> wake_;
  std::vector<std::atomic<bool>> awaited_;  // by shard
  std::atomic<uint64_t> end_{0};
  std::atomic<uint64_t> wanted_bytes_{uint64_t{1} << 20};
  mutable std::mutex mutex_;
  std::deque<Block> blocks_;  // guarded by mutex_, as all below
  CountedClaim backlog_;  // the backlog counts against maxmemory, as in Redis; the surplus does not
  std::vector<const uint64_t*> readers_;
  std::optional<DbIndex> selected_;  // behind the end; nothing: the next changes must say it
};

}  // namespace torc

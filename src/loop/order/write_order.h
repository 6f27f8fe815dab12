#pragma once

// WriteOrder: lets nobody see a connection's later write without its earlier ones, though they run on
// several threads or nodes (README.md).
//
// A write waits for the connection's earlier ones, unless all are in one partition. A run of writes first
// holds its keys, in the whole process and on all nodes, and then goes out at once. Other clients'
// commands on those keys wait until the whole run has taken effect.

#include <cstddef>
#include <functional>
#include <memory>
#include <vector>

#include "config/server_options.h"
#include "loop/command_batch.h"
#include "loop/connection.h"
#include "loop/key_holds.h"
#include "loop/order/remote_holds.h"
#include "loop/shard_borrower.h"

namespace torc {

class WriteOrder {
 public:
  struct Parts {
    EventLoop* loop;
    Shard* shard;
    const ServerOptions* options;
    CommandBatch* batch;
    ShardBorrower* borrower;
    ConnectionOwner* owner;
  };
  // All parts must outlive it.
  explicit WriteOrder(const Parts& parts) : parts_(parts) {}

  // The process has several shards. `wake_all` gives each of them a turn.
  void Join(std::shared_ptr<KeyHolds> holds, std::function<void()> wake_all);
  // Which clients of this node reach keys on others.
  enum class Forwarded : uint8_t { kNone, kStandalone, kAll };
  void JoinCluster(cluster::CallLink* link, Forwarded forwarded);

  // False with one shard and no cluster. The functions below are for the other cases.
  bool is_needed() const { return holds_ != nullptr; }
  // Whether the work's command at `index` may run now. If not, its connection waits.
  bool Admits(const CommandBatch::Work& work, size_t index, const PreparedCommand& prepared) {
    if (index < work.connection->order.covered) return true;
    const bool only_reads_one_key = prepared.command != nullptr && prepared.command->reads_one_key;
    return (only_reads_one_key && !holds_->any()) || Judge(work, index);
  }
  // So many commands of the connection's input have run.
  static void NoteRun(OrderSeat* seat, size_t count) {
    seat->covered -= std::min(seat->covered, count);
    seat->uncovered -= std::min(seat->uncovered, count);
  }
  // After the connection's replies have been sent. Returns whether its next command may run now.
  bool Follow(Connection& connection, bool has_more);
  void Forget(Connection& connection);
  // Makes ready those whose keys are free again.
  void BeginTurn() {
    if (!waiters_.empty()) [[unlikely]]
      WakeWaiters();
  }
  void EndTurn() {
    if (remote_ != nullptr) remote_->Look();
  }

 private:
  // What a command does, as far as order goes. Its keys are in keys_.
  struct Use {
    bool writes = false;
    bool may_join_run = false;
    int lane = OrderSeat::kNoLane;  // the partition of its keys
  };
  enum class Cells : bool { kNotNeeded, kNeeded };
  enum class Held : uint8_t { kNo, kYes, kSoon };

  bool Judge(const CommandBatch::Work& work, size_t index);
  Use UseOf(const CommandBatch::Work& work, size_t index, Cells cells);
  void AddKeys(const Command& command, Argv argv, Use* use);
  bool MayScatter(const Session& session) const;
  // Whether all that the connection has begun has taken effect for every reader.
  bool IsSettled(const Session& session) const;
  // The same in the middle of a turn, when what it has to commit is not known yet.
  bool IsSettledAlready(const Session& session) const {
    return forwarded_ == Forwarded::kNone && IsSettled(session);
  }
  // Holds the keys of the run that begins at `index`, if that saves time.
  Held HoldRun(const CommandBatch::Work& work, size_t index);
  // Returns where the commands end whose keys it has got.
  size_t HoldKeys(const CommandBatch::Work& work, size_t index, size_t end);
  void TakeAnswer(Connection& connection, bool is_held);
  void Release(OrderSeat* seat);
  // Whether nobody holds keys_. `keeps`: nobody is to, until the command has ended.
  bool FindsKeysFree(Connection& connection, bool keeps);
  void WakeWaiters();

  Parts parts_;
  std::shared_ptr<KeyHolds> holds_;  // the process's
  std::function<void()> wake_all_;
  std::unique_ptr<RemoteHolds> remote_;  // null: this is no cluster's node
  bool has_peers_ = false;               // other shards
  Forwarded forwarded_ = Forwarded::kNone;
  WantedKeys keys_;
  std::vector<std::string_view> queued_args_;
  std::vector<Connection*> waiters_;
};

}  // namespace torc

#pragma once

// OutputAccount: bounds the replies that clients have not read, since maxmemory does not count them.
//
// They have a share of their own, an eighth of maxmemory and 16 MB, and may also use most of what
// the keys leave free. A client that runs ahead of its reading waits first. When the account is
// spent, all reads wait, and clients that do not read are closed. It is off without maxmemory, and
// where maxmemory-clients sets a limit instead.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "command/prepared_command.h"
#include "config/server_options.h"
#include "loop/client_table.h"
#include "net/timer.h"

namespace torc {

class Shard;

class OutputAccount {
 public:
  // A client that takes no byte for so long does not read.
  static constexpr int64_t kStalledMs = 500;
  // When the account has been spent for so long, slow readers are closed too.
  static constexpr int64_t kPatienceMs = 2000;

  static size_t ShareBytes(size_t limit_bytes) { return limit_bytes / 8 + (size_t{16} << 20); }

  // All must outlive it.
  OutputAccount(EventLoop* loop, Shard* shard, const ServerOptions* options, ClientTable* clients,
                ConnectionOwner* owner);
  // The account is one for the clients of all these tables, among them the own.
  void Share(std::vector<const ClientTable*> tables);

  // The event loop has just written what the sockets would take. Clients are judged as of then, since
  // they could get nothing while the shard was lent or ran a slow command.
  void NotePolled(int64_t now_ms) {
    const int64_t gap_ms = now_ms - std::exchange(polled_at_ms_, now_ms);
    if (gap_ms >= kStalledMs) spent_since_ms_ = std::min(spent_since_ms_ + gap_ms, now_ms);
  }
  // Takes up changed settings; before commands run.
  void BeginTurn();
  // Takes up how much the keys leave free; at each tick.
  void Refresh();
  // The connection's commands have just made much output.
  void NoteLargeOutput(Connection& connection);
  // Closes clients if it must. Returns whether the account was spent, and has room again.
  bool EndTurn() { return (is_spent_ || clients_->unread_bytes() > quiet_bytes_) && Relieve(); }

  bool is_spent() const { return is_spent_; }
  // While it is spent: whether these commands of the connection wait for room.
  static bool HoldsBack(const Connection& connection, std::span<const PreparedCommand> commands);
  // Whether the replies that other shards or nodes owe the connection may already take its part.
  bool IsAhead(const Connection& connection) const {
    const ReplyQueue& replies = connection.session().replies;
    return replies.awaited() > 0 &&
           replies.awaited() * connection.remote_replies.bytes() + replies.pending_bytes() >=
               share_bytes_;
  }

  // For all replies together, and so for one. 0: the account is off.
  size_t allowed_bytes() const { return allowed_bytes_; }

 private:
  size_t total_bytes() const;
  bool IsOverdrawn();
  bool Relieve();
  void CloseHolders(int64_t now_ms);

  Shard* shard_;
  const ServerOptions* options_;
  ClientTable* clients_;
  ConnectionOwner* owner_;
  std::vector<const ClientTable*> tables_;
  Timer timer_;             // wakes the loop while the account is spent: other shards may free it
  size_t limit_bytes_ = 0;  // maxmemory; 0: the account is off
  size_t share_bytes_ = SIZE_MAX;
  size_t quiet_bytes_ = SIZE_MAX;  // this shard's part of the share: below it nobody waits here
  size_t allowed_bytes_ = 0;
  bool is_spent_ = false;
  int64_t spent_since_ms_ = 0;
  int64_t polled_at_ms_ = 0;
  int64_t closes_at_ms_ = 0;
};

}  // namespace torc

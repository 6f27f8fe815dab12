#pragma once

// Session: what a client is to the engine, without its socket. The server gives each connection
// one; tests and embedders make them by hand.

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "command/session/blocked_command.h"
#include "command/session/cluster_session.h"
#include "command/session/field_sets.h"
#include "command/session/fill_session.h"
#include "command/session/quorum.h"
#include "command/session/replica_session.h"
#include "command/session/reply_queue.h"
#include "command/session/subscriptions.h"
#include "command/session/tracking_mode.h"
#include "command/session/transaction.h"
#include "command/session/wait_cause.h"
#include "command/users/traffic.h"
#include "store/watch_table.h"

namespace torc {

class AclUser;
class Outbox;
struct CommandSpec;

enum class ReplyMode : uint8_t {
  kOn,
  kOff,
  kSkipNext,  // CLIENT REPLY SKIP: the next command's reply is dropped, then on again
  kSkipThis,  // that next command is running
};

// A standalone port serves as both, and INFO says what the client expects.
enum class TakenFor : uint8_t {
  kUnknown,
  kServer,    // it has read settings, which a Sentinel does not have
  kSentinel,  // it has sent SENTINEL before that
};

// "127.0.0.1:50012", "[::1]:50012", "/path:0"
struct ClientAddresses {
  std::string peer;
  std::string local;
};

// Where a client's bytes come from and go to; what CLIENT LIST shows of it.
struct Transport {
  std::string peer_address;  // ClientAddresses
  std::string local_address;
  int descriptor = -1;
  bool unix_socket = false;
  size_t query_bytes = 0;
  size_t query_free_bytes = 0;
  size_t output_buffer_bytes = 0;
  size_t output_pending_bytes = 0;
  size_t total_bytes = 0;
  std::string_view waits_for;  // empty: nothing
};

// How large the reply of one command may become. A larger one is not built: an error takes its place.
struct ReplyLimit {
  size_t bytes_max = 0;  // 0: no limit
  bool closes = false;   // the client is disconnected instead of getting that error
  bool is_exceeded = false;
  bool spares_writes = false;  // their replies may be all that is left of the data

  size_t BytesMaxFor(bool only_reads) const { return only_reads || !spares_writes ? bytes_max : 0; }
};

// What a command that takes several turns keeps between them (Command::advance).
class UnfinishedCommand {
 public:
  virtual ~UnfinishedCommand() = default;
};

class CommandLog;
struct Services;
struct Stamp;

struct Session {
  ClientId id;
  DbIndex db;
  int protocol = 2;
  bool authenticated = false;
  bool no_evict = false;
  bool no_touch = false;
  bool follows_redirects = false;  // CLIENT CAPA redirect
  bool takes_attributes = false;   // CLIENT CAPA attributes
  bool asking = false;
  ReadLevel reads;
  int slot = kNoSlot;       // in a cluster: of the command in hand, and of its script's calls
  bool reads_copy = false;  // the command in hand may read a copy of what another node leads
  WriteCopies write_copies = WriteCopies::kConfigured;
  bool encrypted = false;   // its client speaks TLS
  bool ipv6 = false;        // in a cluster: it has come that way
  bool standalone = false;  // in a cluster: it has come by standalone-port, and sees one server
  bool on_sentinel_port = false;  // it reaches no data, and hears only a Sentinel's events
  TakenFor taken_for = TakenFor::kUnknown;
  bool forwards = false;   // other nodes have commands of it, or keep a connection for it
  bool internal = false;   // shadow replay, log replay: no authentication, no pause, no statistics
  bool in_script = false;  // its command is called by a script
  bool visiting = false;   // runs commands of clients of other shards: none of its own
  WaitCause wait_cause = WaitCause::kNone;  // of the command that was last deferred
  bool is_over_limit = false;               // of its user: the commands in hand are refused
  bool close_after_reply = false;           // QUIT, CLIENT KILL of itself, a protocol error
  // Not 0: its client is another node, which sends what its own clients want. Another number each
  // time it begins anew after a refusal.
  uint32_t forward_round = 0;
  // The same for what it sends to other shards: another number whenever one sends a command back.
  uint32_t visit_round = 0;
  // The round of a read for a leased copy. Its client's shard keeps it in order, so it has none.
  static constexpr uint32_t kLeasedReadRound = UINT32_MAX;
  const Stamp* stamp = nullptr;  // of such a client's command in hand, until it runs
  ReplyMode reply_mode = ReplyMode::kOn;
  const AclUser* user = nullptr;  // of AclUsers; null: the engine's own session, which may do all
  std::string name;
  std::string lib_name;
  std::string lib_version;
  Session* script_caller = nullptr;  // of a script's own session: the client that runs it
  bool unlogged = false;             // a script's redis.set_repl: effects go to no log
  bool error_counted = false;        // the error that is replied was counted where it came about
  bool met_unreadable_key = false;  // a command has failed on the disk tier; whoever asks resets it
  const CommandSpec* last_command = nullptr;
  int64_t created_unix_ms = 0;
  int64_t last_used_unix_ms = 0;
  uint64_t commands = 0;
  uint64_t bytes_in = 0;  // read from its client
  uint64_t bytes_out = 0;
  Traffic settled;  // the part of these three that has been added to a user's
  // What it was sent since somebody last asked tells of data: it waits for the log.
  bool tells_data = false;
  ReplyLimit reply_limit;
  ReplyQueue replies;
  Outbox* outbox = nullptr;  // its shard's; null with one shard
  bool has_output = false;   // noted there
  // Visiting: the logs that its client's command belongs into, and how much it took. Their entries
  // are made where the client is.
  std::vector<std::pair<CommandLog * Services::*, int64_t>> noted;
  std::unique_ptr<Transaction> transaction;      // null outside MULTI
  std::unique_ptr<Subscriptions> subscriptions;  // null without any
  std::unique_ptr<BlockedCommand> blocked;       // null unless a command waits
  std::unique_ptr<TrackingMode> tracking;        // null unless keys are tracked for it
  std::unique_ptr<FieldSets> field_sets;         // null unless some are prepared
  std::unique_ptr<ReplicaSession> replica;       // null unless its client is another server
  std::unique_ptr<ClusterSession> cluster;       // null until it is needed
  std::unique_ptr<FillSession> fills;            // likewise
  std::unique_ptr<UnfinishedCommand> unfinished;
  bool monitor = false;
  // Watched keys, each with the table that knows its record.
  std::vector<std::pair<WatchTable*, WatchTable::Watch>> watches;
  // Watched no longer, but their tables, of other shards, do not know yet.
  std::vector<std::pair<WatchTable*, WatchTable::Watch>> dropped_watches;
};

// Whether its client is sent what it has not asked for: as a subscriber, or by MONITOR.
inline bool GetsMessages(const Session& session) {
  return session.subscriptions != nullptr || session.monitor;
}

// Whether its client gets the stream of changes, or the copy before it.
inline bool IsReplica(const Session& session) {
  return session.replica != nullptr && session.replica->phase != ReplicaSession::Phase::kGreets;
}

inline void NoteReplyTooLarge(Session& session) {
  session.reply_limit.is_exceeded = true;
  session.close_after_reply |= session.reply_limit.closes;
}

// Its command runs over several nodes, and its further commands wait.
inline bool IsCoordinated(const Session& session) {
  return session.cluster != nullptr && session.cluster->coordinated != 0;
}
// Its command waits for keys, or for something else that may never come.
inline bool IsBlocked(const Session& session) {
  return session.blocked != nullptr || (session.cluster != nullptr && session.cluster->is_blocked);
}

inline bool AnyWatchedKeyChanged(const Session& session, UnixMs now) {
  return std::any_of(session.watches.begin(), session.watches.end(), [now](const auto& watched) {
    return watched.first->Changed(watched.second, now);
  });
}

// Lets go of all watched keys. Their shards must be borrowed.
inline void Unwatch(Session& session) {
  if (session.cluster != nullptr) session.cluster->watches.reset();
  for (auto* watches : {&session.watches, &session.dropped_watches}) {
    for (const auto& [table, watch] : *watches) table->End(watch);
    watches->clear();
  }
}

// The same where the shards are not borrowed: the tables are told by the next Unwatch.
inline void DropWatches(Session& session) {
  if (session.cluster != nullptr) session.cluster->watches.reset();
  auto& dropped = session.dropped_watches;
  dropped.insert(dropped.end(), session.watches.begin(), session.watches.end());
  session.watches.clear();
}

}  // namespace torc

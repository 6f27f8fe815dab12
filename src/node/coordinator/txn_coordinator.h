#pragma once

// TxnCoordinator: the commands of a shard's own clients on the standalone port that no single leader can
// run (README.md). It says which these are, and keeps them until they have their replies.

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/memory.h"
#include "node/coordinator/coordinated_command.h"
#include "node/coordinator/script_trials.h"

namespace torc::cluster {

class TxnCoordinator {
 public:
  // All three must outlive it.
  TxnCoordinator(CallLink* link, Scratch* scratch, LocalReads* reads);

  // The route of a call of a standalone client; nothing if it is that of any client's.
  std::optional<Route> RouteOf(const Session& client, const Command& command, Argv argv);
  // The same for a cluster client, with cluster-cross-slot.
  std::optional<Route> RouteAcrossSlots(const Session& client, const Command& command, Argv argv);
  // Whether a script's call needs nothing but the leader, if its keys are in one partition.
  bool RunsAtLeader(const Command& command, Argv argv) const;
  // For a call that is not coordinated: nothing if it has the lock on users, libraries and indexes, or
  // needs none.
  std::optional<Route> AwaitMetadataLock(const Session& client, const Command& command,
                                         Argv argv) const;
  // For a route of kCoordinated. The client's further commands wait until it has the reply.
  void Begin(Session& client, const Command& command, Argv argv);
  void Forget(Session& client);
  // The same while the client goes on, for a command that needs nothing but its keys. Returns its
  // number. `on_reply` is called in a later Advance, unless Forget comes first.
  uint64_t BeginAside(Session& client, const Command& command, Argv argv,
                      TxnRequest::OnReply on_reply);
  void Forget(uint64_t number);
  void Unblock(const Session& client, std::string_view error);

  // While clients leave too many replies unread, no large one is fetched from other nodes.
  void HoldLargeReads(bool holds) { admissions_.large_reads.set_closed(holds); }

  // Advances the commands that have news or are due, as far as the shards at hand allow.
  void Advance();
  bool is_idle() const { return commands_.empty() && watches_.empty(); }
  bool has_work() const { return !ready_.empty() || (!queues_.empty() && queues_.has_work()); }
  bool needs_all_shards() const { return !needing_all_.empty() || queues_.needs_all_shards(); }
  MonoUs due() const;

 private:
  struct Entry {
    std::unique_ptr<CoordinatedCommand> command;
    MonoUs due;
    TransitClaim claim;
  };
  struct Watches {
    std::shared_ptr<RemoteWatches> keys;
    MonoUs refresh_at;
  };

  void Receive(CallMessage&& message);
  bool IsObservedHere(const Session& client) const;
  bool MayTryAtLeader(const Session& client, const Command& command, Argv argv) const;
  std::optional<Route> RouteOfQueue(const Session& client) const;
  TxnRequest::Item ItemOf(const Command& command, Argv argv, DbIndex db) const;
  size_t TravellingBytes(const Command& command, Argv argv) const;
  TxnRequest RequestOf(Session& client, const Command& command, Argv argv) const;
  void AddQueue(Session& client, TxnRequest* request) const;
  void AddWatches(Session& client, uint64_t number, TxnRequest* request);
  void Add(uint64_t number, Session& client, TxnRequest request);
  void Advance(uint64_t number);
  // Renews those of clients that still watch, and ends the others.
  void LookAtWatches(MonoUs now);

  ShardState* state_;
  CommandTable table_;
  ScriptCommons scripts_;
  ScriptTrials trials_;
  Rng rng_;
  uint64_t last_number_ = 0;
  WriteQueues queues_;
  Admissions admissions_;
  BlockedCommands blocked_;
  std::map<uint64_t, Entry> commands_;
  std::set<std::pair<MonoUs, uint64_t>> due_;
  std::set<uint64_t> ready_;
  std::set<uint64_t> needing_all_;
  CoordinatorParts parts_;
  std::list<Watches> watches_;
  MonoUs watches_at_{INT64_MAX};
};

}  // namespace torc::cluster

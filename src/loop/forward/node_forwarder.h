#pragma once

// NodeForwarder: forwards commands of this shard's clients to the nodes that lead their keys, so
// that a client without cluster support can use any node (cluster-forward). All clients share one
// link to each node; a client that blocks or watches keys there gets a dedicated link.
//
// A command that a node did not run, because the slot had just moved or the node was down, is
// parked until the slot has a leader, and is then sent there. A write that was in flight when a
// node failed is retried too if it has a stamp, as those of standalone-port do: the leader knows
// whether it ran. For any other write only the client can find that out, so its connection is
// closed, just as a direct connection to the failed node would have been.
//
// While no link to a living leader can be opened, the commands of standalone-port's clients are
// coordinated instead. Their calls (node/calls/) go round a cut by a third node.

#include <absl/functional/function_ref.h>

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "command/cluster/forwarder.h"
#include "config/server_options.h"
#include "engine/remote_batch.h"
#include "loop/command_batch.h"
#include "loop/connection.h"
#include "loop/forward/node_link.h"
#include "loop/forward/unreached_nodes.h"
#include "net/timer.h"
#include "node/groups/shard_groups.h"
#include "node/link_proof.h"
#include "torc/env.h"
#include "torc/status.h"

namespace torc {

class RemoteRequests;

// What a forwarder needs to connect and authenticate to other nodes.
struct NodeAccess {
  const cluster::LinkProof* proof = nullptr;
  std::function<StatusOr<const TlsContext*>()> tls{};
  bool for_all_clients = false;  // cluster-forward; else only for those of standalone-port
  bool encrypts = false;         // prefer TLS; else only where a node has no plain port
  std::atomic<uint64_t>* commands_forwarded = nullptr;
  Entropy* entropy = nullptr;  // thread-safe
};

class NodeForwarder final : public Forwarder {
 public:
  struct Parts {
    EventLoop* loop = nullptr;
    Shard* shard = nullptr;
    const ServerOptions* options = nullptr;
    CommandBatch* batch = nullptr;  // its current connection is the commands' client
    cluster::ShardGroups* groups = nullptr;
    RemoteRequests* remote = nullptr;  // gives clients their replies
    NodeAccess access{};
  };
  // All parts must outlive it.
  explicit NodeForwarder(Parts parts);

  Route Reroute(Session& session, const Command& command, Argv argv, Route route) override;
  // Called when another shard finds that the slot of our client's request has moved to another
  // node. Returns true if the command is forwarded there; its reply then comes later.
  bool TakesOver(Connection& connection, const RemoteBatch::Request& request);

  // Delivers the replies that have come. Call it between the event loop and the execute phase.
  void TakeReplies();
  // Whether TakeReplies has work to do.
  bool has_news() const { return !news_.empty(); }
  // Sends the turn's commands; call it at the end of the turn.
  void Flush();
  // Called when the client's connection closes: ends its dedicated link and overlapping writes.
  void Abandon(Connection& connection);

 private:
  static constexpr uint64_t kRetryMs = 10;
  static constexpr int64_t kConnectNs = 2000 * kNsPerMs;

  using Call = NodeLink::Call;
  struct Parked {
    Call call;
    Buffer command;
    bool is_urgent = false;  // no node has refused it, so it need not wait for the timer
  };

  // Whether the command may be forwarded. It may not if another node has forwarded it, or if it
  // needs session state that is not sent along.
  bool MayForward(const Session& session, const Command& command) const;
  Route RouteLocal(Connection& connection, const Command& command, Route route);
  Route RouteTransaction(Connection& connection, const Command& command, Argv argv, Route route);
  Route RouteWatch(Connection& connection, Argv argv, Route route);
  // Whether the leader of `slot`, another node, lives but cannot be reached from here.
  bool IsCutOffFromLeader(int slot) const;
  // Whether the command can be coordinated then, which sends it by a third node.
  bool MayTakeDetour(const Session& session, const Command& command, Argv argv) const;
  // For a command that the leader of its slot, another node, has to run.
  Route Forward(Connection& connection, const Command& command, Argv argv, Route route);
  // The same for a script of a client of standalone-port, which may turn out to need other partitions.
  Route SendTrial(Connection& connection, const Command& command, Argv argv, int slot);
  void EndTrial(NodeLink* link, const Call& call, std::string_view reply);

  // --- node_forwarder_reads.cc: reads that need not be forwarded
  // The route of a read that this node can answer under a lease, if it overtakes no command on its keys.
  std::optional<Route> RouteUnderLease(Connection& connection, const Command& command, Argv argv,
                                       int slot);
  // The same for an EXEC over several slots, when no reply is awaited.
  std::optional<Route> RouteQueueUnderLease(Session& session, const Command& exec, Argv argv) const;
  bool SendsToCopy(Connection& connection, const Command& command, Argv argv, int slot);
  // Whether a command of that slot could overtake a read that SendsToCopy has sent.
  static bool FollowsCopyRead(Connection& connection, int slot);

  // --- node_forwarder_overlap.cc: a pipeline's writes over several slots
  bool MayOverlap(const Connection& connection, const Command& command, Argv argv) const;
  // Begins a coordinated command beside the connection's earlier ones, if it may.
  bool Overlaps(Connection& connection, const Command& command, Argv argv);
  // An empty reply closes the connection.
  void EndOverlap(Connection& connection, uint32_t slot, std::string_view reply);
  void AbandonOverlapping(Connection& connection);

  // The slot by which a call that is routed to `slot` keeps its place among its client's commands.
  // kNoSlot, which meets all others, if it has keys in further slots of that partition.
  static int OrderedSlotOf(const Session& session, const Command& command, Argv argv, int slot);
  static uint64_t BitOfSlot(int slot) {
    return slot == kNoSlot ? UINT64_MAX : uint64_t{1} << (slot % 64);
  }
  static Route AwaitReplies(Connection& connection);
  bool Leads(const NodeLink& link, int slot) const;
  // For a call whose `called_slot` is on a different node than the connection's watched keys:
  // returns whether that is because the watched keys have moved.
  bool HasWatchMoved(const Connection& connection, int called_slot) const;
  // Ends the connection's watch at another node; its next EXEC may run.
  void EndWatch(Connection& connection);
  // Ends all of the connection's watches, local and remote; its next EXEC returns nil.
  void LoseWatch(Connection& connection);
  // Replies to EXEC with nil.
  Route FailTransaction(Connection& connection);
  // Caches the scripts that a call contains (forwarded_scripts.h). Returns false if the call must
  // first wait for the other shards.
  bool KeepScripts(Session& session, const Command& command, Argv argv);
  // Whether the call needs a leader, and its partition has had none for longer than commands wait.
  bool IsInVain(const Call& call) const;
  // Whether a command with this use would overtake others of the connection.
  bool MustAwait(const Connection& connection, NodeLink::Use use) const;
  // `write` appends the command to a buffer, with room for a stamp if its second argument is true.
  // `link` is null if the command has to wait for a leader.
  using Write = absl::FunctionRef<void(Buffer* out, bool is_stamped, NodeLink* link)>;
  Route Send(Connection& connection, Call call, Write write);
  // Queues the call whose command was just written to the link's buffer, and stamps it if needed.
  void Add(NodeLink* link, Call call);
  // Updates Session::forwards, which makes all of the connection's commands pass the forwarder.
  static void NoteForwards(Connection& connection);
  // Counts one more reply that the connection awaits from another node.
  void NoteAwaited(Connection& connection, const Call& call);
  const NodeLink::Caller* CallerOf(const Session& session, WriteCopies write_copies);

  // Returns the link for a call, or null if no node can take it now.
  NodeLink* LinkFor(const Call& call);
  NodeLink* LinkTo(uint16_t place, bool is_shared);
  void NoteNews(NodeLink* link) { news_.push_back(link); }
  void Deliver(NodeLink* link, const NodeLink::Outcome& outcome);
  void Answer(const Call& call, std::string_view reply);
  void SendAgain(const NodeLink::Outcome& outcome);
  // Closes the client's connection, since the outcome of its command is unknown.
  void Disconnect(const Call& call);
  void Park(Call call, Buffer command);
  enum class Retry : bool { kUrgent, kAll };
  void RetryParked(Retry which);
  void GiveUp(const Call& call);
  void Finish(const Call& call, std::string_view reply);
  // Releases the client's dedicated link. Reuse::kYes: the link has no state left, and may serve
  // another client.
  enum class Reuse : bool { kNo, kYes };
  void Release(Connection& connection, Reuse reuse);
  void RemoveEnded();
  void Complain(const NodeLink& link);
  // Ends the links to nodes that have failed, or do not answer the handshake.
  void EndHopeless();
  int64_t NowNs() const;
  // The place of the slot's leader in the cluster map's nodes; kNobody if unknown.
  uint16_t PrimaryOf(int slot) const {
    return state_.map().PrimaryOf(state_.PartitionOfSlot(slot));
  }

  Parts parts_;
  const cluster::ShardState& state_ = parts_.groups->state();
  Timer retry_;
  StampLanes lanes_;
  UnreachedNodes unreached_;
  bool retry_due_ = false;
  bool has_urgent_ = false;  // among parked_
  uint64_t seen_roles_ = 0;
  uint64_t uncounted_ = 0;  // commands forwarded since the last Flush
  int64_t complained_ns_ = 0;
  std::vector<std::unique_ptr<NodeLink>> links_;
  std::vector<NodeLink*> shared_;  // by index in the cluster map's nodes; null: not looked up
  std::vector<NodeLink*> spare_;   // unshared links that no client holds
  std::vector<NodeLink*> news_;
  std::vector<NodeLink*> filled_;  // links with commands added since the last Flush
  std::deque<Parked> parked_;
  std::set<NodeLink::Caller> callers_;
  const NodeLink::Caller* last_caller_ = nullptr;
};

}  // namespace torc

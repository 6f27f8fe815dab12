#pragma once

// NodeForwarder: runs commands of this shard's clients at the nodes that lead their keys, so that
// any node will do for a client that knows no cluster (cluster-forward). One connection to each
// node carries what all of them send; who blocks or watches keys there gets one of its own.
//
// What a node did not run, because the slot had just moved or the node was gone, waits until
// somebody leads the slot, and is sent there. So is a write that was on its way when a node ended, if it
// has a stamp, as those of standalone-port have: the leader knows whether it ran. Of another write nobody
// but its client can know that: the client's connection ends, as its connection to that node would have.

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string_view>
#include <vector>

#include "command/cluster/forwarder.h"
#include "config/server_options.h"
#include "engine/remote_batch.h"
#include "loop/command_batch.h"
#include "loop/connection.h"
#include "loop/forward/node_link.h"
#include "net/timer.h"
#include "node/link_proof.h"
#include "node/shard/shard_groups.h"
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
  Entropy* entropy = nullptr;  // any thread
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
  // Another shard found that the slot of our client's request has moved to another node: true if
  // the command goes there, and its reply comes later.
  bool TakesOver(Connection& connection, const RemoteBatch::Request& request);

  // Delivers the replies that have come. Call it between the event loop and the execute phase.
  void TakeReplies();
  // TakeReplies has something to do.
  bool has_news() const { return !news_.empty(); }
  // Sends the turn's commands; call it at the end of the turn.
  void Flush();
  // The connection ends: nothing it waits for at another node matters any more.
  void Abandon(Connection& connection);

 private:
  using Call = NodeLink::Call;
  struct Parked {
    Call call;
    Buffer command;
  };

  // Whether the command may be forwarded. It may not if another node has forwarded it, or if it
  // needs session state that is not sent along.
  bool MayForward(const Session& session, const Command& command) const;
  Route RouteLocal(Connection& connection, const Command& command, Route route);
  Route RouteTransaction(Connection& connection, const Command& command, Argv argv, Route route);
  Route RouteWatch(Connection& connection, Argv argv, Route route);
  static Route AwaitReplies(Connection& connection);
  bool Leads(const NodeLink& link, int slot) const;
  // A call for `called_slot` belongs to another node than the connection's watched keys: is that
  // because these have moved?
  bool HasWatchMoved(const Connection& connection, int called_slot) const;
  // Ends the connection's watch at another node; its next EXEC may run.
  void EndWatch(Connection& connection);
  // Ends all its watches, here and elsewhere; its next EXEC returns nil.
  void LoseWatch(Connection& connection);
  // Answers EXEC with nil.
  Route FailTransaction(Connection& connection);
  // Keeps the scripts that a call brings (forwarded_scripts.h). False: it has to wait for the shards.
  bool KeepScripts(Session& session, const Command& command, Argv argv);
  // Whether a command with this use would overtake others of the connection.
  bool MustAwait(const Connection& connection, NodeLink::Use use) const;
  // `write`: puts the command into a buffer, with room for a stamp if it is told so.
  template <typename Write>
  Route Send(Connection& connection, Call call, const Write& write);
  // The command has been written to the link.
  void Add(NodeLink* link, Call call);
  // Counts one more reply that the connection awaits from another node.
  void NoteAwaited(Connection& connection, int slot);
  const NodeLink::Caller* CallerOf(const Session& session, WriteCopies write_copies);

  // The link for a call; null: nobody takes it just now.
  NodeLink* LinkFor(const Call& call);
  NodeLink* LinkTo(uint16_t place, bool is_shared);
  void NoteNews(NodeLink* link) { news_.push_back(link); }
  void Deliver(NodeLink* link, const NodeLink::Outcome& outcome);
  void Answer(const Call& call, std::string_view reply);
  void SendAgain(const NodeLink::Outcome& outcome);
  // Closes the client's connection, since the outcome of its command is unknown.
  void Disconnect(const Call& call);
  void Park(Call call, Buffer command);
  void RetryParked();
  void GiveUp(const Call& call);
  void Finish(const Call& call, std::string_view reply);
  // Takes back the client's own link. Reuse::kYes: the link has no state left, and may serve
  // another.
  enum class Reuse : bool { kNo, kYes };
  void Release(Connection& connection, Reuse reuse);
  void RemoveEnded();
  void Complain(const NodeLink& link);
  // Ends the links to nodes that have failed, or do not answer the handshake.
  void EndHopeless();
  int64_t NowNs() const;

  Parts parts_;
  Timer retry_;
  StampLanes lanes_;
  bool retry_due_ = false;
  uint64_t seen_roles_ = 0;
  uint64_t uncounted_ = 0;  // forwarded since the last Flush
  int64_t complained_ns_ = 0;
  std::vector<std::unique_ptr<NodeLink>> links_;
  std::vector<NodeLink*> shared_;  // by place in the cluster map's nodes; null: not looked up
  std::vector<NodeLink*> spare_;   // unshared links that no client holds
  std::vector<NodeLink*> news_;
  std::vector<NodeLink*> filled_;  // links with commands added since the last Flush
  std::deque<Parked> parked_;
  std::set<NodeLink::Caller> callers_;
  const NodeLink::Caller* last_caller_ = nullptr;
};

}  // namespace torc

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

// How to be let in by other nodes.
struct NodeAccess {
  const cluster::LinkProof* proof = nullptr;
  std::function<StatusOr<const TlsContext*>()> tls{};
  bool for_all_clients = false;  // cluster-forward; else only for those of standalone-port
  bool encrypts = false;         // where a node has a port for that; else where it has no other
  std::atomic<uint64_t>* commands_forwarded = nullptr;
  Entropy* entropy = nullptr;  // any thread
};

class NodeForwarder final : public Forwarder {
 public:
  struct Parts {
    EventLoop* loop = nullptr;
    Shard* shard = nullptr;
    const ServerOptions* options = nullptr;
    CommandBatch* batch = nullptr;  // of its current connection the commands are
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

  // Between the event loop and the execute phase: replies that have come.
  void TakeReplies();
  // TakeReplies has something to do.
  bool has_news() const { return !news_.empty(); }
  // At the end of the turn.
  void Flush();
  // The connection ends: nothing it waits for at another node matters any more.
  void Abandon(Connection& connection);

 private:
  using Call = NodeLink::Call;
  struct Parked {
    Call call;
    Buffer command;
  };

  // Its clients' commands may go on to other nodes: not what another node has sent, nor what needs
  // more of the session than goes along.
  bool MayForward(const Session& session, const Command& command) const;
  Route RouteLocal(Connection& connection, const Command& command, Route route);
  Route RouteTransaction(Connection& connection, const Command& command, Argv argv, Route route);
  Route RouteWatch(Connection& connection, Argv argv, Route route);
  static Route AwaitReplies(Connection& connection);
  bool Leads(const NodeLink& link, int slot) const;
  // A call for `called_slot` belongs to another node than the connection's watched keys: is that
  // because these have moved?
  bool HasWatchMoved(const Connection& connection, int called_slot) const;
  // The connection watches nothing at another node, and its next EXEC may run.
  void EndWatch(Connection& connection);
  // It watches nothing anywhere, and its next EXEC returns nil.
  void LoseWatch(Connection& connection);
  // EXEC returns nil.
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
  // One more reply of the connection's comes from another node.
  void NoteAwaited(Connection& connection);
  const NodeLink::Caller* CallerOf(const Session& session, WriteCopies write_copies);

  // The link for a call; null: nobody takes it just now.
  NodeLink* LinkFor(const Call& call);
  NodeLink* LinkTo(uint16_t place, bool is_shared);
  void NoteNews(NodeLink* link) { news_.push_back(link); }
  void Deliver(NodeLink* link, const NodeLink::Outcome& outcome);
  void Answer(const Call& call, std::string_view reply);
  void SendAgain(const NodeLink::Outcome& outcome);
  // Nobody can tell its client what became of it.
  void Disconnect(const Call& call);
  void Park(Call call, Buffer command);
  void RetryParked();
  void GiveUp(const Call& call);
  void Finish(const Call& call, std::string_view reply);
  // The client needs its own link no more. Reuse: nothing is left over in it.
  enum class Reuse : bool { kNo, kYes };
  void Release(Connection& connection, Reuse reuse);
  void RemoveEnded();
  void Complain(const NodeLink& link);
  // Links to nodes that have failed, or do not let us in.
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
  std::vector<NodeLink*> spare_;   // not shared, and nobody's
  std::vector<NodeLink*> news_;
  std::vector<NodeLink*> filled_;  // since the last Flush
  std::deque<Parked> parked_;
  std::set<NodeLink::Caller> callers_;
  const NodeLink::Caller* last_caller_ = nullptr;
};

}  // namespace torc

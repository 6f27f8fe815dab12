#pragma once

// TxnLink: how the parties to transactions on one shard send messages. A message may be lost, but
// arrives at most once. Those from one shard to another arrive in order, unless they MayStream.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "node/shard/shard_state.h"
#include "node/shared/stalls.h"
#include "node/wire/txn_message.h"

namespace torc::cluster {

class TxnLink {
 public:
  // `end_run` is ShardGroups::EndRun. `state` must outlive the link.
  TxnLink(ShardState* state, std::function<uint64_t()> end_run)
      : state_(state), end_run_(std::move(end_run)) {}

  ShardState& state() const { return *state_; }
  MonoUs now() const { return state_->parts.now(); }
  // Nothing if no leader is known.
  std::optional<ShardAddress> LeaderOf(PartitionId partition) const;

  void Send(ShardAddress to, TxnMessage&& message);
  // To the leader of the message's partition, if there is one.
  void SendToLeader(TxnMessage&& message);
  // Sends the message once this node is known to lead `led`, and all that has been done there is
  // committed. If the term ends first, an answer says kNotLeader and anything else is dropped.
  // The message's part gets the place that the log has reached then.
  void SendWhenSafe(PartitionId led, WriteCopies copies, ShardAddress to, TxnMessage&& message);
  // The same for what commands have just done, such as a change of a user.
  // kEmptied: any message is treated as an answer is.
  enum class IfLost : uint8_t { kDropped, kEmptied };
  void SendWhenKept(ShardAddress to, TxnMessage&& message, IfLost if_lost = IfLost::kDropped);
  // Sends what has become safe.
  void Release();
  // What the reply to a client's commands since the last call has to wait for.
  uint64_t EndRun() { return end_run_(); }

  // That node's Stalls::NameOfLast, as it has last told it.
  uint64_t& LastStallOf(NodeId node) {
    return last_stalls_.try_emplace(node, Stalls::kUnknown).first->second;
  }

  bool is_idle() const { return inbox_.empty() && held_.empty(); }
  std::vector<TxnMessage>& inbox() { return inbox_; }
  const std::vector<TxnMessage>& inbox() const { return inbox_; }

 private:
  struct Held {
    uint64_t ticket;
    ShardAddress to;
    TxnMessage message;
    IfLost if_lost;
  };

  void SendKept(ShardAddress to, TxnMessage&& message);

  ShardState* state_;
  std::function<uint64_t()> end_run_;
  std::vector<Held> held_;
  std::vector<TxnMessage> inbox_;
  std::map<NodeId, uint64_t> last_stalls_;
};

// The same as TxnLink::Send, but never by the shard's own inbox, so that the receiver is woken: for a
// thread that has only borrowed the shard.
void PostTxnMessage(ShardState* state, ShardAddress to, TxnMessage&& message);
// Whether keyspace events go to this node, which is another one and has a standalone port.
inline bool HearsEvents(const ClusterNodeView& node) {
  return !node.myself && !node.failed &&
         (node.standalone_port != 0 || node.standalone_tls_port != 0);
}
// Channels and messages, in turn.
void SendEvents(ShardState* state, const Words& events);

}  // namespace torc::cluster

#pragma once

// CallLink: how a shard calls another, on this node or any other, and how it is called. Its users
// (transactions, reads, leases, listeners, warming) each say which kinds of message they serve.
//
// A message may be lost, but arrives at most once. Those from one shard to another arrive in order,
// unless they MayStream. All that a turn has for one destination travels together: on the stream between
// the two shards (replicas/call_streams.h), or else by the bus, which goes round a cut link by a third node
// (driver/call_post.h).

#include <array>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "node/shard/peers.h"
#include "node/shard/shard_state.h"
#include "node/shared/stalls.h"
#include "node/wire/call_message.h"

namespace torc::cluster {

class CallLink {
 public:
  // `end_run` is ClientRun::End. `state` must outlive the link.
  CallLink(ShardState* state, std::function<uint64_t()> end_run)
      : state_(state), end_run_(std::move(end_run)) {}

  ShardState& state() const { return *state_; }
  MonoUs now() const { return state_->now(); }
  Peers<CallLink>& peers() { return peers_; }

  // --- Calling
  // Nothing if no leader is known.
  std::optional<ShardAddress> LeaderOf(PartitionId partition) const;

  void Send(ShardAddress to, CallMessage&& message);
  // To the leader of the message's partition, if there is one.
  void SendToLeader(CallMessage&& message);
  // Sends the message once this node is known to lead `led`, and all that has been done there is
  // committed. If the term ends first, an answer says kNotLeader and anything else is dropped.
  // The message's part gets the place that the log has reached then.
  void SendWhenSafe(PartitionId led, WriteCopies copies, ShardAddress to, CallMessage&& message);
  // The same for what commands have just done, such as a change of a user.
  // kEmptied: any message is treated as an answer is.
  enum class IfLost : uint8_t { kDropped, kEmptied };
  void SendWhenKept(ShardAddress to, CallMessage&& message, IfLost if_lost = IfLost::kDropped);
  // Sends what has become safe.
  void Release();
  // What the reply to a client's commands since the last call has to wait for.
  uint64_t EndRun() { return end_run_(); }

  // That node's Stalls::NameOfLast, as it has last told it.
  uint64_t& LastStallOf(NodeId node) {
    return last_stalls_.try_emplace(node, Stalls::kUnknown).first->second;
  }

  // --- Being called
  struct Service {
    // The message goes to the shard that has its partition now. Other nodes address the usual one.
    bool is_for_partition = false;
    // Whether the message has to wait until all shards are borrowed. Null: never.
    std::function<bool(const CallMessage&)> needs_all_shards = {};
  };
  static bool Always(const CallMessage& /*message*/) { return true; }
  void Serve(std::initializer_list<CallMessage::Kind> kinds, const Service& service,
             const std::function<void(CallMessage&&)>& receive);
  // The same for a type of wire/typed_calls.h: receive(sender, call). A malformed one is dropped.
  template <typename Call>
  void Serve(const Service& service, std::function<void(ShardAddress, Call&&)> receive) {
    Serve({Call::kKind}, service, [receive = std::move(receive)](CallMessage&& message) {
      const ShardAddress from = message.from;
      if (Call call; Unpack(std::move(message), &call)) receive(from, std::move(call));
    });
  }
  void Receive(NodeId from, std::string_view bytes);
  // Hands what has arrived to its services. What the shard sends to itself meanwhile waits for the next call.
  void Deliver();

  bool has_arrivals() const { return !inbox_.empty(); }
  bool needs_all_shards() const { return !for_all_shards_.empty(); }
  bool is_idle() const { return inbox_.empty() && held_.empty(); }

 private:
  struct Held {
    uint64_t ticket;
    ShardAddress to;
    CallMessage message;
    IfLost if_lost;
  };

  struct Server {
    Service service;
    std::function<void(CallMessage&&)> receive;
  };

  void SendKept(ShardAddress to, CallMessage&& message);
  void Deliver(CallMessage&& message);

  ShardState* state_;
  std::function<uint64_t()> end_run_;
  std::vector<Held> held_;
  Peers<CallLink> peers_{state_, this};
  std::array<Server, CallMessage::kKindCount> servers_;
  std::vector<CallMessage> inbox_;
  std::vector<CallMessage> for_all_shards_;
  std::map<NodeId, uint64_t> last_stalls_;
};

// The same as CallLink::Send, but never by the shard's own inbox, so that the receiver is woken: for a
// thread that has only borrowed the shard.
void PostCall(ShardState* state, ShardAddress to, CallMessage&& message);

}  // namespace torc::cluster

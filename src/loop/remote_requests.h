#pragma once

// RemoteRequests: commands that run at another shard than their client's: ours that are sent there,
// and others' that run here (engine/exchange.h).
//
// A request that takes long, or must wait for a key that is locked or on disk, would keep all that lies behind
// it in its batch waiting. It is taken out: it runs between batches, and is answered by a batch of
// its own. So is whatever comes behind it from the same client.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

#include "aof/shard_aof.h"
#include "engine/exchange.h"
#include "engine/shard.h"
#include "loop/connection.h"
#include "loop/long_command.h"
#include "loop/shard_borrower.h"
#include "loop/wait_times.h"
#include "node/groups/shard_groups.h"

namespace torc {

class RemoteRequests final : private Exchange::Handler {
 public:
  // `owner`: is told of connections whose replies have come. All must outlive it.
  RemoteRequests(Shard* shard, ShardAof* log, ShardBorrower* borrower, LongCommand* long_command,
                 WaitTimes* wait_times, ConnectionOwner* owner);
  // There are other shards: all exchanges of the process, by index, of which this makes its own.
  void Join(World* world, std::vector<Exchange*>* exchanges);
  void Part() { exchange_.reset(); }
  // The shard's partitions are a cluster's.
  void JoinCluster(cluster::ShardGroups* groups) { groups_ = groups; }
  // Null while there is one shard.
  Exchange* exchange() const { return exchange_.get(); }

  // --- Commands of this shard's clients
  // Sends the connection's next command to the other shard; `block`: what it fills by itself, or
  // null. False if there is no room. A script is tried there, and comes back into the connection's input
  // if that fails; so no other command of the connection may be parsed or under way.
  bool Send(Connection& connection, size_t shard, const Command& command, Argv argv,
            const KeyRef& hint, Buffer* block, bool is_leased_read = false);
  // The connection is not read from until that shard takes more.
  void AwaitRoom(Connection& connection, size_t shard);
  bool anybody_waits_for_room() const { return !stalled_.empty(); }
  void RetryStalled();
  void Forget(Connection* connection) { std::erase(stalled_, connection); }
  // The reply of a command that ran elsewhere has come.
  void Answer(Connection& connection, uint32_t slot, std::string_view reply);
  // Is offered each request whose slot has moved to another node. True: it will give the reply.
  using TakeOver = std::function<bool(Connection&, const RemoteBatch::Request&)>;
  void OfferMovedTo(TakeOver take_over) { take_over_ = std::move(take_over); }
  ReplyQueue::Spares* spare_slots() { return &spare_slots_; }

  // --- Commands of other shards' clients
  // Takes what has come, and serves some of it; true if there was anything.
  bool Receive() { return exchange_->Receive(*this); }
  bool ReceiveAll() { return exchange_->ReceiveAll(*this); }
  // Sends what has gathered for others, as far as the log allows.
  void Flush();
  // True if nothing is left to do until the event loop, or another shard, has something: then the
  // others wake this one, until ShardBorrower::EndSleep.
  bool BeginSleep();
  bool has_late() const { return !late_.empty(); }
  // Runs the first of those that were taken out of their batches; false if it may not run yet.
  bool RunNextLate();
  bool running_late() const { return running_late_; }
  // Sends its reply.
  void AnswerLate();

 private:
  bool Serve(RemoteBatch& batch) override;
  void Deliver(RemoteBatch& batch) override;
  // Makes `visitor` stand in for the request's client.
  static void Visit(Session& visitor, const RemoteBatch::Request& request) {
    visitor.db = request.db;
    visitor.id = request.client;
    visitor.protocol = request.protocol;
    visitor.no_touch = request.no_touch;
    visitor.takes_attributes = request.takes_attributes;
    visitor.reads_copy = request.reads_copy;
    visitor.write_copies = request.write_copies;
    visitor.encrypted = request.encrypted;
    visitor.ipv6 = request.ipv6;
    visitor.reply_limit = {
        .bytes_max = request.reply_limit_bits == 0 ? 0 : size_t{1} << request.reply_limit_bits};
    visitor.forward_round = request.forward_round;
    visitor.visit_round = request.visit_round;
    visitor.stamp = request.is_stamped ? RemoteBatch::StampOf(request) : nullptr;
  }
  // Runs one request of a batch as `visitor`; its reply goes behind those before it.
  void ServeOne(Session& visitor, RemoteBatch& batch, RemoteBatch::Request& request) {
    Visit(visitor, request);
    if (request.whole) [[unlikely]]
      shard_->keyspace().OfferRequest(batch.request_block());
    const int moved_slot = shard_->Serve(visitor, *request.command, request.args, request.key);
    if (moved_slot != kNoSlot) [[unlikely]]
      request.moved_slot = static_cast<int16_t>(moved_slot);
    if (request.whole) [[unlikely]]
      shard_->keyspace().OfferRequest(nullptr);
    if (visitor.reply_limit.is_exceeded) [[unlikely]]
      request.is_reply_too_large = true;
    if (!visitor.noted.empty()) [[unlikely]]
      TakeNoted(visitor, &batch, request);
  }
  void ServeScript(RemoteBatch& batch, RemoteBatch::Request& request);
  static void TakeNoted(Session& visitor, RemoteBatch* batch, const RemoteBatch::Request& request);
  void Prefetch(RemoteBatch::Iterator first, size_t count) const;
  // Somebody here must hear of what it does.
  bool IsObservedHere(const RemoteBatch::Request& request);
  bool MustBeLate(const RemoteBatch::Request& request) {
    return (!late_clients_.empty() || shard_->keyspace().locks().keys_may_delay() ||
            request.command->Has(kMayYield) ||
            (groups_ != nullptr &&
             (!groups_->state().groups.paused().empty() || !groups_->state().locks.empty() ||
              request.command->is_on_available_keys))) &&
           MustBeLateNow(request);
  }
  bool MustBeLateNow(const RemoteBatch::Request& request);
  WaitCause CauseOfKeys(Session& visitor, const RemoteBatch::Request& request) const;
  // Another node of the cluster is about to serve the key, or a transaction has it.
  WaitCause CauseOfCluster(const RemoteBatch::Request& request) const;
  bool MakeLate(const RemoteBatch& batch, RemoteBatch::Request& request);
  // What was just served goes back when log and groups have come as far as its replies tell.
  void HoldServed(RemoteBatch& batch);

  Shard* shard_;
  ShardAof* log_;
  ShardBorrower* borrower_;
  LongCommand* long_command_;
  WaitTimes* wait_times_;
  ConnectionOwner* owner_;
  cluster::ShardGroups* groups_ = nullptr;  // null: this is no cluster's node
  std::unique_ptr<Exchange> exchange_;
  ReplyQueue::Spares spare_slots_;
  std::vector<Connection*> stalled_;  // wait for room in the batches to another shard
  // They stand in for the clients whose requests run here.
  Session visitor_;
  Session late_visitor_;
  // Requests that were taken out of their batches, in order; the first may be running. And how many
  // there are of each client.
  std::deque<std::unique_ptr<RemoteBatch>> late_;
  std::unordered_map<uint64_t, size_t> late_clients_;
  WaitCause late_for_ = WaitCause::kNone;  // what MustBeLateNow has last found
  bool running_late_ = false;
  bool late_awaits_keys_ = false;  // the first of them did when it was last tried
  TakeOver take_over_;             // null: nothing is forwarded
};

}  // namespace torc

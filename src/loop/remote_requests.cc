#include "loop/remote_requests.h"

#include <algorithm>
#include <array>
#include <bit>
#include <span>

#include "command/dispatch/routing.h"
#include "command/pool/fill_read.h"
#include "command/spec/key_extraction.h"
#include "command/tier/readiness.h"
#include "loop/fill_waits.h"
#include "store/part_prefetcher.h"
#include "store/tier/keyspace_tier.h"

namespace torc {
namespace {

// Beyond so many the shards that send them are not served any more.
constexpr size_t kLateMax = 4096;
constexpr size_t kPrefetchedMax = 128;

}  // namespace

RemoteRequests::RemoteRequests(Shard* shard, ShardAof* log, ShardBorrower* borrower,
                               LongCommand* long_command, WaitTimes* wait_times,
                               ConnectionOwner* owner)
    : shard_(shard),
      log_(log),
      borrower_(borrower),
      long_command_(long_command),
      wait_times_(wait_times),
      owner_(owner) {}

void RemoteRequests::Join(World* world, std::vector<Exchange*>* exchanges) {
  exchange_ = std::make_unique<Exchange>(shard_->index(), world, exchanges);
  (*exchanges)[shard_->index()] = exchange_.get();
  for (Session* visitor : {&visitor_, &late_visitor_}) {
    visitor->visiting = true;
    shard_->Welcome(*visitor, {});
  }
}

// --- Commands of this shard's clients

bool RemoteRequests::Send(Connection& connection, size_t shard, const Command& command, Argv argv,
                          const KeyRef& hint, Buffer* block, bool is_leased_read) {
  Session& session = connection.session();
  RemoteBatch::Request* const request =
      block == nullptr ? exchange_->Add(shard, argv) : exchange_->AddWhole(shard, argv, block);
  if (request == nullptr) return false;
  connection.sent_to = shard;
  request->command = &command;
  if (hint.text.data() != nullptr) {
    request->key.text = request->args[FirstKeyPosition(command, argv.size())];
    request->key.hash = hint.hash;
    request->key.partition = hint.partition;
  }
  request->client = session.id;
  request->db = session.db;
  request->protocol = static_cast<uint8_t>(session.protocol);
  request->no_touch = session.no_touch;
  request->takes_attributes = session.takes_attributes;
  request->reads_copy = session.reads_copy;
  request->write_copies = session.write_copies;
  request->encrypted = session.encrypted;
  request->ipv6 = session.ipv6;
  request->reply_limit_bits =
      static_cast<uint8_t>(std::bit_width(session.reply_limit.BytesMaxFor(command.Has(kReadonly))));
  request->forward_round = session.forward_round;
  request->visit_round = is_leased_read ? Session::kLeasedReadRound : session.visit_round;
  request->wants_reply = session.reply_mode == ReplyMode::kOn;
  if (session.reply_mode == ReplyMode::kSkipThis) session.reply_mode = ReplyMode::kOn;
  request->slot = session.replies.OpenSlot(&spare_slots_);
  request->origin = &connection;
  ++session.commands;
  if (session.stamp != nullptr) [[unlikely]]
    exchange_->AddStamp(shard, *request, *session.stamp);
  return true;
}

[[gnu::noinline]] void RemoteRequests::AwaitRoom(Connection& connection, size_t shard) {
  connection.waiting = Waiting::kRoom;
  connection.wanted_shards = ShardSet::One(shard);
  stalled_.push_back(&connection);
  connection.stream().PauseReading();
}

// As many as there may be room for, the first first: who finds none has been parsed in vain.
void RemoteRequests::RetryStalled() {
  constexpr size_t kRequestBytes = 64;  // or so
  std::vector<size_t> room(shard_->services().process->shards.size());
  for (size_t shard = 0; shard < room.size(); ++shard) room[shard] = exchange_->Room(shard);
  std::vector<Connection*> stalled;
  stalled.swap(stalled_);
  for (Connection* connection : stalled) {
    size_t& left = room[connection->wanted_shards.front()];
    if (left == 0) {
      stalled_.push_back(connection);
      continue;
    }
    left -= std::min(left, 1 + connection->input().bytes().size() / kRequestBytes);
    if (!connection->ended()) connection->stream().StartReading();
    connection->waiting = Waiting::kNothing;
    owner_->Ready(connection);
  }
}

// --- Commands of other shards' clients

bool RemoteRequests::IsObservedHere(const RemoteBatch::Request& request) {
  visitor_.db = request.db;
  return !shard_->exclusive() &&
         IsObserved(shard_->services(), visitor_, *request.command, request.args);
}

// As CommandBatch::Prefetch does for the commands of the shard's own clients.
[[gnu::flatten]] void RemoteRequests::Prefetch(RemoteBatch::Iterator first, size_t count) const {
  const Keyspace& keyspace = shard_->keyspace();
  std::array<const RemoteBatch::Request*, kPrefetchedMax> requests;
  size_t key_count = 0;
  bool has_parts = false;
  for (size_t i = 0; i < count; ++i, ++first) {
    if (first->key.text.data() == nullptr) continue;
    requests[key_count++] = &*first;
    has_parts |= first->command->PartOf(first->args).data() != nullptr;
  }
  EntryTable::Prefetch(key_count,
                       [&](size_t i) { return keyspace.Seek(requests[i]->db, requests[i]->key); });
  if (!has_parts) return;
  std::array<std::string_view, kPrefetchedMax> words;
  PartPrefetcher parts(&keyspace);
  for (size_t i = 0; i < key_count; ++i) {
    words[i] = requests[i]->command->PartOf(requests[i]->args);
    if (words[i].data() == nullptr) continue;
    parts.Add(PeekInMemory(keyspace, requests[i]->db, requests[i]->key).entry, &words[i]);
  }
  parts.Finish();
}

bool RemoteRequests::Serve(RemoteBatch& batch) {
  shard_->BeginBatch();
  const bool observed = AnybodyObserves(shard_->services());
  const Buffer& replies = visitor_.replies.bytes();
  visitor_.replies.bytes().Swap(batch.replies);
  batch.reply_ends.resize(batch.size());
  RemoteBatch::Iterator next = batch.begin();
  for (size_t i = 0; i < batch.served; ++i) ++next;  // it was stopped before
  for (size_t prefetched = batch.served;
       batch.served < batch.size() && replies.size() < RemoteBatch::kRepliesMax; ++batch.served) {
    if (batch.served == prefetched) {
      prefetched = std::min(batch.size(), batch.served + kPrefetchedMax);
      if (prefetched > batch.served + 1) Prefetch(next, prefetched - batch.served);
    }
    if (next->command->reach == Reach::kProcess) [[unlikely]] {
      ServeScript(batch, *next);
    } else if (observed && IsObservedHere(*next)) [[unlikely]] {
      borrower_->WantAll();
      break;
    } else if (!MustBeLate(*next)) [[likely]] {
      ServeOne(visitor_, batch, *next);
    } else if (!MakeLate(batch, *next)) {
      break;
    }
    batch.reply_ends[batch.served] = replies.size();
    ++next;
  }
  visitor_.replies.bytes().Swap(batch.replies);
  HoldServed(batch);
  return batch.served == batch.size();
}

void RemoteRequests::ServeScript(RemoteBatch& batch, RemoteBatch::Request& request) {
  // While the client waits, its user changes only with all shards borrowed.
  const Session& client = static_cast<Connection*>(request.origin)->session();
  const bool must_wait =
      groups_ != nullptr && (!groups_->state().groups.paused().empty() ||
                             (!groups_->state().locks.empty() &&
                              groups_->router().IsLocked(*request.command, request.args)));
  Visit(visitor_, request);
  const AclUser* const own_user = std::exchange(visitor_.user, client.user);
  request.is_sent_back =
      must_wait || !client.authenticated ||
      !shard_->dispatcher().TryScript(visitor_, *request.command, request.args, shard_->now());
  visitor_.user = own_user;
  request.is_reply_too_large = visitor_.reply_limit.is_exceeded;
  if (!visitor_.noted.empty()) TakeNoted(visitor_, &batch, request);
}

void RemoteRequests::HoldServed(RemoteBatch& batch) {
  log_->HandOver();
  exchange_->set_log_position(log_->awaited());
  if (groups_ == nullptr) return;
  // The first request stands for the batch.
  if (batch.size() > 0 && (batch.begin()->client.value() & kStandaloneClientBit) != 0)
    groups_->load().NoteBound();
  if (const uint64_t ticket = groups_->run().End(false); ticket != 0) {
    batch.tickets.push_back(ticket & ~CommitWaits::kTicketBit);
  }
  groups_->HandOver();
}

[[gnu::flatten]] void RemoteRequests::Deliver(RemoteBatch& batch) {
  const char* const replies = batch.replies.data();
  size_t from = 0;
  RemoteBatch::Iterator next = batch.whole == nullptr ? batch.begin() : batch.whole->begin();
  for (size_t i = 0; i < batch.told; ++i) ++next;
  for (size_t i = batch.told; i < batch.served; ++i, ++next) {
    const RemoteBatch::Request& request = *next;
    const size_t end = batch.reply_ends[i];
    const std::string_view reply(replies + from, request.wants_reply ? end - from : 0);
    from = end;
    if (request.late && !batch.late) [[unlikely]]
      continue;
    auto& connection = *static_cast<Connection*>(request.origin);
    if (batch.late) [[unlikely]]
      wait_times_->NoteLate(connection, batch);
    if (batch.in_doubt) [[unlikely]]
      connection.Kill();
    if (request.is_reply_too_large && request.wants_reply) [[unlikely]]
      NoteReplyTooLarge(connection.session());
    if (request.moved_slot != kNoSlot) [[unlikely]] {
      if (request.visit_round != Session::kLeasedReadRound) ++connection.session().visit_round;
      if (take_over_ != nullptr && take_over_(connection, request)) continue;
    }
    if (request.is_sent_back) [[unlikely]] {
      --connection.session().commands;
      connection.skips_trial = true;
      connection.RepeatCommand(request.args);
    }
    Answer(connection, request.slot, reply);
  }
  const Services& services = shard_->services();
  for (const RemoteBatch::Noted& noted : batch.noted) {
    auto& connection = *static_cast<Connection*>(noted.request->origin);
    if (noted.log == &Services::slowlog)
      WaitTimes::NoteRanElsewhere(connection, noted.amount * kNsPerUs);
    (services.*noted.log)
        ->Add(noted.request->args, 0, services.process->clock->EventUs(), noted.amount,
              connection.stream().PeerAddress(), connection.session().name);
  }
}

void RemoteRequests::TakeNoted(Session& visitor, RemoteBatch* batch,
                               const RemoteBatch::Request& request) {
  for (const auto& [log, amount] : visitor.noted) batch->noted.push_back({&request, log, amount});
  visitor.noted.clear();
}

void RemoteRequests::Answer(Connection& connection, uint32_t slot, std::string_view reply) {
  ReplyQueue& queue = connection.session().replies;
  if (reply.starts_with(kNotedReplyHead)) [[unlikely]]
    reply = FillWaits::TakeNote(connection, reply);
  connection.remote_replies.Note(reply.size());
  if (&connection == long_command_->client()) [[unlikely]] {
    long_command_->KeepReply(slot, reply);
  } else if (!queue.Fill(slot, reply, &spare_slots_)) {
    return;
  }
  if (connection.waiting == Waiting::kReplies && queue.awaited() == 0) {
    connection.waiting = Waiting::kNothing;
  }
  owner_->Ready(&connection);
}

void RemoteRequests::Flush() {
  exchange_->Flush(log_->reached(), groups_ == nullptr ? nullptr : &groups_->waits());
  if (exchange_->holds_replies()) log_->AwaitRelease();
}

bool RemoteRequests::BeginSleep() {
  // What is late runs as soon as no key is locked any more, and none waits for another node.
  const KeyspaceTier* const tier = shard_->keyspace().tier();
  const bool reads_disk =
      tier != nullptr &&
      (tier->reads().has_jobs() || (groups_ != nullptr && groups_->state().available.reads_disk()));
  const bool late_may_run =
      !shard_->keyspace().locks().keys_are_locked() && !(late_awaits_keys_ && reads_disk) &&
      (groups_ == nullptr ||
       (groups_->state().groups.paused().empty() && groups_->state().locks.empty()));
  if (has_late() && !borrower_->wants_all() && late_may_run) return false;
  borrower_->BeginSleep();
  if (exchange_->idle() && borrower_->MaySleep()) return true;
  borrower_->EndSleep();
  return false;
}

// --- Those that are late

bool RemoteRequests::MustBeLateNow(const RemoteBatch::Request& request) {
  // First, because it begins to read them.
  late_for_ = CauseOfKeys(visitor_, request);
  if (late_for_ == WaitCause::kNone) late_for_ = CauseOfCluster(request);
  if (late_for_ != WaitCause::kNone) return true;
  late_for_ = WaitCause::kOtherShard;
  return late_clients_.contains(request.client.value()) ||
         (request.command->Has(kMayYield) &&
          shard_->IsLong(visitor_, *request.command, request.args));
}

WaitCause RemoteRequests::CauseOfKeys(Session& visitor, const RemoteBatch::Request& request) const {
  visitor.db = request.db;
  if (request.command->is_on_available_keys) {
    const auto need = groups_->state().available.NeedOf(request.db, *request.command, request.args);
    return need == ColdReads::Need::kWait ? WaitCause::kAvailable : WaitCause::kNone;
  }
  return WaitCauseOf(
      ReadinessOf(shard_->services(), visitor, *request.command, request.args, request.key));
}

WaitCause RemoteRequests::CauseOfCluster(const RemoteBatch::Request& request) const {
  if (groups_ == nullptr || request.command->is_on_available_keys) return WaitCause::kNone;
  if (!groups_->state().locks.empty() &&
      groups_->router().AwaitsLock(*request.command, request.args))
    return WaitCause::kLock;
  const auto& paused = groups_->state().groups.paused();
  const bool is_paused =
      !paused.empty() && (request.key.text.data() == nullptr || paused.Has(request.key.partition));
  return is_paused ? WaitCause::kLeader : WaitCause::kNone;
}

bool RemoteRequests::MakeLate(const RemoteBatch& batch, RemoteBatch::Request& request) {
  if (late_.size() >= kLateMax) return false;
  ++late_clients_[request.client.value()];
  late_.push_back(exchange_->TakeOut(batch, request));
  late_.back()->late_for = late_for_;
  late_.back()->late_since_ns = shard_->clock().MonoNs();
  return true;
}

bool RemoteRequests::RunNextLate() {
  if (late_.empty()) return false;
  RemoteBatch& batch = *late_.front();
  RemoteBatch::Request& request = *batch.begin();
  // A command of another shard's that has borrowed this one may have locked its keys.
  late_awaits_keys_ = CauseOfKeys(late_visitor_, request) != WaitCause::kNone;
  if (late_awaits_keys_ || CauseOfCluster(request) != WaitCause::kNone) return false;
  if (IsObservedHere(request)) {
    borrower_->WantAll();
    return false;
  }
  running_late_ = true;
  shard_->BeginBatch();
  batch.late_ns = shard_->dispatcher().command_began_ns() - batch.late_since_ns;
  late_visitor_.replies.bytes().Swap(batch.replies);
  ServeOne(late_visitor_, batch, request);
  late_visitor_.replies.bytes().Swap(batch.replies);
  batch.reply_ends.assign(1, batch.replies.size());
  running_late_ = false;
  return true;
}

void RemoteRequests::AnswerLate() {
  HoldServed(*late_.front());
  const auto client = late_clients_.find(late_.front()->begin()->client.value());
  if (--client->second == 0) late_clients_.erase(client);
  exchange_->SendLate(std::move(late_.front()));
  late_.pop_front();
}

}  // namespace torc

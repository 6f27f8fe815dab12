#include "loop/forward/node_forwarder.h"

#include <algorithm>
#include <utility>

#include "base/key_slot.h"
#include "command/cluster/script_calls.h"
#include "command/users/acl_user.h"
#include "engine/shard.h"
#include "loop/forward/forwarded_scripts.h"
#include "loop/remote_requests.h"
#include "node/wire/txn_times.h"
#include "resp/errors.h"
#include "resp/resp_text.h"

namespace torc {
namespace {

// Once this many slots are recorded as having a read in flight, every slot counts as having one.
constexpr size_t kReadSlotsMax = 256;

// A client with a command in flight sends no other while the link has this many bytes unanswered.
// They count against maxmemory.
size_t WaitingBytesMax(size_t memory_limit_bytes) {
  constexpr size_t kBytesMax = size_t{16} << 20;
  return memory_limit_bytes == 0 ? kBytesMax : std::min(kBytesMax, memory_limit_bytes / 64);
}

// Whether the client has a read of `slot` in flight; kNoSlot stands for all. A read has no receipt,
// so if it were retried it would see a later stamped write of the same client.
bool FollowsRead(const ForwardedCalls& calls, int slot) {
  const auto meets = [=](int read) { return read == slot || read == kNoSlot || slot == kNoSlot; };
  return calls.read_slots.size() >= kReadSlotsMax || std::ranges::any_of(calls.read_slots, meets);
}

void NoteRead(ForwardedCalls* calls, int slot) {
  std::vector<int>& slots = calls->read_slots;
  if (slots.size() < kReadSlotsMax && (slots.empty() || slots.back() != slot))
    slots.push_back(slot);
}

bool OnlyReads(const Transaction& queue) {
  for (size_t i = 0; i < queue.size(); ++i) {
    if (!queue.command(i).Has(kReadonly)) return false;
  }
  return true;
}

// A request runs though its sender has closed. Only one that would wait for it is given up.
bool HasLostClient(const NodeLink::Call& call) {
  return call.client->killed() || (call.client->ended() && call.use == NodeLink::Use::kBlocks);
}

std::string_view NothingFor(const Session& session) {
  return session.protocol == 3 ? "_\r\n" : "*-1\r\n";
}

}  // namespace

NodeForwarder::NodeForwarder(Parts parts)
    : parts_(std::move(parts)),
      retry_(parts_.loop, [this] { retry_due_ = true; }),
      lanes_(parts_.access.entropy->Seed()) {}

int64_t NodeForwarder::NowNs() const {
  return parts_.shard->clock().MonoNs();
}

void NodeForwarder::NoteForwards(Connection& connection) {
  const ForwardedCalls& calls = connection.forwarded;
  connection.session().forwards = calls.awaited > 0 || calls.own != nullptr ||
                                  calls.has_lost_watch || calls.copy_slot_bits != 0 ||
                                  calls.overlapping != nullptr;
}

// --- Where a command goes

bool NodeForwarder::MayForward(const Session& session, const Command& command) const {
  if (!parts_.access.for_all_clients && !session.standalone) return false;
  const bool needs_session = command.Has(kOwnSession) && command.Has(kWrite);
  return session.forward_round == 0 && session.tracking == nullptr && !command.SpeaksByPushes() &&
         !needs_session;
}

Route NodeForwarder::AwaitReplies(Connection& connection) {
  connection.waiting = Waiting::kReplies;
  return {.kind = Route::Kind::kWait};
}

int NodeForwarder::OrderedSlotOf(const Session& session, const Command& command, Argv argv,
                                 int slot) {
  if (slot == kNoSlot || !session.standalone || command.has_one_key) return slot;
  return cluster::SlotOfRequest(session, command, argv, {}, &slot) ? slot : kNoSlot;
}

bool NodeForwarder::Leads(const NodeLink& link, int slot) const {
  const uint16_t place = PrimaryOf(slot);
  return place != ClusterMap::kNobody && state_.map().nodes[place].name == link.node();
}

bool NodeForwarder::IsInVain(const Call& call) const {
  return !call.goes_to_nearest && !call.goes_to_any_owner && !call.place.in_doubt &&
         (call.hash_slot != kNoSlot && state_.IsDown(state_.PartitionOfSlot(call.hash_slot)));
}

bool NodeForwarder::MustAwait(const Connection& connection, NodeLink::Use use) const {
  const ForwardedCalls& calls = connection.forwarded;
  const size_t awaited = connection.session().replies.awaited();
  if (awaited == 0) return false;
  const bool is_strict = parts_.options->pipeline_order == PipelineOrder::kStrict;
  return is_strict || use != NodeLink::Use::kShares || calls.own != nullptr || calls.parked > 0 ||
         calls.is_sent_back || calls.roles != state_.groups.role_changes();
}

Route NodeForwarder::RouteLocal(Connection& connection, const Command& command, Route route) {
  const ForwardedCalls& calls = connection.forwarded;
  const bool ends_watch = command.Has(kOwnSession) && command.Has(kEndsWatches);
  if (ends_watch && calls.awaited > 0) return AwaitReplies(connection);
  if (ends_watch) EndWatch(connection);
  if (calls.awaited == 0 || (command.Has(kOwnSession) && !command.Has(kWrite))) return route;
  // Its keys are led here, so they differ from those of the forwarded commands before it.
  const bool is_independent = command.reach == Reach::kKeys && route.slot != kNoSlot &&
                              !MustAwait(connection, NodeLink::Use::kShares);
  return is_independent ? route : AwaitReplies(connection);
}

bool NodeForwarder::HasWatchMoved(const Connection& connection, int called_slot) const {
  const ForwardedCalls& calls = connection.forwarded;
  const auto has_left_here = [&](const auto& watched) {
    const int slot = KeySlot(watched.second.record->key).value();
    return slot == called_slot || !state_.map().IsLedHere(slot);
  };
  const auto has_left_there = [&](int slot) {
    return slot == called_slot || !Leads(*calls.own, slot);
  };
  return std::ranges::any_of(connection.session().watches, has_left_here) ||
         std::ranges::any_of(calls.watched_slots, has_left_there);
}

void NodeForwarder::EndWatch(Connection& connection) {
  Release(connection, Reuse::kNo);
  connection.forwarded.has_lost_watch = false;
  NoteForwards(connection);
}

void NodeForwarder::LoseWatch(Connection& connection) {
  Release(connection, Reuse::kNo);
  Session& session = connection.session();
  parts_.shard->services().router == nullptr ? Unwatch(session) : DropWatches(session);
  connection.forwarded.has_lost_watch = true;
  NoteForwards(connection);
}

Route NodeForwarder::RouteWatch(Connection& connection, Argv argv, Route route) {
  const ForwardedCalls& calls = connection.forwarded;
  if (calls.awaited > 0) return AwaitReplies(connection);
  // All watched keys must be on one node.
  const bool is_split = route.is_local() ? calls.watches
                                         : !connection.session().watches.empty() ||
                                               (calls.watches && !Leads(*calls.own, route.slot));
  if (is_split && !HasWatchMoved(connection, route.slot)) return Route::Refused(errors::kCrossSlot);
  if (is_split) LoseWatch(connection);
  if (route.is_local()) return route;
  return Send(
      connection,
      {.use = NodeLink::Use::kWatches,
       .hash_slot = route.slot,
       .ordered_slot = route.slot,
       .only_reads = true},
      [&](Buffer* out, bool /*is_stamped*/, NodeLink* /*link*/) { AppendRequest(out, argv); });
}

Route NodeForwarder::FailTransaction(Connection& connection) {
  LoseWatch(connection);  // drops any watches that remain
  EndWatch(connection);
  Session& session = connection.session();
  session.transaction.reset();
  ++session.commands;
  if (session.reply_mode == ReplyMode::kOn) session.replies.bytes().Append(NothingFor(session));
  if (session.reply_mode == ReplyMode::kSkipThis) session.reply_mode = ReplyMode::kOn;
  return {.kind = Route::Kind::kSent};
}

Route NodeForwarder::RouteTransaction(Connection& connection, const Command& command, Argv argv,
                                      Route route) {
  Session& session = connection.session();
  const ForwardedCalls& calls = connection.forwarded;
  if ((calls.watches || calls.has_lost_watch) && calls.awaited > 0) return AwaitReplies(connection);
  if (session.transaction->aborted) {
    EndWatch(connection);
    return {};
  }
  const bool is_elsewhere = route.is_for_another_node() && MayForward(session, command);
  const bool is_here = route.is_local() && route.slot != kNoSlot;
  const bool is_split = (calls.watches && is_here) || (is_elsewhere && !session.watches.empty());
  if (calls.has_lost_watch || (is_split && HasWatchMoved(connection, route.slot))) {
    return FailTransaction(connection);
  }
  if (is_split) {
    // The watched keys and the transaction's keys are on different nodes.
    EndWatch(connection);
    return Route::Refused(errors::kCrossSlot);
  }
  if (!is_elsewhere && !calls.watches) {
    return !route.is_local() || calls.awaited == 0 ? route : AwaitReplies(connection);
  }
  if (session.standalone && session.replies.awaited() == 0) {
    if (const auto leased = RouteQueueUnderLease(session, command, argv)) return *leased;
  }
  if (!KeepScripts(session, command, argv)) return {.kind = Route::Kind::kWait};
  const Transaction& queue = *session.transaction;
  const Call call = {
      .use = calls.watches ? NodeLink::Use::kUsesWatch : NodeLink::Use::kShares,
      .hash_slot = route.slot,
      .ordered_slot = OrderedSlotOf(session, command, argv, route.slot),
      .reply_count = static_cast<uint32_t>(queue.size() + 2),
      .only_reads = OnlyReads(queue),
  };
  route = Send(connection, call, [&](Buffer* out, bool is_stamped, NodeLink* /*link*/) {
    AppendTransaction(out, parts_.shard->services(), queue, is_stamped);
  });
  if (route.kind == Route::Kind::kSent) session.transaction.reset();
  return route;
}

Route NodeForwarder::Reroute(Session& session, const Command& command, Argv argv, Route route) {
  Connection& connection = *parts_.batch->current().connection;
  if (connection.forwarded.copy_slot_bits != 0 &&
      FollowsCopyRead(connection, OrderedSlotOf(session, command, argv, route.slot)))
    return AwaitReplies(connection);
  if (route.kind == Route::Kind::kCoordinated && Overlaps(connection, command, argv))
    return {.kind = Route::Kind::kSent};
  if (connection.forwarded.overlapping != nullptr) return AwaitReplies(connection);
  if (route.kind == Route::Kind::kCoordinated) {
    if (session.replies.awaited() > 0) return AwaitReplies(connection);
    if (session.transaction != nullptr && command.Has(kRunsQueue))
      return RouteQueueUnderLease(session, command, argv).value_or(route);
    return RouteUnderLease(connection, command, argv, kNoSlot).value_or(route);
  }
  if (route.kind == Route::Kind::kAvailable) {
    // An earlier command for its slot may be on its way to an owner that has failed since.
    const bool may_overtake =
        (connection.forwarded.slot_bits & BitOfSlot(route.slot)) == 0 && command.has_one_key;
    return may_overtake || connection.forwarded.awaited == 0 ? route : AwaitReplies(connection);
  }
  if (!parts_.access.for_all_clients && !session.standalone) return route;
  if (connection.forwarded.blocks) return AwaitReplies(connection);
  const bool is_elsewhere = route.is_for_another_node() && MayForward(session, command);
  // Another shard may have just lost the lead, and be sending earlier commands back.
  if (is_elsewhere && route.kind == Route::Kind::kNoLeader && session.replies.awaited() > 0)
    return AwaitReplies(connection);
  if (session.transaction != nullptr && !command.Has(kNeverQueued)) {
    return is_elsewhere ? Route() : route;  // queued here; EXEC routes the whole queue
  }
  if (is_elsewhere && !unreached_.empty() && session.standalone && IsCutOffFromLeader(route.slot)) {
    LinkTo(PrimaryOf(route.slot), /*is_shared=*/true);  // to find out when it can be reached again
    if (MayTakeDetour(session, command, argv)) {
      return session.replies.awaited() > 0 ? AwaitReplies(connection)
                                           : Route{.kind = Route::Kind::kCoordinated};
    }
  }
  if (session.transaction != nullptr && command.Has(kRunsQueue)) {
    return RouteTransaction(connection, command, argv, route);
  }
  if (!is_elsewhere && !route.is_local()) return route;
  if (command.Is(Fanout::kWatch)) return RouteWatch(connection, argv, route);
  if (route.is_local()) return RouteLocal(connection, command, route);
  if (IsTriedAtLeader(session, command)) return SendTrial(connection, command, argv, route.slot);
  if (const auto leased = RouteUnderLease(connection, command, argv, route.slot)) return *leased;
  return Forward(connection, command, argv, route);
}

Route NodeForwarder::Forward(Connection& connection, const Command& command, Argv argv,
                             Route route) {
  Session& session = connection.session();
  // A client that watches keys on another node would need a second dedicated link to block.
  if (command.Has(kBlocking) && connection.forwarded.watches) return route;
  const cluster::ShardAvailable& available = state_.available;
  const bool is_available =
      available.in_use() && available.AreAllAvailable(session.db, command, argv);
  const Call call = {
      .use = command.Has(kBlocking) ? NodeLink::Use::kBlocks : NodeLink::Use::kShares,
      .hash_slot = route.slot,
      .ordered_slot = OrderedSlotOf(session, command, argv, route.slot),
      .only_reads = command.Has(kReadonly),
      .goes_to_nearest = cluster::CallRouter::MayReadCopy(command),
      // An owner whose disk is full sends it to the leader.
      .goes_to_any_owner = is_available && available.OwnerElsewhere(route.slot).has_value(),
      // Available keys keep no receipts.
      .may_be_repeated = !is_available || available.IsIdempotent(command, argv),
  };
  if (command.spec.group == Group::kScripting && !KeepScripts(session, command, argv)) {
    return {.kind = Route::Kind::kWait};
  }
  return Send(connection, call, [&](Buffer* out, bool is_stamped, NodeLink* /*link*/) {
    AppendForwarded(out, parts_.shard->services(), command, argv, is_stamped);
  });
}

bool NodeForwarder::TakesOver(Connection& connection, const RemoteBatch::Request& request) {
  Session& session = connection.session();
  if (!MayForward(session, *request.command)) return false;
  if (session.cluster != nullptr)
    session.cluster->seen_elsewhere[request.key.partition.value()] = true;
  Call call = {
      .client = &connection,
      .caller = CallerOf(session, request.write_copies),
      .hash_slot = request.moved_slot,
      .ordered_slot = OrderedSlotOf(session, *request.command, request.args, request.moved_slot),
      .reply_slot = request.slot,
      .wants_reply = request.wants_reply,
      .only_reads = request.command->Has(kReadonly),
  };
  call.is_stamped = session.standalone && !call.only_reads &&
                    !FollowsRead(connection.forwarded, call.ordered_slot);
  if (session.standalone && call.only_reads) NoteRead(&connection.forwarded, call.ordered_slot);
  Buffer command;
  AppendForwarded(&command, parts_.shard->services(), *request.command, request.args,
                  call.is_stamped);
  NoteAwaited(connection, call);
  const size_t parked_count = parked_.size();
  Park(call, std::move(command));
  if (request.visit_round == Session::kLeasedReadRound && parked_.size() > parked_count)
    parked_.back().is_urgent = has_urgent_ = true;
  return true;
}

// --- Sending

const NodeLink::Caller* NodeForwarder::CallerOf(const Session& session, WriteCopies write_copies) {
  const std::string_view user = session.user == nullptr ? std::string_view("default")
                                                        : std::string_view(session.user->name());
  const ReadLevel reads = parts_.groups->router().ReadLevelOf(session);
  const bool reads_nearest = reads.copies == ReadCopies::kNearest;
  const auto nearest_age_ms = reads_nearest ? std::optional(reads.age_ms_max) : std::nullopt;
  const NodeLink::Caller* const last = last_caller_;
  if (last != nullptr && last->user == user && last->db == session.db &&
      last->protocol == session.protocol && last->write_copies == write_copies &&
      last->no_touch == session.no_touch && last->nearest_age_ms == nearest_age_ms) {
    return last;
  }
  last_caller_ = &*callers_
                       .insert({.user = std::string(user),
                                .db = session.db,
                                .protocol = session.protocol,
                                .write_copies = write_copies,
                                .no_touch = session.no_touch,
                                .nearest_age_ms = nearest_age_ms})
                       .first;
  return last_caller_;
}

void NodeForwarder::NoteAwaited(Connection& connection, const Call& call) {
  ForwardedCalls& calls = connection.forwarded;
  if (calls.awaited++ == 0) calls.roles = state_.groups.role_changes();
  calls.slot_bits |= BitOfSlot(call.ordered_slot);
  const bool is_led_here = call.hash_slot != kNoSlot && state_.map().IsLedHere(call.hash_slot);
  calls.is_sent_back = is_led_here || (calls.is_sent_back && calls.awaited > 1);
  connection.session().forwards = true;
  ++uncounted_;
}

Route NodeForwarder::Send(Connection& connection, Call call, Write write) {
  if (MustAwait(connection, call.use)) return AwaitReplies(connection);
  Session& session = connection.session();
  ForwardedCalls& calls = connection.forwarded;
  call.is_stamped = session.standalone && !call.only_reads && call.hash_slot != kNoSlot &&
                    call.use != NodeLink::Use::kUsesWatch && call.may_be_repeated;
  if (call.is_stamped && FollowsRead(calls, call.ordered_slot)) return AwaitReplies(connection);
  call.client = &connection;
  call.caller = CallerOf(session, session.write_copies);
  call.goes_to_nearest &= call.caller->nearest_age_ms.has_value();
  // Sent to another node, it would be refused, and hold up all that follow it on the link.
  if (call.use == NodeLink::Use::kShares && IsInVain(call))
    return Route::Refused(errors::kSlotNotServed);
  NodeLink* const link = LinkFor(call);
  const size_t bytes_max = WaitingBytesMax(parts_.shard->eviction().budget().limit_bytes());
  const bool is_behind = link != nullptr && link->waiting_bytes() > bytes_max;
  if (is_behind && calls.awaited > 0) return AwaitReplies(connection);
  call.wants_reply = session.reply_mode == ReplyMode::kOn;
  if (session.reply_mode == ReplyMode::kSkipThis) session.reply_mode = ReplyMode::kOn;
  call.reply_slot = session.replies.OpenSlot(parts_.remote->spare_slots());
  ++session.commands;
  if (session.standalone && call.only_reads) NoteRead(&calls, call.ordered_slot);
  NoteAwaited(connection, call);
  if (link == nullptr) {
    Buffer command;
    write(&command, call.is_stamped, nullptr);
    Park(call, std::move(command));
  } else {
    write(link->Begin(call.caller), call.is_stamped, link);
    Add(link, call);
    if (filled_.empty() || filled_.back() != link) filled_.push_back(link);
  }
  return {.kind = Route::Kind::kSent};
}

void NodeForwarder::Add(NodeLink* link, Call call) {
  if (call.is_stamped || call.use == NodeLink::Use::kBlocks) call.sent_ns = NowNs();
  if (!call.is_stamped) return link->Add(call);
  if (link->lane == nullptr) link->lane = lanes_.Take();
  Stamp stamp = StampLanes::Open(link->lane, call.hash_slot, &call.place);
  if (call.is_trial) stamp.mark = Stamp::kOfTrial;
  link->Add(call, &stamp);
}

void NodeForwarder::Flush() {
  if (uncounted_ != 0) *parts_.access.commands_forwarded += std::exchange(uncounted_, 0);
  for (NodeLink* link : filled_) link->Flush();
  filled_.clear();
}

// --- Replies

void NodeForwarder::TakeReplies() {
  if (links_.empty() && parked_.empty()) [[likely]]
    return;
  if (seen_roles_ != state_.groups.role_changes()) {
    seen_roles_ = state_.groups.role_changes();
    shared_.clear();
    retry_due_ = true;
  }
  const bool retries = std::exchange(retry_due_, false);
  if (retries) EndHopeless();
  bool any_ended = false;
  while (!news_.empty()) {
    for (NodeLink* link : std::exchange(news_, {})) {
      NodeLink::Outcome outcome;
      while (link->Next(&outcome)) Deliver(link, outcome);
      link->Flush();
      any_ended |= link->ended();
    }
  }
  if (any_ended) RemoveEnded();
  if (retries || has_urgent_) RetryParked(retries ? Retry::kAll : Retry::kUrgent);
}

void NodeForwarder::Deliver(NodeLink* link, const NodeLink::Outcome& outcome) {
  const Call& call = outcome.call;
  Connection& client = *call.client;
  // The client's dedicated link is released, unless the client watches keys over it.
  const bool keeps =
      call.use == NodeLink::Use::kWatches && outcome.fate == NodeLink::Fate::kAnswered;
  std::vector<int>& watched = client.forwarded.watched_slots;
  if (keeps && std::ranges::count(watched, call.hash_slot) == 0) watched.push_back(call.hash_slot);
  if (link->holder != nullptr && !keeps) {
    // This WATCH is retried, but the earlier ones on the link are lost.
    client.forwarded.has_lost_watch |= call.use == NodeLink::Use::kWatches && !watched.empty();
    Release(client, outcome.fate == NodeLink::Fate::kAnswered ? Reuse::kYes : Reuse::kNo);
  }
  if (client.killed()) return Finish(call, {});
  if (outcome.fate == NodeLink::Fate::kAnswered)
    return call.is_trial ? EndTrial(link, call, outcome.reply) : Answer(call, outcome.reply);
  // The watch was lost with the link, so EXEC returns nil.
  if (outcome.fate == NodeLink::Fate::kNotRun && call.use == NodeLink::Use::kUsesWatch) {
    return Finish(call, NothingFor(client.session()));
  }
  SendAgain(outcome);
}

void NodeForwarder::Answer(const Call& call, std::string_view reply) {
  if (!call.place.in_doubt || !reply.starts_with('-')) return Finish(call, reply);
  // An error without the kRan prefix does not say whether the first attempt ran.
  if (!reply.starts_with(errors::kRan)) return Disconnect(call);
  Finish(call, reply.substr(errors::kRan.size()));
}

void NodeForwarder::SendAgain(const NodeLink::Outcome& outcome) {
  Call call = outcome.call;
  call.goes_to_nearest = false;
  if (outcome.ends_round) ++call.client->forwarded.refusal_count;
  const bool blocks = call.use == NodeLink::Use::kBlocks;
  const int64_t away_ns = NowNs() - call.sent_ns;
  if (outcome.fate == NodeLink::Fate::kUnknown) {
    // A blocking command has run, if at all, just before its link broke, so its receipt is fresh.
    const bool has_receipt = blocks || away_ns / 1000 < cluster::kReceiptKeptUs / 2;
    if (!call.is_stamped || !has_receipt) return Disconnect(call);
    StampLanes::Doubt(&call.place);
  }
  if (!call.place.in_doubt) lanes_.Close(&call.place);
  if (blocks && away_ns > kConnectNs * 3 / 2) call.give_up_ns = 0;  // a node had taken it
  Buffer command;
  command.Append(outcome.command);
  Park(call, std::move(command));
}

void NodeForwarder::Disconnect(const Call& call) {
  call.client->Kill();
  Finish(call, {});
}

void NodeForwarder::Park(Call call, Buffer command) {
  if (HasLostClient(call)) return Disconnect(call);
  const int64_t now_ns = NowNs();
  if (call.give_up_ns == 0) call.give_up_ns = now_ns + state_.failover_wait_us() * kNsPerUs;
  if (now_ns >= call.give_up_ns || IsInVain(call)) return GiveUp(call);
  ++call.client->forwarded.parked;
  parked_.push_back({.call = call, .command = std::move(command)});
  if (!retry_.active()) retry_.StartOnce(kRetryMs);
}

void NodeForwarder::GiveUp(const Call& call) {
  if (call.place.in_doubt) return Disconnect(call);
  Finish(call, EncodedError(errors::kSlotNotServed));
}

// A client's commands are retried in order, and only once all that it awaits are parked. Otherwise
// two of them could take different links, and the later one could run first. Clients that were refused
// for their own sake come last: one that waits for a lock would have all behind it refused again.
void NodeForwarder::RetryParked(Retry which) {
  has_urgent_ = false;
  std::deque<Parked> all = std::exchange(parked_, {});
  std::ranges::sort(all, IsSentBefore, &Parked::call);
  std::ranges::stable_sort(
      all, {}, [](const Parked& parked) { return parked.call.client->forwarded.refusal_count; });
  const Connection* client = nullptr;
  bool are_all_back = false;
  bool is_due = false;
  for (Parked& parked : all) {
    const Call& call = parked.call;
    if (std::exchange(client, call.client) != call.client) {
      are_all_back = HasLostClient(call) ||
                     call.client->forwarded.parked == call.client->session().replies.awaited();
      is_due = which == Retry::kAll || parked.is_urgent;
    }
    if (!are_all_back || !is_due) {
      has_urgent_ |= parked.is_urgent;
      parked_.push_back(std::move(parked));
      continue;
    }
    --call.client->forwarded.parked;
    NodeLink* const link = HasLostClient(call) ? nullptr : LinkFor(call);
    if (link == nullptr) {
      Park(call, std::move(parked.command));
      continue;
    }
    link->Begin(call.caller)->Append(parked.command.view());
    Add(link, call);
    link->Flush();
  }
  if (!parked_.empty() && !retry_.active()) retry_.StartOnce(kRetryMs);
}

void NodeForwarder::Finish(const Call& call, std::string_view reply) {
  Connection& connection = *call.client;
  ForwardedCalls& calls = connection.forwarded;
  LanePlace place = call.place;
  lanes_.Close(&place);
  if (call.is_trial) {
    calls.tried = nullptr;
    calls.tried_args = std::vector<std::string>();
  }
  if (--calls.awaited == 0) {
    calls.read_slots.clear();
    calls.slot_bits = 0;
    calls.refusal_count = 0;
  }
  NoteForwards(connection);
  parts_.remote->Answer(connection, call.reply_slot, call.wants_reply ? reply : std::string_view());
}

}  // namespace torc

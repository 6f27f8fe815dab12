#include "node/coordinator/txn_coordinator.h"

#include <algorithm>

#include "base/hash.h"
#include "base/memory.h"
#include "base/text.h"
#include "command/acl/access.h"
#include "features/scripting/scripting.h"
#include "node/coordinator/search_plans.h"
#include "node/shard/client_state.h"
#include "node/wire/txn_times.h"
#include "resp/errors.h"
#include "resp/resp_text.h"

namespace torc::cluster {
namespace {

constexpr Route kCoordinatedRoute{.kind = Route::Kind::kCoordinated};

constexpr std::string_view kCallsChangedLibrary =
    "-ERR On standalone-port a function cannot be called after a change of libraries in the same "
    "transaction\r\n";

// The process's first hash seed is drawn at random.
uint64_t OriginOf(const ShardGroupsParts& parts) {
  return HashBytes(std::to_string(parts.shard->index()), parts.options->keyspace.hash_seed);
}

// What a read takes while it queues or is blocked, roughly. A crowd of them must not evict keys.
size_t TransitBytesOf(const TxnRequest& request) {
  if (request.command->Has(kDenyOom) && !request.command->Has(kBlocking)) return 0;
  if (request.is_queue || RunsScript(*request.command)) return 0;
  size_t bytes = sizeof(CoordinatedCommand);
  for (const std::string& arg : request.items[0].args)
    bytes += sizeof(std::string) + (arg.size() < sizeof(std::string) / 2 ? 0 : arg.size());
  return bytes;
}

// Loading the code that is there changes nothing.
bool ChangesLibraries(const Services& services, const Command& command, Argv argv) {
  if (!command.Is(Fanout::kLoadLibrary)) return command.Is(Fanout::kChangeLibraries);
  const auto is_given = [&](const auto& named) { return named.second.code == argv.back(); };
  return std::ranges::none_of(services.process->scripting->functions().libraries(), is_given);
}

}  // namespace

TxnCoordinator::TxnCoordinator(CallLink* link, Scratch* scratch, LocalReads* reads)
    : state_(&link->state()),
      table_(*state_->parts.commands),
      rng_(OriginOf(state_->parts)),
      queues_(link, OriginOf(state_->parts), &last_number_),
      blocked_(link, OriginOf(state_->parts)),
      parts_{link,     scratch, &table_, &scripts_,    &rng_,    OriginOf(state_->parts),
             &queues_, &ready_, reads,   &admissions_, &blocked_} {
  using enum CallMessage::Kind;
  link->Serve({kAnswer, kNodeAnswer, kWaiting, kWake, kReadAnswer}, {},
              [this](CallMessage&& message) { Receive(std::move(message)); });
}

// --- Which way a command goes

std::optional<Route> TxnCoordinator::RouteOf(const Session& client, const Command& command,
                                             Argv argv) {
  const CommandTable::Row row = table_.Of(command, argv);
  const bool is_queued = client.transaction != nullptr && !command.Has(kNeverQueued);
  // A single server queues CLUSTER, and has the error among the replies of EXEC.
  if (is_queued && row.refusal == errors::kClusterDisabled) return Route();
  if (row.way == Way::kRefused) return Route::Refused(row.refusal);
  const bool runs_queue = client.transaction != nullptr && command.Has(kRunsQueue);
  if (row.way == Way::kLocal && !runs_queue && !is_queued) {
    return command.SpeaksByPushes() ? std::optional(Route()) : std::nullopt;
  }
  if (row.way != Way::kNodes && row.way != Way::kLocal && state_->map().primaries.empty())
    return Route::Refused(errors::kClusterDown);
  if (runs_queue) return RouteOfQueue(client);
  if (client.transaction != nullptr) {
    return row.refusal.empty() ? Route() : Route::Refused(row.refusal);
  }
  int slot = kNoSlot;
  const SlotGrouping grouping = row.refusal.empty() ? state_->GroupingFor(client) : SlotGrouping();
  if (row.way == Way::kKeys && (!IsObservedHere(client) || !row.refusal.empty()) &&
      (command.has_one_key || SlotOfCall(command, argv, {}, &slot, grouping))) {
    return std::nullopt;
  }
  if (row.way == Way::kScript && MayTryAtLeader(client, command, argv) && trials_.Admits(argv[1]))
    return std::nullopt;
  return row.plan != nullptr || row.refusal.empty() ? kCoordinatedRoute
                                                    : Route::Refused(row.refusal);
}

// Functions are not tried: the leader may lack a library that this node has.
bool TxnCoordinator::MayTryAtLeader(const Session& client, const Command& command,
                                    Argv argv) const {
  int slot = kNoSlot;
  if (command.Has(kRunsFunction) || !RunsScript(command) || !client.standalone ||
      client.reply_mode != ReplyMode::kOn || IsObservedHere(client) ||
      !SlotOfCall(command, argv, {}, &slot, state_->GroupingFor(client)) || slot == kNoSlot)
    return false;
  return !command.Has(kRunsDigest) ||
         state_->services().process->scripting->scripts().Peek(argv[1]) != nullptr;
}

bool TxnCoordinator::RunsAtLeader(const Command& command, Argv argv) const {
  const CommandTable::Row row = table_.Of(command, argv);
  return row.way == Way::kKeys && row.refusal.empty() && command.spec.group != torc::Group::kSearch;
}

// Only what Redis Cluster refuses takes another way. So does WATCH, for an EXEC that may follow.
std::optional<Route> TxnCoordinator::RouteAcrossSlots(const Session& client, const Command& command,
                                                      Argv argv) {
  const ClusterMap& cluster_map = state_->map();
  const bool has_watches = client.cluster != nullptr && client.cluster->watches != nullptr;
  if (client.visiting || client.forward_round != 0 || !client.watches.empty()) return std::nullopt;
  if (!has_watches && client.tracking != nullptr) return std::nullopt;
  int slot = kNoSlot;
  if (client.transaction == nullptr) {
    const bool fits = command.has_one_key || SlotOfCall(command, argv, {}, &slot);
    return fits && !command.Is(Fanout::kWatch) ? std::nullopt : RouteOf(client, command, argv);
  }
  // Where its commands run is decided by EXEC.
  if (!command.Has(kRunsQueue) || client.transaction->aborted) return Route();
  bool fits = !has_watches;
  std::string_view refusal;
  std::vector<std::string_view> views;
  for (size_t i = 0; i < client.transaction->size(); ++i) {
    const Command& queued = client.transaction->command(i);
    const Argv args = client.transaction->Args(i, &views);
    fits &= SlotOfCall(queued, args, {}, &slot);
    if (refusal.empty()) refusal = table_.Of(queued, args).refusal;
  }
  if (fits) return std::nullopt;
  if (cluster_map.primaries.empty()) refusal = errors::kClusterDown;
  return refusal.empty() ? kCoordinatedRoute : Route::Refused(refusal);
}

std::optional<Route> TxnCoordinator::AwaitMetadataLock(const Session& client,
                                                       const Command& command, Argv argv) const {
  const Transaction* const queue = client.transaction.get();
  // Those of indexes are coordinated, and take the lock themselves.
  bool needs_lock = queue == nullptr && command.spec.group != torc::Group::kSearch &&
                    NeedsMetadataLock(*state_, command, argv);
  if (queue != nullptr && command.Has(kRunsQueue) && !queue->aborted) {
    std::vector<std::string_view> args;
    for (size_t i = 0; i < queue->size() && !needs_lock; ++i) {
      const Command& queued = queue->command(i);
      needs_lock = queued.reach == Reach::kProcess &&
                   NeedsMetadataLock(*state_, queued, queue->Args(i, &args));
    }
  }
  if (!needs_lock || client.visiting || !state_->map().founded) return std::nullopt;
  const MonoUs now = parts_.link->now();
  const MetadataHold::Answer answer = state_->metadata_hold.Want(now);
  if (answer == MetadataHold::Answer::kHeld) return std::nullopt;
  if (answer == MetadataHold::Answer::kUnavailable) return Route::Refused(kMetadataIsLocked);
  return state_->ended_waits.ParkUntil(WaitCause::kMetadata, now + kTxnLookUs);
}

// A forwarded command leaves no trace on its client's node.
bool TxnCoordinator::IsObservedHere(const Session& client) const {
  return client.tracking != nullptr || state_->services().process->monitors->any();
}

// One leader can run a queue that has only keys of one partition.
std::optional<Route> TxnCoordinator::RouteOfQueue(const Session& client) const {
  const Transaction& queue = *client.transaction;
  if (queue.aborted) return Route();
  if (client.cluster != nullptr && client.cluster->watches != nullptr) return kCoordinatedRoute;
  int slot = kNoSlot;
  bool has_local = false;
  std::vector<std::string_view> views;
  for (size_t i = 0; i < queue.size(); ++i) {
    const Argv argv = queue.Args(i, &views);
    const Way way = table_.Of(queue.command(i), argv).way;
    has_local |= way == Way::kLocal;
    if (way == Way::kLocal) continue;
    if (way != Way::kKeys ||
        !SlotOfCall(queue.command(i), argv, {}, &slot, state_->GroupingFor(client)))
      return kCoordinatedRoute;
  }
  if (slot == kNoSlot) return Route();
  return has_local || IsObservedHere(client) ? std::optional(kCoordinatedRoute) : std::nullopt;
}

// --- A command begins

TxnRequest::Item TxnCoordinator::ItemOf(const Command& command, Argv argv, DbIndex db) const {
  TxnRequest::Item item{&command, {argv.begin(), argv.end()}, db, table_.Of(command, argv)};
  if (state_->parts.commands->has_renamed()) item.args[0] = command.own_name();
  return item;
}

// What surely has to reach the leaders. Too much is refused before it is copied for each step.
size_t TxnCoordinator::TravellingBytes(const Command& command, Argv argv) const {
  return table_.Of(command, argv).way == Way::kKeys ? ArgumentBytes(argv) : 0;
}

void TxnCoordinator::AddQueue(Session& client, TxnRequest* request) const {
  Transaction& queue = *client.transaction;
  request->is_queue = true;
  request->watches = client.cluster->watches;
  std::vector<std::string_view> views;
  size_t bytes = 0;
  for (size_t i = 0; i < queue.size(); ++i)
    bytes += TravellingBytes(queue.command(i), queue.Args(i, &views));
  request->is_too_large = bytes > kTxnBytesMax;
  if (request->is_too_large) return;
  DbIndex db = client.db;
  bool changes_libraries = false;
  for (size_t i = 0; i < queue.size(); ++i) {
    const Argv argv = queue.Args(i, &views);
    TxnRequest::Item& item = request->items.emplace_back(ItemOf(queue.command(i), argv, db));
    // These run once, after the commit, which a pause would hold up.
    if (ChangesSharedText(*item.command) || item.command->Has(kPausesClients) ||
        item.command->Is(Fanout::kCursor))
      item.row = {};
    queue.selected = db;
    if (!MayDoEverything(client) && !CheckAccess(client, queue.command(i), argv).allowed()) {
      item.refusal = "-NOPERM The rights of this user changed while the transaction was queued\r\n";
    } else if (item.row.way == Way::kRefused) {
      item.refusal = EncodedError(item.row.refusal);
    } else if (ChangesLibraries(state_->services(), *item.command, argv)) {
      changes_libraries = true;
    } else if (changes_libraries && item.command->Has(kRunsFunction)) {
      item.refusal = kCallsChangedLibrary;
    } else if (queue.command(i).Has(kSelectsDatabase)) {
      const int64_t index = ParseInt64(argv[1]).value_or(-1);
      const bool exists = index >= 0 && index < DatabasesOf(client, state_->parts.options->command);
      if (exists) db = DbIndex(static_cast<uint32_t>(index));
    }
  }
  queue.selected.reset();
}

// A key that is watched already is not sent again: after a failover that would hide a change.
void TxnCoordinator::AddWatches(Session& client, uint64_t number, TxnRequest* request) {
  std::shared_ptr<RemoteWatches>& watches = client.cluster->watches;
  if (watches == nullptr) {
    watches = std::make_shared<RemoteWatches>(RemoteWatches{.number = number});
    const MonoUs now = parts_.link->now();
    watches_.push_back({watches, now + kWatchRefreshUs});
    watches_at_ = std::min(watches_at_, now + kTxnLookUs);
  }
  request->interest = watches->number;
  Words& args = request->items[0].args;
  const auto is_known = [&](const std::string& key) {
    return !watches->keys.emplace(client.db, key).second;
  };
  args.erase(std::remove_if(args.begin() + 1, args.end(), is_known), args.end());
}

TxnRequest TxnCoordinator::RequestOf(Session& client, const Command& command, Argv argv) const {
  TxnRequest request;
  request.command = &command;
  if (command.Has(kRunsQueue)) {
    AddQueue(client, &request);
  } else {
    request.items.push_back(ItemOf(command, argv, client.db));
    request.is_too_large = TravellingBytes(command, argv) > kTxnBytesMax;
  }
  return request;
}

void TxnCoordinator::Begin(Session& client, const Command& command, Argv argv) {
  const uint64_t number = last_number_ += kAttemptNumbers;
  TxnRequest request = RequestOf(client, command, argv);
  if (MayTryAtLeader(client, command, argv)) trials_.NoteCoordinated(argv[1]);
  if (command.Is(Fanout::kWatch)) AddWatches(client, number, &request);
  client.cluster->coordinated = number;
  Add(number, client, std::move(request));
}

uint64_t TxnCoordinator::BeginAside(Session& client, const Command& command, Argv argv,
                                    TxnRequest::OnReply on_reply) {
  const uint64_t number = last_number_ += kAttemptNumbers;
  TxnRequest request = RequestOf(client, command, argv);
  request.on_reply = std::move(on_reply);
  Add(number, client, std::move(request));
  return number;
}

void TxnCoordinator::Add(uint64_t number, Session& client, TxnRequest request) {
  const Command& command = *request.command;
  if (command.Has(kWrite) || command.Has(kRunsQueue) || RunsScript(command))
    NoteWrite(client, std::nullopt, WriteCopies::kMost, state_->parts);
  TransitClaim claim(TransitBytesOf(request));
  commands_[number] = {
      std::make_unique<CoordinatedCommand>(&parts_, number, &client, std::move(request)),
      {},
      std::move(claim)};
  ready_.insert(number);
}  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): the map owns it

void TxnCoordinator::Forget(Session& client) {
  client.cluster->postponed.reset();
  Forget(std::exchange(client.cluster->coordinated, 0));
}

void TxnCoordinator::Forget(uint64_t number) {
  const auto found = commands_.find(number);
  if (found == commands_.end()) return;
  found->second.command->Abandon();
  ready_.insert(found->first);
}

void TxnCoordinator::Unblock(const Session& client, std::string_view error) {
  const auto found = commands_.find(client.cluster->coordinated);
  if (found == commands_.end()) return;
  found->second.command->Unblock(error);
  // The shard may be borrowed, and about to sleep.
  PostCall(state_, {NodeId(state_->map().own_id), static_cast<uint32_t>(state_->index())},
           {.kind = CallMessage::Kind::kWaiting, .id = {parts_.origin, found->first}});
}

// --- It goes on

void TxnCoordinator::Receive(CallMessage&& message) {
  const uint64_t number = message.id.number & ~(kAttemptNumbers - 1);
  if (message.id.origin == parts_.origin && queues_.Receive(number, &message)) return;
  const auto found = commands_.find(number);
  if (message.id.origin != parts_.origin || found == commands_.end()) {
    if (message.kind != CallMessage::Kind::kWake) return;
    // Its kDrop may have gone to the last leader, and later waiters would leave it its turn.
    return parts_.link->Send(
        message.from,
        {.kind = CallMessage::Kind::kDrop, .id = message.id, .partition = message.partition});
  }
  found->second.command->Receive(std::move(message));
  ready_.insert(found->first);
}

MonoUs TxnCoordinator::due() const {
  const MonoUs due = std::min({watches_at_, queues_.due(), blocked_.due(), admissions_.reads.due(),
                               admissions_.large_reads.due(), admissions_.attempts.due()});
  return due_.empty() ? due : std::min(due, due_.begin()->first);
}

void TxnCoordinator::Advance() {
  const MonoUs now = parts_.link->now();
  while (!due_.empty() && due_.begin()->first <= now) {
    ready_.insert(due_.extract(due_.begin()).value().second);
  }
  if (state_->shard().exclusive()) ready_.merge(needing_all_);
  if (state_->shard().exclusive()) needing_all_.clear();
  do {
    while (!ready_.empty()) Advance(ready_.extract(ready_.begin()).value());
    queues_.Advance();
    for (Admission* admission :
         {&admissions_.reads, &admissions_.large_reads, &admissions_.attempts}) {
      admission->set_distance_us(state_->map().distance_us);
      admission->AdmitQueued(now, &ready_);
    }
  } while (!ready_.empty());
  blocked_.Renew(now);
  if (now >= watches_at_) LookAtWatches(now);
}

void TxnCoordinator::Advance(uint64_t number) {
  const auto found = commands_.find(number);
  if (found == commands_.end()) return;
  Entry& entry = found->second;
  const CoordinatedCommand::Next next = entry.command->Advance();
  if (next == CoordinatedCommand::Next::kOver || entry.due != entry.command->due()) {
    due_.erase({entry.due, number});
  }
  if (next == CoordinatedCommand::Next::kOver) {
    entry.command->EndWait();
    commands_.erase(found);
  } else if (next == CoordinatedCommand::Next::kAllShards) {
    needing_all_.insert(number);
  } else {
    due_.emplace(entry.due = entry.command->due(), number);
  }
}

void TxnCoordinator::LookAtWatches(MonoUs now) {
  watches_.remove_if([&](Watches& watches) {
    const bool is_over = watches.keys.use_count() == 1;
    if (!is_over && now < watches.refresh_at) return false;
    watches.refresh_at = now + kWatchRefreshUs;
    std::set<PartitionId> partitions;
    for (const auto& [db, key] : watches.keys->keys) {
      partitions.insert(state_->keyspace().Ref(key).partition);
    }
    for (const PartitionId partition : partitions) {
      parts_.link->SendToLeader(
          {.kind = is_over ? CallMessage::Kind::kDrop : CallMessage::Kind::kRefresh,
           .id = {parts_.origin, watches.keys->number},
           .partition = partition});
    }
    return is_over;
  });
  watches_at_ = watches_.empty() ? MonoUs(INT64_MAX) : now + kTxnLookUs;
}

}  // namespace torc::cluster

#include "replication/replication.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "command/blocking.h"
#include "command/dispatch/dispatcher.h"
#include "resp/errors.h"

namespace torc {
namespace {

constexpr std::string_view kAskForAcknowledgement =
    "*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n";
constexpr std::string_view kUnblocked =
    "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)";

}  // namespace

Replication::Replication(Parts parts)
    : parts_(std::move(parts)),
      rng_(parts_.entropy->Seed()),
      stream_(parts_.streams.size(), parts_.wake),
      service_({.options = parts_.options,
                .output_limits = parts_.output_limits,
                .services = &parts_.shard->services(),
                .snapshots = parts_.snapshots,
                .disk = parts_.disk,
                .queue = parts_.queue,
                .rng = &rng_,
                .stream = &stream_,
                .history = &history_,
                .feeders = &parts_.feeders,
                .place = [this] { return Place(); }}) {
  for (ReplicaFeeder* feeder : parts_.feeders) feeder->Join(&stream_, parts_.disk);
  parts_.shard->services().process->replication = this;
  parts_.shard->AddBackground(this);
}

Replication::~Replication() {
  DetachShards();
  parts_.shard->RemoveBackground(this);
  parts_.shard->services().process->replication = nullptr;
}

void Replication::Start(const RdbLoadStats& loaded) {
  const bool has_place =
      loaded.stream_position >= 0 && loaded.stream_id.size() == ReplicationHistory::kIdBytes;
  const auto position = static_cast<uint64_t>(std::max<int64_t>(loaded.stream_position, 0));
  const bool will_follow = !parts_.options->primary_host.empty();
  if (has_place) {
    stream_.Restart(position);
    will_follow ? history_.Follow(loaded.stream_id) : history_.Continue(loaded.stream_id, position);
    active_ = true;
    alone_since_ms_ = NowMs();
  }
  if (will_follow) {
    BeginFollowing(parts_.options->primary_host, parts_.options->primary_port);
    link_->Select(loaded.stream_db);
  } else if (active_) {
    AttachShards();
  }
  (void)ApplyOptions().ok();
}

Status Replication::ApplyOptions() {
  stream_.KeepBytes(static_cast<uint64_t>(parts_.options->backlog_bytes));
  UpdateGate();
  return Status::Ok();
}

// --- The stream

void Replication::Activate() {
  if (active_) return;
  active_ = true;
  alone_since_ms_ = NowMs();
  history_.Begin();
  if (link_ == nullptr) AttachShards();
}

void Replication::Deactivate() {
  active_ = false;
  DetachShards();
  stream_.Restart(stream_.end());
  history_.Begin();
}

void Replication::AttachShards() {
  if (std::exchange(attached_, true)) return;
  stream_.SelectAnew();
  for (ShardStream* shard : parts_.streams) shard->Attach(&stream_);
}

void Replication::DetachShards() {
  if (!std::exchange(attached_, false)) return;
  for (ShardStream* shard : parts_.streams) shard->Detach();
}

void Replication::HandOverAll() {
  for (ShardStream* shard : parts_.streams) shard->HandOver();
}

StreamPlace Replication::Place() {
  if (!active_) return {};
  HandOverAll();
  return {.id = history_.id(),
          .position = stream_.end(),
          .db = (link_ == nullptr ? stream_.selected() : link_->db()).value()};
}

StreamPlace Replication::BeginReading() {
  Activate();
  alone_since_ms_ = NowMs();
  StreamPlace place = Place();
  stream_.SelectAnew();
  return place;
}

bool Replication::ReadBehind(std::string_view id, uint64_t position, size_t bytes_max,
                             Buffer* out) {
  if (!active_) return false;
  HandOverAll();
  const bool is_there = position >= stream_.begin() && position <= stream_.end();
  if (!is_there || !history_.Holds(id, position)) return false;
  alone_since_ms_ = NowMs();
  stream_.Read(&position, bytes_max, out);
  return true;
}

void Replication::AskForAcknowledgements() {
  // A replica's stream is its primary's; that asks itself.
  if (link_ != nullptr || service_.count() == 0) return;
  HandOverAll();
  stream_.AppendCommands(kAskForAcknowledgement);
}

// --- Following

bool Replication::Follow(std::string_view host, int64_t port) {
  if (failover_) EndFailover("it was told whom to follow");
  if (host.empty()) {
    if (link_ != nullptr) StopFollowing();
    return true;
  }
  if (link_ != nullptr && EqualsIgnoreCase(link_->host(), host) && link_->port() == port &&
      !link_->holds_out()) {
    return false;
  }
  BeginFollowing(std::string(host), port);
  return true;
}

void Replication::BeginFollowing(std::string host, int64_t port) {
  const bool was_primary = link_ == nullptr;
  const StreamPlace place = Place();
  if (was_primary) {
    DetachShards();
    EndWaits();
  }
  service_.CancelCopy();
  service_.DisconnectAll();
  if (link_ != nullptr) {
    link_->Abandon();
    left_.push_back(std::move(link_));
  }
  parts_.options->primary_host = host;
  parts_.options->primary_port = port;
  link_ = std::make_unique<PrimaryLink>(
      PrimaryLink::Parts{.options = parts_.options,
                         .loop = parts_.loop,
                         .shard = parts_.shard,
                         .snapshots = parts_.snapshots,
                         .disk = parts_.disk,
                         .queue = parts_.queue,
                         .stream = &stream_,
                         .history = &history_,
                         .received_bytes = &received_bytes_,
                         .own_port = parts_.own_port,
                         .tls = parts_.tls,
                         .data_set_goes =
                             [this] {
                               service_.CancelCopy();
                               service_.DisconnectAll();
                               parts_.snapshots->CancelSave();
                               parts_.end_log();
                               active_ = false;
                             },
                         .data_set_came =
                             [this](bool is_whole) {
                               active_ = is_whole;
                               parts_.begin_log();
                             },
                         .renamed = [this] { service_.DisconnectAll(); }},
      std::move(host), port, active_);
  link_->Select(place.db);
  UpdateGate();
}

void Replication::StopFollowing() {
  Log(LogLevel::kNotice, "MASTER MODE enabled: this server takes writes from now on");
  link_->Abandon();
  left_.push_back(std::move(link_));
  parts_.options->primary_host.clear();
  parts_.options->primary_port = 0;
  history_.TakeOver(stream_.end());
  // They ask again, and hear the new name.
  service_.CancelCopy();
  service_.DisconnectAll();
  alone_since_ms_ = NowMs();
  if (active_) AttachShards();
  UpdateGate();
}

// Whoever waits for a key that only this server's clients could have filled waits for ever.
void Replication::EndWaits() {
  const Services& services = parts_.shard->services();
  if (services.clients == nullptr) return;
  std::vector<Session*> waiting;
  services.clients->ForEach([&](Session& session, const ClientSocket&) {
    if (session.blocked != nullptr) waiting.push_back(&session);
  });
  for (Session* session : waiting) services.dispatcher->EndWait(*session, kUnblocked);
}

void Replication::UpdateGate() {
  CommandGate& gate = parts_.shard->gate();
  const ReplicationOptions& options = *parts_.options;
  // One that takes writes must make room for them itself.
  gate.follows = link_ != nullptr && options.read_only;
  gate.is_stale = link_ != nullptr && !link_->follows() && !options.serves_stale_data;
  gate.replication_refusal = {};
  if (link_ != nullptr) {
    if (options.read_only) gate.replication_refusal = errors::kReadOnly;
  } else if (options.replicas_to_write > 0 &&
             service_.CountGood(NowMs()) < options.replicas_to_write) {
    gate.replication_refusal = errors::kNoReplicas;
  }
}

bool Replication::EndLink(std::string_view address) {
  if (link_ == nullptr || !link_->connected()) return false;
  if (!address.empty() && link_->Address() != address) return false;
  link_->End("CLIENT KILL has ended it");
  return true;
}

// --- Replicas

void Replication::Serve(Session& session, const Services& home, const Request& request,
                        ReplyWriter& reply) {
  if (parts_.gives_copies_only) {
    const ReplicaSession* const replica = session.replica.get();
    if (replica == nullptr || replica->wants == ReplicaSession::Wants::kAll) {
      return reply.Error(
          "ERR A cluster's node has no replicas of this kind; it gives copies of what it leads "
          "(redis-cli --rdb)");
    }
    return service_.Serve(session, home, request, false, reply);
  }
  if (request.takes_over) {
    if (link_ == nullptr) return reply.Error("ERR PSYNC FAILOVER can't be sent to a master.");
    if (request.id != history_.id()) {
      return reply.Error("ERR PSYNC FAILOVER replid must match my replid.");
    }
    Log(LogLevel::kWarning, "Failover request received: this server takes over");
    StopFollowing();
  }
  if (link_ != nullptr && !link_->follows()) {
    return reply.Error("NOMASTERLINK Can't SYNC while not connected with my master");
  }
  const bool is_kept = active_;
  Activate();
  HandOverAll();
  service_.Serve(session, home, request, is_kept, reply);
}

// --- Failover: writes wait until a replica has all that there is; then it takes over.

Session* Replication::ReplicaFor(const Failover& failover, bool caught_up) const {
  for (Session* session : service_.replicas()) {
    const ReplicaSession& replica = *session->replica;
    if (replica.phase != ReplicaSession::Phase::kFollows) continue;
    const ReplicaService::Address address = service_.AddressOf(*session);
    const bool is_meant =
        failover.host.empty() || (address.host == failover.host && address.port == failover.port);
    if (is_meant && (!caught_up || replica.acknowledged == stream_.end())) return session;
  }
  return nullptr;
}

Status Replication::BeginFailover(const Failover& failover) {
  if (failover_) return Status::Unavailable("FAILOVER already in progress.");
  if (link_ != nullptr) {
    return Status::Unavailable("FAILOVER is not valid when server is a replica.");
  }
  if (service_.count() == 0) {
    return Status::Unavailable("FAILOVER requires connected replicas.");
  }
  if (ReplicaFor(failover, false) == nullptr) {
    return Status::Unavailable(failover.host.empty() ? "FAILOVER requires connected replicas."
                                                     : "FAILOVER target HOST and PORT is not a "
                                                       "replica.");
  }
  failover_ = Handover{.to = failover,
                       .deadline_ms = failover.timeout_ms > 0 ? NowMs() + failover.timeout_ms : 0};
  Log(LogLevel::kNotice, "FAILOVER requested: writes wait until a replica has caught up");
  PauseState& pause = parts_.shard->pause();
  pause = {.mode = PauseMode::kWrites, .until = UnixMs(INT64_MAX)};
  AskForAcknowledgements();
  return Status::Ok();
}

Status Replication::AbortFailover() {
  if (!failover_) return Status::Unavailable("No failover in progress.");
  // Nobody takes writes while the other one does not answer.
  if (failover_->asked && link_ != nullptr) StopFollowing();
  EndFailover("it was aborted");
  return Status::Ok();
}

void Replication::EndFailover(const char* how) {
  Log(LogLevel::kNotice, "The failover ends: %s", how);
  failover_.reset();
  parts_.shard->pause() = {};
  ServerControl* const server = parts_.shard->services().process->server;
  if (server != nullptr) server->WakeParked(WaitCause::kPause);
}

void Replication::StepFailover() {
  if (failover_->asked) {
    if (link_ != nullptr && link_->follows()) return EndFailover("the replica has taken over");
    if (link_ == nullptr || !link_->refused_to_take_over()) return;
    StopFollowing();
    return EndFailover("Failover target rejected psync request");
  }
  const bool is_late = failover_->deadline_ms > 0 && NowMs() >= failover_->deadline_ms;
  Session* target = ReplicaFor(failover_->to, true);
  if (target == nullptr && is_late && failover_->to.force)
    target = ReplicaFor(failover_->to, false);
  if (target == nullptr) {
    if (is_late) return EndFailover("no replica has caught up in time");
    return AskForAcknowledgements();
  }
  const ReplicaService::Address address = service_.AddressOf(*target);
  // Here and below in Redis's words: alerts look for them.
  if (is_late) Log(LogLevel::kNotice, "Failover timeout: time out exceeded, failing over.");
  failover_->asked = true;
  BeginFollowing(address.host, address.port);
  link_->AskToTakeOver();
}

// --- Turns and time

bool Replication::HasStep() const {
  return !left_.empty() || (link_ != nullptr && link_->HasStep()) || service_.HasStep();
}

bool Replication::Step() {
  left_.clear();
  bool more = false;
  if (link_ != nullptr && link_->HasStep() && parts_.shard->keyspace().locks().keys_are_locked()) {
    more = true;  // a read has yielded in the middle of a value, and the primary's changes wait
  } else if (link_ != nullptr && link_->HasStep()) {
    const bool followed = link_->follows();
    more = link_->Step();
    if (link_->follows() != followed) UpdateGate();
  }
  if (service_.HasStep()) more |= service_.Step();
  return more;
}

void Replication::EveryTick() {
  // Replicas know no more than what was saved last, and go on from there.
  if (parts_.loop->stop_requested()) return;
  const int64_t now_ms = NowMs();
  if (link_ != nullptr) link_->EveryTick();
  service_.EveryTick(now_ms);
  if (link_ == nullptr && active_) {
    if (!failover_) service_.PingAll(now_ms);
    if (service_.count() > 0) alone_since_ms_ = now_ms;
    const int64_t kept_ms = parts_.options->backlog_s * kMsPerS;
    if (kept_ms > 0 && now_ms - alone_since_ms_ > kept_ms) Deactivate();
  }
  if (failover_) StepFailover();
  UpdateGate();
}

// --- What is told

void Replication::WriteRole(ReplyWriter& reply) const {
  if (link_ == nullptr) {
    reply.Array(3);
    reply.Bulk("master");
    reply.Integer(static_cast<int64_t>(stream_.end()));
    return service_.WriteRole(reply);
  }
  reply.Array(5);
  reply.Bulk("slave");
  reply.Bulk(link_->host());
  reply.Integer(link_->port());
  reply.Bulk(link_->StateName());
  reply.Integer(link_->follows() ? static_cast<int64_t>(stream_.end()) : -1);
}

void Replication::ResetStats() {
  service_.ResetStats();
  received_bytes_ = 0;
  for (ReplicaFeeder* feeder : parts_.feeders) feeder->ResetStats();
}

void Replication::WriteStats(InfoWriter& out) const {
  uint64_t sent_bytes = 0;
  for (const ReplicaFeeder* feeder : parts_.feeders) sent_bytes += feeder->sent_bytes();
  out.Field("total_net_repl_input_bytes", received_bytes_.load());
  out.Field("total_net_repl_output_bytes", sent_bytes);
  out.Field("sync_full", service_.full_copies());
  out.Field("sync_partial_ok", service_.continued());
  out.Field("sync_partial_err", service_.refused());
}

void Replication::WriteMemory(InfoWriter& out) const {
  out.Field("mem_replication_backlog", uint64_t{stream_.kept_bytes() - stream_.surplus_bytes()});
  out.Field("mem_total_replication_buffers", uint64_t{stream_.kept_bytes()});
  out.Field("mem_clients_slaves", uint64_t{stream_.surplus_bytes()});
}

void Replication::WriteInfo(InfoWriter& out) const {
  const int64_t now_ms = NowMs();
  const ReplicationOptions& options = *parts_.options;
  out.Field("role", link_ == nullptr ? "master" : "slave");
  if (link_ != nullptr) {
    link_->WriteInfo(out);
    out.Field("slave_priority", options.priority);
    out.Field("slave_read_only", options.read_only ? 1 : 0);
    out.Field("replica_announced", options.announced ? 1 : 0);
  }
  out.Field("connected_slaves", uint64_t{service_.count()});
  if (options.replicas_to_write > 0)
    out.Field("min_slaves_good_slaves", service_.CountGood(now_ms));
  service_.WriteInfo(out, now_ms);
  out.Field("master_failover_state", !failover_         ? "no-failover"
                                     : failover_->asked ? "failover-in-progress"
                                                        : "waiting-for-sync");
  out.Field("master_replid", history_.id());
  out.Field("master_replid2", history_.earlier_id());
  out.Field("master_repl_offset", stream_.end());
  out.Field("second_repl_offset", history_.earlier_end() == ReplicationHistory::kNone
                                      ? int64_t{-1}
                                      : history_.earlier_end() + 1);
  out.Field("repl_backlog_active", active_ ? 1 : 0);
  out.Field("repl_backlog_size", options.backlog_bytes);
  out.Field("repl_backlog_first_byte_offset", active_ ? stream_.begin() + 1 : uint64_t{0});
  out.Field("repl_backlog_histlen", active_ ? uint64_t{stream_.kept_bytes()} : uint64_t{0});
}

}  // namespace torc

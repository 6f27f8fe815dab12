#include "replication/replica_service.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "command/session/outbox.h"
#include "ds/partition_set.h"
#include "net/socket_silence.h"

namespace torc {
namespace {

using Phase = ReplicaSession::Phase;
using Wants = ReplicaSession::Wants;

constexpr std::string_view kPing = "*1\r\n$4\r\nPING\r\n";

std::string_view StateName(Phase phase) {
  switch (phase) {
    case Phase::kAwaitsCopy:
      return "wait_bgsave";
    case Phase::kGetsCopy:
    case Phase::kLoadsCopy:
      return "send_bulk";
    default:
      return "online";
  }
}

bool HasFieldDeadlines(const Keyspace& keyspace) {
  for (const DbIndex db : keyspace.NonEmptyDatabases()) {
    for (const PartitionId partition :
         PartitionSet::All(static_cast<size_t>(keyspace.options().partition_count))) {
      if (keyspace.TableOf(db, partition)->parts_deadline_count > 0) return true;
    }
  }
  return false;
}

// Another server's replica would keep fields for ever whose TTLs its copy does not have.
RdbDialect DialectFor(const ReplicaSession& replica, const Services& services) {
  constexpr int64_t kValkeyWithFieldTtls = 9;
  const auto has_deadlines = [](const Keyspace* shard) { return HasFieldDeadlines(*shard); };
  if (replica.is_torc || !replica.knows_places || replica.port == 0 ||
      std::ranges::none_of(services.process->dataset->shards(), has_deadlines))
    return RdbDialect::kOwn;
  return replica.valkey_major >= kValkeyWithFieldTtls ? RdbDialect::kValkey : RdbDialect::kRedis;
}

}  // namespace

ReplicaService::~ReplicaService() {
  CancelCopy();
  copy_.reset();
  for (const auto& copy : copies_) (void)parts_.disk->Remove(copy->path).ok();
}

// --- Those who ask

void ReplicaService::Serve(Session& session, const Services& home,
                           const ReplicationControl::Request& request, bool is_kept,
                           ReplyWriter& reply) {
  if (session.replica == nullptr) session.replica = std::make_unique<ReplicaSession>();
  ReplicaSession& replica = *session.replica;
  if (replica.phase != Phase::kGreets) return;  // once is enough
  replica.heard_ms = parts_.services->process->clock->WallMs();
  replica.knows_places = !request.id.empty();
  replicas_.push_back(&session);
  (*parts_.feeders)[home.keyspace->shard_index()]->Add(&session);
  if (is_kept && replica.knows_places && Continue(session, request, reply)) return;
  if (!is_kept && request.position > 0) ++refused_;
  replica.phase = Phase::kAwaitsCopy;
  awaits_copy_ = true;
  // A copy under way is older than this request. Only the stream behind it makes up for that.
  if (copy_ != nullptr && replica.wants == Wants::kAll && MayHave(session, *copy_))
    GiveCopy(session);
}

// Whether all that it lacks is still there: then it gets that, and no copy.
bool ReplicaService::Continue(Session& session, const ReplicationControl::Request& request,
                              ReplyWriter& reply) {
  ReplicaSession& replica = *session.replica;
  // What it asks for is the first byte that it lacks, from 1 on.
  const uint64_t position = request.position > 0 ? static_cast<uint64_t>(request.position) - 1 : 0;
  const bool is_ours = request.position > 0 && parts_.history->Holds(request.id, position);
  const bool is_there = position >= parts_.stream->begin() && position <= parts_.stream->end();
  if (!is_ours || !is_there) {
    if (request.position <= 0) return false;
    ++refused_;
    const std::string address = AddressOf(session).host;
    if (is_ours) {
      Log(LogLevel::kNotice,
          "Unable to partial resync with replica %s for lack of backlog (it has all up to %llu; "
          "%llu to %llu are kept: see repl-backlog-size)",
          address.c_str(), static_cast<unsigned long long>(position),
          static_cast<unsigned long long>(parts_.stream->begin()),
          static_cast<unsigned long long>(parts_.stream->end()));
    } else {
      Log(LogLevel::kNotice,
          "Partial resynchronization not accepted: replica %s has another history ('%s' up to "
          "%llu; this is '%s')",
          address.c_str(), Escaped(request.id.substr(0, ReplicationHistory::kIdBytes)).c_str(),
          static_cast<unsigned long long>(position), parts_.history->id().c_str());
    }
    return false;
  }
  ++continued_;
  replica.phase = Phase::kFollows;
  replica.position = replica.acknowledged = position;
  parts_.stream->AddReader(&replica.position);
  reply.SimpleString(replica.knows_new_ids ? "CONTINUE " + parts_.history->id() : "CONTINUE");
  Log(LogLevel::kNotice,
      "Partial resynchronization request from %s accepted. Sending %llu bytes of backlog.",
      AddressOf(session).host.c_str(),
      static_cast<unsigned long long>(parts_.stream->end() - position));
  return true;
}

void ReplicaService::Forget(Session& session) {
  if (session.replica == nullptr) return;
  const bool was_there = std::erase(replicas_, &session) > 0;
  if (!was_there) return;
  for (ReplicaFeeder* feeder : *parts_.feeders) feeder->Remove(&session);
  parts_.stream->RemoveReader(&session.replica->position);
  Log(LogLevel::kNotice, "Connection with replica %s lost.", AddressOf(session).host.c_str());
  session.replica.reset();
}

void ReplicaService::Disconnect(Session& session, const std::string& why) {
  Log(LogLevel::kWarning, "Disconnecting replica %s: %s", AddressOf(session).host.c_str(),
      why.c_str());
  parts_.services->clients->Disconnect(session.id, false);
}

// Their connections end a little later; they read no more from now on.
void ReplicaService::DisconnectAll() {
  for (Session* session : std::exchange(replicas_, {})) {
    for (ReplicaFeeder* feeder : *parts_.feeders) feeder->Remove(session);
    parts_.stream->RemoveReader(&session->replica->position);
    parts_.services->clients->Disconnect(session->id, false);
  }
  awaits_copy_ = false;
}

// --- Copies

bool ReplicaService::MayHave(const Session& session, const FirstCopy& copy) const {
  if (copy.spool != nullptr && !(session.replica->takes_marked_copy && copy.spool->has_beginning()))
    return false;
  return copy.functions_only == (session.replica->wants == Wants::kFunctionsOnly) &&
         copy.dialect == DialectFor(*session.replica, *parts_.services);
}

Session* ReplicaService::AwaitingCopy() const {
  const auto waits = [](const Session* session) {
    return session->replica->phase == Phase::kAwaitsCopy;
  };
  const auto at = std::find_if(replicas_.begin(), replicas_.end(), waits);
  return at == replicas_.end() ? nullptr : *at;
}

// Only a file tells the length in advance, and the export of a disk tier cannot be paced.
bool ReplicaService::MustStream(const ReplicaSession& replica, const std::string& path) {
  if (!parts_.options->may_stream_copy || !replica.takes_marked_copy ||
      parts_.services->keyspace->tier() != nullptr)
    return false;
  return std::exchange(has_file_failed_, false) ||
         !parts_.disk->Open(path, Disk::Mode::kReplace).ok();
}

// Frees what all readers have been sent. Returns whether the job may make more.
bool ReplicaService::PaceStreamedCopy() {
  constexpr uint64_t kAheadBytesMax = uint64_t{1} << 20;
  Session* const slowest = LeastCopied(copy_.get());
  if (slowest == nullptr) job_->Cancel();
  if (slowest == nullptr || !job_->status().ok()) return true;
  const uint64_t sent_bytes = slowest->replica->copy_bytes_sent;
  copy_->spool->FreeBefore(sent_bytes);
  const bool has_room = job_->written_bytes() < sent_bytes + kAheadBytesMax;
  if (std::exchange(streamed_bytes_, sent_bytes) != sent_bytes || has_room) streamed_ms_ = MonoMs();
  // The snapshot keeps the old value of each key that changes before its turn. The next step would move
  // them all into the spool, so they are counted first.
  const uint64_t limit_bytes = parts_.output_limits->Of(ClientClass::kReplica).hard_bytes;
  if (MonoMs() - streamed_ms_ > parts_.options->timeout_s * kMsPerS) {
    streamed_ms_ = MonoMs();
    Disconnect(*slowest, "it has read nothing of its copy for repl-timeout seconds");
  } else if (limit_bytes > 0 && job_->untaken_bytes() > limit_bytes) {
    Disconnect(*slowest, "more of its copy waits than client-output-buffer-limit allows");
  } else if (has_room) {
    return true;
  }
  parts_.stream->AwaitMore(parts_.services->keyspace->shard_index());
  return false;
}

void ReplicaService::BeginCopy() {
  const Session* const first = AwaitingCopy();
  awaits_copy_ = first != nullptr;
  if (first == nullptr) return;
  copy_ = std::make_shared<FirstCopy>();
  copy_->functions_only = first->replica->wants == Wants::kFunctionsOnly;
  std::string name;
  for (int i = 1; name.empty(); ++i) {
    name = Format("temp-replica-%d.rdb", i);
    const bool is_taken = std::any_of(copies_.begin(), copies_.end(),
                                      [&](const auto& copy) { return copy->path == name; });
    if (is_taken) name.clear();
  }
  copy_->began_ms = MonoMs();
  copy_->path = name;
  copy_->position = copy_position_ = parts_.place().position;
  parts_.stream->SelectAnew();
  parts_.stream->AddReader(&copy_position_);
  copies_.push_back(copy_);
  auto options = parts_.snapshots->JobOptions(name, "", false);
  options.file.durable = false;
  copy_->dialect = DialectFor(*first->replica, *parts_.services);
  options.header.dialect = options.snapshot.dialect = copy_->dialect;
  std::span<Keyspace* const> shards = parts_.services->process->dataset->shards();
  if (copy_->functions_only) shards = {};
  Log(LogLevel::kNotice, "Starting BGSAVE for SYNC with replicas");
  Disk* disk = parts_.disk;
  if (MustStream(*first->replica, name)) {
    Log(LogLevel::kNotice, "The copy cannot be written to dir, so it is streamed");
    copy_->spool = std::make_shared<CopySpool>(CopySpool::Readers::kSeveral);
    disk = copy_->spool.get();
  }
  job_ = std::make_unique<SnapshotJob>(shards, disk, parts_.queue, std::move(options));
  parts_.snapshots->set_other_job(job_.get(), /*is_paced=*/copy_->spool != nullptr);
  for (Session* session : replicas_) {
    const bool waits = session->replica->phase == Phase::kAwaitsCopy;
    if (waits && MayHave(*session, *copy_)) GiveCopy(*session);
  }
}

void ReplicaService::GiveCopy(Session& session) {
  ReplicaSession& replica = *session.replica;
  ++full_copies_;
  replica.phase = Phase::kGetsCopy;
  replica.heard_ms = parts_.services->process->clock->WallMs();
  replica.copy = copy_;
  replica.copy_file.reset();
  replica.copy_bytes_sent = 0;
  replica.copy_mark = RandomId(parts_.rng);
  replica.position = copy_->position;
  parts_.stream->AddReader(&replica.position);
  if (!replica.knows_places) return;
  const std::string line =
      "+FULLRESYNC " + parts_.history->id() + " " + std::to_string(copy_->position) + "\r\n";
  parts_.services->outbox->Send(session, line);
}

bool ReplicaService::Step() {
  if (job_ == nullptr) {
    if (!parts_.snapshots->job_under_way()) BeginCopy();
    return job_ != nullptr;
  }
  const bool more = (copy_->spool == nullptr || PaceStreamedCopy()) && job_->Step();
  const uint64_t written_bytes = job_->written_bytes();
  if (written_bytes != copy_->written_bytes.load()) {
    copy_->written_bytes.store(written_bytes);
    parts_.stream->Notify();
  }
  if (job_->done()) FinishCopy();
  return more;
}

void ReplicaService::FinishCopy() {
  const Status status = job_->status();
  if (status.ok()) {
    copy_->written_bytes.store(job_->file_bytes());
    copy_->state.store(FirstCopy::State::kWhole);
    Log(LogLevel::kNotice, "The copy for replicas is made: %llu keys, %s",
        static_cast<unsigned long long>(job_->key_count()), HumanBytes(job_->file_bytes()).c_str());
  } else if (status.code() == StatusCode::kUnavailable) {
    copy_->state.store(FirstCopy::State::kFailed);
    Log(LogLevel::kNotice, "The copy for replicas is given up: %s", status.message().c_str());
  } else {
    has_file_failed_ = true;
    copy_->state.store(FirstCopy::State::kFailed);
    Log(LogLevel::kWarning,
        "The copy for replicas could not be made: %s. Check space and permissions in dir",
        status.message().c_str());
  }
  job_.reset();
  copy_.reset();
  parts_.stream->RemoveReader(&copy_position_);
  parts_.snapshots->set_other_job(nullptr);
  parts_.stream->Notify();
  awaits_copy_ = AwaitingCopy() != nullptr;
}

void ReplicaService::CancelCopy() {
  if (job_ == nullptr) return;
  job_->Cancel();
  job_->StepToEnd();
  FinishCopy();
}

void ReplicaService::RemoveOldCopies() {
  std::erase_if(copies_, [this](const std::shared_ptr<FirstCopy>& copy) {
    if (copy.use_count() > 1) return false;
    parts_.queue->Run([disk = parts_.disk, path = copy->path] { (void)disk->Remove(path).ok(); },
                      [] {});
    return true;
  });
}

// --- Time

// A replica acknowledges nothing while it loads its copy, but sends newlines. One that has asked by
// SYNC, or for the copy alone, never speaks.
bool ReplicaService::IsSilent(const Session& session, int64_t now_ms) const {
  const ReplicaSession& replica = *session.replica;
  const int64_t timeout_ms = parts_.options->timeout_s * kMsPerS;
  if (!replica.knows_places || replica.wants != Wants::kAll) return false;
  if (now_ms - replica.heard_ms <= timeout_ms) return false;
  const auto silence_ms =
      SocketSilenceMs(parts_.services->clients->TransportOf(session).descriptor);
  return !silence_ms.has_value() || *silence_ms > timeout_ms;
}

void ReplicaService::LookAt(Session& session, int64_t now_ms) {
  ReplicaSession& replica = *session.replica;
  // Its time counts from the end of its copy.
  if (replica.phase == Phase::kGetsCopy) replica.heard_ms = now_ms;
  if (IsSilent(session, now_ms)) {
    return Disconnect(session, "nothing was heard of it for repl-timeout seconds");
  }
  // It may always lack what is kept for everybody.
  const OutputLimit& limit = parts_.output_limits->Of(ClientClass::kReplica);
  const uint64_t behind_bytes = parts_.stream->end() - replica.position;
  const auto kept_bytes = static_cast<uint64_t>(parts_.options->backlog_bytes);
  if (limit.hard_bytes > 0 && behind_bytes > std::max(limit.hard_bytes, kept_bytes)) {
    return Disconnect(session, "it is behind by more than client-output-buffer-limit allows");
  }
  if (limit.soft_bytes == 0 || behind_bytes <= std::max(limit.soft_bytes, kept_bytes)) {
    replica.behind_since_ms = 0;
    return;
  }
  if (replica.behind_since_ms == 0) replica.behind_since_ms = now_ms;
  if (now_ms - replica.behind_since_ms > limit.soft_seconds * kMsPerS) {
    Disconnect(session, "it has been behind for longer than client-output-buffer-limit allows");
  }
}

void ReplicaService::EveryTick(int64_t now_ms) {
  RemoveOldCopies();
  if (replicas_.empty()) return;
  if (const Session* least = LeastCopied()) {
    least->replica->copy->log.Note("Copying to a replica", CopyProgress(*least->replica));
  }
  const bool says_blank = now_ms - blank_ms_ >= kMsPerS;
  if (says_blank) blank_ms_ = now_ms;
  for (Session* session : std::vector<Session*>(replicas_)) {
    const ReplicaSession& replica = *session->replica;
    const bool waits = replica.phase == Phase::kAwaitsCopy ||
                       (replica.phase == Phase::kGetsCopy && replica.copy_file == nullptr);
    // It would take silence for the end.
    if (waits && says_blank) parts_.services->outbox->Send(*session, "\n");
    if (replica.phase != Phase::kAwaitsCopy) LookAt(*session, now_ms);
  }
}

void ReplicaService::PingAll(int64_t now_ms) {
  // One that comes back behind a restart finds the place that was saved.
  if (pinged_ms_ == 0) pinged_ms_ = now_ms;
  if (replicas_.empty() || now_ms - pinged_ms_ < parts_.options->ping_period_s * kMsPerS) return;
  pinged_ms_ = now_ms;
  parts_.stream->AppendCommands(kPing);
}

// --- What is told of them

Session* ReplicaService::LeastCopied(const FirstCopy* copy) const {
  Session* least = nullptr;
  for (Session* session : replicas_) {
    const ReplicaSession& replica = *session->replica;
    if (replica.phase != Phase::kGetsCopy || replica.copy == nullptr) continue;
    if (copy != nullptr && replica.copy.get() != copy) continue;
    if (least == nullptr || replica.copy_bytes_sent < least->replica->copy_bytes_sent)
      least = session;
  }
  return least;
}

Progress ReplicaService::CopyProgress(const ReplicaSession& replica) const {
  const bool is_being_made = replica.copy == copy_;
  return {.done = replica.copy_bytes_sent,
          .total = is_being_made ? job_->EstimatedBytes() : replica.copy->written_bytes.load(),
          .elapsed_ms = MonoMs() - replica.copy->began_ms};
}

int64_t ReplicaService::CountGood(int64_t now_ms) const {
  const int64_t lag_max_ms = parts_.options->lag_max_s * kMsPerS;
  return std::count_if(replicas_.begin(), replicas_.end(), [=](const Session* session) {
    const ReplicaSession& replica = *session->replica;
    return replica.phase == Phase::kFollows &&
           (lag_max_ms == 0 || now_ms - replica.heard_ms <= lag_max_ms);
  });
}

int64_t ReplicaService::CountBeyond(uint64_t position, bool on_disk) const {
  return std::count_if(replicas_.begin(), replicas_.end(), [=](const Session* session) {
    const ReplicaSession& replica = *session->replica;
    return replica.phase == Phase::kFollows &&
           (on_disk ? replica.on_disk : replica.acknowledged) >= position;
  });
}

ReplicaService::Address ReplicaService::AddressOf(const Session& session) const {
  const ReplicaSession& replica = *session.replica;
  if (!replica.host.empty()) return {replica.host, replica.port};
  std::string peer = parts_.services->clients->TransportOf(session).peer_address;
  peer.resize(std::min(peer.size(), peer.rfind(':')));
  if (peer.size() > 2 && peer.front() == '[') peer = peer.substr(1, peer.size() - 2);
  return {peer, replica.port};
}

void ReplicaService::WriteRole(ReplyWriter& reply) const {
  const auto follows = [](const Session* session) {
    return session->replica->phase == Phase::kFollows;
  };
  reply.Array(static_cast<size_t>(std::count_if(replicas_.begin(), replicas_.end(), follows)));
  for (const Session* session : replicas_) {
    if (!follows(session)) continue;
    const Address address = AddressOf(*session);
    reply.Array(3);
    reply.Bulk(address.host);
    reply.BulkInteger(address.port);
    reply.BulkInteger(static_cast<int64_t>(session->replica->acknowledged));
  }
}

void ReplicaService::WriteInfo(InfoWriter& out, int64_t now_ms) const {
  int number = 0;
  std::optional<uint64_t> acknowledged;  // by all that follow
  for (const Session* session : replicas_) {
    const ReplicaSession& replica = *session->replica;
    const Address address = AddressOf(*session);
    const bool follows = replica.phase == Phase::kFollows;
    if (follows)
      acknowledged = std::min(acknowledged.value_or(parts_.stream->end()), replica.acknowledged);
    out.Field(
        Format("slave%d", number++),
        Format("ip=%s,port=%lld,state=%s,offset=%llu,lag=%lld", InfoText(address.host).c_str(),
               static_cast<long long>(address.port), std::string(StateName(replica.phase)).c_str(),
               static_cast<unsigned long long>(replica.acknowledged),
               static_cast<long long>(follows ? (now_ms - replica.heard_ms) / kMsPerS : 0)));
  }
  if (acknowledged) out.Field("repl_unacknowledged_bytes", parts_.stream->end() - *acknowledged);
  if (const Session* least = LeastCopied()) {
    out.Field("progress_copy_out", CopyProgress(*least->replica).InfoValue());
  }
}

}  // namespace torc

#include "node/coordinator/coordinated_command.h"

#include <algorithm>
#include <span>
#include <utility>

#include "base/cluster_version.h"
#include "base/text.h"
#include "command/acl/access.h"
#include "command/acl/audit_log.h"
#include "command/index_control.h"
#include "command/pool/fill_read.h"
#include "command/tier/readiness.h"
#include "node/coordinator/blocking_call.h"
#include "node/wire/txn_times.h"
#include "resp/errors.h"
#include "resp/resp_text.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kTxnTooLarge =
    "ERR A command or transaction over several slots can move at most 128 MB between nodes. "
    "Nothing was changed";
constexpr std::string_view kTxnTooSlow =
    "TRYAGAIN The command could not get and keep the locks on its keys for 10 seconds. Nothing was "
    "changed";
constexpr std::string_view kScriptRanTooLong =
    "ERR The script was stopped after 5 seconds, the limit on standalone-port. Nothing was changed";
constexpr std::string_view kNodeIsSilent =
    "TRYAGAIN A node of the cluster does not answer. The others have run the command";

std::string NilArrayFor(const Session& client) {
  return client.protocol == 2 ? "*-1\r\n" : "_\r\n";
}

}  // namespace

CoordinatedCommand::CoordinatedCommand(const CoordinatorParts* parts, uint64_t number,
                                       Session* client, TxnRequest request)
    : parts_(parts),
      number_(number),
      client_(client),
      user_(client->user),
      copies_(client->write_copies),
      request_(std::move(request)),
      silence_us_(kParticipantSilenceUs),
      began_at_(parts->link->now()),
      due_(began_at_) {
  if (request_.is_too_large) GiveUp(kTxnTooLarge, true);
  needs_metadata_lock_ = std::ranges::any_of(request_.items, [&](const TxnRequest::Item& item) {
    return NeedsMetadataLock(parts->link->state(), *item.command, ViewsOf(item.args));
  });
  if (needs_metadata_lock_ && user_ != nullptr) user_name_ = user_->name();
  if (request_.is_queue) {
    BeginQueueRead();
    return;
  }
  const TxnRequest::Item& item = request_.items[0];
  if (item.command->Is(Fanout::kDeleteMatches)) {
    deletion_ = std::make_unique<MatchDeletion>(parts->link->state().services(), *client,
                                                ViewsOf(item.args));
    deletion_item_ = item;
    request_.is_unseen = true;
    FollowDeletion();
    return;
  }
  if (OneRoundRead::Covers(*parts->reads, *client, *item.command)) {
    read_.emplace(parts->reads, TxnId{parts->origin, number}, *client, &item.args);
    return;
  }
  const std::vector<std::string_view> argv = ViewsOf(item.args);
  const std::optional<BlockingCall> blocking = BlockingCallOf(*item.command, argv);
  if (!blocking.has_value()) return;
  request_.interest = number;
  for (const std::string_view key : blocking->keys) {
    request_.awaited.insert(request_.awaited.end(),
                            {std::string(key), blocking->takes ? "1" : "0"});
  }
  takes_ = blocking->takes;
  request_.only_probes = takes_ && parts->blocked->HasAlike(request_.awaited);
  if (blocking->timeout_us != 0) wait_until_ = began_at_ + blocking->timeout_us;
}

void CoordinatedCommand::BeginQueueRead() {
  if (request_.is_too_large || !OneRoundRead::CoversQueue(*parts_->reads, *client_)) return;
  std::vector<OneRoundRead::Queued> queue;
  queue.reserve(request_.items.size());
  for (const TxnRequest::Item& item : request_.items) {
    if (!item.refusal.empty()) return;
    queue.push_back({item.command, &item.args});
  }
  read_.emplace(parts_->reads, TxnId{parts_->origin, number_}, *client_, std::move(queue));
}

void CoordinatedCommand::Abandon() {
  const Session* const client = std::exchange(client_, nullptr);
  const Services& services = parts_->link->state().services();
  if (kept_.has_value()) return;
  const std::span<const TxnRequest::Item> items =
      deletion_ != nullptr ? std::span(&deletion_item_, 1) : std::span(request_.items);
  for (const TxnRequest::Item& item : items) {
    if (!MayBeAudited(*item.command)) continue;
    AuditCommand(services, *client,
                 {*item.command, ViewsOf(item.args), item.db, AuditedCall::End::kAbandoned});
  }
}

void CoordinatedCommand::EndWait() {
  ShardState& state = parts_->link->state();
  if (has_metadata_lock_) state.metadata_hold.Unpin();
  LeaveAdmission();
  if (request_.has_waited) {
    --state.shared().blocked_standalone_clients;
    parts_->blocked->Remove(number_, request_.awaited);
  }
  std::set<PartitionId> partitions;
  for (size_t i = 0; i < request_.awaited.size(); i += 2) {
    partitions.insert(state.keyspace().Ref(request_.awaited[i]).partition);
  }
  for (const PartitionId partition : partitions) {
    parts_->link->SendToLeader({.kind = CallMessage::Kind::kDrop,
                                .id = {parts_->origin, number_},
                                .partition = partition});
  }
}

void CoordinatedCommand::Receive(CallMessage&& message) {
  if (message.kind == CallMessage::Kind::kWake) {
    is_woken_ = true;
    // While an attempt is under way, its kind stays.
    if (attempt_ == nullptr && message.verdict == CallMessage::Verdict::kOk)
      request_.only_probes = false;
  } else if (message.kind == CallMessage::Kind::kReadAnswer) {
    if (read_.has_value()) read_->Receive(std::move(message));
  } else if (attempt_ != nullptr && attempt_->id() == message.id) {
    attempt_->Receive(std::move(message));
  }
}

void CoordinatedCommand::Postpone() {
  if (client_->cluster->postponed.has_value() || request_.on_reply != nullptr) return;
  client_->cluster->postponed.emplace();
  postponed_until_ = parts_->link->now() + kPostponeUs;
}

void CoordinatedCommand::EndPostponing() {
  if (client_ == nullptr || !client_->cluster->postponed.has_value()) return;
  const std::string pushes = *std::exchange(client_->cluster->postponed, std::nullopt);
  if (!pushes.empty()) parts_->link->state().shard().outbox().Send(*client_, pushes);
}

void CoordinatedCommand::Unblock(std::string_view error) {
  unblocked_ = error;
}

// It comes before any lock on keys, so it is part of no deadlock.
bool CoordinatedCommand::TakeMetadataLock(MonoUs now) {
  ShardState& state = parts_->link->state();
  if (!needs_metadata_lock_ || has_metadata_lock_ || !state.map().founded) return true;
  const MetadataHold::Answer answer = state.metadata_hold.Want(now);
  if (answer == MetadataHold::Answer::kUnavailable) GiveUp(kMetadataIsLocked, false);
  is_woken_ = false;
  began_at_ = now;
  due_ = now + kTxnRetryUs;
  has_metadata_lock_ = answer == MetadataHold::Answer::kHeld;
  if (has_metadata_lock_) state.metadata_hold.Pin();
  return has_metadata_lock_;
}

bool CoordinatedCommand::IsAdmitted(Admission* admission, MonoUs now) {
  if (admission != admission_) {
    LeaveAdmission();
    admission_ = admission;
    queued_at_ = now;
  }
  if (!queued_at_.has_value()) return true;
  if (!admission->Admits(number_, now)) {
    due_ = std::min(now < postponed_until_ ? postponed_until_ : MonoUs(INT64_MAX),
                    request_.has_waited ? wait_until_ : MonoUs(INT64_MAX));
    return false;
  }
  // Its patience is for the other nodes, not for the queue.
  began_at_ = began_at_ + (now - *std::exchange(queued_at_, std::nullopt));
  return true;
}

// What an operator sends to all nodes does not queue behind a crowd.
bool CoordinatedCommand::MayBeginAttempt(MonoUs now) {
  if (!request_.items.empty() && request_.items[0].row.way == Way::kNodes) return true;
  Admissions& all = *parts_->admissions;
  return IsAdmitted(is_large_read_ ? &all.large_reads : &all.attempts, now);
}

void CoordinatedCommand::LeaveAdmission() {
  if (admission_ != nullptr) std::exchange(admission_, nullptr)->Leave(number_);
  queued_at_.reset();
}

void CoordinatedCommand::BeginAttempt() {
  const TxnRequest::Item* const alone = request_.is_queue ? nullptr : request_.items.data();
  const bool only_looks =
      alone != nullptr && ((alone->row.way == Way::kDatabase && !alone->command->Has(kWrite)) ||
                           alone->command->Is(Fanout::kWatch));
  is_woken_ = false;
  if (std::exchange(is_waiting_, false)) began_at_ = parts_->link->now();
  Postpone();
  attempt_ = std::make_unique<Attempt>(
      Attempt::Parts{.link = parts_->link,
                     .id = AttemptIdOf({parts_->origin, number_}, attempt_count_++),
                     .known = &known_,
                     .locks_first = has_conflicted_ && !request_.only_probes,
                     .holds_locks = !only_looks && !request_.only_probes,
                     .copies = copies_,
                     .silence_us = silence_us_});
  BeginIn(attempt_.get());
}

void CoordinatedCommand::BeginIn(Attempt* attempt) {
  program_ = std::make_unique<TxnProgram>(TxnProgram::Parts{
      .stage = {&parts_->link->state(), parts_->scratch, attempt, client_, parts_->rng, &removed_},
      .link = parts_->link,
      .table = parts_->table,
      .scripts = parts_->scripts,
      .request = &request_});
}

void CoordinatedCommand::EndAttempt() {
  if (attempt_ != nullptr) attempt_->Abort();
  program_.reset();
  attempt_.reset();
  LeaveAdmission();
}

// Nobody but the client can find out whether it has committed, and silence says just that.
void CoordinatedCommand::EndInDoubt() {
  if (client_ != nullptr) client_->close_after_reply = true;
  EndAttempt();
  reply_ = "";
}

CoordinatedCommand::Next CoordinatedCommand::Advance() {
  while (true) {
    const MonoUs now = parts_->link->now();
    const bool is_decided =
        attempt_ != nullptr && (attempt_->state() == Attempt::State::kDeciding ||
                                attempt_->state() == Attempt::State::kCommitted);
    if (now >= postponed_until_) EndPostponing();
    if (queueing_ == Queueing::kCommitted) return Conclude();
    if (queueing_ == Queueing::kQueued) {
      due_ = now < postponed_until_ ? postponed_until_ : MonoUs(INT64_MAX);
      return Next::kWait;
    }
    if (client_ == nullptr && !is_decided) {
      EndAttempt();
      return Next::kOver;
    }
    if (reply_.has_value() && deletion_ != nullptr && !client_->close_after_reply) {
      deletion_->Take(*std::exchange(reply_, std::nullopt), *client_);
      FollowDeletion();
    }
    if (reply_.has_value()) return Conclude();
    if (read_.has_value()) {
      if (const std::optional<Next> next = AdvanceRead(now)) return *next;
    } else if (attempt_ != nullptr) {
      if (const std::optional<Next> next = AdvanceAttempt(now)) return *next;
    } else if (request_.has_waited && is_wait_over(now)) {
      const bool has_error = unblocked_.has_value() && !unblocked_->empty();
      reply_ = has_error ? EncodedError(*unblocked_) : NilArrayFor(*client_);
    } else if (now >= due_ || is_woken_ || queued_at_.has_value()) {
      if (!TakeMetadataLock(now) || JoinsQueue()) {
        LeaveAdmission();
        continue;
      }
      if (!MayBeginAttempt(now)) return Next::kWait;
      BeginAttempt();
      due_ = now + kTxnLookUs;
    } else {
      return Next::kWait;
    }
  }
}

std::optional<CoordinatedCommand::Next> CoordinatedCommand::AdvanceRead(MonoUs now) {
  using enum OneRoundRead::Progress;
  Admissions& all = *parts_->admissions;
  if (!IsAdmitted(is_large_read_ ? &all.large_reads : &all.reads, now)) return Next::kWait;
  const OneRoundRead::Progress progress = HasLostRights() ? kFailed : read_->Advance(now);
  is_large_read_ |= progress == kIsLarge;
  if (progress == kIsLarge) return std::nullopt;
  due_ = progress == kWaits ? read_->due() : now;
  if (progress == kWaits) return Next::kWait;
  if (progress == kDone && request_.is_queue) return Conclude();
  if (progress == kDone) reply_ = std::move(read_->replies()[0]);
  const FillNote& note = read_->fill_note();
  if (!request_.is_queue && (note.awaited != 0 || !note.taken.empty())) {
    std::vector<std::string_view> args = ViewsOf(request_.items[0].args);
    args[0] = request_.items[0].command->called;
    if (TakeFillNote(*client_, note, args) && progress == kDone) {
      client_->fills->state = FillSession::State::kWaits;
      reply_ = "";
    }
  }
  read_.reset();
  return std::nullopt;
}

std::optional<CoordinatedCommand::Next> CoordinatedCommand::AdvanceAttempt(MonoUs now) {
  using State = Attempt::State;
  if (now >= due_) {
    due_ = now + kTxnLookUs;
    attempt_->Look();
  }
  const State state = attempt_->state();
  if (state == State::kCommitted) return Committed(now);
  if (state == State::kUnknown) {
    EndInDoubt();
    return std::nullopt;
  }
  if (state > State::kUnknown) return Failed(now);
  if (attempt_->TakeProgress()) began_at_ = now;
  if (state != State::kDeciding && now >= began_at_ + kTxnPatienceUs) {
    GiveUp(kTxnTooSlow, false);
    return std::nullopt;
  }
  if (state != State::kIdle) return Next::kWait;
  if (!attempt_->ExtendsLeases()) return AdvanceProgram();
  due_ = now + kTxnRetryUs;
  return Next::kWait;
}

// Its user was removed, or may no longer run what it is blocked in.
bool CoordinatedCommand::HasLostRights() const {
  const TxnRequest::Item* const alone = request_.is_queue ? nullptr : request_.items.data();
  if (client_->user != user_) return alone == nullptr || alone->row.way != Way::kNodes;
  return request_.has_waited && !MayDoEverything(*client_) &&
         !CheckAccess(*client_, *request_.command, ViewsOf(request_.items[0].args)).allowed();
}

bool CoordinatedCommand::GivesUpOn(TxnProgram::Progress progress) {
  if (progress == TxnProgram::Progress::kWatchFailed) {
    EndAttempt();
    reply_ = NilArrayFor(*client_);
  }
  if (progress == TxnProgram::Progress::kOutOfMemory) GiveUp(errors::kOom, true);
  if (progress == TxnProgram::Progress::kScriptTooLong) GiveUp(kScriptRanTooLong, true);
  return reply_.has_value();
}

std::optional<CoordinatedCommand::Next> CoordinatedCommand::AdvanceProgram() {
  if (HasLostRights()) {
    GiveUp("NOPERM The rights of this user changed while the command waited", true);
    return std::nullopt;
  }
  const TxnProgram::Progress progress = program_->Advance();
  if (GivesUpOn(progress)) return std::nullopt;
  if (progress == TxnProgram::Progress::kNeedsAllShards) return Next::kAllShards;
  if (progress == TxnProgram::Progress::kDone) return Commit();
  attempt_->Send(program_->has_asked_last());
  return std::nullopt;
}

std::optional<CoordinatedCommand::Next> CoordinatedCommand::Commit() {
  const Services& services = parts_->link->state().services();
  request_.drops_indexes =
      (needs_metadata_lock_ || !services.process->indexes->empty()) && program_->DropsIndexes();
  if (request_.drops_indexes && !std::exchange(needs_metadata_lock_, true)) {
    EndAttempt();
    due_ = parts_->link->now();
    return std::nullopt;
  }
  if (client_->tracking != nullptr && !kept_.has_value()) {
    if (!parts_->link->state().shard().exclusive()) return Next::kAllShards;
    tracked_ = program_->RememberReads(*client_);
    invalidation_count_ = client_->tracking->sent_count;
  }
  attempt_->Commit();
  return std::nullopt;
}

std::optional<CoordinatedCommand::Next> CoordinatedCommand::Committed(MonoUs now) {
  if (client_ != nullptr && deletion_ != nullptr) {
    reply_ = *program_->ReplyOf(0);
    EndAttempt();
    return std::nullopt;
  }
  const bool waits =
      client_ != nullptr && !request_.awaited.empty() && IsNull(*program_->ReplyOf(0));
  if (!waits && !request_.only_probes) return Conclude();
  EndAttempt();
  request_.only_probes = false;
  due_ = now;
  if (!waits) return std::nullopt;
  const bool is_renewed = parts_->link->state().map().Has(kFeatureWaitRenewals);
  BeginWait(is_renewed ? wait_until_ : now + kWaitRenewUs);
  return std::nullopt;
}

void CoordinatedCommand::FollowDeletion() {
  TxnRequest::Item& item = request_.items[0];
  if (deletion_->is_over()) {
    item = std::move(deletion_item_);
    reply_ = deletion_->reply();
    return deletion_.reset();
  }
  item.command = &deletion_->command();
  item.args = deletion_->args();
  item.db = deletion_->db();
  item.row = parts_->table->Of(*item.command, ViewsOf(item.args));
  known_ = {};
  removed_.reset();
  has_conflicted_ = false;
  silence_us_ = kParticipantSilenceUs;
  began_at_ = due_ = parts_->link->now();
}

void CoordinatedCommand::BeginWait(MonoUs due) {
  if (!std::exchange(request_.has_waited, true)) {
    ++parts_->link->state().shared().blocked_standalone_clients;
    parts_->blocked->Add(number_, request_.awaited);
  }
  client_->cluster->is_blocked = true;
  EndPostponing();
  due_ = std::min(due, wait_until_);
  is_waiting_ = true;
  request_.only_probes = takes_ && !is_woken_;
  has_conflicted_ = false;
  silence_us_ = kParticipantSilenceUs;
}

std::optional<CoordinatedCommand::Next> CoordinatedCommand::Failed(MonoUs now) {
  using State = Attempt::State;
  const State why = attempt_->state();
  EndAttempt();
  SharedNodeState& node = *parts_->link->state().parts.shared_state;
  if (why == State::kConflict) ++node.transaction_conflicts;
  has_conflicted_ |= why == State::kConflict;
  if (why == State::kSilent) silence_us_ *= 2;
  due_ = why == State::kNoLeader ? now + kTxnRetryUs : now;
  if (why == State::kTooLarge) GiveUp(kTxnTooLarge, true);
  if (why == State::kUnreadable) GiveUp(kUnreadableKeyError, true);
  if (why == State::kNodeSilent) GiveUp(kNodeIsSilent, true);
  const ShardState& state = parts_->link->state();
  const auto is_down = [&](const auto& known) { return state.IsDown(known.first); };
  if (why == State::kNoLeader && (now >= began_at_ + state.failover_wait_us() ||
                                  std::ranges::any_of(known_.partitions, is_down)))
    GiveUp(errors::kSlotNotServed, false);
  if (!reply_.has_value()) ++node.transaction_retries;
  return std::nullopt;
}

void CoordinatedCommand::GiveUp(std::string_view error, bool is_final) {
  EndAttempt();
  if (client_ == nullptr) return;
  if (request_.has_waited && !is_final) return BeginWait(parts_->link->now() + kWaitRenewUs);
  const bool is_of_queue = request_.is_queue && is_final;
  if (is_of_queue && StartsWith(error, "ERR ")) error.remove_prefix(4);
  reply_ = EncodedError((is_of_queue ? "EXECABORT Transaction discarded because of: " : "") +
                        std::string(error));
}

void CoordinatedCommand::AwaitSharedTexts() {
  std::vector<TxnRequest::Item> awaited;
  for (size_t i = 0; i < request_.items.size(); ++i) {
    TxnRequest::Item& item = request_.items[i];
    if (!ChangesSharedText(*item.command) && !program_->DropsIndexes(i)) continue;
    item.row = {Way::kNodes, PlanAwaitSharedText};
    awaited.push_back(std::move(item));
  }
  EndAttempt();
  request_.watches = nullptr;
  request_.items = std::move(awaited);
  has_conflicted_ = false;
  began_at_ = due_ = parts_->link->now();
}

CoordinatedCommand::Next CoordinatedCommand::ConcludeAside() {
  KeptReply kept;
  if (reply_.has_value()) {
    ConcludeWithout(parts_->link, *client_, request_, *reply_, &kept);
  } else {
    ConcludeWith(parts_->link, *client_, request_, program_.get(), &kept);
  }
  if (kept.awaited != 0) client_->replies.HoldNew(kept.awaited);
  request_.on_reply(kept.bytes);
  return Next::kOver;
}

CoordinatedCommand::Next CoordinatedCommand::Conclude() {
  const Shard& shard = *parts_->link->state().parts.shard;
  const Services& services = parts_->link->state().services();
  if (!shard.exclusive() && ConclusionNeedsAll(services, request_)) return Next::kAllShards;
  const bool has_committed = !reply_.has_value() && !kept_.has_value() && !read_.has_value();
  if (has_committed) {
    program_->Publish();
    const bool is_of_keys = request_.is_queue || request_.items[0].row.way != Way::kNodes;
    if (is_of_keys) ++parts_->link->state().shared().transactions;
    if (client_ == nullptr && needs_metadata_lock_)
      ConcludeAlone(parts_->link, user_name_, request_, program_.get());
  }
  if (client_ == nullptr) return Next::kOver;
  if (request_.on_reply != nullptr) return ConcludeAside();
  Session& client = *client_;
  const auto is_text = [](const TxnRequest::Item& item) {
    return ChangesSharedText(*item.command);
  };
  if (has_committed && (request_.drops_indexes ||
                        (request_.is_queue && std::ranges::any_of(request_.items, is_text)))) {
    ConcludeWith(parts_->link, client, request_, program_.get(), &kept_.emplace());
    AwaitSharedTexts();
    return Next::kWait;
  }
  client.cluster->coordinated = 0;
  client.cluster->is_blocked = false;
  const bool has_postponed = client.cluster->postponed.has_value() && !kept_.has_value();
  if (kept_.has_value()) {
    GiveKeptReply(parts_->link, client, *kept_);
  } else if (reply_.has_value()) {
    ConcludeWithout(parts_->link, client, request_, *reply_, nullptr);
  } else if (read_.has_value()) {
    ConcludeReads(parts_->link, client, request_, read_->replies());
  } else {
    ConcludeWith(parts_->link, client, request_, program_.get(), nullptr);
  }
  EndPostponing();
  // An invalidation that has overtaken the reply may be about what that says.
  if (!has_postponed && client.tracking != nullptr && !tracked_.empty() &&
      client.tracking->sent_count != invalidation_count_) {
    services.process->tracking->InvalidateFor(client, ViewsOf(tracked_));
  }
  return Next::kOver;
}

}  // namespace torc::cluster

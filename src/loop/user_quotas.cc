#include "loop/user_quotas.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "command/acl/access.h"
#include "resp/reply_writer.h"

namespace torc {
namespace {

void LeaveSeat(UserSeat* seat) {
  if (seat->is_counted) --seat->meter->connections;
  *seat = {};
}

}  // namespace

const UserLimits* UserQuotas::Seat(Connection& connection) {
  const Session& session = connection.session();
  UserSeat& seat = connection.seat;
  if (!CountsForUser(session) || IsReplica(session) || !session.user->limits().any()) {
    LeaveSeat(&seat);
    return nullptr;
  }
  const UserLimits& limits = session.user->limits();
  if (seat.meter != session.user->meter()) {
    LeaveSeat(&seat);
    seat = {.meter = session.user->meter(), .charged_bytes_out = session.bytes_out};
  }
  if (seat.is_counted) return &limits;
  seat.is_counted = ++seat.meter->connections <= limits.connections || limits.connections == 0;
  if (!seat.is_counted) --seat.meter->connections;
  return &limits;
}

size_t UserQuotas::Run(CommandBatch* batch,
                       absl::FunctionRef<size_t(const CommandBatch::Work&)> run) {
  const CommandBatch::Work work = batch->current();
  if (work.command_count == 0) return 0;
  Connection& connection = *work.connection;
  CommandBatch::Work allowed = work;
  allowed.command_count = Admit(connection, {batch->prepared(work), work.command_count});
  if (allowed.command_count == 0) return 0;
  // Else a single allowed command would seem to fill the input, which its value might keep.
  if (allowed.command_count < work.command_count) allowed.wire_bytes = 0;
  const ReplyQueue& replies = connection.session().replies;
  const size_t request_bytes = work.wire_bytes + connection.aside_bytes();
  const size_t replies_before = replies.sent_bytes() + replies.pending_bytes();
  const size_t count = run(allowed);
  NoteRun(connection, count, request_bytes * count / work.command_count,
          replies.sent_bytes() + replies.pending_bytes() - replies_before);
  batch->current().has_more |= count == allowed.command_count && count < work.command_count;
  return count;
}

size_t UserQuotas::Admit(Connection& connection, std::span<const PreparedCommand> commands) {
  const Command* const first = commands.front().command;
  const size_t count = commands.size();
  // Whoever is about to name another user is not held to the limits of the default one.
  const bool names_user = first != nullptr && first->Has(kAuthenticates);
  Session& session = connection.session();
  if (names_user && session.commands == 0) return 1;
  const UserLimits* const limits = Seat(connection);
  if (limits == nullptr) return count;
  UserMeter& meter = *connection.seat.meter;
  if (!connection.seat.is_counted) {
    ++meter.refusals;
    ReplyWriter(&session.replies.bytes(), session.protocol).Error(kUserHasTooManyConnections);
    session.close_after_reply = true;
    return 0;
  }
  if (limits->refuses && session.transaction != nullptr) {
    // A transaction shares the fate of its MULTI.
    session.is_over_limit = connection.seat.refuses_transaction;
    const auto last = std::ranges::find_if(commands, [](const PreparedCommand& next) {
      return next.command != nullptr && next.command->Has(kNeverQueued) &&
             (next.command->Has(kRunsQueue) || next.command->Has(kEndsWatches));
    });
    return std::min(count, static_cast<size_t>(last - commands.begin()) + 1);
  }
  const int64_t allowance = meter.Allowance(*limits, clock_->MonoNs());
  const bool has_turn = std::exchange(connection.seat.has_turn, false) || !queues_.contains(&meter);
  if (allowance > 0 && (has_turn || limits->refuses))
    return std::min(count, static_cast<size_t>(allowance));
  if (limits->refuses) {
    session.is_over_limit = true;
    return count;
  }
  ++meter.waits;
  connection.waiting = Waiting::kQuota;
  if (!queues_.contains(&meter)) due_ns_ = 0;
  queues_[&meter].push_back(&connection);
  if (due_ns_ == 0) timer_.Watch(clock_->MonoNs() + kNsPerMs);
  return 0;
}

void UserQuotas::NoteRun(Connection& connection, size_t count, size_t request_bytes,
                         size_t reply_bytes) {
  const bool were_refused = std::exchange(connection.session().is_over_limit, false);
  const UserLimits* const limits = count == 0 ? nullptr : Seat(connection);
  if (limits == nullptr) return;
  UserSeat& seat = connection.seat;
  seat.refuses_transaction = were_refused;
  if (were_refused) {
    // Else a client that keeps trying would never be served again.
    seat.charged_bytes_out += reply_bytes;
    seat.meter->refusals += static_cast<int64_t>(count);
  } else {
    seat.meter->Charge(*limits, static_cast<int64_t>(count), static_cast<int64_t>(request_bytes),
                       clock_->MonoNs());
  }
}

void UserQuotas::NoteSent(Connection& connection) {
  const Session& session = connection.session();
  UserSeat& seat = connection.seat;
  if (seat.meter == nullptr || seat.meter != session.user->meter() ||
      session.bytes_out <= seat.charged_bytes_out)
    return;
  const uint64_t bytes =
      session.bytes_out - std::exchange(seat.charged_bytes_out, session.bytes_out);
  seat.meter->Charge(session.user->limits(), 0, static_cast<int64_t>(bytes), clock_->MonoNs());
}

void UserQuotas::Forget(Connection& connection) {
  if (connection.waiting == Waiting::kQuota) {
    const auto queue = queues_.find(connection.seat.meter.get());
    std::erase(queue->second, &connection);
    if (queue->second.empty()) queues_.erase(queue);
  }
  LeaveSeat(&connection.seat);
}

void UserQuotas::WakeDue() {
  // Limits may be raised meanwhile.
  constexpr int64_t kPauseNsMax = 100 * kNsPerMs;
  const int64_t now_ns = clock_->MonoNs();
  if (now_ns < due_ns_) return timer_.Watch(due_ns_);
  due_ns_ = now_ns + kPauseNsMax;
  for (auto next = queues_.begin(); next != queues_.end();) {
    const auto at = next++;
    std::deque<Connection*>& queue = at->second;
    for (int64_t woken = 0; !queue.empty(); ++woken) {
      Connection* const connection = queue.front();
      const AclUser& user = *connection->session().user;
      if (user.meter().get() == at->first && woken >= at->first->Allowance(user.limits(), now_ns)) {
        due_ns_ = std::clamp(at->first->NextRequestNs(user.limits()), now_ns + kNsPerMs, due_ns_);
        break;
      }
      queue.pop_front();
      connection->waiting = Waiting::kNothing;
      connection->seat.has_turn = true;
      owner_->Ready(connection);
    }
    if (queue.empty()) queues_.erase(at);
  }
  timer_.Watch(queues_.empty() ? BlockingTable::kNoDeadline : due_ns_);
}

}  // namespace torc

#include "loop/fill_waits.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>

#include "base/cluster_version.h"
#include "command/acl/access.h"
#include "command/pool/fill_read.h"
#include "resp/resp_text.h"

namespace torc {
namespace {

using FillState = FillSession::State;

// On a connection that several callers share, the awaited SET may be in what follows.
bool HasFurtherInput(Connection& connection, size_t run_bytes = 0) {
  return connection.input().size() > run_bytes || connection.input().has_put_off() ||
         connection.has_put_aside() || connection.ended();
}

bool HasCommandUnderWay(Connection& connection) {
  const Session& session = connection.session();
  return session.replies.awaited() > 0 || IsCoordinated(session) || connection.is_parked() ||
         connection.waiting != Waiting::kNothing;
}

}  // namespace

void FillWaits::TakeBackReply(Connection& connection, size_t wire_bytes) {
  Session& session = connection.session();
  FillSession& fills = *session.fills;
  if (fills.state != FillState::kReplied) return;
  const bool is_last = session.commands == fills.commands_before + 1 &&
                       session.replies.bytes().size() == fills.reply_end && !IsBlocked(session);
  const bool waits = is_last && !HasFurtherInput(connection, wire_bytes) &&
                     !HasCommandUnderWay(connection) && connection.parser().idle();
  fills.state = waits ? FillState::kWaits : FillState::kIdle;
  if (waits) session.replies.bytes().Truncate(fills.reply_from);
}

std::string_view FillWaits::TakeNote(Connection& connection, std::string_view reply) {
  Session& session = connection.session();
  const std::optional<NotedReply> noted = ParseNotedReply(reply);
  if (!noted || session.forward_round != 0) return reply;
  const bool is_last = !noted->args.empty() && session.replies.awaited() == 1 &&
                       session.replies.pending_bytes() == 0 && session.last_command != nullptr &&
                       (session.last_command->flags & kReadonly) != 0 &&
                       session.last_command->group == Group::kString;
  const bool may_wait = is_last && !HasFurtherInput(connection) && connection.parser().idle();
  const bool needs_args = may_wait || !noted->note.taken.empty();
  if (!TakeFillNote(session, noted->note,
                    needs_args ? noted->args : std::vector<std::string_view>()))
    return noted->reply;
  session.fills->state = FillState::kWaits;
  return {};
}

bool FillWaits::Resume(Connection& connection) {
  FillSession& fills = *connection.session().fills;
  if (!fills.withholds_reply()) return true;
  fills.is_overdue |= HasFurtherInput(connection);
  if (fills.state == FillState::kWaits && !fills.is_overdue) return false;
  fills.state = FillState::kIdle;
  const std::vector<std::string> args = std::exchange(fills.args, {});
  connection.RepeatCommand(std::vector<std::string_view>(args.begin(), args.end()));
  return true;
}

bool FillWaits::Follow(Connection& connection) {
  FillSession& fills = *connection.session().fills;
  if (fills.state == FillState::kDue || HasCommandUnderWay(connection)) return false;
  if (fills.state != FillState::kWaits) {
    Leave(connection);
    fills.until_ns = 0;
    fills.is_overdue = false;
    return false;
  }
  const int64_t now_ns = clock_->MonoNs();
  if (fills.until_ns == 0) fills.until_ns = now_ns + fills.wait_ms * kNsPerMs;
  if (fills.queue != fills.awaited) Leave(connection);
  const auto [found, is_new] =
      queues_.try_emplace(fills.awaited, Queue{.waiting = {}, .began_ns = now_ns});
  Queue& queue = found->second;
  if (std::exchange(fills.queue, fills.awaited) == 0) queue.waiting.push_back(&connection);
  if (is_new || queue.looker == &connection) {
    constexpr int64_t kPauseNsMax = 20 * kNsPerMs;
    queue.looker = nullptr;
    queue.looks_at_ns = now_ns + std::clamp((now_ns - queue.began_ns) / 8, kNsPerMs, kPauseNsMax);
    Watch(queue.looks_at_ns);
  }
  Watch(fills.until_ns);
  return HasFurtherInput(connection) && !connection.congested();
}

bool FillWaits::ReleaseLeases(Connection& connection, const Services& services) {
  Session& session = connection.session();
  std::deque<FillSession::Lease> leases = std::exchange(session.fills->leases, {});
  if (connection.killed() || HasCommandUnderWay(connection) || IsBlocked(session) ||
      session.transaction != nullptr || !services.MayUse(kFeatureFillWords))
    return false;
  const Command& release = *services.process->commands->FindFull("pool|release");
  const int64_t now_ms = services.process->clock->WallMs();
  Buffer requests;
  for (const FillSession::Lease& lease : leases) {
    if (lease.until_ms < now_ms || lease.db != session.db || lease.key.empty()) continue;
    const std::string number = std::to_string(lease.number);
    const std::array<std::string_view, 4> argv = {"POOL", "RELEASE", lease.key, number};
    AclCall call(release, argv, session.db);
    if (MayDoEverything(session) || session.user->Check(call).allowed())
      AppendRequest(&requests, argv);
  }
  if (requests.empty()) return false;
  connection.EndWith(requests.view());
  return true;
}

void FillWaits::Leave(Connection& connection) {
  const auto found = queues_.find(std::exchange(connection.session().fills->queue, 0));
  if (found == queues_.end()) return;
  Queue& queue = found->second;
  std::erase(queue.waiting, &connection);
  if (queue.looker != &connection && !queue.waiting.empty()) return;
  for (Connection* other : queue.waiting) Wake(other);
  for (Connection* other : queue.waiting) other->session().fills->queue = 0;
  queues_.erase(found);
}

void FillWaits::Wake(Connection* connection) {
  FillSession& fills = *connection->session().fills;
  if (fills.state != FillState::kWaits) return;
  fills.state = FillState::kDue;
  owner_->Ready(connection);
}

void FillWaits::Watch(int64_t due_ns) {
  if (due_ns_ == BlockingTable::kNoDeadline || due_ns < due_ns_) due_ns_ = due_ns;
  timer_.Watch(due_ns_);
}

void FillWaits::WakeDue() {
  const int64_t now_ns = clock_->MonoNs();
  if (now_ns < due_ns_) return timer_.Watch(due_ns_);
  due_ns_ = BlockingTable::kNoDeadline;
  for (auto& [lease, queue] : queues_) {
    for (Connection* connection : queue.waiting) {
      FillSession& fills = *connection->session().fills;
      if (fills.state != FillState::kWaits) continue;
      if (now_ns >= fills.until_ns) {
        fills.is_overdue = true;
        Wake(connection);
      } else if (queue.looker == nullptr && now_ns >= queue.looks_at_ns) {
        queue.looker = connection;
        Wake(connection);
      } else {
        Watch(queue.looker == nullptr ? std::min(queue.looks_at_ns, fills.until_ns)
                                      : fills.until_ns);
      }
    }
  }
}

}  // namespace torc

#include "replication/replica_feeder.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/log.h"
#include "base/text.h"
#include "replication/first_copy.h"

namespace torc {
namespace {

using Phase = ReplicaSession::Phase;

// What a turn gives one replica, and what it may leave unread before it gets more.
constexpr size_t kTurnBytesMax = size_t{64} << 10;
constexpr size_t kUnreadBytesMax = size_t{1} << 20;
// One that follows also gets what the stream has grown by, or busy turns would leave it behind
// however fast it reads. No socket takes more than this at once.
constexpr size_t kGrownBytesMax = size_t{8} << 20;
static_assert(kUnreadBytesMax + kTurnBytesMax + kGrownBytesMax < kReplicaFedBytesMax);

void Drop(Session& session, const char* why) {
  Log(LogLevel::kWarning, "A replica is disconnected: %s", why);
  session.close_after_reply = true;
}

}  // namespace

bool ReplicaFeeder::Feed(const UnreadBytes& unread_bytes) {
  if (sessions_.empty()) return false;
  const uint64_t end = stream_->end();
  const auto grown_bytes = static_cast<size_t>(
      std::min<uint64_t>(end - std::min(end, std::exchange(seen_end_, end)), kGrownBytesMax));
  bool more = false;
  for (Session* session : sessions_) {
    if (session->close_after_reply || unread_bytes(*session) > kUnreadBytesMax) continue;
    Buffer& out = session->replies.bytes();
    const size_t before = out.size();
    more |= FeedOne(*session, grown_bytes);
    sent_bytes_ += out.size() - before;
    if (out.size() > before || session->close_after_reply) outbox_->NoteOutput(*session);
  }
  return more;
}

bool ReplicaFeeder::FeedOne(Session& session, size_t grown_bytes) {
  ReplicaSession& replica = *session.replica;
  session.reply_mode = ReplyMode::kOff;  // a reply would stand in the middle of the stream
  if (replica.phase == Phase::kGetsCopy) return SendCopy(session, replica);
  if (replica.phase != Phase::kFollows || replica.position == stream_->end()) return false;
  stream_->Read(&replica.position, kTurnBytesMax + grown_bytes, &session.replies.bytes());
  return replica.position < stream_->end();
}

// Says how long the copy is, or what will stand behind it if that is not known yet.
bool ReplicaFeeder::BeginCopy(Session& session, ReplicaSession& replica, bool is_whole) {
  const FirstCopy& copy = *replica.copy;
  if (!is_whole && (!replica.takes_marked_copy || copy.written_bytes.load() == 0)) return false;
  auto file =
      (copy.spool == nullptr ? disk_ : copy.spool.get())->Open(copy.path, Disk::Mode::kRead);
  if (!file.ok()) {
    Drop(session, file.status().message().c_str());
    return false;
  }
  replica.copy_file = std::move(file).value();
  replica.copy_bytes_sent = 0;
  if (is_whole) {
    replica.copy_mark.clear();
    session.replies.bytes().Append(
        Format("$%llu\r\n", static_cast<unsigned long long>(copy.written_bytes.load())));
  } else {
    session.replies.bytes().Append("$EOF:" + replica.copy_mark + "\r\n");
  }
  return true;
}

bool ReplicaFeeder::SendCopy(Session& session, ReplicaSession& replica) {
  const FirstCopy& copy = *replica.copy;
  const FirstCopy::State state = copy.state.load();  // first: then all of it is written
  const bool is_whole = state == FirstCopy::State::kWhole;
  if (state == FirstCopy::State::kFailed) {
    Drop(session, "its copy of the data set could not be made");
    return false;
  }
  if (replica.copy_file == nullptr && !BeginCopy(session, replica, is_whole)) return false;
  const uint64_t written_bytes = copy.written_bytes.load();
  const auto wanted_bytes = static_cast<size_t>(
      std::min<uint64_t>(written_bytes - replica.copy_bytes_sent, kTurnBytesMax));
  if (wanted_bytes > 0) {
    Buffer& out = session.replies.bytes();
    char* const to = out.Reserve(wanted_bytes);
    const auto count = replica.copy_file->ReadAt(replica.copy_bytes_sent, {to, wanted_bytes});
    if (!count.ok() || *count == 0) {
      Drop(session, "its copy of the data set cannot be read again");
      return false;
    }
    out.Commit(*count);
    replica.copy_bytes_sent += *count;
    if (copy.spool != nullptr) stream_->Notify();  // the first shard may wait for room
  }
  if (replica.copy_bytes_sent < written_bytes) return true;
  if (!is_whole) return false;
  EndCopy(session, replica);
  return true;
}

void ReplicaFeeder::EndCopy(Session& session, ReplicaSession& replica) {
  session.replies.bytes().Append(replica.copy_mark);
  replica.copy_file.reset();
  replica.copy.reset();
  // It looks for the mark at the end of what it has read: nothing may follow before it has found it.
  replica.phase = replica.copy_mark.empty() ? Phase::kFollows : Phase::kLoadsCopy;
  if (replica.wants != ReplicaSession::Wants::kAll) session.close_after_reply = true;
}

bool ReplicaFeeder::HasMore(const ReplicaSession& replica) const {
  if (replica.phase == Phase::kFollows) return replica.position < stream_->end();
  if (replica.phase != Phase::kGetsCopy) return false;
  const FirstCopy& copy = *replica.copy;
  if (copy.state.load() != FirstCopy::State::kMade) return true;
  return replica.takes_marked_copy && replica.copy_bytes_sent < copy.written_bytes.load();
}

bool ReplicaFeeder::BeginSleep(const UnreadBytes& unread_bytes) {
  if (sessions_.empty()) return true;
  stream_->AwaitMore(shard_);
  return std::none_of(sessions_.begin(), sessions_.end(), [&](const Session* session) {
    return !session->close_after_reply && HasMore(*session->replica) &&
           unread_bytes(*session) <= kUnreadBytesMax;
  });
}

}  // namespace torc

#include "loop/connection.h"

#include <algorithm>
#include <cerrno>
#include <limits>
#include <utility>

#include "base/check.h"
#include "command/acl/access.h"
#include "resp/resp_text.h"
#include "store/flush_key.h"

namespace torc {
namespace {

// About what a watched key, a subscription or a prefix takes, here and where it is registered.
constexpr size_t kRegisteredBytes = 128;

// Replies that wait for the client to read earlier ones are given away once there are so many: in
// one growing buffer, what a client leaves unread would be copied to ever larger ones (at a
// gigabyte that took five seconds).
constexpr size_t kGivenBytesMin = size_t{256} << 10;

// A busy memcached client keeps buffers of up to this size from turn to turn.
constexpr size_t kGatewayKeptBytesMax = size_t{64} << 10;

size_t RegisteredCount(const Session& session) {
  size_t count = session.watches.size();
  if (session.subscriptions != nullptr) count += session.subscriptions->total();
  if (session.tracking != nullptr) count += session.tracking->prefixes.size();
  return count;
}

}  // namespace

Connection::Connection(Stream stream, ConnectionOwner* owner)
    : stream_(std::move(stream)), owner_(owner) {
  stream_.Attach(this);
}

// A pipeline is taken as it is worked off: what waits in the kernel takes none of our memory, and
// maxmemory would evict keys for it.
size_t Connection::TurnBytesMax() {
  constexpr size_t kLargeBytesMin = InputBuffer::kLargeBytesMin;
  if (backlog) return 0;
  if (gateway_ != nullptr) [[unlikely]]
    return std::clamp<uint64_t>(gateway_->wanted_bytes(), kLargeBytesMin, 16 * kLargeBytesMin);
  // What is behind a large value comes in the next turn, when that has its place.
  return parser_.wanted_bulk_bytes() < kLargeBytesMin ? kLargeBytesMin : parser_.wanted_bytes();
}

std::span<char> Connection::ReadTarget() {
  if (congested_ || input_.has_put_off() || gateway_ != nullptr) return {};
  return input_.ReadTarget(parser_.wanted_bytes(), parser_.wanted_bulk_bytes());
}

void Connection::OnRead(std::string_view bytes) {
  owner_->bytes_in += bytes.size();
  session_.bytes_in += bytes.size();
  ++owner_->reads;
  if (gateway_ != nullptr) [[unlikely]]
    bytes = TranslateRequests(bytes);
  congested_ || input_.has_put_off() ? input_.PutOff(bytes) : input_.Add(bytes);
  owner_->Ready(this);
}

RequestParser::Result Connection::ParseBehindAside(std::string_view bytes, size_t commands_max,
                                                   const ParseLimits& limits, RequestBatch* batch,
                                                   size_t* consumed) {
  const size_t first = batch->commands.size();
  const auto result =
      parser_.Take(bytes, commands_max, limits, batch, consumed, std::span(aside_->blocks));
  if (batch->commands.size() > first) aside_->rest_bytes = batch->commands[first].wire_bytes;
  return result;
}

void Connection::RepeatCommand(Argv argv) {
  Buffer requests;
  AppendRequest(&requests, argv);
  requests.Append(input_.bytes());
  input_.Consume(input_.bytes().size());
  input_.Add(requests.view());
  input_.Settle();
}

void Connection::EndWith(std::string_view requests) {
  stream_.PauseReading();
  ended_ = true;
  session_.close_after_reply = false;
  session_.reply_mode = ReplyMode::kOff;
  aside_.reset();
  parser_ = RequestParser();
  input_ = InputBuffer();
  input_.Add(requests);
  input_.Settle();
}

void Connection::PutAside() {
  constexpr size_t kBytesMin = InputBuffer::kLargeBytesMin;
  constexpr int32_t kOptionsMax = 4;
  const size_t whole_bytes = parser_.whole_bytes();
  if (whole_bytes == 0) return;
  // A large value gets a block to itself, which it may keep (RequestBlock).
  const bool stands_before_value = aside_ != nullptr && parser_.wanted_bulk_bytes() >= kBytesMin;
  if (whole_bytes < kBytesMin && !stands_before_value) return;
  // SET's options have room behind its value.
  const bool ends_here = aside_ == nullptr && parser_.args_left() <= kOptionsMax &&
                         parser_.wanted_bytes() < input_.free_bytes();
  if (ends_here) return;
  if (aside_ == nullptr) aside_ = std::make_unique<Aside>();
  aside_->blocks.push_back(input_.TakeFront(whole_bytes));
  aside_->bytes += aside_->blocks.back().allocated_bytes();
  parser_.PutAside();
  aside_->args_left = parser_.args_left();
}

size_t Connection::unfinished_bytes() const {
  return (aside_ == nullptr ? 0 : aside_->bytes) + input_.bytes().size() + parser_.wanted_bytes();
}

std::string_view Connection::unfinished_name() const {
  return RequestParser::NameOf(aside_ == nullptr ? input_.bytes() : aside_->blocks[0].view());
}

void Connection::Discard() {
  aside_.reset();
  do {
    input_.Consume(parser_.Discard(Requests()));
  } while (parser_.discarding() && input_.has_put_off());
}

std::vector<Buffer*> Connection::AsideBlocks() {
  std::vector<Buffer*> blocks;
  for (Buffer& block : aside_->blocks) blocks.push_back(&block);
  Buffer* const last = input_.BlockOf(aside_->rest_bytes);
  if (last != nullptr) blocks.push_back(last);
  return blocks;
}

void Connection::ParseAgainBehind(size_t run) {
  const bool goes_on_behind_aside = aside_ != nullptr && run == 0;
  parser_ = goes_on_behind_aside ? RequestParser(aside_->args_left) : RequestParser();
  if (run == 0) return;
  if (aside_ != nullptr) {
    // Its blocks may be gone: a value has taken them.
    if (!input_.empty()) input_.Consume(aside_->rest_bytes);
    aside_.reset();
    --run;
  }
  if (run == 0) return;
  // Where the last command ended is not kept: empty requests between commands leave no trace.
  RequestBatch again;
  size_t wire_bytes = 0;
  ParseLimits limits;
  limits.bulk_bytes_max = std::numeric_limits<int64_t>::max();
  const auto result = parser_.Take(input_.bytes(), run, limits, &again, &wire_bytes);
  TORC_CHECK(result == RequestParser::Result::kComplete, "what was parsed once is parsed again");
  parser_.Reset();
  input_.Consume(wire_bytes);
}

void Connection::OnWritable() {
  NoteUnread();
  owner_->Ready(this);
}

// What a client leaves unread is kept, since many send a whole pipeline before they read, but not
// without a limit. Beyond that its commands wait too, in blocks again (InputBuffer::PutOff).
void Connection::NoteUnread() {
  congested_ = stream_.pending_bytes() > owner_->unread_bytes_max;
}

void Connection::LookAtTraffic(int64_t now_ms) {
  traffic.Look({.read_bytes = session_.bytes_in,
                .written_bytes = session_.bytes_out,
                .waiting_bytes = stream_.pending_bytes(),
                .is_mid_request = !input_.empty() || !parser_.idle() || gateway_bytes() > 0},
               now_ms);
}

void Connection::Kill() {
  if (killed_) return;
  if (killed_count_ != nullptr) ++*killed_count_;
  // Now, since the removal of its user passes over a killed session.
  SettleTraffic(session_);
  ended_ = killed_ = true;
}

bool Connection::KillIfTicketFailed(CommitWaits* waits) {
  const uint64_t failed = session_.replies.FailedTicket(*waits);
  if (failed == 0) return false;
  waits->Forget(failed);
  Kill();
  return true;
}

void Connection::OnEnd(StreamEnd end) {
  (void)end;
  ended_ = true;
  owner_->Ready(this);
}

std::string_view Connection::Sendable(const ReplyGate& gate) {
  const size_t ready_bytes = session_.replies.ReadyBytes(gate);
  if (killed_ || !stream_.open()) return {};
  if (gateway_ != nullptr) [[unlikely]]
    return TranslateReplies(ready_bytes);
  if (stream_.pending_bytes() > 0) {
    if (ready_bytes >= kGivenBytesMin) GiveAway(ready_bytes);
    return {};
  }
  if (stream_.encrypted()) return Seal(ready_bytes);
  if (ready_bytes == 0) return {};
  return session_.replies.front().view().substr(0, ready_bytes);
}

std::string_view Connection::Seal(size_t ready_bytes) {
  if (ready_bytes > 0) {
    if (!stream_.Seal(session_.replies.front().view().substr(0, ready_bytes))) {
      Kill();
      return {};
    }
    session_.replies.Consume(ready_bytes);
  }
  return stream_.sealed();
}

void Connection::GiveAway(size_t ready_bytes) {
  Buffer bytes = session_.replies.Take(ready_bytes);
  if (stream_.encrypted()) {
    if (!stream_.Seal(bytes.view())) return Kill();
    CountSent(stream_.sealed().size());
    stream_.SealedSent(0);
  } else {
    CountSent(bytes.size());
    stream_.WriteLater(std::move(bytes));
  }
  NoteUnread();
}

void Connection::Flush(const ReplyGate& gate) {
  const std::string_view sendable = Sendable(gate);
  if (sendable.empty()) return;
  const Stream::WriteResult result = stream_.TryWrite(sendable);
  const bool broken = result.outcome == Stream::WriteOutcome::kBroken;
  Sent(sendable.size(), broken ? -EPIPE : static_cast<int64_t>(result.written_bytes));
}

void Connection::Sent(size_t sendable_bytes, int64_t result) {
  if (result == -EAGAIN || result == -EINTR) result = 0;
  if (result < 0) {
    // Nobody takes the replies, but the requests that have arrived still run.
    OnEnd({});
    result = static_cast<int64_t>(sendable_bytes);
  }
  const auto sent_bytes = static_cast<size_t>(result);
  ++owner_->writes;
  CountSent(sendable_bytes);
  if (stream_.encrypted()) return stream_.SealedSent(sent_bytes);
  if (gateway_ != nullptr) [[unlikely]]
    return SentTranslated(sent_bytes);
  session_.replies.Consume(sent_bytes);
  if (sent_bytes < sendable_bytes) {
    stream_.WriteLater(session_.replies.Take(sendable_bytes - sent_bytes));
    NoteUnread();
  }
}

// --- A client of memcached-port

void Connection::SpeakMemcached(const int64_t* value_bytes_max, Clock* clock) {
  gateway_ = std::make_unique<memcached::Gateway>(memcached::Translation::Parts{
      value_bytes_max, &owner_->memcached_counters, clock, kFlushKey});
}

[[gnu::noinline]] std::string_view Connection::TranslateRequests(std::string_view bytes) {
  using Client = memcached::Gateway::Client;
  input_.Settle();  // it may view the commands that the gateway has returned before
  return gateway_->TranslateRequests(
      bytes, session_.authenticated ? Client::kAuthenticated : Client::kUnknown);
}

[[gnu::noinline]] std::string_view Connection::TranslateReplies(size_t ready_bytes) {
  const bool is_behind = stream_.pending_bytes() > 0;
  if (is_behind && ready_bytes < kGivenBytesMin) return {};
  ReplyQueue& replies = session_.replies;
  replies.Consume(gateway_->TranslateReplies(replies.front().view().substr(0, ready_bytes)));
  session_.close_after_reply |= gateway_->is_done();
  Buffer& output = gateway_->output();
  if (stream_.encrypted()) {
    if (!output.empty() && !stream_.Seal(output.view())) Kill();
    output.Clear();
  }
  ShrinkGateway(kGatewayKeptBytesMax);
  if (killed_) return {};
  const std::string_view sendable = stream_.encrypted() ? stream_.sealed() : output.view();
  if (!is_behind || sendable.empty()) return sendable;
  CountSent(sendable.size());
  stream_.encrypted() ? stream_.SealedSent(0) : stream_.WriteLater(std::move(output));
  NoteUnread();
  return {};
}

[[gnu::noinline]] void Connection::SentTranslated(size_t sent_bytes) {
  Buffer& output = gateway_->output();
  output.Consume(sent_bytes);
  if (output.empty()) return memcached::ShrinkBuffer(&output, kGatewayKeptBytesMax);
  stream_.WriteLater(std::move(output));
  NoteUnread();
}

void Connection::ShrinkGateway(size_t kept_bytes_max) {
  if (gateway_ != nullptr && input_.empty()) gateway_->Shrink(kept_bytes_max);
}

// --- What is known of it

const ClientAddresses& Connection::addresses() const {
  if (addresses_ == nullptr) {
    addresses_ = std::make_unique<const ClientAddresses>(
        ClientAddresses{stream_.PeerAddress(), stream_.LocalAddress()});
  }
  return *addresses_;
}

WaitCause Connection::CauseOfNextCommand() const {
  using enum WaitCause;
  if (is_parked()) return parked_for;
  if (waiting == Waiting::kQuota) return kUserLimit;
  if (waiting == Waiting::kHolders || waiting == Waiting::kHeldKeys) return kPipeline;
  return session_.fills != nullptr && session_.fills->withholds_reply() ? kFill : kNone;
}

WaitCause Connection::CauseOfReplies() const {
  using enum WaitCause;
  if (IsBlocked(session_) || forwarded.blocks) return kNone;
  if (IsCoordinated(session_) || forwarded.overlapping != nullptr) return kTransaction;
  if (forwarded.awaited > 0) return kOtherNode;
  return session_.replies.held() ? kCommit : kNone;
}

Transport Connection::DescribeTransport() const {
  Transport transport;
  transport.peer_address = addresses().peer;
  transport.local_address = addresses().local;
  transport.descriptor = stream_.descriptor();
  transport.unix_socket = stream_.is_unix();
  transport.query_bytes = input_.size();
  transport.query_free_bytes = input_.allocated_bytes() > transport.query_bytes
                                   ? input_.allocated_bytes() - transport.query_bytes
                                   : 0;
  transport.output_buffer_bytes = session_.replies.allocated_bytes();
  transport.output_pending_bytes = pending_output_bytes();
  transport.total_bytes = allocated_bytes();
  // A blocked client has its flag, and waits between a process's threads are too short to tell.
  const WaitCause of_next = CauseOfNextCommand();
  const WaitCause cause = of_next == WaitCause::kNone ? CauseOfReplies() : of_next;
  // Replies count as held until they are first looked at.
  if (cause != WaitCause::kCommit || held) transport.waits_for = NameOf(cause);
  return transport;
}

size_t Connection::allocated_bytes() const {
  const size_t queued_bytes =
      session_.transaction == nullptr ? 0 : session_.transaction->allocated_bytes();
  const size_t field_set_bytes =
      session_.field_sets == nullptr ? 0 : session_.field_sets->size_bytes();
  return sizeof(Connection) + Stream::allocated_bytes() + input_.allocated_bytes() +
         (gateway_ == nullptr ? 0 : gateway_->allocated_bytes()) + field_set_bytes +
         (aside_ == nullptr ? 0 : aside_->bytes) + session_.replies.allocated_bytes() +
         stream_.pending_bytes() + queued_bytes + kRegisteredBytes * RegisteredCount(session_);
}

}  // namespace torc

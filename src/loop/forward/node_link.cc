#include "loop/forward/node_link.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/text.h"
#include "loop/connection.h"
#include "resp/errors.h"
#include "resp/resp_text.h"

namespace torc {
namespace {

constexpr unsigned kKeepAliveS = 60;
// A command delayed in the network must not arrive after its client has given up on it and sent
// later commands by another route.
constexpr unsigned kSilenceMaxMs = 1500;

// Whether the reply says that the command did not run. That includes a blocking command that was
// unblocked by force: it has not received anything yet.
bool SaysNotRun(std::string_view reply) {
  return StartsWith(reply, "-") &&
         (StartsWith(reply.substr(1), errors::kNotRun) || StartsWith(reply, "-UNBLOCKED force"));
}

}  // namespace

// The numbers of reply slots wrap around.
bool IsSentBefore(const NodeLink::Call& a, const NodeLink::Call& b) {
  if (a.client != b.client) return a.client->session().id < b.client->session().id;
  return static_cast<int32_t>(a.reply_slot - b.reply_slot) < 0;
}

NodeLink::NodeLink(EventLoop* loop, Target target, const cluster::LinkProof* proof,
                   std::function<void(NodeLink*)> on_news)
    : target_(std::move(target)), proof_(proof), on_news_(std::move(on_news)) {
  auto dialled =
      Connector::Dial(loop, target_.host, target_.port, Connector::Reach::kAnywhere,
                      [this](StatusOr<Stream> stream) { OnConnected(std::move(stream)); });
  if (dialled.ok()) {
    connector_ = std::move(dialled).value();
  } else {
    End(dialled.status().message());
  }
}

// --- The connection

void NodeLink::Tell() {
  if (!std::exchange(has_told_, true)) on_news_(this);
}

void NodeLink::End(std::string why) {
  if (ended()) return;
  end_ = why.empty() ? "the connection is closed" : std::move(why);
  connector_.Cancel();
  // A write with an unknown outcome must not take effect after later ones sent by another route.
  stream_.Reset();
  Tell();
}

void NodeLink::Dismiss() {
  is_dismissed_ |= !ended();
  End({});
}

void NodeLink::OnConnected(StatusOr<Stream> stream) {
  if (!stream.ok()) return End(stream.status().message());
  stream_ = std::move(stream).value();
  stream_.SetNoDelay();
  stream_.SetKeepAlive(kKeepAliveS);
  stream_.SetSilenceMax(kSilenceMaxMs);
  stream_.Attach(this);
  if (target_.tls != nullptr) stream_.ConnectTls(*target_.tls);
  stream_.StartReading();
  if (target_.tls == nullptr) Greet();
}

void NodeLink::OnRead(std::string_view bytes) {
  input_.Append(bytes);
  Tell();
}

void NodeLink::OnEnd(StreamEnd end) {
  // Replies that came before the end still count: Next reads them first.
  End(end.orderly() ? "it closed the connection" : std::string(end.error));
}

void NodeLink::Say(std::string_view word, std::string_view argument) {
  if (ended()) return;  // the link ended after the reply that led here
  std::vector<std::string_view> args = {"CLUSTER", "FORWARD", word};
  if (!argument.empty()) args.push_back(argument);
  Buffer command;
  AppendRequest(&command, args);
  stream_.Send(command.view());
}

void NodeLink::Greet() {
  phase_ = Phase::kGreets;
  Say("HELLO", {});
}

void NodeLink::ReadGreeting(std::string_view reply) {
  if (StartsWith(reply, "-")) return End("it replied: " + Escaped(TrimBlanks(reply.substr(1))));
  if (phase_ == Phase::kProves) {
    phase_ = Phase::kServes;
    return Flush();
  }
  const size_t challenge = reply.find("\r\n") + 2;
  phase_ = Phase::kProves;
  // Without a secret the proof is empty, but the other node still expects one.
  const std::string answer = proof_->Answer(TrimBlanks(reply.substr(challenge)));
  Say("PROOF", answer.empty() ? "none" : answer);
}

// --- Commands

void NodeLink::Introduce(const Caller& caller) {
  const size_t before = commands_.size();
  const std::string db = std::to_string(caller.db.value());
  const std::string protocol = std::to_string(caller.protocol);
  const std::string write_copies = std::to_string(static_cast<int>(caller.write_copies));
  const std::string age_ms = std::to_string(caller.nearest_age_ms.value_or(0));
  std::vector<std::string_view> args = {
      "CLUSTER", "FORWARD", "FOR",        caller.user,
      db,        protocol,  write_copies, caller.no_touch ? "1" : "0"};
  if (caller.nearest_age_ms.has_value()) args.insert(args.end(), {"NEAREST", age_ms});
  // A new round would let the next commands overtake those that are being refused.
  if (caller_ != nullptr) args.emplace_back("SAMEROUND");
  AppendRequest(&commands_, args);
  pending_.push_back({.call = {}, .size_bytes = commands_.size() - before});
}

Buffer* NodeLink::Begin(const Caller* caller) {
  if (caller != caller_) Introduce(*caller);
  caller_ = caller;
  begun_ = commands_.size();
  return &commands_;
}

void NodeLink::Add(const Call& call, const Stamp* stamp) {
  if (stamp != nullptr) {
    // The stamp is the first word of the last command, which in a transaction is EXEC.
    constexpr size_t kBeforeBytes = std::string_view("\n$32\r\n").size();
    constexpr size_t kBehindBytes = std::string_view("\r\n$4\r\nEXEC\r\n").size();
    const size_t at = call.reply_count > 1 ? commands_.size() - kBehindBytes - sizeof(Stamp)
                                           : commands_.view().find('\n', begun_) + kBeforeBytes;
    StoreLe(commands_.data() + at, *stamp);
  }
  pending_.push_back({.call = call, .size_bytes = commands_.size() - begun_});
}

void NodeLink::Flush() {
  constexpr size_t kPieceBytes = size_t{1} << 20;
  if (ended() && !pending_.empty()) return Tell();
  while (serves() && !ended() && sent_ < commands_.size() && stream_.pending_bytes() == 0) {
    const std::string_view piece = commands_.view().substr(sent_, kPieceBytes);
    sent_ += piece.size();
    stream_.Send(piece);
  }
}

NodeLink::Fate NodeLink::FateOfFirst() const {
  const Pending& first = pending_.front();
  const bool ran = first.size_bytes <= sent_ && !first.refused && !refuses_all_;
  return ran && !first.call.only_reads ? Fate::kUnknown : Fate::kNotRun;
}

void NodeLink::DropFirst() {
  const size_t size_bytes = pending_.front().size_bytes;
  sent_ -= std::min(sent_, size_bytes);
  commands_.Consume(size_bytes);
  input_.Consume(std::exchange(reply_bytes_, 0));
  pending_.pop_front();
  if (!pending_.empty() || !settling_) return;
  // All commands sent before the refusal are answered, so the next command begins a new round.
  settling_ = false;
  caller_ = nullptr;
}

bool NodeLink::Next(Outcome* outcome) {
  if (std::exchange(drops_first_, false)) DropFirst();
  while (const size_t size_bytes = scanner_.Find(input_.view())) {
    const std::string_view reply = input_.view().substr(0, size_bytes);
    if (!serves()) {
      ReadGreeting(reply);
      input_.Consume(size_bytes);
      continue;
    }
    if (pending_.empty()) {
      End("it sent a reply with no command pending");
      break;
    }
    Pending& first = pending_.front();
    reply_bytes_ = size_bytes;
    if (first.call.client == nullptr) {
      refuses_all_ = StartsWith(reply, "-");
      if (refuses_all_) End("it replied: " + Escaped(TrimBlanks(reply.substr(1))));
      DropFirst();
      continue;
    }
    first.refused |= SaysNotRun(reply);
    if (++first.reply_count < first.call.reply_count) {
      input_.Consume(std::exchange(reply_bytes_, 0));
      continue;
    }
    const bool ends_round = first.refused && !std::exchange(settling_, true);
    drops_first_ = true;
    *outcome = {.call = first.call,
                .fate = first.refused ? Fate::kNotRun : Fate::kAnswered,
                .command = commands_.view().substr(0, first.size_bytes),
                .reply = reply,
                .ends_round = ends_round};
    return true;
  }
  if (scanner_.broken()) End("its reply is not valid RESP");
  while (ended() && !pending_.empty() && pending_.front().call.client == nullptr) DropFirst();
  if (!ended() || pending_.empty()) {
    has_told_ = false;
    return false;
  }
  drops_first_ = true;
  *outcome = {.call = pending_.front().call,
              .fate = FateOfFirst(),
              .command = commands_.view().substr(0, pending_.front().size_bytes),
              .reply = {}};
  return true;
}

}  // namespace torc

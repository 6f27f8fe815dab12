#include "http/http_connection.h"

#include <sys/socket.h>

#include <utility>

namespace torc {
namespace {

std::string_view Reason(int status) {
  switch (status) {
    case 408:
      return "The request did not arrive in time: send it within 10 seconds.";
    case 413:
      return "The body is larger than 1 MiB: write such values with a Redis client.";
    case 414:
    case 431:
      return "The request's head is too large: keep URL and headers within 16 KiB.";
    case 501:
      return "The only transfer coding here is chunked.";
    case 505:
      return "HTTP/1.0 and HTTP/1.1 are spoken here.";
    default:
      return "This is no HTTP request.";
  }
}

}  // namespace

HttpConnection::HttpConnection(Stream stream, const HttpSession::Parts* parts,
                               HttpOpenness openness)
    : parts_(parts),
      stream_(std::move(stream)),
      session_(parts, stream_.PeerAddress(), openness,
               [this](const HttpReply& reply) { Finish(reply); }) {
  stream_.SetNoDelay();
  stream_.Attach(this);
  stream_.StartReading();
  Enter(State::kReading, kRequestMsMax);
}

void HttpConnection::Enter(State state, int64_t ms_max) {
  state_ = state;
  due_ms_ = NowMs() + ms_max;
}

void HttpConnection::CheckTime() {
  if (ended() || NowMs() < due_ms_) return;
  if (state_ == State::kAnswering) {
    end_ = HttpEnd::kClose;
    return Finish(
        HttpReply::Text(503, "The server is too busy to answer: try again, and see SLOWLOG GET."));
  }
  if (state_ == State::kReading && !reader_.idle()) {
    Enter(State::kAnswering, kAnswerMsMax);
    end_ = HttpEnd::kClose;
    return Finish(HttpReply::Text(408, Reason(408)));
  }
  Close();
}

void HttpConnection::OnRead(std::string_view bytes) {
  if (state_ == State::kLingering) return;
  input_ += bytes;
  // To pause costs two system calls, so only a client that sends ahead is made to wait.
  if (state_ != State::kReading) return stream_.PauseReading();
  Advance();
}

void HttpConnection::Advance() {
  while (state_ == State::kReading && !input_.empty()) {
    const bool was_idle = reader_.idle();
    input_.erase(0, reader_.Read(input_));
    if (was_idle && !reader_.idle()) Enter(State::kReading, kRequestMsMax);
    if (reader_.error_status() != 0) {
      Enter(State::kAnswering, kAnswerMsMax);
      end_ = HttpEnd::kClose;
      Finish(HttpReply::Text(reader_.error_status(), Reason(reader_.error_status())));
    } else if (reader_.done()) {
      Begin(reader_.Take());
    } else if (reader_.TakeExpectation()) {
      Send("HTTP/1.1 100 Continue\r\n\r\n");
    }
  }
  if (state_ != State::kReading) return;
  input_ended_ ? Close() : stream_.StartReading();
}

void HttpConnection::Begin(HttpRequest request) {
  body_ = request.method == "HEAD" ? HttpBody::kLeftOut : HttpBody::kSent;
  end_ = !request.keep_alive   ? HttpEnd::kClose
         : request.is_http_1_0 ? HttpEnd::kKeepAliveTold
                               : HttpEnd::kKeepAlive;
  Enter(State::kAnswering, kAnswerMsMax);
  session_.Answer(std::move(request));
}

void HttpConnection::Finish(const HttpReply& reply) {
  if (state_ != State::kAnswering) return;  // it came too late
  Enter(State::kSending, kSendMsMax);
  output_ = HttpReplyBytes(reply, body_, end_, parts_->clock->WallMs());
  body_ = HttpBody::kSent;
}

bool HttpConnection::AddOutputTo(SocketRing& ring) const {
  if (stream_.encrypted() || stream_.pending_bytes() > 0) return false;
  ring.AddSend(stream_.descriptor(), output_);
  return true;
}

void HttpConnection::SendOutput(size_t sent_bytes) {
  const std::string output = std::exchange(output_, {});
  if (sent_bytes < output.size()) Send(std::string_view(output).substr(sent_bytes));
  if (state_ == State::kSending && stream_.pending_bytes() == 0) Sent();
}

void HttpConnection::Send(std::string_view bytes) {
  if (stream_.encrypted()) {
    if (!stream_.Seal(bytes)) return Close();
    const auto result = stream_.TryWrite(stream_.sealed());
    if (result.outcome == Stream::WriteOutcome::kBroken) return Close();
    return stream_.SealedSent(result.written_bytes);
  }
  const auto result = stream_.TryWrite(bytes);
  if (result.outcome == Stream::WriteOutcome::kBroken) return Close();
  if (result.outcome == Stream::WriteOutcome::kDone) return;
  Buffer rest;
  rest.Append(bytes.substr(result.written_bytes));
  stream_.WriteLater(std::move(rest));
}

void HttpConnection::OnWritable() {
  if (state_ == State::kSending && output_.empty() && stream_.pending_bytes() == 0) Sent();
}

void HttpConnection::Sent() {
  if (end_ != HttpEnd::kClose) {
    Enter(State::kReading, kIdleMsMax);
    return Advance();
  }
  if (input_ended_) return Close();
  stream_.StartReading();
  // To close while the client still sends would take the reply away from it.
  Enter(State::kLingering, kLingerMsMax);
  ::shutdown(stream_.descriptor(), SHUT_WR);
}

void HttpConnection::OnEnd(StreamEnd end) {
  input_ended_ = true;
  const bool owes_reply = state_ == State::kAnswering || state_ == State::kSending;
  if (!end.orderly() || !owes_reply) Close();
}

void HttpConnection::Close() {
  stream_.Close();
  state_ = State::kEnded;
}

}  // namespace torc

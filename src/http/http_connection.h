#pragma once

// One client of the HTTP port: its requests are read, answered and sent one behind the other. Each of
// these steps has its time, so that who sends slowly, or does not read, is let go.

#include <cstdint>
#include <string>
#include <string_view>

#include "http/http_reply.h"
#include "http/http_request.h"
#include "http/http_session.h"
#include "net/socket_ring.h"
#include "net/stream.h"

namespace torc {

class HttpConnection final : private StreamHandler {
 public:
  static constexpr int64_t kRequestMsMax = 10'000;  // from its first byte to its last
  static constexpr int64_t kIdleMsMax = 75'000;     // between requests
  static constexpr int64_t kAnswerMsMax = 5'000;    // until the shards have answered
  static constexpr int64_t kSendMsMax = 30'000;     // until the client has taken a reply
  static constexpr int64_t kLingerMsMax = 2'000;    // until it has closed, once told to

  // A stream that nobody reads yet. `parts` must outlive the connection.
  HttpConnection(Stream stream, const HttpSession::Parts* parts, HttpOpenness openness);

  // Ends what takes too long; to be called about once a second.
  void CheckTime();
  // It may be destroyed, outside of callbacks.
  bool ended() const { return state_ == State::kEnded; }

  // A reply waits until the end of the turn, when the port sends those of all connections.
  bool has_output() const { return state_ == State::kSending && !output_.empty(); }
  // False if it has to be encrypted first, or to wait for earlier bytes.
  bool AddOutputTo(SocketRing& ring) const;
  // Sends the reply, less its first so many bytes, which a ring has sent.
  void SendOutput(size_t sent_bytes);

 private:
  enum class State : uint8_t { kReading, kAnswering, kSending, kLingering, kEnded };

  void Enter(State state, int64_t ms_max);
  int64_t NowMs() const { return parts_->clock->MonoNs() / 1'000'000; }
  // Answers the requests that are there.
  void Advance();
  void Begin(HttpRequest request);
  void Finish(const HttpReply& reply);
  void Send(std::string_view bytes);
  void Sent();
  void Close();
  void OnRead(std::string_view bytes) override;
  void OnWritable() override;
  void OnEnd(StreamEnd end) override;

  const HttpSession::Parts* parts_;
  Stream stream_;
  HttpRequestReader reader_;
  HttpSession session_;
  std::string input_;  // read, but not parsed yet
  std::string output_;
  State state_ = State::kReading;
  int64_t due_ms_ = 0;  // when the state has lasted too long
  HttpBody body_ = HttpBody::kSent;
  HttpEnd end_ = HttpEnd::kKeepAlive;
  bool input_ended_ = false;  // the client sends no more, but may still read its replies
};

}  // namespace torc

#include "net/connector.h"

#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include "net/address_text.h"
#include "net/stream_state.h"

namespace torc {

struct Connector::State {
  enum class Phase { kLookingUp, kConnecting, kDone };

  EventLoop* loop = nullptr;
  Reach reach = Reach::kAnywhere;
  std::string from;
  std::string what;  // for messages
  OnDone on_done;    // null: cancelled
  Phase phase = Phase::kLookingUp;
  uv_getaddrinfo_t lookup;
  uv_connect_t connect;
  std::vector<sockaddr_storage> addresses;  // to be tried, the last one first
  Stream stream;                            // to the one that is being tried

  // Ends with the answer. The state may be gone afterwards.
  void Finish(StatusOr<Stream> result) {
    phase = Phase::kDone;
    const OnDone done = std::move(on_done);
    done(std::move(result));
  }
  void Add(const sockaddr* address, size_t size_bytes) {
    sockaddr_storage copy{};
    std::memcpy(&copy, address, size_bytes);
    if (reach == Reach::kAnywhere || IsLocalAddress(copy)) addresses.push_back(copy);
  }
  Status NoAddress() const {
    return Status::NotFound(what + (reach == Reach::kAnywhere
                                        ? ": the name has no address"
                                        : ": only addresses of this machine are allowed"));
  }
  // A socket that cannot be bound still connects.
  void BindFor(const sockaddr_storage& to) {
    sockaddr_storage own{};
    const int parsed = to.ss_family == AF_INET
                           ? uv_ip4_addr(from.c_str(), 0, reinterpret_cast<sockaddr_in*>(&own))
                           : uv_ip6_addr(from.c_str(), 0, reinterpret_cast<sockaddr_in6*>(&own));
    if (parsed == 0) uv_tcp_bind(&stream.state_->handle.tcp, reinterpret_cast<sockaddr*>(&own), 0);
  }
  // Begins with the next address that takes it; the error of the last one if none does.
  Status TryNext(Status why) {
    while (!addresses.empty()) {
      const sockaddr_storage to = addresses.back();
      addresses.pop_back();
      auto opened = std::make_unique<Stream::State>(loop);
      int result = opened->Init(/*is_unix=*/false);
      if (result != 0) return UvError(StatusCode::kIoError, what, result);
      stream = Stream(opened.release());
      BindFor(to);
      connect.data = this;
      result = uv_tcp_connect(&connect, &stream.state_->handle.tcp,
                              reinterpret_cast<const sockaddr*>(&to), OnConnected);
      phase = Phase::kConnecting;
      if (result == 0) return Status::Ok();
      stream.Close();
      why = UvError(StatusCode::kIoError, what, result);
    }
    return why;
  }

  static void OnLookedUp(uv_getaddrinfo_t* request, int result, addrinfo* found) {
    auto* const state = static_cast<State*>(request->data);
    --state->loop->state()->lookups;
    const std::unique_ptr<addrinfo, decltype(&uv_freeaddrinfo)> freed(found, &uv_freeaddrinfo);
    if (state->on_done == nullptr) {
      delete state;
      return;
    }
    if (result != 0) return state->Finish(UvError(StatusCode::kNotFound, state->what, result));
    for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
      state->Add(each->ai_addr, each->ai_addrlen);
    }
    // In the order that the system prefers.
    std::reverse(state->addresses.begin(), state->addresses.end());
    if (Status status = state->TryNext(state->NoAddress()); !status.ok()) {
      state->Finish(std::move(status));
    }
  }

  static void OnConnected(uv_connect_t* request, int result) {
    auto* const state = static_cast<State*>(request->data);
    if (state->on_done == nullptr) {
      delete state;
      return;
    }
    if (result == 0) return state->Finish(std::move(state->stream));
    state->stream.Close();
    const bool refused = result == UV_ECONNREFUSED;
    Status status = state->TryNext(
        UvError(refused ? StatusCode::kUnavailable : StatusCode::kIoError, state->what, result));
    if (!status.ok()) state->Finish(std::move(status));
  }
};

void Connector::Closer::operator()(State* state) const {
  if (state->phase == State::Phase::kDone) {
    delete state;
    return;
  }
  state->on_done = nullptr;
  if (state->phase == State::Phase::kLookingUp) {
    uv_cancel(reinterpret_cast<uv_req_t*>(&state->lookup));
  } else {
    state->stream.Close();
  }
}

StatusOr<Connector> Connector::Dial(EventLoop* loop, const std::string& host, uint16_t port,
                                    Reach reach, OnDone on_done, const std::string& from) {
  auto state = std::make_unique<State>();
  state->loop = loop;
  state->reach = reach;
  state->from = from;
  state->what = "connecting to " + host + " port " + std::to_string(port);
  state->on_done = std::move(on_done);
  sockaddr_in v4{};
  sockaddr_in6 v6{};
  const bool is_v4 = uv_ip4_addr(host.c_str(), port, &v4) == 0;
  if (is_v4 || uv_ip6_addr(host.c_str(), port, &v6) == 0) {
    is_v4 ? state->Add(reinterpret_cast<sockaddr*>(&v4), sizeof(v4))
          : state->Add(reinterpret_cast<sockaddr*>(&v6), sizeof(v6));
    TORC_RETURN_IF_ERROR(state->TryNext(state->NoAddress()));
    return Connector(state.release());
  }
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  state->lookup.data = state.get();
  const int result = uv_getaddrinfo(UvLoop(loop), &state->lookup, State::OnLookedUp, host.c_str(),
                                    std::to_string(port).c_str(), &hints);
  if (result != 0) return UvError(StatusCode::kNotFound, state->what, result);
  ++loop->state()->lookups;
  return Connector(state.release());
}

bool Connector::looking_up() const {
  return state_ != nullptr && state_->phase == State::Phase::kLookingUp;
}

bool Connector::active() const {
  return state_ != nullptr && state_->phase != State::Phase::kDone;
}

}  // namespace torc

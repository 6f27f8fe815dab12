#include "net/connector.h"

#include <sys/socket.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "net/address_book.h"
#include "net/address_text.h"
#include "net/clock.h"
#include "net/stream_state.h"
#include "net/timer.h"

namespace torc {

struct Connector::State {
  // While all addresses are silent: the host may have moved, and its name follows late.
  static constexpr int64_t kLookUpAgainMs = 1000;
  // What the timer is for.
  enum class Due : uint8_t { kNextAddress, kLookUp, kEnd };
  // A connection to one address. Freed by its callback, which comes in any case.
  struct Attempt {
    uv_connect_t request{};
    State* dial = nullptr;  // null: abandoned
    std::string address;
    Stream stream;
  };

  State(EventLoop* owner, std::string name, uint16_t to_port, Reach allowed, DialOptions given)
      : loop(owner),
        book(*owner->state()->address_book),
        host(std::move(name)),
        port(to_port),
        reach(allowed),
        options(std::move(given)) {}

  std::string What() const { return "connecting to " + host + " port " + std::to_string(port); }
  bool has_name() const { return !SocketAddressOf(host, port).has_value(); }
  bool looking_up() const { return awaits_answer != nullptr && tried.empty(); }

  // --- Addresses

  void Ask() {
    const std::weak_ptr<bool> awaited = awaits_answer = std::make_shared<bool>();
    // Stop leaves the book first, so the state is there for the outer function.
    const Status asked = book.Ask(host, this, [this, awaited](const Status& answer) {
      loop->Post([this, awaited, answer] {
        if (!awaited.expired()) OnAnswer(answer);
      });
    });
    if (!asked.ok()) {
      awaits_answer.reset();
      failure = Status::NotFound(What() + ": " + asked.message());
      return Await(Due::kNextAddress, 0);
    }
    const int64_t waited_ms = (MonotonicNow() - book.Find(host).asked_at) / 1000;
    Await(Due::kNextAddress, kPatienceMs - waited_ms);
  }

  void OnAnswer(const Status& answer) {
    awaits_answer.reset();
    if (!answer.ok() && tried.empty()) failure = Status::NotFound(What() + ": " + answer.message());
    Proceed();
  }

  Addresses Candidates() const {
    if (!has_name()) return {host};
    AddressBook::Known known = book.Find(host);
    if (MonotonicNow() - known.answered_at > options.stale_us_max) return {};
    return std::move(known.addresses);
  }

  // --- Attempts

  // Whether there was an address left with which an attempt could begin.
  bool TryNext() {
    for (const std::string& address : Candidates()) {
      if (std::ranges::contains(tried, address)) continue;
      tried.push_back(address);
      const std::optional<sockaddr_storage> to = SocketAddressOf(address, port);
      if (!to.has_value()) continue;
      if (reach == Reach::kThisMachine && !IsLocalAddress(*to)) {
        if (failure.ok())
          failure = Status::NotFound(What() + ": only addresses of this machine are allowed");
        continue;
      }
      const int result = Begin(address, *to);
      if (result == 0) return true;
      NoteFailure(result);
    }
    return false;
  }

  // Returns 0 or libuv's error.
  int Begin(const std::string& address, const sockaddr_storage& to) {
    auto opened = std::make_unique<Stream::State>(loop);
    if (const int result = opened->Init(/*is_unix=*/false); result != 0) return result;
    uv_tcp_t* const tcp = &opened->handle.tcp;
    auto attempt = std::make_unique<Attempt>(
        Attempt{.dial = this, .address = address, .stream = Stream(opened.release())});
    // A socket that cannot be bound still connects.
    const std::optional<sockaddr_storage> own = SocketAddressOf(options.from, 0);
    if (own.has_value() && own->ss_family == to.ss_family)
      uv_tcp_bind(tcp, reinterpret_cast<const sockaddr*>(&*own), 0);
    attempt->request.data = attempt.get();
    const int result =
        uv_tcp_connect(&attempt->request, tcp, reinterpret_cast<const sockaddr*>(&to), OnConnected);
    if (result == 0) attempts.push_back(attempt.release());
    return result;
  }

  static void OnConnected(uv_connect_t* request, int result) {
    const std::unique_ptr<Attempt> attempt(static_cast<Attempt*>(request->data));
    State* const dial = attempt->dial;
    if (dial == nullptr) return;
    std::erase(dial->attempts, attempt.get());
    if (result != 0) {
      dial->NoteFailure(result);
      return dial->Proceed();
    }
    dial->reached = attempt->address;
    dial->book.Prefer(dial->host, attempt->address);
    dial->Finish(std::move(attempt->stream));
  }

  // A refusal says more than that another address is out of reach.
  void NoteFailure(int uv_result) {
    if (is_refused()) return;
    const bool refused = uv_result == UV_ECONNREFUSED;
    failure = UvError(refused ? StatusCode::kUnavailable : StatusCode::kIoError, What(), uv_result);
  }
  bool is_refused() const { return failure.code() == StatusCode::kUnavailable; }

  // --- What comes next. The state may be gone after each of these.

  void OnDue() {
    // Its owner may give up before all addresses have had their turn: the next dial goes on from here.
    if (!attempts.empty()) book.Defer(host, attempts.back()->address);
    switch (std::exchange(due, Due::kNextAddress)) {
      case Due::kNextAddress:
        return Proceed();
      case Due::kLookUp:
        return Ask();
      case Due::kEnd:
        return Fail();
    }
  }

  void Proceed() {
    if (TryNext()) return Await(Due::kNextAddress, kPatienceMs);
    if (attempts.empty()) {
      // After a failure it does not wait for the answer: the next dial can use that, or try again.
      if (!looking_up()) Fail();
    } else if (is_refused()) {
      Await(Due::kEnd, kAfterRefusalMs);
    } else if (has_name() && awaits_answer == nullptr) {
      Await(Due::kLookUp, kLookUpAgainMs);
    }
  }

  void Await(Due next, int64_t delay_ms) {
    due = next;
    timer.StartOnce(static_cast<uint64_t>(std::max<int64_t>(delay_ms, 0)));
  }

  void Fail() {
    Finish(failure.ok() ? Status::NotFound(What() + ": the name has no address") : failure);
  }

  void Finish(StatusOr<Stream> result) {
    Stop();
    std::exchange(on_done, nullptr)(std::move(result));
  }

  void Stop() {
    book.Leave(host, this);  // also after the answer: its thread may still be waking the loop
    awaits_answer.reset();
    timer.Stop();
    for (Attempt* const attempt : std::exchange(attempts, {})) {
      attempt->dial = nullptr;
      attempt->stream.Close();
    }
  }

  EventLoop* const loop;
  AddressBook& book;
  const std::string host;
  const uint16_t port;
  const Reach reach;
  const DialOptions options;
  OnDone on_done;  // null: it has been called
  Timer timer{loop, [this] { OnDue(); }};
  std::shared_ptr<bool> awaits_answer;  // null: it does not
  Addresses tried;
  std::vector<Attempt*> attempts;  // under way, the latest last
  Due due = Due::kNextAddress;
  Status failure;  // what to report if nothing connects
  std::string reached;
};

void Connector::Closer::operator()(State* state) const {
  state->Stop();
  delete state;
}

StatusOr<Connector> Connector::Dial(EventLoop* loop, const std::string& host, uint16_t port,
                                    Reach reach, OnDone on_done, const DialOptions& options) {
  Connector connector(new State(loop, host, port, reach, options));
  State& state = *connector.state_;
  state.on_done = std::move(on_done);
  if (state.has_name()) {
    state.Ask();
  } else if (!state.TryNext()) {
    return state.failure;
  }
  return connector;
}

bool Connector::looking_up() const {
  return state_ != nullptr && state_->looking_up();
}

bool Connector::active() const {
  return state_ != nullptr && state_->on_done != nullptr;
}

void Connector::DeferAddress() const {
  if (state_ != nullptr) state_->book.Defer(state_->host, state_->reached);
}

}  // namespace torc

#pragma once

// Connects to a TCP port elsewhere, without blocking the loop.
//
// A name is looked up for each dial. If the answer is late or the look-up fails, the addresses that
// the name had before are used (address_book.h). The one that last worked is tried first. While it
// is silent the others join in, one after another, and the first connection wins (RFC 8305).

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "net/stream.h"
#include "torc/status.h"

namespace torc {

class EventLoop;

struct DialOptions {
  std::string from{};  // the address of this machine to connect from, where that can be done
  int64_t stale_us_max = INT64_MAX;  // an earlier answer that is older is not used
};

class Connector {
 public:
  // How long an answer is awaited before an earlier one is used, and a connection before the next
  // address is tried.
  static constexpr int64_t kPatienceMs = 250;
  // How long silent addresses are awaited once another has refused and none is left to try.
  static constexpr int64_t kAfterRefusalMs = 1500;

  // Addresses outside of what is meant are skipped, whatever a name stands for.
  enum class Reach { kAnywhere, kThisMachine };
  // Called once, within RunOnce, with a connected stream, not attached, not reading, or with the
  // reason why there is none: kUnavailable if the host refuses, because nobody listens there;
  // kNotFound if the name has no address, which may change; kIoError for the rest. May destroy the
  // connector.
  using OnDone = std::function<void(StatusOr<Stream>)>;

  // Not connecting.
  Connector() = default;
  // Begins to connect. There is no time limit but the system's: cancel it when it takes too long.
  // Fails, without a call, when it cannot even begin. `loop` must outlive the connector.
  static StatusOr<Connector> Dial(EventLoop* loop, const std::string& host, uint16_t port,
                                  Reach reach, OnDone on_done, const DialOptions& options = {});

  bool active() const;
  // Has no address to try yet. The system may take half a minute to find one.
  bool looking_up() const;
  // The connection that it made did not lead to the right peer: later dials try that address last.
  void DeferAddress() const;
  // No call comes after it. Idempotent.
  void Cancel() { state_.reset(); }

 private:
  struct State;
  struct Closer {
    void operator()(State* state) const;
  };
  explicit Connector(State* state) : state_(state) {}

  std::unique_ptr<State, Closer> state_;
};

}  // namespace torc

#pragma once

// Connects to a TCP port elsewhere, without blocking the loop: looks the host's name up, then tries
// its addresses one after another.

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "net/stream.h"
#include "torc/status.h"

namespace torc {

class EventLoop;

class Connector {
 public:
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
  // Fails, without a call, when it cannot even begin. `loop` must outlive the connector; its
  // destructor waits for look-ups that are under way, cancelled or not, as the system cannot end
  // them. `from`: the address of this machine to connect from, where that can be done.
  static StatusOr<Connector> Dial(EventLoop* loop, const std::string& host, uint16_t port,
                                  Reach reach, OnDone on_done, const std::string& from = {});

  bool active() const;
  // Still asks for the addresses of a name, which takes the system up to half a minute.
  bool looking_up() const;
  // No call comes after it. Idempotent.
  void Cancel() { state_.reset(); }

 private:
  struct State;
  struct Closer {
    void operator()(State* state) const;
  };
  explicit Connector(State* state) : state_(state) {}

  std::unique_ptr<State, Closer> state_;  // freed by the callback of what is under way
};

}  // namespace torc

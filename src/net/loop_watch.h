#pragma once

// LoopWatch: makes one event loop wake up when another has events to collect. So a thread can serve a
// second loop, which other threads may serve in its place.

#include <memory>

namespace torc {

class EventLoop;

// All calls are made on the thread of `outer`.
class LoopWatch {
 public:
  // Both loops must outlive it. Not started yet.
  LoopWatch(EventLoop* outer, EventLoop* inner);

  // While it is on, the outer loop does not sleep as long as the inner one has events.
  void Switch(bool is_on);
  // Whether the outer loop has seen such events since the last call.
  bool TakeEvents();

 private:
  struct State;
  struct Closer {
    void operator()(State* state) const;
  };
  std::unique_ptr<State, Closer> state_;  // freed by the outer loop once the handle is closed
};

}  // namespace torc

#pragma once

// StreamPeek: shows the first bytes of a connection and leaves them to be read.

#include <cstddef>
#include <functional>
#include <memory>
#include <string_view>

namespace torc {

class EventLoop;
class Stream;

class StreamPeek {
 public:
  static constexpr size_t kBytesMax = 16;

  // Called within RunOnce whenever more has arrived, with all of it up to kBytesMax. The last call
  // has kBytesMax bytes, or `is_last` because the connection has ended. May destroy the peek.
  using OnBytes = std::function<void(std::string_view bytes, bool is_last)>;

  // The stream must outlive the peek, and must not read or write meanwhile.
  StreamPeek(EventLoop* loop, const Stream& stream, OnBytes on_bytes);

 private:
  struct State;
  struct Closer {
    void operator()(State* state) const;
  };
  std::unique_ptr<State, Closer> state_;  // freed by the loop once the handle is closed
};

}  // namespace torc

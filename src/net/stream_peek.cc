#include "net/stream_peek.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "base/check.h"
#include "net/stream.h"
#include "net/uv_handle.h"

namespace torc {

struct StreamPeek::State {
  uv_poll_t handle{};
  int descriptor = -1;
  size_t seen_bytes = 0;
  OnBytes on_bytes;

  // The socket counts as readable when it has so many bytes, or has ended.
  void WakeAt(size_t size_bytes) const {
    const auto count = static_cast<int>(size_bytes);
    setsockopt(descriptor, SOL_SOCKET, SO_RCVLOWAT, &count, sizeof(count));
  }

  static void OnReadable(uv_poll_t* handle, int result, int /*events*/) {
    State& state = *static_cast<State*>(handle->data);
    std::array<char, kBytesMax> bytes{};
    const ssize_t count = recv(state.descriptor, bytes.data(), bytes.size(), MSG_PEEK);
    if (result == 0 && count < 0 && (errno == EAGAIN || errno == EINTR)) return;
    const auto size_bytes = static_cast<size_t>(std::max<ssize_t>(count, 0));
    const bool is_last = result != 0 || size_bytes <= state.seen_bytes || size_bytes == kBytesMax;
    state.seen_bytes = size_bytes;
    is_last ? static_cast<void>(uv_poll_stop(handle)) : state.WakeAt(size_bytes + 1);
    state.on_bytes({bytes.data(), size_bytes}, is_last);
  }
};

void StreamPeek::Closer::operator()(State* state) const {
  state->WakeAt(1);
  CloseThenDelete(state);
}

StreamPeek::StreamPeek(EventLoop* loop, const Stream& stream, OnBytes on_bytes)
    : state_(new State{.descriptor = stream.descriptor(), .on_bytes = std::move(on_bytes)}) {
  TORC_CHECK(uv_poll_init(UvLoop(loop), &state_->handle, state_->descriptor) == 0 &&
                 uv_poll_start(&state_->handle, UV_READABLE, State::OnReadable) == 0,
             "a stream that does not read can be watched");
  state_->handle.data = state_.get();
}

}  // namespace torc

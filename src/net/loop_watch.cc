#include "net/loop_watch.h"

#include <utility>

#include "base/check.h"
#include "net/uv_handle.h"

namespace torc {

struct LoopWatch::State {
  uv_poll_t handle{};
  bool is_on = false;
  bool has_events = false;

  static void OnEvents(uv_poll_t* handle, int /*result*/, int /*events*/) {
    static_cast<State*>(handle->data)->has_events = true;
  }
};

void LoopWatch::Closer::operator()(State* state) const {
  CloseThenDelete(state);
}

LoopWatch::LoopWatch(EventLoop* outer, EventLoop* inner) : state_(new State) {
  const int result = uv_poll_init(UvLoop(outer), &state_->handle, uv_backend_fd(UvLoop(inner)));
  TORC_CHECK(result == 0, "a loop's descriptor can be watched");
  state_->handle.data = state_.get();
}

void LoopWatch::Switch(bool is_on) {
  if (std::exchange(state_->is_on, is_on) == is_on) return;
  const int result = is_on ? uv_poll_start(&state_->handle, UV_READABLE, State::OnEvents)
                           : uv_poll_stop(&state_->handle);
  TORC_CHECK(result == 0, "an open watch starts and stops");
}

bool LoopWatch::TakeEvents() {
  return std::exchange(state_->has_events, false);
}

}  // namespace torc

#pragma once

// For the .cc files of this room only: what its handles share. A handle's state holds the uv handle
// and what its callbacks need; the handle's `data` points back to it. The state is freed by the
// close callback, when libuv no longer knows the handle, so a wrapper may die within its own
// callback.

#include <uv.h>

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "net/address_book.h"
#include "net/event_loop.h"
#include "net/hello_queue.h"
#include "net/joint_reader.h"
#include "net/read_arena.h"
#include "torc/status.h"

namespace torc {

struct EventLoop::State {
  uv_loop_t loop;
  // Not a uv_async_t: libuv's loop spins until the thread that wakes it has left uv_async_send, and
  // that thread, woken from, may not run again for milliseconds where both share a core.
  int wake_descriptor = -1;
  uv_poll_t wake;
  std::atomic<bool> woken = false;  // the descriptor is readable, or about to be
  std::atomic<bool> stop_requested{false};
  std::atomic<bool> is_reading = false;  // from the first read of a RunOnce to its end
  std::mutex posted_mutex;
  std::vector<std::function<void()>> posted;  // guarded by posted_mutex
  ReadArena arena;
  JointReader reader{&arena};
  HelloQueue hellos;
  std::vector<char> ciphertext;  // where TLS streams read into; empty until there is one
  uint64_t turn = 0;             // counts RunOnce
  std::shared_ptr<AddressBook> address_book = AddressBook::OfProcess();
};

inline uv_loop_t* UvLoop(EventLoop* loop) {
  return &loop->state()->loop;
}

// `State` has a member `handle` whose first member is what uv_handle_t is, with data pointing to
// the state.
template <typename State>
void CloseThenDelete(State* state) {
  auto* const handle = reinterpret_cast<uv_handle_t*>(&state->handle);
  uv_close(handle, [](uv_handle_t* closed) { delete static_cast<State*>(closed->data); });
}

// Nothing unless the text is an IP address.
inline std::optional<sockaddr_storage> SocketAddressOf(const std::string& text, uint16_t port) {
  sockaddr_storage address{};
  if (uv_ip4_addr(text.c_str(), port, reinterpret_cast<sockaddr_in*>(&address)) == 0 ||
      uv_ip6_addr(text.c_str(), port, reinterpret_cast<sockaddr_in6*>(&address)) == 0)
    return address;
  return std::nullopt;
}

// "<what>: <the system's words>" for a negative libuv result.
Status UvError(StatusCode code, std::string what, int uv_result);

}  // namespace torc

#pragma once

#include <atomic>
#include <cstdint>

namespace torc {

// What a client has caused, or all clients of a user.
struct Traffic {
  uint64_t commands = 0;
  uint64_t bytes_in = 0;
  uint64_t bytes_out = 0;

  Traffic operator-(const Traffic& other) const {
    return {commands - other.commands, bytes_in - other.bytes_in, bytes_out - other.bytes_out};
  }
  // Several threads may add at the same time, while none reads.
  void Add(const Traffic& more) {
    std::atomic_ref(commands).fetch_add(more.commands, std::memory_order_relaxed);
    std::atomic_ref(bytes_in).fetch_add(more.bytes_in, std::memory_order_relaxed);
    std::atomic_ref(bytes_out).fetch_add(more.bytes_out, std::memory_order_relaxed);
  }
};

}  // namespace torc

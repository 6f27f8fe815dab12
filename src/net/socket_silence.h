#pragma once

// How long a peer has been silent, by the kernel's count: bytes that nobody has read yet count, and
// so do those that make no request.

#include <cstdint>
#include <optional>

namespace torc {

// Milliseconds since data last arrived. Nothing unless `descriptor` is a TCP socket. Thread-safe.
std::optional<int64_t> SocketSilenceMs(int descriptor);

}  // namespace torc

#pragma once

// http-port is a port, or "+N" for N above `port`, so that nodes on one machine can share a config
// file. Its field holds "+N" as -N.

#include <cstdint>

namespace torc {

// The port to listen on; 0: none. A relative port is closed while `port` is 0. It may exceed 65535.
inline int64_t AbsolutePort(int64_t given, int64_t port) {
  if (given >= 0) return given;
  return port == 0 ? 0 : port - given;
}

}  // namespace torc

#pragma once

// The simulator is linked with its own EventLoop, Timer, Stream and Connector (sim_net.cc) in place
// of those over libuv. So ShardLoop and the forwarder run as they ship, on simulated time and sockets.

#include <functional>
#include <memory>

#include "net/event_loop.h"
#include "net/stream.h"
#include "sim/driver/sim_socket.h"

namespace torc::cluster::sim {

// Its RunOnce never waits: `wake` asks for a turn whenever there is something to collect.
std::unique_ptr<EventLoop> NewSimLoop(DriverWorld* world, size_t machine,
                                      std::function<void()> wake);
Stream StreamOf(EventLoop* loop, SimSocket socket);

}  // namespace torc::cluster::sim

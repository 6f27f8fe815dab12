#pragma once

// A client's connection to a simulated node, for commands that it sends together.

#include <functional>
#include <string>
#include <vector>

#include "sim/driver/driver_world.h"
#include "support/resp_reader.h"

namespace torc::cluster::sim {

using Replies = std::vector<testing::RespValue>;

struct ClientCall {
  std::vector<std::vector<std::string>> commands;
  // Called once. Replies are missing if the node has closed the connection, or the client has given up.
  std::function<void(Replies)> answer = [](const Replies& /*replies*/) {};
  bool is_standalone = false;  // it goes to standalone-port
  int64_t think_us = 0;        // before MULTI is sent
  int64_t between_us = 0;      // from each command to the next
  int64_t patience_us = 10'000'000;
};

// Whether the error says that the command did not run, and may when the fault is over.
inline bool IsPassingRefusal(const std::string& error) {
  return error.starts_with("CLUSTERDOWN ") || error.starts_with("TRYAGAIN ");
}

// False if nobody listens there.
bool Call(DriverWorld* world, size_t machine, ClientCall call);

}  // namespace torc::cluster::sim

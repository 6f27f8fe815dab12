#pragma once

// Forwarder: what a node of a cluster does with calls whose keys another node leads, when any node
// is to answer for all (cluster-forward). The server implements it.

#include "command/route.h"
#include "command/spec/arg_cursor.h"

namespace torc {

struct Command;
struct Session;

class Forwarder {
 public:
  // Returns the cluster's `route`, or one that replaces it. To be asked about calls that do not run
  // here, and about all calls of a session that says `forwards`.
  virtual Route Reroute(Session& session, const Command& command, Argv argv, Route route) = 0;

 protected:
  ~Forwarder() = default;
};

}  // namespace torc

#pragma once

// ClusterRouter: all that the dispatcher asks of a cluster's node. Transactions, copies and available keys
// lie behind it. Without a cluster there is none.

#include <string>
#include <string_view>

#include "base/ids.h"
#include "command/route.h"
#include "command/session/stamp.h"
#include "command/spec/arg_cursor.h"

namespace torc {

struct Command;
struct KeyRef;
struct Services;
struct Session;

class ClusterRouter {
 public:
  virtual ~ClusterRouter() = default;

  // --- Before a call runs
  // Which node runs the call. `hint`: its first key, if that is known.
  virtual Route RouteOf(Session& session, const Command& command, Argv argv,
                        const KeyRef& hint) = 0;
  // The quick way for most calls, which read one key: the services that have it, if the route is local.
  // Null: RouteOf must be asked. `unobserved` is the command, unless anything may observe the client.
  virtual const Services* AdmitsRead(Session& /*session*/, const KeyRef& /*key*/,
                                     const Command* /*unobserved*/) {
    return nullptr;
  }
  // Whether RouteOf, called next, will leave the call to another node, shard or a transaction. Then this shard's
  // memory is no reason to refuse it.
  virtual bool LeavesToOthers(const Session& /*session*/, const Command& /*command*/,
                              Argv /*argv*/) {
    return false;
  }
  // The error for a route of kRedirect: "MOVED 42 10.0.0.1:6379". Valid until the next call.
  virtual std::string_view Redirection(const Session& session, const Route& route) = 0;
  // How a call runs that has just got a route for which Route::HasOwnForm.
  struct Form {
    const Command* command;
    const Services* services = nullptr;  // null: the shard's
  };
  virtual Form FormOf(Route::Kind /*route*/, const Command& command) const { return {&command}; }
  // Where RouteOf has set Session::reads_copy: reads the copy of what another node leads, or parks the call
  // until it can. Returns `route` if the copy is not here.
  virtual Route ReadCopy(Session& /*session*/, const Command& /*command*/, Argv /*argv*/,
                         Route route) {
    return route;
  }
  // Begins a call whose route is kCoordinated. The reply comes by the session's outbox.
  virtual void Coordinate(Session& /*session*/, const Command& /*command*/, Argv /*argv*/) {}

  // --- While it runs
  // Whether the command may read a key of this partition that it has not named, as SORT does.
  virtual bool AdmitsLookup(PartitionId /*partition*/) { return true; }
  // Why a call of the script, in its own session, may not run: scripts stay within their caller's slot.
  virtual std::string_view RefusalInScript(const Session& /*script*/, const Command& /*command*/,
                                           Argv /*argv*/) {
    return {};
  }
  // The same for a script that is tried at its leader: false if the call has to be coordinated.
  virtual bool StaysInPartition(const Session& /*script*/, const Command& /*command*/,
                                Argv /*argv*/) {
    return false;
  }

  // --- Blocked clients
  // Whether a key that the call needs is locked. With the shards of its keys.
  virtual bool IsLocked(const Command& /*command*/, Argv /*argv*/) { return false; }
  // A client that had waited got its reply, from what the last command changed.
  virtual void HoldServed(Session& /*session*/) {}

  // --- Stamped writes (session/stamp.h)
  // False: the command may simply run again.
  virtual bool NeedsReceipt(const Command& /*command*/) const { return false; }
  // The reply to one that must not run, because it has or is void; else empty.
  virtual std::string Recall(const Session& /*link*/, const Stamp& /*stamp*/) { return {}; }
  // The write has run, and its unit is still open. `reply`: empty if that is not at hand.
  virtual void KeepReceipt(const Stamp& /*stamp*/, std::string_view /*reply*/,
                           bool /*has_effects*/) {}
};

}  // namespace torc

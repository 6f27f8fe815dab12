#pragma once

// Route: where a command runs. Three parties decide in turn, each refining the route so far: the
// cluster (which node serves the keys), the forwarder (cluster-forward), and the router of a process
// with several shards.

#include <cstdint>
#include <string_view>

#include "base/ids.h"
#include "command/session/wait_cause.h"

namespace torc {

struct Route {
  enum class Kind : uint8_t {
    kLocal,        // runs on this shard, now
    kAvailable,    // likewise, in its form for available keys
    kCurrent,      // likewise, a read of keys whose latest values this node has, whoever leads them
    kSent,         // went to another shard or node; the reply comes later
    kSentAlone,    // likewise, and the client's further commands wait for it
    kParked,       // nothing happened; tried again when `cause` may have ended
    kWait,         // nothing happened; tried again when earlier replies or other shards are there
    kAnswered,     // needs no run: a follower's copy has replied
    kCoordinated,  // runs over several nodes; ClusterRouter::Coordinate takes it
    kRedirect,     // `node` serves the slot: MOVED, unless it is forwarded
    kNoLeader,     // no leader of the slot is known: an error, unless it is forwarded
    kRefused,      // the client gets `error`
  };

  static constexpr Route Refused(std::string_view error) {
    return {.kind = Kind::kRefused, .error = error};
  }
  // The same, but a node that has forwarded the command tries again.
  static constexpr Route RefusedForNow(std::string_view error) {
    return {.kind = Kind::kRefused, .is_temporary = true, .error = error};
  }
  static constexpr Route Parked(WaitCause cause) { return {.kind = Kind::kParked, .cause = cause}; }
  static constexpr Route Redirect(uint16_t node) { return {.kind = Kind::kRedirect, .node = node}; }

  bool is_local() const { return kind == Kind::kLocal; }
  // The call runs here, as ClusterRouter::FormOf says.
  static constexpr bool HasOwnForm(Kind of) {
    return of == Kind::kAvailable || of == Kind::kCurrent;
  }
  bool is_for_another_node() const { return kind == Kind::kRedirect || kind == Kind::kNoLeader; }
  bool asks_for_repeat() const { return is_for_another_node() || is_temporary; }

  Kind kind = Kind::kLocal;
  bool is_temporary = false;           // of kRefused
  WaitCause cause = WaitCause::kNone;  // of kParked
  uint16_t node = 0;                   // of kRedirect: an index into the cluster map's nodes
  int slot = kNoSlot;                  // of the command's keys
  std::string_view error{};            // of kRefused; valid until the next command is routed
};

}  // namespace torc

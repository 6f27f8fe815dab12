#pragma once

// Replication as commands see it: who follows whom, and how far it has come.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "command/session/replica_session.h"
#include "command/stats/info.h"
#include "torc/status.h"

namespace torc {

class Buffer;
class ReplyWriter;
struct Services;
struct Session;

// The most of its copy or stream that waits in a replica's output. The rest waits in the stream.
inline constexpr size_t kReplicaFedBytesMax = size_t{10} << 20;

// A place in a history of changes.
struct StreamPlace {
  std::string id;  // the history's
  uint64_t position = 0;
  uint32_t db = 0;  // selected there
};

// All calls but streams() come from a thread that has the process's shards to itself.
class ReplicationControl {
 public:
  virtual ~ReplicationControl() = default;

  // --- Which server is followed
  // From now on that one; an empty host: none. False: it is followed already.
  virtual bool Follow(std::string_view host, int64_t port) = 0;
  virtual bool follows() const = 0;
  // CLIENT KILL: the connection to the primary, if it has this address ("ip:port"; empty: any). It is
  // made again.
  virtual bool EndLink(std::string_view address) = 0;
  // FAILOVER: a replica takes over, and this server follows it then.
  struct Failover {
    std::string host;  // empty: whichever comes first
    int64_t port = 0;
    int64_t timeout_ms = 0;  // 0: none
    bool force = false;      // at the timeout, even if it has not caught up
  };
  virtual Status BeginFailover(const Failover& failover) = 0;
  virtual Status AbortFailover() = 0;

  // --- Replicas
  // PSYNC: the session gets what changed since `position` in the history `id`, or a copy and what
  // changes from then on. An empty id: SYNC, whose reply is the copy itself.
  struct Request {
    std::string_view id;
    int64_t position = -1;    // -1: it has nothing
    bool takes_over = false;  // at the wish of the server it has followed
  };
  virtual void Serve(Session& session, const Services& home, const Request& request,
                     ReplyWriter& reply) = 0;
  // The session ends.
  virtual void Forget(Session& session) = 0;

  // --- How far it has come
  // Somebody may get the stream: messages go along with it. Any shard's thread.
  virtual bool streams() const = 0;
  // Behind all changes so far, but for those of a transaction or script that still runs.
  virtual StreamPlace Place() = 0;
  virtual void AskForAcknowledgements() = 0;
  // For who reads the stream without being a replica (CHANGES): from now on, and as long as somebody
  // reads now and then, changes are kept as for a replica that comes back. Its end.
  virtual StreamPlace BeginReading() = 0;
  // Appends about `bytes_max` of what lies behind `position` in the history `id`; false if that is
  // not there.
  virtual bool ReadBehind(std::string_view id, uint64_t position, size_t bytes_max,
                          Buffer* out) = 0;
  // Replicas that have come so far; or that have so much in their logs.
  virtual int64_t CountBeyond(uint64_t position, bool on_disk) const = 0;
  virtual void WriteRole(ReplyWriter& reply) const = 0;
  // INFO replication, and what INFO stats has of it.
  virtual void WriteInfo(InfoWriter& out) const = 0;
  virtual void WriteStats(InfoWriter& out) const = 0;
};

}  // namespace torc

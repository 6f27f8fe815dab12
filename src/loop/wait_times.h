#pragma once

// WaitTimes: measures how long the requests of a shard's clients wait, and why, and enters that in SLOWLOG,
// LATENCY, the percentiles and INFO waitstats. A request waits before it runs, or for its reply to come or
// to be released; blocking, which the client has asked for, is not waiting.
//
// It looks at a connection around each run of its commands, and only if something of it waits. A plain hop
// to another shard is not followed, since that would make most requests dearer; that shard reports the
// requests that it has put off.

#include <cstddef>
#include <list>

#include "aof/shard_aof.h"
#include "engine/remote_batch.h"
#include "loop/command_batch.h"
#include "loop/connection.h"
#include "loop/open_wait.h"

namespace torc {

class WaitTimes {
 public:
  // All must outlive it.
  WaitTimes(const Services* services, ShardAof* log, const CommandBatch* batch)
      : services_(services), log_(log), batch_(batch) {}

  // Before the commands of a work run.
  void BeginRun(Connection& connection) {
    if (!connection.open_waits.empty()) [[unlikely]]
      Advance(connection);
  }
  // The first `run` of them have; their words are still in the input.
  void EndRun(const CommandBatch::Work& work, size_t run) {
    const Session& session = work.connection->session();
    if (run < work.command_count || !work.connection->open_waits.empty() ||
        session.replies.held() || session.replies.awaited() > 0 || IsCoordinated(session) ||
        log_->attached())
      NoteRun(work, run);
  }
  // The connection has been sent what may leave.
  void Follow(Connection& connection) {
    if (!connection.open_waits.empty() || connection.session().fills != nullptr) [[unlikely]]
      EndAnswered(connection);
  }
  // Before a connection is closed. The waits that its client has given up count too.
  void Forget(Connection& connection);

  // Another shard has answered the request of this batch late.
  void NoteLate(Connection& connection, RemoteBatch& batch);
  // Another shard has taken so long to run a request of the connection.
  static void NoteRanElsewhere(Connection& connection, int64_t duration_ns) {
    if (!connection.open_waits.empty()) connection.open_waits.front().time.Discount(duration_ns);
  }

 private:
  struct Call {
    const Command* command;  // null: unknown
    Argv argv;               // empty: they cannot be read
  };

  Call CallAt(const CommandBatch::Work& work, size_t index) const;
  int64_t NowNs() const { return services_->process->clock->MonoNs(); }
  // Adds the time until now to the open waits.
  void Advance(Connection& connection) const;
  void NoteRun(const CommandBatch::Work& work, size_t run);
  // Opens a wait for the work's commands from `first` to before `end`; null if none is known, or there is no room.
  OpenWait* OpenFor(const CommandBatch::Work& work, size_t first, size_t end);
  // The caller sets its times.
  OpenWait* Open(Connection& connection, const Command& shown, Argv argv);
  void FollowFill(Connection& connection);
  void EndAnswered(Connection& connection);
  void End(Connection& connection, std::list<OpenWait>::iterator wait);

  const Services* services_;
  ShardAof* log_;
  const CommandBatch* batch_;
  std::list<OpenWait> spares_;  // ended, and kept for their memory
};

}  // namespace torc

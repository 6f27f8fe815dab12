#pragma once

// IndexControl: what the rest of the process asks of the secondary indexes (types/search).

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "torc/status.h"

namespace torc {

struct Command;
struct Services;
struct Session;

class IndexControl {
 public:
  virtual ~IndexControl() = default;

  // --- With all shards borrowed
  // The definitions, for a snapshot; and one of them coming back, in place of any of its name.
  virtual std::vector<std::string> Save() const = 0;
  virtual Status Load(std::string_view saved) = 0;
  // Another node has dropped the one that the cluster knows by this name.
  virtual void Unload(std::string_view shared_name) = 0;
  // Drops the indexes of a database, or all. `services`: of the shard that runs the flush.
  virtual void Flush(const Services& services, std::optional<DbIndex> db) = 0;
  // Winds up the queries that nobody asks for any more. True if deferred calls are to be tried again.
  virtual bool Tick() = 0;
  // The partition has a new owner in the data set. All shards are borrowed, and no query runs.
  virtual void NoteMoved(PartitionId partition) = 0;
  // Before a shard goes.
  virtual void EndQueries() = 0;

  // --- On a shard's thread
  // A slice of its background work; true if there is more to do at once.
  virtual bool Work(const Services& services) = 0;
  // Whether the call queries an index that is being built: it is deferred, and not answered in part.
  // One with a time limit is not, nor one whose index is stalled: those take several turns.
  virtual bool MustWait(const Session& session, const Command& command,
                        std::span<const std::string_view> argv) = 0;
  // The client has gone, or its query is refused halfway.
  virtual void Forget(const Services& services, const Session& session) = 0;
  virtual bool needs_tick() const = 0;
  // Changes only while all shards are borrowed.
  virtual bool empty() const = 0;

  // --- Thread-safe
  // The name of an index whose build has made no progress for some seconds; empty if there is none.
  virtual std::string StalledBuild() const = 0;
};

// For RdbLoader::Options.
inline std::function<Status(std::string_view)> IndexAdder(IndexControl* indexes) {
  return [indexes](std::string_view saved) { return indexes->Load(saved); };
}

}  // namespace torc

#pragma once

// How a node handles files in its folder that are missing, truncated or outdated, once the log has
// been read as far as possible (wal/FORMAT.md, section 7).

#include <optional>
#include <string>
#include <vector>

#include "cluster/topology/topology_state.h"
#include "wal/end_marks.h"
#include "wal/node_folder.h"
#include "wal/recovery_sink.h"

namespace torc::cluster {

// The note that the log has lost entries. It stays until they are back, so that a second start does not
// take the shortened log for a whole one.
class DamageNote {
 public:
  // The disk must outlive it.
  DamageNote(Disk* disk, std::string directory);

  bool exists() const { return exists_; }
  // Tells the operator, and blocks until the note is on the disk.
  Status Write(const std::string& found);
  void Remove();

 private:
  Disk* disk_;
  std::string directory_;
  bool exists_;
};

// The reason why a log with no visible damage may still lack acknowledged entries; empty if there
// is none.
std::string SuspicionOf(const RecoveredLog& log, const std::optional<EndMark>& mark, UnixMs now);

// Recreates, empty, the replicas whose first record the log has lost, since their groups count on
// them. Returns the writes that record it.
std::vector<Write> BearLostAgain(RecoveredLog* log);

// The identity that the log was written under, where the file `node` is missing, damaged or of an earlier
// life; nothing if `filed` is right. `topology`: at the checkpoint of its group.
std::optional<NodeState> IdentityInLog(const NodeState& filed, const RecoveredLog& log,
                                       TopologyState topology);

}  // namespace torc::cluster

#pragma once

// LogReplay: what a log's records amount to. Folds them into the state of each group, as ApplyWrite
// does, but hands entries to the sink as soon as a checkpoint behind them says that they are
// committed, so that memory holds only what is not known to be. Received states are not held at
// all: their places are noted, and they are read once the record comes that makes them valid.

#include <cstdint>
#include <optional>
#include <unordered_map>
#include <vector>

#include "base/bytes.h"
#include "cluster/raft/replica_storage.h"
#include "torc/status.h"
#include "wal/log_reader.h"
#include "wal/received_states.h"
#include "wal/recovery_sink.h"

namespace torc::cluster {

class LogReplay {
 public:
  // All must outlive it. `first` is where the log behind the base begins: of what stands before it
  // only received states count.
  LogReplay(Disk* disk, LogReader* reader, uint64_t first, RecoverySink* sink)
      : disk_(disk), reader_(reader), first_(first), sink_(sink) {}

  // Reads the whole log.
  Status Run();
  // Ascending by group; empties this.
  std::vector<GroupState> TakeGroups();
  // The preamble that goes with the base was there to its end.
  bool has_preamble() const { return has_preamble_; }
  bool has_available() const { return has_available_; }
  // Which of the states received were not complete at the end, and which must be kept.
  const ReceivedStates& states() const { return states_; }

 private:
  // Bytes of a received state, by their place in the log.
  struct Piece {
    uint64_t position;
    size_t size_bytes;
  };
  struct Group {
    Recovered state;
    // So many of state.entries count; the others lend their memory to later ones.
    size_t live = 0;
  };

  Status TakeBatch();
  Status TakeRecord(ByteReader* reader, uint64_t position);
  // `group` is null where the record does not count.
  Status TakeEntries(GroupId id, Group* group, ByteReader* reader);
  Status TakeCheckpoint(GroupId id, Group* group, ByteReader* reader);
  Status TakeInstall(GroupId id, Group* group, uint64_t position, ByteReader* reader);
  Status TakeBirth(GroupId id, Group* group, bool retires, ByteReader* reader);
  void TakeState(GroupId id, ByteReader* reader);
  static void TakeGroup(Group* group, ByteReader* reader);
  Status ReadPiece(GroupId id, const Piece& piece);

  Disk* disk_;
  LogReader* reader_;
  uint64_t first_;
  RecoverySink* sink_;
  std::unordered_map<uint32_t, Group> groups_;
  std::unordered_map<uint32_t, std::vector<Piece>> pieces_;
  ReceivedStates states_;
  std::optional<uint64_t> skipped_preamble_;  // of the segment that begins there
  bool has_preamble_ = false;
  bool has_available_ = false;
  // Where pieces were read last.
  FileWindow piece_file_;
  std::optional<size_t> piece_segment_;
};

}  // namespace torc::cluster

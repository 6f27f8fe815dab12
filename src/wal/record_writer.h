#pragma once

// RecordWriter: puts records into batches behind what a buffer holds. Nothing is allocated for each
// of them and payloads are copied once; a batch that has become long is followed by another.

#include <cstdint>
#include <string_view>

#include "base/buffer.h"
#include "cluster/raft/replica_storage.h"
#include "wal/batch.h"
#include "wal/record.h"

namespace torc::cluster {

class RecordWriter {
 public:
  // The bytes go to `position` in the log, which was synced up to `synced`. The buffer must outlive
  // the object, and nobody else touches it before Finish.
  RecordWriter(uint64_t log_id, uint64_t position, uint64_t synced, Buffer* out)
      : batch_(log_id, position), synced_(synced), out_(out) {
    batch_.Begin(out_);
  }

  void Add(const Write& write);
  void AddEntries(GroupId group, LogIndex first, std::span<const LogEntry> entries);
  // Whole records, at most kBatchBytesGoal of them.
  void AddEncoded(std::string_view records) { out_->Append(records); }
  void AddState(GroupId group, std::string_view bytes);
  void AddAvailable(uint64_t boot, std::string_view records) {
    AppendAvailableRecord(boot, records, out_);
  }
  void AddGroup(GroupId group, const Recovered& state);
  void AddMark(RecordKind kind) { AppendMark(kind, out_); }
  void AddMark(RecordKind kind, GroupId group) { AppendMark(kind, group, out_); }
  // Seals what was added; where the log goes on.
  uint64_t Finish();

 private:
  void EndRecord();

  BatchWriter batch_;
  uint64_t synced_;
  Buffer* out_;
};

}  // namespace torc::cluster

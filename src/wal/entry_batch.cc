#include "wal/entry_batch.h"

#include "cluster/wire/entry_codec.h"
#include "wal/record.h"

namespace torc::cluster {

bool EntryBatch::Add(GroupId group, WriteSeq seq, const ReplicatedLog& log, LogIndex first) {
  const LogIndex last = log.last_index();
  size_t memory_bytes = 0;
  for (LogIndex i = first; i <= last; ++i) {
    if (log.At(i).kind != LogEntry::Kind::kEffects) return false;
    memory_bytes += sizeof(LogEntry) + log.At(i).payload.size();
  }
  if (records_.size() + memory_bytes > kBatchBytesGoal) return false;
  writes_.push_back({group, seq, memory_bytes});
  if (encodes_ == Encodes::kNo) return true;
  AppendEntriesHead(group, first, static_cast<size_t>(last - first) + 1, &records_);
  for (LogIndex i = first; i <= last; ++i) AppendEntry(log.At(i), &records_);
  return true;
}

void EntryBatch::MoveWritesTo(std::vector<Written>* writes) {
  writes->clear();
  writes->swap(writes_);
  records_.Clear();
}

void EntryBatch::ReleaseRoom() {
  if (!empty()) return;
  records_.Release();
  writes_ = std::vector<Written>();
}

}  // namespace torc::cluster

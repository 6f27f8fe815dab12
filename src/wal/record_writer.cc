#include "wal/record_writer.h"

#include "cluster/wire/entry_codec.h"

namespace torc::cluster {

void RecordWriter::EndRecord() {
  if (batch_.payload_bytes(*out_) < kBatchBytesGoal) return;
  batch_.End(synced_, out_);
  batch_.Begin(out_);
}

void RecordWriter::Add(const Write& write) {
  if (write.kind == Write::Kind::kEntries)
    return AddEntries(write.group, write.first, write.entries);
  AppendRecord(write, out_);
  EndRecord();
}

void RecordWriter::AddEntries(GroupId group, LogIndex first, std::span<const LogEntry> entries) {
  while (!entries.empty()) {
    const size_t count = EntriesForOneRecord(entries);
    AppendEntriesHead(group, first, count, out_);
    for (const LogEntry& entry : entries.first(count)) AppendEntry(entry, out_);
    EndRecord();
    entries = entries.subspan(count);
    first += count;
  }
}

void RecordWriter::AddState(GroupId group, std::string_view bytes) {
  AppendStateRecord(group, bytes, out_);
  EndRecord();
}

void RecordWriter::AddGroup(GroupId group, const Recovered& state) {
  AppendGroupRecord(group, state, out_);
  AddEntries(group, state.checkpoint.index + 1, state.entries);
}

uint64_t RecordWriter::Finish() {
  batch_.End(synced_, out_);
  return batch_.position();
}

}  // namespace torc::cluster

#pragma once

// EntryBatch: the entries that a shard's replicas write in one turn, already encoded as records of the
// log. So shards encode in parallel, and take turns only to copy the bytes and write them.

#include <cstddef>
#include <span>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "cluster/raft/replica_output.h"

namespace torc::cluster {

// A write that has reached a level, and with it all earlier ones of its group.
struct KeptWrite {
  GroupId group;
  WriteSeq seq;
  auto operator<=>(const KeptWrite&) const = default;
};

class EntryBatch final : public EntrySink {
 public:
  struct Written {
    GroupId group;
    WriteSeq seq;
    size_t memory_bytes = 0;  // of its entries
  };
  // kNo: for a log that keeps nothing.
  enum class Encodes : bool { kNo, kYes };
  explicit EntryBatch(Encodes encodes) : encodes_(encodes) {}

  // Takes only effects, and only up to kBatchBytesGoal in all.
  bool Add(GroupId group, WriteSeq seq, const ReplicatedLog& log, LogIndex first) override;

  bool empty() const { return writes_.empty(); }
  std::span<const Written> writes() const { return writes_; }
  std::string_view records() const { return records_.view(); }
  // Empties the batch; `writes` gets its writes.
  void MoveWritesTo(std::vector<Written>* writes);
  void ReleaseRoom();

 private:
  Encodes encodes_;
  Buffer records_;
  std::vector<Written> writes_;
};

}  // namespace torc::cluster

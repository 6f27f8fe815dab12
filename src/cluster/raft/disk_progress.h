#pragma once

// DiskProgress: how far a replica's term, vote and entries are on their way to the disk.

#include <algorithm>

#include "base/lean_deque.h"
#include "cluster/ids.h"
#include "cluster/raft/replica_storage.h"

namespace torc::cluster {

class DiskProgress {
 public:
  // `wanted`: the level at which the group keeps its entries. All up to `last`, and the write
  // `last_seq`, was recovered.
  DiskProgress(Durability wanted, WriteSeq last_seq, LogIndex last)
      : wanted_(wanted), last_seq_(last_seq), written_(last), durable_(last) {}

  // Each write has a number; they become durable in this order.
  WriteSeq NextSeq() { return ++last_seq_; }
  WriteSeq last_seq() const { return last_seq_; }
  WriteSeq kept_seq() const { return kept_seq_; }
  // The writes up to `seq` have reached that level of durability.
  void Persisted(WriteSeq seq, Durability level) {
    if (level == Durability::kDisk) disk_seq_ = std::max(disk_seq_, seq);
    if (level < wanted_) return;
    kept_seq_ = std::max(kept_seq_, seq);
    while (!under_way_.empty() && under_way_.front().seq <= seq) {
      durable_ = std::max(durable_, under_way_.front().last);
      under_way_.pop_front();
    }
  }

  // --- Term and vote
  void VoteChanged() { vote_is_dirty_ = true; }
  bool vote_is_dirty() const { return vote_is_dirty_; }
  void VoteIsClean() { vote_is_dirty_ = false; }
  void VoteWritten(WriteSeq seq) { vote_seq_ = seq; }
  bool VoteIsOnDisk() const { return !vote_is_dirty_ && vote_seq_ <= disk_seq_; }
  // The term is as durable as the group's entries have to be.
  bool TermIsKept() const {
    return wanted_ == Durability::kMem || (!vote_is_dirty_ && vote_seq_ <= kept_seq_);
  }

  // --- Entries
  LogIndex written() const { return written_; }
  LogIndex durable() const { return durable_; }
  // The entries up to `last` were handed to the disk as write `seq`.
  void EntriesWritten(WriteSeq seq, LogIndex last) {
    written_ = last;
    if (wanted_ == Durability::kMem) {
      durable_ = last;
    } else {
      under_way_.push_back({seq, last});
    }
  }
  // The log was truncated, and now ends at `last`.
  void Truncated(LogIndex last) {
    written_ = std::min(written_, last);
    durable_ = std::min(durable_, last);
    for (size_t i = 0; i < under_way_.size(); ++i) {
      under_way_[i].last = std::min(under_way_[i].last, last);
    }
  }
  // A snapshot replaces all entries. True if it is durable at once.
  bool StateWritten(WriteSeq seq, LogIndex last) {
    under_way_.clear();
    durable_ = LogIndex(0);
    EntriesWritten(seq, last);
    return durable_ == written_;
  }

 private:
  struct UnderWay {
    WriteSeq seq;
    LogIndex last;  // entry of the write, unless the log was cut below it since
  };

  Durability wanted_;
  // kept_seq_ and disk_seq_ <= last_seq_
  WriteSeq last_seq_;
  WriteSeq disk_seq_;  // all up to it are at kDisk
  WriteSeq kept_seq_;  // all up to it are at the group's level
  bool vote_is_dirty_ = false;
  WriteSeq vote_seq_;  // the write that has the present term and vote, once vote_is_dirty_ is false
  // durable_ <= written_ <= the log's last
  LogIndex written_;  // entries handed to the disk
  LogIndex durable_;  // entries kept at the group's level; those after it must not be acknowledged
  LeanDeque<UnderWay, 2> under_way_;  // ascending by seq and by last
};

}  // namespace torc::cluster

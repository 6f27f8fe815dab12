#pragma once

// WaitingRequests: those who wait at a primary. Writes wait until enough copies exist, reads until
// what they show is committed and the primary has made sure that it still is one.

#include <utility>

#include "base/lean_deque.h"
#include "cluster/ids.h"
#include "cluster/raft/replica_output.h"

namespace torc::cluster {

class WaitingRequests {
 public:
  struct Write {
    LogIndex index;
    Token token;
    bool is_duplicate;  // the retry of a unit that was in the log
  };
  struct Read {
    Token token;
    LogIndex index;  // to be committed first
    Round round;     // to be confirmed first; 0: by lease
  };

  size_t write_count() const { return majority_.size() + all_.size(); }
  size_t read_count() const { return reads_.size(); }
  // Some wait for all voters, or to read: a commit alone does not answer them.
  bool anybody_waits_beyond_commit() const { return !all_.empty() || !reads_.empty(); }
  bool awaits_all() const { return !all_.empty(); }

  // Acks::kOne waits for nothing.
  void Add(Acks acks, const Write& write) {
    LeanDeque<Write>& writes = acks == Acks::kAll ? all_ : majority_;
    writes.push_back(write);
    for (size_t i = writes.size() - 1; i > 0 && writes[i - 1].index > write.index; --i) {
      std::swap(writes[i - 1], writes[i]);
    }
  }
  void Add(const Read& read) { reads_.push_back(read); }

  // Calls answer(write) for those up to `committed`, or that wait for all voters up to `everywhere`.
  template <typename Answer>
  void ReleaseCommitted(LogIndex committed, Answer&& answer) {
    Release(&majority_, committed, answer);
  }
  template <typename Answer>
  void ReleaseEverywhere(LogIndex everywhere, Answer&& answer) {
    Release(&all_, everywhere, answer);
  }
  // Shows each read to answer(&read), which may change it, and forgets those that it returns true
  // for.
  template <typename Answer>
  void ReleaseReads(Answer&& answer) {
    size_t left = 0;
    for (size_t i = 0; i < reads_.size(); ++i) {
      if (!answer(&reads_[i])) reads_[left++] = reads_[i];
    }
    while (reads_.size() > left) reads_.pop_back();
  }
  // The term ends: all are shown, and forgotten.
  template <typename Answer, typename AnswerRead>
  void Drop(Answer&& answer, AnswerRead&& answer_read) {
    for (LeanDeque<Write>* writes : {&majority_, &all_}) {
      for (; !writes->empty(); writes->pop_front()) answer(writes->front());
    }
    for (; !reads_.empty(); reads_.pop_front()) answer_read(reads_.front());
  }

 private:
  template <typename Answer>
  static void Release(LeanDeque<Write>* writes, LogIndex up_to, Answer&& answer) {
    while (!writes->empty() && writes->front().index <= up_to) {
      answer(writes->front());
      writes->pop_front();
    }
  }

  // Both ascending by index.
  LeanDeque<Write> majority_;
  LeanDeque<Write> all_;
  LeanDeque<Read> reads_;  // as they came
};

}  // namespace torc::cluster

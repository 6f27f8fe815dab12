#pragma once

// CallList: the calls of one attempt, in the order in which they take effect. A call's steps are sent
// as soon as all calls before it have sent their last, so simple calls travel together.

#include <cstddef>
#include <deque>

#include "node/coordinator/plan.h"

namespace torc::cluster {

class CallList {
 public:
  explicit CallList(const Stage::Parts& parts) : parts_(parts) {}

  size_t size() const { return calls_.size(); }
  Call& operator[](size_t index) { return calls_[index]; }
  Call& Add(Call call);
  // While the attempt is idle: these calls have no effect after all.
  void DropFrom(size_t index);

  // While the attempt is idle: runs the stages that can run. False if all calls have their replies.
  bool Advance();
  // Whether each call has its reply, or has sent its last steps.
  bool has_asked_last() const;
  // A command that is no call changes indexes, after the commit.
  void NoteIndexChange() { changes_indexes_ = true; }
  // Not empty if the command, as the next call, would see indexes that are to change before it.
  std::string_view RefusalOfNext(const Command& command) const;
  // A call that is no script's found its node full.
  bool is_out_of_memory() const { return is_out_of_memory_; }
  const Stage::Parts& parts() const { return parts_; }

 private:
  void Void(Call* call);

  Stage::Parts parts_;
  std::deque<Call> calls_;
  size_t first_open_ = 0;
  bool is_out_of_memory_ = false;
  bool changes_indexes_ = false;
  size_t first_flush_ = SIZE_MAX;  // of the calls
};

}  // namespace torc::cluster

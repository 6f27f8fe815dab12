#pragma once

// Replies that wait until the groups they depend on have agreed. A reply may depend on several
// groups, and each moves on by itself, so a wait is a ticket: a count of what is still missing. A
// ticket is failed when the node was deposed before the others had agreed: what became of the
// writes is not known here, and never will be.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>

namespace torc {

class CommitWaits {
 public:
  // A ticket stands where else a position of the log does (ReplyQueue): this bit tells them apart.
  static constexpr uint64_t kTicketBit = uint64_t{1} << 63;

  // A ticket for something that `count` other things must come before; count > 0. From 1 on.
  uint64_t Open(uint32_t count) {
    tickets_.push_back(count);
    return first_ + tickets_.size() - 1;
  }
  // One of them has come. True if it was the last.
  bool Met(uint64_t number) {
    if (number < first_) return false;
    uint32_t& missing = tickets_[static_cast<size_t>(number - first_)];
    if (missing == 0 || --missing > 0) return false;
    DropDone();
    return true;
  }
  // One of them never will. Nobody may come to Forget it, so it leaves the queue of open ones now.
  void Fail(uint64_t number) {
    if (Done(number) || !failed_.insert(number).second) return;
    tickets_[static_cast<size_t>(number - first_)] = 0;
    DropDone();
  }

  bool Done(uint64_t number) const {
    return (number < first_ || tickets_[static_cast<size_t>(number - first_)] == 0) &&
           !Failed(number);
  }
  bool Failed(uint64_t number) const {
    return !failed_.empty() && number <= *failed_.rbegin() && failed_.contains(number);
  }
  // Whoever waited for a failed ticket is gone.
  void Forget(uint64_t number) { failed_.erase(number); }
  size_t open_count() const { return tickets_.size(); }

 private:
  void DropDone() {
    while (!tickets_.empty() && tickets_.front() == 0) {
      tickets_.pop_front();
      ++first_;
    }
  }

  std::deque<uint32_t> tickets_;  // what each still misses
  std::set<uint64_t> failed_;
  uint64_t first_ = 1;
};

// What the replies of a queue wait for: that the log has reached a position, or that a ticket is
// met. 0 is always reached.
struct ReplyGate {
  // No groups: this is no cluster's node.
  ReplyGate(uint64_t reached_in, const CommitWaits* commits_in = nullptr)  // NOLINT: a position
      : reached(reached_in), commits(commits_in) {}
  bool Opens(uint64_t awaited) const {
    if ((awaited & CommitWaits::kTicketBit) == 0) [[likely]]
      return awaited <= reached;
    return commits != nullptr && commits->Done(awaited & ~CommitWaits::kTicketBit);
  }

  uint64_t reached;
  const CommitWaits* commits;
};

}  // namespace torc

#pragma once

// Preference: whom a node asks about a slot. Its list begins with the slot's owners and goes on with
// all other nodes, which stand in for owners that are away. Partitions with the same owners share a
// list, so that a turn's writes travel in few frames.
//
// A node is away if the layout says so, or if it has left a question unanswered and has not been
// heard since: that is known much sooner, and also where only one direction has failed.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <vector>

#include "available/layout.h"

namespace torc::available {

class Preference {
 public:
  struct List {
    std::vector<NodeId> nodes{};  // without this one
    size_t owner_count = 0;       // of them, at the front
    bool is_own = false;          // this node is an owner, too
  };

  Preference() { Learn({}); }
  void Learn(const Layout& layout);

  size_t IndexOf(Slot slot) const {
    return indexes_[PartitionOf(slot, static_cast<int>(indexes_.size())).value()];
  }
  // It outlives the next Learn, for the questions that are open then.
  const std::shared_ptr<const List>& list(size_t index) const { return lists_[index]; }

  bool IsAway(NodeId node) const { return failed_.contains(node) || silent_.contains(node); }
  void NoteSilent(NodeId node) { silent_.insert(node); }
  void NoteHeard(NodeId node) { silent_.erase(node); }
  const std::set<NodeId>& silent() const { return silent_; }

 private:
  std::vector<std::shared_ptr<const List>> lists_;
  std::vector<uint16_t> indexes_;  // by partition
  std::set<NodeId> failed_;
  std::set<NodeId> silent_;
};

}  // namespace torc::available

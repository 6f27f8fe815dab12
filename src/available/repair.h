#pragma once

// Repair: finds the items in which two owners differ, and exchanges these. Every second the node with
// the lower ID sends each other owner one hash of all that both should have. Only where hashes differ
// the next level is sent: 128 groups, their 128 slots each, up to 1024 leaves of a slot, the items of
// a leaf. So the cost follows the difference.
//
// The node's first shard compares the levels above the slots, for all shards.
//
// No state is kept about a comparison: each message is answered from what the table has at that
// moment. What is lost, or does not fit the pace, is found again by the next one.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "available/layout.h"
#include "available/message.h"
#include "available/outbox.h"
#include "available/table.h"
#include "base/progress.h"

namespace torc::available {

struct RepairFigures {
  uint64_t comparisons = 0;  // begun by this node
  uint64_t items_sent = 0;   // because another node lacked them, or had them differently
};

class Repair {
 public:
  // Between two comparisons with the same node.
  static constexpr int64_t kPeriodUs = 1'000'000;

  // All must outlive it.
  Repair(const ItemTable* table, const Layout* layout, PeerOutbox* out)
      : table_(*table), layout_(*layout), out_(*out) {}

  void Tick(MonoUs now);
  // At the next Tick it begins the comparisons that are this node's to begin; or one with each node.
  void Hurry() { next_.clear(); }
  void CompareWithAll();

  void OnTop(NodeId from, const Message& message);
  void OnGroups(NodeId from, const Message& message, MonoUs now);
  void OnSlots(NodeId from, const Message& message);
  void OnLeaves(NodeId from, const Message& message);
  void OnSummaries(NodeId from, const Message& message);
  void OnWant(NodeId from, const Message& message);
  // Of the items that the summaries name, sends those that are another here, and asks for those that
  // are missing or another. Returns the summaries that have been right since `before`; if this node
  // does not own the slot also those of items that it does not have.
  std::vector<Summary> Reconcile(NodeId from, Slot slot, std::vector<Summary> theirs,
                                 MonoUs before = MonoUs(INT64_MAX));

  // Of the differences that are too large for one comparison, in slots, by whole groups; nothing if
  // there are none. Only the node that begins the comparisons knows of them.
  std::optional<Progress> ProgressAt(MonoUs now) const;
  const RepairFigures& figures() const { return figures_; }

 private:
  // A large difference with one peer. It is only shown, and decides nothing.
  struct Backlog {
    MonoUs began{};
    MonoUs seen{};  // last; a peer that has become equal says nothing
    size_t groups_max = 0;
    size_t groups = 0;
  };

  void NoteDifference(NodeId peer, size_t groups, MonoUs now);
  uint64_t TopDigest(NodeId peer) const;
  std::vector<uint64_t> GroupDigests(NodeId peer) const;
  std::vector<uint64_t> SlotDigests(NodeId peer, size_t group) const;
  uint64_t DigestWith(NodeId peer, size_t slot) const;
  void SendSummaries(NodeId to, Slot slot, uint16_t leaf_count, std::vector<uint16_t> leaves);
  void SendItems(NodeId to, const std::vector<ItemTable::Entry>& items);
  // Whether the peer may be sent so many bytes now.
  bool MaySend(NodeId to, size_t bytes);

  const ItemTable& table_;
  const Layout& layout_;
  PeerOutbox& out_;
  std::map<NodeId, MonoUs> next_;        // comparison
  std::map<NodeId, size_t> sent_bytes_;  // since the last Tick
  size_t first_group_ = 0;               // of the next comparison that finds many groups
  size_t first_leaf_ = 0;                // likewise
  std::set<NodeId> asked_;  // are compared with at the next Tick, whoever begins otherwise
  std::map<NodeId, Backlog> backlogs_;
  RepairFigures figures_;
};

}  // namespace torc::available

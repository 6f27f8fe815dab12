#pragma once

// Coordinator: a node's part in the available keys. It changes items for clients, tells the other
// owners, takes in what they tell, and sees to it that all end up with the same. There is no leader
// and no agreement: every node that can be reached reads and writes, and what was written apart is
// merged (item.h).
//
// A machine without socket, file, clock or thread: Receive, Tick and changes fill an output, which
// the caller takes at the end of a turn. The order matters: first the log has its bytes, then frames
// and replies leave.

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "available/hybrid_clock.h"
#include "available/layout.h"
#include "available/log_record.h"
#include "available/now.h"
#include "available/outbox.h"
#include "available/release.h"
#include "available/repair.h"
#include "available/table.h"

namespace torc::available {

struct CoordinatorFigures {
  uint64_t items_received = 0;  // that changed something here
  uint64_t siblings_made = 0;   // by merges: writes that did not know of one another
  uint64_t frames_refused = 0;  // unreadable
  uint64_t clocks_refused = 0;  // stamps too far ahead to be followed
  uint64_t items_released = 0;
};

class Coordinator final : private LogReader {
 public:
  struct Output {
    std::string log{};  // records
    std::vector<Frame> frames{};
  };
  static constexpr int64_t kTickUs = 100'000;

  // Longer than any frame can be on its way: what was deleted must not come back with it.
  static constexpr int64_t kDeletedUs = 60'000'000;

  explicit Coordinator(NodeId self, int64_t deleted_us = kDeletedUs)
      : release_(&table_, &layout_, &outbox_, deleted_us) {
    layout_.self = self;
  }
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;

  // --- Before all else
  // Takes in what was logged, in order. False if it is damaged.
  bool Recover(std::string_view records, Now now) {
    recovered_at_ = now.mono;
    return ReadRecords(records, this);
  }
  // `fresh`: who writes from now on if the former life's memory is not certain to be whole.
  void BeginWriting(WriterId fresh, bool remembers_all);

  // --- Within a turn
  void SetLayout(Layout layout);
  void Receive(NodeId from, std::string_view payload, Now now);
  // Every kTickUs.
  void Tick(Now now);
  // Changes an item for a client (Table::Change). The other owners hear of it.
  bool Change(std::string_view name, Now now, const std::function<bool(Item&)>& change);
  Dot NextDot() { return {writer_, ++count_}; }
  Stamp NextStamp(UnixMs wall) { return clock_.Next(wall); }
  bool has_output() const { return !changed_.empty() || !dropped_.empty(); }
  Output TakeOutput();

  const Table& table() const { return table_; }
  const Layout& layout() const { return layout_; }
  const CoordinatorFigures& figures() const { return figures_; }
  std::optional<Progress> RepairProgress(MonoUs now) const { return repair_.ProgressAt(now); }
  const RepairFigures& repair_figures() const { return repair_.figures(); }
  // The records that a new log begins with.
  std::string WriterRecord() const;
  // Appends records of whole slots from `slot` on, until there are so many bytes. Returns the next
  // slot, kSlotCount at the end.
  int AppendSnapshot(int slot, size_t bytes_goal, std::string* out) const;

 private:
  // --- LogReader
  void OnWriter(const Dot& last) override;
  void OnItem(std::string_view name, const Item& item) override;
  void OnDrop(std::string_view name) override { table_.Erase(name); }

  void Remember(const Item& item);
  void TakeItems(const Message& message, Now now);
  void RenewWriter(std::string_view name);
  void Drop(const std::vector<std::string>& names);
  void Sweep(Now now);
  void ExpireIn(Slot slot, Now now);

  Table table_;
  Layout layout_;
  Outbox outbox_;
  Repair repair_{&table_, &layout_, &outbox_};
  Release release_;
  HybridClock clock_;
  MonoUs recovered_at_;
  WriterId writer_;
  WriteCount count_;
  std::set<std::string, std::less<>> changed_;  // since the last output …
  std::set<std::string, std::less<>> written_;  // … by clients here
  std::vector<std::string> dropped_;
  bool renewed_ = false;  // the writer; the log does not know it
  int swept_ = 0;         // the next slot
  CoordinatorFigures figures_;
};

}  // namespace torc::available

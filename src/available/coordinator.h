#pragma once

// Coordinator: a shard's part in the available keys. It changes items for clients, tells the other
// owners, takes in what they tell, and sees to it that all end up with the same. There is no leader
// and no agreement: every node that can be reached reads and writes, and what was written apart is
// merged (item.h).
//
// A machine without socket, file, clock or thread: Receive, Tick and changes fill an output, which
// the caller takes at the end of a turn. The order matters: first the log has its bytes, then frames
// and replies leave. What a turn has changed or asked is a batch, by whose number replies wait.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "available/copies.h"
#include "available/hybrid_clock.h"
#include "available/layout.h"
#include "available/log_record.h"
#include "available/now.h"
#include "available/outbox.h"
#include "available/preference.h"
#include "available/quorums.h"
#include "available/release.h"
#include "available/repair.h"
#include "available/table.h"

namespace torc::available {

struct CoordinatorFigures {
  uint64_t items_received = 0;  // that changed something here
  uint64_t siblings_made = 0;   // by merges: writes that did not know of one another
  uint64_t siblings_max = 0;    // of any item so far
  uint64_t writers_max = 0;     // likewise
  uint64_t frames_refused = 0;  // unreadable
  uint64_t clocks_refused = 0;  // stamps too far ahead to be followed
  uint64_t hints_refused = 0;   // for lack of room
  uint64_t read_repairs = 0;    // answers to reads that differed from this node's items
};

class Coordinator final : public ItemLogReader {
 public:
  struct Output {
    uint64_t batch = 0;  // this one, or the last if nothing was changed or asked
    std::string log{};   // records
    std::vector<Frame> frames{};
    std::vector<size_t> cuts{};  // offsets between records, about a megabyte apart
  };
  static constexpr int64_t kTickUs = 100'000;

  // The only one of its node.
  explicit Coordinator(NodeId self, const Retention& retention = {});
  // One of several. Its first layout says who the node is.
  Coordinator(std::shared_ptr<NodeItems> items, size_t shard, MonoUs now)
      : items_(std::move(items)), table_(items_.get(), shard), recovered_at_(now) {}
  Coordinator(const Coordinator&) = delete;
  Coordinator& operator=(const Coordinator&) = delete;

  // --- Before all else
  void set_values(ValueStore* values) { table_.set_values(values); }
  // Takes in what was logged, in order. False if it is damaged.
  bool Recover(std::string_view records, Now now) {
    recovered_at_ = now.mono;
    return ReadRecords(records, this);
  }
  // ItemLogReader: the same, record by record.
  void OnWriter(std::optional<PartitionId> partition, const Dot& last) override;
  void OnItem(std::string_view name, const Item& item) override;
  void OnDrop(std::string_view name) override { table_.Erase(name); }
  // `fresh`, random: who writes from now on if the former life's memory is not certain to be whole.
  void BeginWriting(WriterId fresh, bool remembers_all);

  // --- Within a turn
  void SetLayout(Layout layout);
  void SetRetention(const Retention& retention) { retention_ = retention; }
  void Receive(NodeId from, std::string_view payload, Now now);
  void Receive(NodeId from, const Message& message, Now now,
               const AnswersMissing& missing = nullptr);
  // Every kTickUs.
  void Tick(Now now);
  // Compares with all other owners at the next Tick.
  void RepairNow() { repair_.CompareWithAll(); }
  // For a node that has missed deletions which all others have forgotten: drops all items but those
  // with a value written since. Returns how many it has dropped.
  size_t DropBefore(UnixMs time);
  // Both have no open reads, and the partition's last batch is safe.
  void HandOver(PartitionId partition, Coordinator* to);
  // Slots that the sweep must not look at just now.
  void set_busy(std::function<bool(Slot)> is_busy) { is_busy_ = std::move(is_busy); }

  bool has_output() const { return !log_.empty() || !fetches_.empty(); }
  bool has_frames() const { return !outbox_.empty(); }
  Output TakeOutput();

  // --- For clients
  // Of the changes that follow.
  void Want(Copies copies) { wanted_ = copies; }
  Copies wanted() const { return wanted_; }
  // Changes an item (ItemTable::Change). The other owners hear of it.
  bool Change(Slot slot, std::string_view name, Now now, ItemTable::Edit edit) {
    const Item* const item = table_.Change(slot, name, now.mono, edit);
    if (item != nullptr) Tell(slot, Record(slot, name, *item), wanted_);
    return item != nullptr;
  }
  // Removes the item's values whose time is over; all of them `with_key`, whose time is.
  void Expire(std::string_view name, bool with_key, Now now);
  void TakeBack(KeyName key, Kind kind) { table_.TakeBack(key, kind); }
  // Asks the other copies of a scope (read_repair.h) for what they have.
  void Fetch(std::string scope);
  // False if the key is others', and this node keeps as much for others as it may.
  bool HasRoomFor(std::string_view key) const;
  bool Owns(Slot slot) const { return preference_.list(preference_.IndexOf(slot))->is_own; }
  WriterId WriterOf(Slot slot) const { return LastWrite(slot).writer; }
  Dot NextDot(Slot slot) {
    Dot& last = LastWrite(slot);
    ++last.count;
    return last;
  }
  Stamp NextStamp(UnixMs wall) { return clock_.Next(wall); }
  // The last one that has a change or a question.
  uint64_t batch() const { return taken_ + (has_output() ? 1 : 0); }
  // Of the batches that were taken, the last up to which other nodes have what was wanted of them, if
  // it was no more than `copies`; and up to which they have answered Fetch.
  uint64_t stored(Copies copies) const;
  uint64_t fetched() const;
  bool has_reads() const { return !fetches_.empty() || fetched() < taken_; }

  const ItemTable& table() const { return table_; }
  const Layout& layout() const { return layout_; }
  const CoordinatorFigures& figures() const { return figures_; }
  size_t hint_bytes() const { return hint_bytes_; }
  // The same, counted now and by these owners, which may be newer than those of `layout()`.
  size_t HintBytesUnder(const Layout& layout) const;
  uint64_t quorums_missed() const { return stores_.fallen_short() + reads_.fallen_short(); }
  std::optional<Progress> RepairProgress(MonoUs now) const { return repair_.ProgressAt(now); }
  const RepairFigures& repair_figures() const { return repair_.figures(); }
  // The records that a new log begins with.
  std::string WriterRecord() const;
  // Appends records from the cursor on, until there are so many bytes or it is at the end.
  void AppendSnapshot(ItemTable::Cursor* cursor, size_t bytes_goal, std::string* out) const;

 private:
  // Items for the nodes of one preference list.
  struct News {
    std::string items;
    Copies wanted = Copies::kOne;
  };

  Dot& LastWrite(Slot slot) const { return items_->partitions[items_->IndexOf(slot)].last_write; }
  std::vector<size_t> HeldPartitions() const;
  // Logs the item that the table has just changed. Returns it as a message has it, until the next.
  std::string_view Record(Slot slot, std::string_view name, const Item& item);
  void RenewWriter(size_t partition);
  void EndRecord(size_t partition);
  void Drop(const std::vector<std::string>& names);
  void OnConfirm(NodeId from, const Message& message, Now now);
  void Sweep(Now now);
  void ExpireSwept(Slot slot, const std::vector<ItemTable::Entry>& items, Now now);

  // --- coordinator_quorums.cc
  size_t CountOf(Copies copies) const;
  void Tell(Slot slot, std::string_view item, Copies wanted);
  void SendNews(size_t list_index, News* news);
  void SendQuestions();
  // False if there was no room for one of them.
  bool TakeItems(const Message& message, Now now);
  void OnFetched(NodeId from, const Message& message, Now now);

  Retention retention_;
  std::shared_ptr<NodeItems> items_;
  ItemTable table_;
  Layout layout_;
  PeerOutbox outbox_;
  Preference preference_;
  Quorums stores_{&preference_, &outbox_};
  Quorums reads_{&preference_, &outbox_};
  Repair repair_{&table_, &layout_, &outbox_};
  Release release_{&table_, &layout_, &outbox_, &retention_};
  HybridClock clock_;
  MonoUs recovered_at_;
  std::function<bool(Slot)> is_busy_;
  Copies wanted_ = Copies::kOne;
  uint64_t taken_ = 0;  // batches
  // Since the last output.
  std::string log_;
  std::vector<size_t> cuts_;
  std::map<size_t, News> news_;  // by the index of the list
  std::vector<std::string> fetches_;
  size_t hint_bytes_ = 0;  // of this shard: counted at each tick, and estimated in between
  ItemTable::Cursor swept_;
  std::string ending_;  // the deadline of the key that the sweep is removing
  CoordinatorFigures figures_;
};

}  // namespace torc::available

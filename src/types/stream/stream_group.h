#pragma once

// Consumer groups: what was delivered to whom and is not acknowledged yet.
//
//   group    pending: a tree of {id, when, how often, whom}, ordered by id
//            consumers, each with a tree of the ids that are pending for it
//
// About 60 bytes a pending entry, both trees together. Trees, consumers and groups are shared
// between copies until one is written, so holding a stream still for a snapshot is O(1), and a
// write to what is held copies the nodes on the way to it and two or three records.
//
// What was given back (XNACK) is pending for nobody. It is the first to be claimed, in the order in
// which it came back: its time of delivery is a number in that order, so that it seems to wait since
// the first days of 1970. Files and logs say that the consumer with the empty name has it, which
// every server understands.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/pace.h"
#include "ds/cow_tree.h"
#include "types/stream/stream_id.h"
#include "types/stream/stream_shared.h"
#include "types/stream/stream_shared_vector.h"

namespace torc {

// An entry that waits for its acknowledgement.
struct PendingEntry {
  static constexpr uint32_t kNobody = UINT32_MAX;
  // What the consumer with the empty name was given before this time was given back.
  static constexpr int64_t kReturnedMsMax = int64_t{1} << 32;
  static constexpr uint64_t kDeliveriesMax = INT64_MAX;  // XNACK FATAL: nobody should try again

  StreamId id;
  int64_t delivered_ms = 0;  // Unix milliseconds, of the last delivery
  uint64_t deliveries = 0;
  uint32_t consumer = 0;  // ConsumerGroup's number for it, or kNobody
  uint32_t unused = 0;

  bool returned() const { return consumer == kNobody; }
  void CountDelivery() { deliveries += deliveries < kDeliveriesMax ? 1 : 0; }
  // As commands tell it: nothing was ever delivered to nobody.
  int64_t shown_ms() const { return returned() ? 0 : delivered_ms; }
};
struct PendingTraits {
  using Item = PendingEntry;
  static uint64_t Weight(const Item& /*item*/) { return 1; }
  static void Retain(const Item& /*item*/) {}
  static void Release(const Item& /*item*/) {}
};
using PendingTree = CowTree<PendingTraits>;

struct PendingIdTraits {
  using Item = StreamId;
  static uint64_t Weight(const Item& /*item*/) { return 1; }
  static void Retain(const Item& /*item*/) {}
  static void Release(const Item& /*item*/) {}
};
using PendingIds = CowTree<PendingIdTraits>;

struct Consumer {
  static constexpr int64_t kNeverActive = -1;

  Consumer(std::string_view name_in, int64_t now_ms) : name(name_in), seen_ms(now_ms) {}
  Consumer(const Consumer& other);
  Consumer(Consumer&&) = default;

  std::string name;
  int64_t seen_ms;                   // its last attempt
  int64_t active_ms = kNeverActive;  // its last success
  PendingIds pending;
};

class ConsumerGroup {
 public:
  static constexpr int64_t kUnknownRead = -1;

  ConsumerGroup(std::string_view name_in, StreamId last_id_in, int64_t entries_read_in)
      : last_id(last_id_in), entries_read(entries_read_in), name_(name_in) {}
  ConsumerGroup(const ConsumerGroup& other);
  ConsumerGroup(ConsumerGroup&&) = default;

  StreamId last_id;      // the last entry delivered
  int64_t entries_read;  // how many there were up to it, or kUnknownRead

  const std::string& name() const { return name_; }

  // --- Consumers, by a number that stays theirs
  std::optional<uint32_t> FindConsumer(std::string_view name) const;
  // The name must be new.
  uint32_t AddConsumer(std::string_view name, int64_t now_ms);
  // Forgets what is pending for it too.
  void RemoveConsumer(uint32_t number, Pace& pace);
  void RemoveConsumer(uint32_t number) {
    SteadyPace pace;
    RemoveConsumer(number, pace);
  }
  const Consumer& consumer(uint32_t number) const { return *consumers_[number]; }
  Consumer& WriteConsumer(uint32_t number) { return consumers_.Write(number).Write(); }
  // Their numbers, ordered by name.
  const SharedVector<uint32_t>& consumers_by_name() const { return by_name_; }

  // --- What is pending
  const PendingTree& pending() const { return pending_; }
  uint64_t pending_count() const { return pending_.weight(); }
  // The first pending entry with this id or a later one.
  PendingTree::Cursor SeekPending(StreamId id) const;
  std::optional<PendingEntry> FindPending(StreamId id) const;
  // Makes it pending in this way, whether it was already or not.
  void SetPending(const PendingEntry& entry);
  // False if it was not pending.
  bool RemovePending(StreamId id);
  // It is pending for nobody, behind all that was given back before; returns how it is now.
  PendingEntry Return(StreamId id, uint64_t deliveries);
  uint64_t returned_count() const { return returned_count_; }
  // The name of who has it; empty for nobody.
  std::string_view OwnerOf(const PendingEntry& entry) const {
    return entry.returned() ? std::string_view() : std::string_view(consumer(entry.consumer).name);
  }

  // --- By age
  // What was delivered at this time or before, those that wait for longest first, and at most so
  // many. O(M log N) each time but the first, and now and then another: then it sorts all.
  std::vector<PendingEntry> PendingSince(int64_t delivered_ms, uint64_t count_max);

  // Bytes of all this, those shared with copies included.
  size_t size_bytes() const;
  // Lets go of about `budget` pending entries; returns whether any are left. Then only this and the
  // destructor may be called.
  bool FreeSome(size_t budget);
  void CheckInvariants() const;

 private:
  size_t PlaceOf(std::string_view name) const;  // in by_name_
  void AddPendingOf(uint32_t consumer, StreamId id);
  void RemovePendingOf(uint32_t consumer, StreamId id);
  void SortByAge();
  void NoteAge(const PendingEntry& entry);

  std::string name_;
  PendingTree pending_;
  SharedVector<Shared<Consumer>> consumers_;  // by number; null where it is free
  size_t consumer_bytes_ = 0;                 // of all consumers
  SharedVector<uint32_t> by_name_;
  SharedVector<uint32_t> free_numbers_;
  uint64_t returned_count_ = 0;
  int64_t returned_last_ = 0;  // the last number given to what came back

  // When something was delivered. It may have been acknowledged since, or delivered again.
  struct Delivered {
    int64_t ms;
    StreamId id;
    auto operator<=>(const Delivered&) const = default;
  };
  // Of all that is pending since before `sorted_to_ms_`, the oldest last. Made for those who claim by
  // age, and not counted as the group's.
  SharedVector<Delivered> by_age_;
  int64_t sorted_to_ms_ = INT64_MIN;
};

// A stream's groups, ordered by name. What they take in all is known at any time, however many there
// are: only the one that was written last is asked again.
class ConsumerGroups {
 public:
  size_t size() const { return groups_.size(); }
  const ConsumerGroup& operator[](size_t index) const { return *groups_[index]; }
  // To be written until another one is, or one is added or removed.
  ConsumerGroup& Write(size_t index);
  std::optional<size_t> Find(std::string_view name) const;
  // False if there is one of this name.
  bool Add(std::string_view name, StreamId last_id, int64_t entries_read);
  void Remove(size_t index);
  // O(1).
  size_t size_bytes() const;
  bool FreeSome(size_t budget);
  void CheckInvariants() const;

 private:
  static constexpr size_t kNone = SIZE_MAX;
  // Counts what the group that was written takes now.
  void CountWritten();
  size_t PlaceOf(std::string_view name) const;

  SharedVector<Shared<ConsumerGroup>> groups_;
  size_t counted_bytes_ = 0;  // of all groups but the one that is written
  size_t written_ = kNone;    // its index
};

}  // namespace torc

#pragma once

// A partition's uncommitted tail on its shard: units that were executed but may still be discarded,
// each with its undo images, and the replies that wait for them.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "node/shard/pending_keys.h"
#include "node/shared/shard_link.h"
#include "node/shared/write_window.h"
#include "store/keyspace.h"
#include "store/memory_budget.h"

namespace torc::cluster {

// A CommitWaits ticket, and the shard that owns it, for a command that touched the partition.
struct GroupWait {
  size_t shard = 0;
  uint64_t ticket = 0;
};

class GroupTail {
 public:
  // Both must outlive the tail.
  void Attach(MemoryBudget* budget, WriteWindow* window) {
    budget_ = budget;
    window_ = window;
  }
  // Adds an executed unit; numbers must increase. `leaving_bytes`: for an eviction, the memory that
  // its commit frees. `written_bytes`: for a command, the size of its unit.
  void Add(UnitNumber number, std::vector<UndoImage> images, int64_t leaving_bytes,
           size_t written_bytes) {
    units_.push_back({number, std::move(images), leaving_bytes, written_bytes});
    budget_->AddLeavingBytes(leaving_bytes);
    if (written_bytes > 0) window_->Add(written_bytes);
  }
  // The unit just added is long. The log drops its parts as they are committed.
  void KeepParts(std::vector<UnitEncoder::Part> parts) {
    units_.back().parts = std::make_unique<std::vector<UnitEncoder::Part>>(std::move(parts));
  }
  // Those of the oldest unit, if it is long.
  std::span<const UnitEncoder::Part> OldestParts() const {
    if (units_.empty() || units_.front().parts == nullptr) return {};
    return *units_.front().parts;
  }
  // All units up to `number` are committed. `keyspace` frees their images.
  void Commit(UnitNumber number, Keyspace* keyspace) {
    size_t count = 0;
    for (; count < units_.size() && units_[count].number <= number; ++count) {
      budget_->AddLeavingBytes(-units_[count].leaving_bytes);
      LeaveWindow(&units_[count]);
      keyspace->undo().Forget(std::move(units_[count].images));
    }
    units_.erase(units_.begin(), units_.begin() + static_cast<ptrdiff_t>(count));
    if (listed_count_ == 0) return;
    listed_count_ -= std::min(listed_count_, count);
    keys_.DropUpTo(number, [](uint64_t /*hash*/) {});
  }
  // Undoes all units after `number`, newest first.
  void UndoAfter(UnitNumber number, Keyspace* keyspace) {
    for (; !units_.empty() && units_.back().number > number; units_.pop_back()) {
      budget_->AddLeavingBytes(-units_.back().leaving_bytes);
      LeaveWindow(&units_.back());
      keyspace->undo().Undo(std::move(units_.back().images));
    }
    keys_ = {};
    listed_count_ = 0;
  }
  void ReleaseRoom() {
    cluster::ReleaseRoom(&units_);
    if (keys_.empty()) keys_ = {};
    for (auto* list : {&unit_waits_, &all_waits_, &read_waits_}) cluster::ReleaseRoom(list);
  }
  // Whether a unit may have changed the key, in any database.
  bool MayHaveChanged(std::string_view key) const { return !empty() && IsListed(key); }
  // Visits the undo images of the units up to `number`.
  template <typename Visit>
  void ForEachImage(UnitNumber number, const Visit& visit) const {
    for (size_t i = 0; i < units_.size() && units_[i].number <= number; ++i) {
      for (const UndoImage& image : units_[i].images) visit(image);
    }
  }
  bool has_waits() const {
    return !unit_waits_.empty() || !all_waits_.empty() || !read_waits_.empty();
  }
  bool empty() const { return units_.empty(); }
  UnitNumber last() const { return units_.empty() ? 0 : units_.back().number; }

  // Each registers a wait that ends when, in this order: the unit is committed; all copies have the
  // unit; the read is confirmed.
  void AwaitUnit(UnitNumber number, GroupWait wait) { unit_waits_.push_back({number, wait}); }
  void AwaitAll(UnitNumber number, GroupWait wait) { all_waits_.push_back({number, wait}); }
  void AwaitRead(UnitNumber number, GroupWait wait) { read_waits_.push_back({number, wait}); }
  // Calls `met` for each wait that is satisfied.
  template <typename Met>
  void ReleaseUnits(UnitNumber number, const Met& met) {
    Release(&unit_waits_, number, met);
  }
  template <typename Met>
  void ReleaseAll(UnitNumber number, const Met& met) {
    Release(&all_waits_, number, met);
  }
  template <typename Met>
  void ReleaseReads(UnitNumber number, const Met& met) {
    Release(&read_waits_, number, met);
  }
  // The term has ended, so the outcome of all waits is unknown.
  template <typename Failed>
  void FailAll(const Failed& failed) {
    for (Unit& unit : units_) LeaveWindow(&unit);
    for (auto* list : {&unit_waits_, &all_waits_, &read_waits_}) {
      for (const Waiting& waiting : *list) failed(waiting.wait);
      list->clear();
    }
  }

 private:
  struct Unit {
    UnitNumber number;
    std::vector<UndoImage> images;
    int64_t leaving_bytes;
    size_t written_bytes;
    std::unique_ptr<std::vector<UnitEncoder::Part>> parts{};
  };
  struct Waiting {
    UnitNumber number;
    GroupWait wait;
  };
  bool IsListed(std::string_view key) const;
  void LeaveWindow(Unit* unit) {
    if (unit->written_bytes > 0) window_->Remove(std::exchange(unit->written_bytes, 0));
  }
  template <typename Met>
  static void Release(std::vector<Waiting>* list, UnitNumber number, const Met& met) {
    size_t count = 0;
    for (; count < list->size() && (*list)[count].number <= number; ++count) {
      met((*list)[count].wait);
    }
    list->erase(list->begin(), list->begin() + static_cast<ptrdiff_t>(count));
  }

  MemoryBudget* budget_ = nullptr;
  WriteWindow* window_ = nullptr;
  std::vector<Unit> units_;  // ascending
  // The keys of the first listed_count_ units. They are listed when a read asks, so that writes alone
  // pay nothing.
  mutable PendingKeys keys_;
  mutable size_t listed_count_ = 0;
  std::vector<Waiting> unit_waits_;  // ascending
  std::vector<Waiting> all_waits_;   // ascending
  std::vector<Waiting> read_waits_;  // ascending
};

}  // namespace torc::cluster

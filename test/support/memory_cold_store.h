#pragma once

// A ColdStore in memory, whose threads are played by the test: work waits until RunOne is called.

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/memory.h"
#include "store/tier/cold_store.h"

namespace torc {

class MemoryColdStore : public ColdStore {
 public:
  using Rows = std::map<std::string, std::string, std::less<>>;

  Status Get(std::string_view key, std::string* value) override {
    ++get_count;
    return read_failure.ok() ? GetFrom(rows, key, value) : read_failure;
  }
  Status Scan(std::string_view from, std::string_view to, const Visit& visit) override {
    return read_failure.ok() ? ScanOf(rows, from, to, visit) : read_failure;
  }
  Status Put(std::span<const Pair> pairs) override {
    TORC_RETURN_IF_ERROR(put_failure);
    const Unmetered unmetered;  // they are on a disk
    for (const Pair& pair : pairs) rows[std::string(pair.key)] = pair.value;
    return Status::Ok();
  }
  void Erase(std::span<const std::string> keys) override {
    const Unmetered unmetered;
    for (const std::string& key : keys) rows.erase(key);
  }
  void EraseRange(std::string from, std::string to) override {
    const Unmetered unmetered;
    rows.erase(rows.lower_bound(from), rows.lower_bound(to));
  }
  void AwaitRoom() override {}
  std::unique_ptr<ColdSnapshot> TakeSnapshot(Purpose /*purpose*/) override {
    return std::make_unique<Snapshot>(this);
  }
  void Run(std::function<void()> work) override { waiting_.push_back(std::move(work)); }
  ColdStoreStats stats() override { return {}; }

  virtual Status WriteArchive(const Rows& /*archived*/, const std::string& /*path*/,
                              uint64_t /*id*/) {
    return Status::IoError("there is no disk");
  }
  virtual void ReplaceKept(const Rows& kept) { kept_rows = kept; }
  // False if no work waits.
  bool RunOne() {
    if (waiting_.empty()) return false;
    const std::function<void()> work = std::move(waiting_.front());
    waiting_.pop_front();
    work();
    return true;
  }

  Rows rows;
  Rows kept_rows;  // in the folder "kept"
  Status read_failure;
  Status put_failure;
  // As a damaged block: keys from the first to the second cannot be read, and a scan ends there.
  std::pair<std::string, std::string> damaged;
  size_t get_count = 0;

 private:
  Status GetFrom(const Rows& all, std::string_view key, std::string* value) const {
    if (key >= damaged.first && key <= damaged.second) return Status::IoError("bad block");
    const auto found = all.find(key);
    if (found == all.end()) return Status::NotFound({});
    *value = found->second;
    return Status::Ok();
  }
  Status ScanOf(const Rows& all, std::string_view from, std::string_view to,
                const Visit& visit) const {
    const bool meets_damage = from <= damaged.second && damaged.first < to;
    if (meets_damage) to = damaged.first;
    for (auto next = all.lower_bound(from); next != all.end() && next->first < to; ++next) {
      if (!visit(next->first, next->second)) return Status::Ok();
    }
    return meets_damage ? Status::IoError("bad block") : Status::Ok();
  }

  class Snapshot final : public ColdSnapshot {
   public:
    explicit Snapshot(MemoryColdStore* store) : store_(store), rows_(store->rows) {}
    Status Get(std::string_view key, std::string* value) override {
      return store_->GetFrom(rows_, key, value);
    }
    Status Scan(std::string_view from, std::string_view to, const Visit& visit) override {
      return store_->read_failure.ok() ? store_->ScanOf(rows_, from, to, visit)
                                       : store_->read_failure;
    }
    StatusOr<std::string> Keep() override { return std::string("kept"); }
    Status Archive(const std::string& path, uint64_t id) override {
      return store_->WriteArchive(rows_, path, id);
    }
    void ReplaceKept() override { store_->ReplaceKept(rows_); }

   private:
    MemoryColdStore* store_;
    Rows rows_;
  };

  std::deque<std::function<void()>> waiting_;
};

}  // namespace torc

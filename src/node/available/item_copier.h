#pragma once

// ItemCopier: brings a key's items up to date with its value, which a handler has changed. Much of that
// is done in slices between the shard's turns. Meanwhile the key is *busy*: items and value differ, so
// nothing else may read or change its items.

#include <deque>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "available/key_writer.h"

namespace torc::cluster {

class AvailableValues;

class ItemCopier {
 public:
  enum class What : uint8_t {
    kValue,
    kExpiry,        // values keep their increments
    kChangedScore,  // a member whose score is as before stays as it is
  };

  explicit ItemCopier(AvailableValues* values) : values_(*values) {}

  // --- Each begins at once, unless the key is busy. The values' writer is kHandler.
  // A string, a collection's deadline, or the key's absence.
  void CopyKey(available::KeyName key, What what);
  void CopyParts(available::KeyName key, available::Kind kind,
                 std::span<const std::string_view> names, What what);
  // The items of that kind and of those behind it.
  void RemoveItems(available::KeyName key, available::Kind first);

  bool is_busy() const { return !jobs_.empty(); }
  bool IsBusy(available::KeyName key) const { return is_busy() && HasJobFor(key); }
  bool IsBusy(Slot slot) const;
  // Does a slice, if there is any. True if a job has ended since the last call.
  bool Continue();
  void Finish();
  // Jobs end in their order.
  uint64_t begun_count() const { return ended_count_ + jobs_.size(); }
  uint64_t ended_count() const { return ended_count_; }

 private:
  struct Job {
    std::string key;
    uint32_t db = 0;
    Slot slot;
    available::Copies copies{};
    std::function<bool(available::KeyName)> step;  // true: it was the last
  };

  template <typename Step>
  void Begin(available::KeyName key, Step step);
  bool HasJobFor(available::KeyName key) const;
  void DoStep();
  void CopySome(available::KeyName key, available::Kind kind,
                std::span<const std::string_view> names, What what);

  AvailableValues& values_;
  std::deque<Job> jobs_;
  uint64_t ended_count_ = 0;
  uint64_t told_count_ = 0;
};

}  // namespace torc::cluster

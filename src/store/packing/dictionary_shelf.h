#pragma once

// DictionaryShelf: which dictionary each family of keys is packed with, and when it gets a new one.
// One for the process; thread-safe.
//
// A family begins as all values of one type in one pool and database, and is split by the prefixes of
// its keys where a part is large enough. It gets a new dictionary when
//
//   it has outgrown its own    the old one is retired
//   its own is a day old       likewise; so pieces of deleted values do not stay for good
//   its values have drifted    the old one stays with the values that it suits

#include <atomic>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "store/packing/dictionary.h"
#include "store/pool/pool_rule.h"
#include "store/type_ops.h"

namespace torc {

class DictionaryShelf {
 public:
  static constexpr int64_t kRenewalMs = int64_t{24} * 3600 * 1000;
  static constexpr size_t kFamiliesMax = 256;

  struct Family;
  // No dictionary crosses it.
  struct Scope {
    DbIndex db;
    PoolId pool = kDefaultPool;
    ValueType type = ValueType::kString;
    auto operator<=>(const Scope&) const = default;
  };
  struct Offer {
    Scope scope;
    std::string_view key;
    std::string_view text;
    bool is_new = false;         // it has not been packed before
    bool is_urgent = false;      // it cannot wait for a trained dictionary
    size_t keyspace_bytes = 0;   // plain bytes of all keys around it: no family has many more
    const void* walk = nullptr;  // who offers it; see EndSampling
  };
  // Makes a dictionary and shelves it. It may run on any thread, and must end before the shelf does.
  using Training = std::function<void()>;
  struct Advice {
    enum class Kind : uint8_t {
      kPack,
      kWait,   // a dictionary is being made
      kLeave,  // such values have not shrunk lately
    };
    Kind kind = Kind::kPack;
    DictionaryRef dictionary{};
    std::shared_ptr<Family> family{};
    Training training{};  // if set, the caller must have it run
  };

  DictionaryShelf();
  ~DictionaryShelf();

  Advice Advise(const Offer& offer);
  // What became of a new value that was to be packed; `stored_bytes` is `plain_bytes` if it stays plain.
  void Report(const Advice& advice, size_t plain_bytes, size_t stored_bytes);
  // The walk has seen all its keys: families that wait for its samples make do with what they have,
  // unless they began to wait on its way, and so have seen only a part of their values.
  std::vector<Training> EndSampling(const void* walk, uint64_t retirement_count_at_begin);

  // Retires the dictionaries of a database, or of all.
  void Forget(std::optional<DbIndex> db);
  struct Circumstances {
    UnixMs now;
    size_t limit_bytes = 0;   // maxmemory; dictionaries take a 32nd of it at most
    uint64_t pools_mark = 0;  // when it changes, all are retired
    // A write may have to pack at any moment, so the match tables for that are kept ready.
    bool is_room_scarce = false;
  };
  // Retires those that are too old.
  void Tick(const Circumstances& circumstances);
  size_t limit_bytes() const { return limit_bytes_.load(std::memory_order_relaxed); }
  // Rises whenever values may have to be packed anew, or can be at last.
  uint64_t retirement_count() const { return retirement_count_.load(std::memory_order_acquire); }
  // Rises with each new dictionary: values that did not shrink before may do so now.
  uint64_t trained_count() const { return trained_count_.load(std::memory_order_acquire); }

  // How a Training gets to another thread. Without one it runs at once.
  void set_runner(std::function<void(Training)> runner);
  void Run(Training training);

 private:
  std::shared_ptr<Family> FamilyOf(const Offer& offer);
  // Its values wait for a new dictionary, and the laps that are under way have missed some of them.
  void Renew(Family* family);
  void RenewIfDue(Family* family);
  Training BeginTraining(const std::shared_ptr<Family>& family);
  void Shelve(Family* family, DictionaryRef trained, size_t dictionary_bytes);
  void Retire(DictionaryRef* dictionary);

  std::mutex mutex_;
  // Longer prefixes come first; the last family of a scope has none.
  std::map<Scope, std::vector<std::shared_ptr<Family>>> families_;
  size_t family_count_ = 0;
  UnixMs now_;
  std::atomic<uint64_t> pools_mark_ = 0;
  std::function<void(Training)> runner_;
  std::atomic<size_t> limit_bytes_ = 0;
  std::atomic<uint64_t> retirement_count_ = 0;
  std::atomic<uint64_t> trained_count_ = 0;
};

}  // namespace torc

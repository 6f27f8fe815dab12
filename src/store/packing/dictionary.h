#pragma once

// Dictionary: a Zstandard dictionary, immutable and shared by all threads.
//
// An entry has room for an id but not for a pointer, and is read and freed where no keyspace is at hand.
// So the process has one table of ids, as it has one allocator. Each entry that was packed with a
// dictionary holds a reference to it, wherever that entry is, and the last reference frees it.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "store/packing/packing.h"

struct ZSTD_CDict_s;
struct ZSTD_DDict_s;

namespace torc {

class Dictionary {
 public:
  struct Totals {
    size_t count = 0;
    size_t bytes = 0;
  };
  // Of all that exist, without their match tables.
  static Totals ReadTotals();

  // Null for an id that needs no dictionary. The caller must have a reference.
  static Dictionary* Of(DictionaryId id);
  static void Retain(DictionaryId id);
  static void Release(DictionaryId id);

  Dictionary(const Dictionary&) = delete;
  Dictionary& operator=(const Dictionary&) = delete;

  size_t size_bytes() const { return content_.size(); }
  bool is_shared() const { return references_.load(std::memory_order_relaxed) > 1; }
  // Values that were packed with a retired one are packed anew, so that it can be freed.
  void Retire() { is_retired_.store(true, std::memory_order_relaxed); }
  bool is_retired() const { return is_retired_.load(std::memory_order_relaxed); }

  const ZSTD_DDict_s* for_unpacking() const { return for_unpacking_; }
  // They take three times its size, so they exist only while somebody holds them. They must not outlive it.
  std::shared_ptr<const ZSTD_CDict_s> TablesFor(PackingEffort effort);

 private:
  friend class DictionaryRef;
  explicit Dictionary(std::string_view content);
  ~Dictionary();
  size_t allocated_bytes() const;

  const std::string content_;
  ZSTD_DDict_s* const for_unpacking_;
  std::atomic<bool> is_retired_ = false;
  struct KnownTables {
    std::mutex mutex;  // held while they are built
    std::weak_ptr<const ZSTD_CDict_s> tables;
  };
  KnownTables match_tables_[2];  // by effort
  // Last, away from the cache line that readers use.
  std::atomic<uint64_t> references_ = 1;
};

// One reference to a dictionary, or an id that needs none.
class DictionaryRef {
 public:
  // Returns kZstdAlone if all ids are taken.
  static DictionaryRef Make(std::string_view content);

  DictionaryRef() = default;
  explicit DictionaryRef(DictionaryId id) : id_(id) { Dictionary::Retain(id_); }
  DictionaryRef(const DictionaryRef& other) : DictionaryRef(other.id_) {}
  DictionaryRef(DictionaryRef&& other) noexcept : id_(std::exchange(other.id_, kZstdAlone)) {}
  DictionaryRef& operator=(DictionaryRef other) noexcept {
    std::swap(id_, other.id_);
    return *this;
  }
  ~DictionaryRef() { Dictionary::Release(id_); }

  DictionaryId id() const { return id_; }
  explicit operator bool() const { return id_ >= kFirstDictionary; }
  Dictionary* operator->() const { return Dictionary::Of(id_); }

 private:
  DictionaryId id_ = kZstdAlone;
};

// Keeps a dictionary and its tables for one effort. They take 2 ms to build, unless somebody else has them.
struct MatchTables {
  static constexpr size_t kHeldMax = 32;  // by one packer, or the shelf

  // On any thread, once.
  void Build() {
    tables = dictionary->TablesFor(effort);
    is_built = true;
  }

  DictionaryRef dictionary;
  PackingEffort effort;
  std::shared_ptr<const ZSTD_CDict_s> tables{};
  std::atomic<bool> is_built = false;
};

// Whether the dictionary with this id is retired. The caller must have a reference.
inline bool IsRetired(DictionaryId id) {
  return id >= kFirstDictionary && Dictionary::Of(id)->is_retired();
}

}  // namespace torc

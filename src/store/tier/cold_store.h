#pragma once

// ColdStore: the sorted map on disk that holds the keys which have left memory. RocksDB implements it
// (lsm/); tests have one in memory. It knows bytes only, and is no record of anything: what a crash
// leaves of it is thrown away. All functions may be called from any thread.

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "torc/status.h"

namespace torc {

// Whether a read has failed for want of descriptors or memory. Any other failure is damage.
inline bool IsPassingFailure(const Status& read) {
  return read.code() == StatusCode::kResourceExhausted;
}

// Both functions block while the disk is read.
class ColdReader {
 public:
  // Returns whether the scan goes on. The views die when it returns.
  using Visit = std::function<bool(std::string_view key, std::string_view value)>;

  virtual ~ColdReader() = default;
  // kNotFound if there is no such key.
  virtual Status Get(std::string_view key, std::string* value) = 0;
  // Visits the keys in [from, to) in order.
  virtual Status Scan(std::string_view from, std::string_view to, const Visit& visit) = 0;
};

// The store as it was at one instant. All functions block.
class ColdSnapshot : public ColdReader {
 public:
  // Calls `read` for 0 to count - 1, on several threads if that keeps the disk busier.
  virtual void ReadTogether(size_t count, const std::function<void(size_t)>& read) {
    for (size_t i = 0; i < count; ++i) read(i);
  }
  // Puts that state aside for the next start, in a new folder whose path it returns. Only for a
  // snapshot that was taken with Purpose::kToKeep. The folder goes with the snapshot, unless
  // ReplaceKept is called.
  virtual StatusOr<std::string> Keep() = 0;
  // After Keep: puts that state into the folder `path` too, in place of what is there, durably and
  // marked with `id`. The *archive* outlives the store, and shares the files that have not changed
  // with it or with the archives beside it.
  virtual Status Archive(const std::string& path, uint64_t id) = 0;
  // Deletes whatever earlier snapshots have kept.
  virtual void ReplaceKept() = 0;
};

// Opens an archive, with or without a tier. It and its reader return kCorruption if it is missing,
// damaged or has another id.
using OpenColdArchive =
    std::function<StatusOr<std::unique_ptr<ColdReader>>(const std::string& path, uint64_t id)>;

struct ColdStoreStats {
  uint64_t file_bytes = 0;
  uint64_t memory_bytes = 0;   // write buffers, and indexes and filters of the files
  uint64_t disk_reads = 0;     // blocks and values that Get has read from files
  uint64_t put_bytes = 0;      // given to Put
  uint64_t written_bytes = 0;  // to files, by flushes and compactions
  bool is_failing = false;     // it takes no writes
  bool is_damaged = false;     // a file has been found damaged, so no state is kept or archived
};

class ColdStore : public ColdReader {
 public:
  struct Pair {
    std::string_view key;
    std::string_view value;
  };
  // Writes all or none, and never waits for the disk. kUnavailable: the disk is behind.
  virtual Status Put(std::span<const Pair> pairs) = 0;
  // These never wait or fail: what cannot be written now is hidden from readers until it can.
  virtual void Erase(std::span<const std::string> keys) = 0;
  virtual void EraseRange(std::string from, std::string to) = 0;
  // Blocks for a moment, after which a Put that was refused is worth another try.
  virtual void AwaitRoom() = 0;

  // While no other thread writes. With kToKeep, Put is refused until the snapshot is kept or destroyed.
  // With kToUndo other threads may write, and only keys that are there at the time may be read.
  enum class Purpose : uint8_t { kToRead, kToKeep, kToUndo };
  virtual std::unique_ptr<ColdSnapshot> TakeSnapshot(Purpose purpose) = 0;

  // Runs `work` on one of the threads that wait for the disk on the shards' behalf, in no order.
  virtual void Run(std::function<void()> work) = 0;
  virtual ColdStoreStats stats() = 0;
};

}  // namespace torc

#pragma once

// LsmStore: the ColdStore of a server, on RocksDB. Its write-ahead log is off, since snapshots and
// Torc's own logs are the record; values from kColdBodyBytesMin on are in blob files, which compactions
// do not rewrite.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "crypt/file_key.h"
#include "store/tier/cold_store.h"
#include "torc/status.h"

namespace torc {

struct LsmOptions {
  // The size of a write buffer; there are three at most.
  size_t BufferBytes() const;
  // So many of its files are open at most.
  int OpenFilesMax() const;

  std::string directory;    // it exists, and no other process uses it
  size_t memory_bytes = 0;  // maxmemory
  uint64_t disk_bytes = 0;  // maxdisk
  size_t read_threads = 1;
  // Empty: the files are plain. Only the first counts: a file under an older key could stay for ever.
  std::vector<FileKey> keys{};
};

class LsmStore : public ColdStore {
 public:
  // It has the rows of the state that was kept last, if that opens; else none.
  static StatusOr<std::unique_ptr<LsmStore>> Open(LsmOptions options);

  // The folder of that state; empty if there is none.
  virtual const std::string& kept_directory() const = 0;
  // About once a second, and it does not block: compacts if the files hold much more than
  // `live_bytes`, and checks a part of the kept state.
  virtual void Tidy(uint64_t live_bytes) = 0;
  // Waits for all work. From then on Run does it on the caller's thread.
  virtual void StopThreads() = 0;
};

}  // namespace torc

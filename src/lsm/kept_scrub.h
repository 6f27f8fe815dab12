#pragma once

// KeptScrub: reads the kept state of an LsmStore over and over, slowly. Nothing else reads the files that
// only it and a checkpoint's archive still have, so their damage would show at the next start, too late.

#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "crypt/file_key.h"
#include "torc/status.h"

namespace torc {

class KeptScrub {
 public:
  // No keys: the files are plain.
  explicit KeptScrub(std::vector<FileKey> keys) : keys_(std::move(keys)) {}

  // Call it before the former state is deleted. Empty: none is kept. Thread-safe.
  void SetDirectory(std::string directory);
  // About once a second, on one thread at a time: reads some megabytes. Returns the damage it meets.
  Status Step();

 private:
  std::string directory();

  std::vector<FileKey> keys_;
  std::mutex mutex_;
  std::string directory_;
  std::string next_key_;  // where the pass goes on, also in a later state
  int rest_steps_ = 0;    // until the next pass
};

}  // namespace torc

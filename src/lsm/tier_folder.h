#pragma once

// TierFolder: what is in tier-dir. `live` is the store in use, and is deleted at each start. `kept-N`
// is its state at the instant of a snapshot; the two share their large files by hard links. Nothing else
// in the folder is touched. All functions block.

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "torc/status.h"

namespace torc {

Status StatusOfFiles(const std::error_code& error, const std::string& path);
std::vector<std::filesystem::path> PathsIn(const std::string& folder, std::error_code* error);
bool IsConstantLsmFile(const std::filesystem::path& path);

class TierFolder {
 public:
  explicit TierFolder(std::string path) : path_(std::move(path)) {}

  std::string live() const { return path_ + "/live"; }
  // Makes `live` a copy of the latest state that was kept whole, whose path it returns, or else empty.
  StatusOr<std::optional<std::string>> Prepare();
  // Deletes `live` and all kept states.
  Status Clear();

  // The path for a state to keep. Nothing is there yet. Thread-safe, as are the next two.
  std::string NextKept();
  void RemoveKeptBut(const std::string& path) const;
  static void Remove(const std::string& path);

 private:
  std::string KeptPath(uint64_t number) const { return path_ + "/kept-" + std::to_string(number); }
  // Ascending.
  std::vector<uint64_t> KeptNumbers() const;
  Status CopyToLive(const std::string& kept) const;

  std::string path_;
  std::atomic<uint64_t> last_number_{0};
};

}  // namespace torc

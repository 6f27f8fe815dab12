#include "lsm/tier_folder.h"

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <system_error>

#include "base/text.h"
#include "persist/kept_tier.h"

namespace torc {

namespace fs = std::filesystem;

Status StatusOfFiles(const std::error_code& error, const std::string& path) {
  return error ? Status::IoError(path + ": " + error.message()) : Status::Ok();
}

std::vector<fs::path> PathsIn(const std::string& folder, std::error_code* error) {
  std::vector<fs::path> paths;
  for (fs::directory_iterator next(folder, *error), end; !*error && next != end;
       next.increment(*error)) {
    paths.push_back(next->path());
  }
  return paths;
}

// RocksDB appends to its other files.
bool IsConstantLsmFile(const fs::path& path) {
  return path.extension() == ".sst" || path.extension() == ".blob";
}

std::vector<uint64_t> TierFolder::KeptNumbers() const {
  constexpr std::string_view kPrefix = "kept-";
  std::vector<uint64_t> numbers;
  std::error_code error;
  for (const fs::path& path : PathsIn(path_, &error)) {
    const std::string name = path.filename();
    if (!name.starts_with(kPrefix)) continue;
    if (const auto number = ParseUint64(name.substr(kPrefix.size()))) numbers.push_back(*number);
  }
  std::ranges::sort(numbers);
  return numbers;
}

Status TierFolder::CopyToLive(const std::string& kept) const {
  std::error_code error;
  for (const fs::path& from : PathsIn(kept, &error)) {
    const fs::path to = fs::path(live()) / from.filename();
    if (from.filename() == kKeptTierFile) continue;
    const bool is_constant = IsConstantLsmFile(from);
    if (is_constant) fs::create_hard_link(from, to, error);
    if (!is_constant || error) fs::copy_file(from, to, error);
    if (error) break;
  }
  return StatusOfFiles(error, kept);
}

StatusOr<std::optional<std::string>> TierFolder::Prepare() {
  std::error_code error;
  fs::remove_all(live(), error);
  if (!error) fs::create_directory(live(), error);
  if (!error) fs::permissions(live(), fs::perms::owner_all, error);
  TORC_RETURN_IF_ERROR(StatusOfFiles(error, live()));
  std::optional<std::string> kept;
  for (const uint64_t number : KeptNumbers()) {
    last_number_ = number;
    if (fs::exists(fs::path(KeptPath(number)) / kKeptTierFile, error)) kept = KeptPath(number);
  }
  RemoveKeptBut(kept.value_or(""));
  if (kept) TORC_RETURN_IF_ERROR(CopyToLive(*kept));
  return kept;
}

Status TierFolder::Clear() {
  RemoveKeptBut("");
  std::error_code error;
  fs::remove_all(live(), error);
  return StatusOfFiles(error, live());
}

std::string TierFolder::NextKept() {
  return KeptPath(++last_number_);
}

void TierFolder::RemoveKeptBut(const std::string& path) const {
  for (const uint64_t number : KeptNumbers()) {
    if (KeptPath(number) != path) Remove(KeptPath(number));
  }
}

// A crash in the middle leaves a folder that is not taken for a kept state.
void TierFolder::Remove(const std::string& path) {
  std::error_code ignored;
  fs::remove(fs::path(path) / kKeptTierFile, ignored);
  fs::remove_all(path, ignored);
}

}  // namespace torc

#include "lsm/kept_scrub.h"

#include "lsm/lsm_archive.h"
#include "store/tier/cold_row.h"

namespace torc {

void KeptScrub::SetDirectory(std::string directory) {
  const std::lock_guard lock(mutex_);
  directory_ = std::move(directory);
}

std::string KeptScrub::directory() {
  const std::lock_guard lock(mutex_);
  return directory_;
}

Status KeptScrub::Step() {
  constexpr size_t kStepBytes = size_t{4} << 20;
  constexpr int kRestSteps = 60;
  const std::string scrubbed = directory();
  if (scrubbed.empty() || rest_steps_-- > 0) return Status::Ok();
  size_t bytes = 0;
  const std::string from = std::exchange(next_key_, {});
  const auto visit = [&](std::string_view key, std::string_view value) {
    if (bytes >= kStepBytes) next_key_ = key;
    bytes += key.size() + value.size();
    return next_key_.empty();
  };
  const auto files = OpenLsmFiles(scrubbed, keys_);
  Status read =
      files.ok() ? (*files)->Scan(from, ColdTablePrefix(UINT64_MAX), visit) : files.status();
  rest_steps_ = read.ok() && next_key_.empty() ? kRestSteps : 0;
  if (!IsPassingFailure(read) && directory() == scrubbed) return read;
  next_key_ = from;
  return Status::Ok();
}

}  // namespace torc

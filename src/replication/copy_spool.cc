#include "replication/copy_spool.h"

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>

namespace torc {
namespace {

constexpr size_t kSpoolBlockBytes = size_t{256} << 10;

}  // namespace

class CopySpool::Handle final : public File {
 public:
  explicit Handle(std::shared_ptr<CopySpool> spool) : spool_(std::move(spool)) {}

  StatusOr<size_t> Write(std::string_view bytes) override {
    for (std::string_view rest = bytes; !rest.empty();) {
      const std::lock_guard lock(spool_->mutex_);  // for each block, so that no reader waits long
      auto& blocks = spool_->blocks_;
      if (blocks.empty() || blocks.back().size() == kSpoolBlockBytes)
        blocks.emplace_back().reserve(kSpoolBlockBytes);
      const std::string_view part = rest.substr(0, kSpoolBlockBytes - blocks.back().size());
      blocks.back().insert(blocks.back().end(), part.begin(), part.end());
      spool_->end_ += part.size();
      rest.remove_prefix(part.size());
    }
    return bytes.size();
  }

  StatusOr<size_t> ReadAt(uint64_t offset, std::span<char> into) override {
    if (spool_->readers_ == Readers::kOne) spool_->FreeBefore(offset);
    const std::lock_guard lock(spool_->mutex_);
    if (offset < spool_->begin_) return Status::IoError("this part of the copy has been freed");
    size_t count = 0;
    while (count < into.size() && offset + count < spool_->end_) {
      const uint64_t at = offset + count - spool_->begin_;
      const auto rest =
          std::span(spool_->blocks_[at / kSpoolBlockBytes]).subspan(at % kSpoolBlockBytes);
      const size_t part_bytes = std::min(rest.size(), into.size() - count);
      std::copy_n(rest.data(), part_bytes, into.data() + count);
      count += part_bytes;
    }
    return count;
  }

  StatusOr<uint64_t> Size() override {
    const std::lock_guard lock(spool_->mutex_);
    return spool_->end_;
  }
  Status Sync() override { return Status::Ok(); }
  Status Truncate(uint64_t /*size_bytes*/) override {
    return Status::IoError("a copy in memory only grows");
  }

 private:
  std::shared_ptr<CopySpool> spool_;
};

StatusOr<std::unique_ptr<File>> CopySpool::Open(const std::string& /*path*/, Mode /*mode*/) {
  return std::unique_ptr<File>(std::make_unique<Handle>(shared_from_this()));
}

Status CopySpool::Remove(const std::string& /*path*/) {
  FreeBefore(UINT64_MAX);
  return Status::Ok();
}

void CopySpool::FreeBefore(uint64_t offset) {
  const std::lock_guard lock(mutex_);
  while (!blocks_.empty() && begin_ + blocks_.front().size() <= offset) {
    begin_ += blocks_.front().size();
    blocks_.pop_front();
  }
}

bool CopySpool::has_beginning() const {
  const std::lock_guard lock(mutex_);
  return begin_ == 0;
}

}  // namespace torc

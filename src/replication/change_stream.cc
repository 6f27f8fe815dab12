#include "replication/change_stream.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "resp/resp_text.h"

namespace torc {
namespace {

// With its header a block is a size class of the allocator's.
constexpr size_t kBlockBytes = (size_t{64} << 10) - sizeof(size_t);

}  // namespace

ChangeStream::ChangeStream(size_t shard_count, std::function<void(size_t)> wake)
    : wake_(std::move(wake)), awaited_(shard_count) {}

void ChangeStream::Append(AofBatch* batch, size_t shard) {
  {
    const std::lock_guard lock(mutex_);
    if (selected_ != batch->first_db) {
      Buffer select;
      const DecimalText number(static_cast<int64_t>(batch->first_db.value()));
      const std::string_view args[] = {"SELECT", number.view()};
      AppendRequest(&select, args);
      Add(select.view());
    }
    selected_ = batch->last_db;
    if (batch->bytes.size() < kBlockBytes) {
      Add(batch->bytes.view());
    } else {
      const uint64_t begin = end_.load();
      const size_t size_bytes = batch->bytes.size();
      blocks_.push_back({begin, std::exchange(batch->bytes, Buffer())});
      end_.store(begin + size_bytes);
    }
    Trim();
  }
  batch->Clear();
  WakeBut(shard);
}

void ChangeStream::AppendCommands(std::string_view bytes) {
  {
    const std::lock_guard lock(mutex_);
    Add(bytes);
    Trim();
  }
  Notify();
}

void ChangeStream::Add(std::string_view bytes) {
  uint64_t end = end_.load();
  while (!bytes.empty()) {
    if (blocks_.empty() || blocks_.back().bytes.free_bytes() == 0) {
      blocks_.push_back({end, Buffer()});
      blocks_.back().bytes.Reserve(kBlockBytes);
    }
    Buffer& last = blocks_.back().bytes;
    const size_t count = std::min(bytes.size(), last.free_bytes());
    last.Append(bytes.substr(0, count));
    bytes.remove_prefix(count);
    end += count;
  }
  end_.store(end);
}

// Whole blocks go, so a little more than asked for is kept.
void ChangeStream::Trim() {
  const uint64_t end = end_.load();
  const uint64_t wanted_bytes = wanted_bytes_.load();
  backlog_.Set(blocks_.empty() ? 0 : std::min(end - blocks_.front().begin, wanted_bytes));
  while (blocks_.size() > 1 && end - blocks_[1].begin >= wanted_bytes) {
    const uint64_t behind_first = blocks_[1].begin;
    const bool is_read = std::any_of(readers_.begin(), readers_.end(), [=](const uint64_t* reader) {
      return *reader < behind_first;
    });
    if (is_read) return;
    blocks_.pop_front();
  }
}

void ChangeStream::WakeBut(size_t shard) {
  for (size_t other = 0; other < awaited_.size(); ++other) {
    if (other == shard || !awaited_[other].load()) continue;
    if (awaited_[other].exchange(false)) wake_(other);
  }
}

void ChangeStream::Read(uint64_t* position, size_t bytes_max, Buffer* out) const {
  const std::lock_guard lock(mutex_);
  const auto behind =
      std::upper_bound(blocks_.begin(), blocks_.end(), *position,
                       [](uint64_t wanted, const Block& block) { return wanted < block.begin; });
  if (behind == blocks_.begin()) return;
  for (auto block = std::prev(behind); block != blocks_.end() && bytes_max > 0; ++block) {
    TORC_DCHECK(*position >= block->begin && *position <= block->end(), "a reader's bytes stay");
    const std::string_view rest =
        block->bytes.view().substr(static_cast<size_t>(*position - block->begin), bytes_max);
    out->Append(rest);
    *position += rest.size();
    bytes_max -= rest.size();
  }
}

void ChangeStream::Restart(uint64_t position) {
  const std::lock_guard lock(mutex_);
  TORC_CHECK(readers_.empty(), "nobody reads on in another history");
  backlog_.Set(0);
  blocks_.clear();
  end_.store(position);
  selected_.reset();
}

uint64_t ChangeStream::begin() const {
  const std::lock_guard lock(mutex_);
  return blocks_.empty() ? end_.load() : blocks_.front().begin;
}

void ChangeStream::AddReader(const uint64_t* position) {
  const std::lock_guard lock(mutex_);
  readers_.push_back(position);
}

void ChangeStream::RemoveReader(const uint64_t* position) {
  const std::lock_guard lock(mutex_);
  std::erase(readers_, position);
}

}  // namespace torc

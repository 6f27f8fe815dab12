#include "store/tier/cold_filter.h"

#include <bit>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "base/memory.h"

namespace torc {
namespace {

constexpr size_t kItemBytes = 5;
constexpr size_t kItemsPerBucket = 96;
constexpr size_t kRunBytes = kItemBytes << 13;
constexpr uint32_t kLargeBit = uint32_t{1} << 31;

uint8_t FilterTagOf(uint64_t hash) {
  return static_cast<uint8_t>(hash >> 56);
}

uint32_t FilterWordOf(uint64_t hash, RowSize size) {
  const auto bits = static_cast<uint32_t>(hash >> (64 - ColdFilter::kHashBits)) & ~kLargeBit;
  return size == RowSize::kLarge ? bits | kLargeBit : bits;
}

}  // namespace

void FilterImage::Copy(size_t bucket) {
  if (is_copied_[bucket]) return;
  is_copied_[bucket] = true;
  const ColdFilter::Bucket& from = filter_->buckets_[bucket];
  for (uint32_t at = 0; at < from.count; ++at) {
    if (runs_.empty() || runs_.back().size() >= kRunBytes) runs_.emplace_back();
    const uint64_t bits = uint64_t{from.block[at]} << 32 | std::rotl(from.words()[at], 1);
    runs_.back().append(reinterpret_cast<const char*>(&bits), kItemBytes);
  }
}

std::string FilterImage::TakeRun() {
  const std::lock_guard lock(mutex_);
  while (runs_.size() < 2 && next_ < is_copied_.size()) Copy(next_++);
  if (runs_.empty()) return {};
  std::string run = std::move(runs_.front());
  runs_.erase(runs_.begin());
  return run;
}

std::shared_ptr<FilterImage> ColdFilter::TakeImage() {
  EndImage();
  image_ = std::make_shared<FilterImage>();
  image_->filter_ = this;
  image_->is_copied_.resize(buckets_.size());
  return image_;
}

void ColdFilter::EndImage() {
  const std::shared_ptr<FilterImage> image = std::move(image_);
  if (image == nullptr) return;
  const std::lock_guard lock(image->mutex_);
  while (image.use_count() > 1 && image->next_ < buckets_.size()) image->Copy(image->next_++);
}

ColdFilter::Bucket& ColdFilter::BucketToChange(uint32_t word) {
  const size_t index = IndexOf(word);
  if (image_.use_count() == 1) EndImage();
  if (image_ != nullptr) {
    const std::lock_guard lock(image_->mutex_);
    image_->Copy(index);
  }
  return buckets_[index];
}

bool ColdFilter::AddRun(std::string_view run) {
  if (run.size() % kItemBytes != 0) return false;
  for (size_t at = 0; at < run.size(); at += kItemBytes) {
    uint64_t bits = 0;
    std::memcpy(&bits, run.data() + at, kItemBytes);
    Add(bits >> 1 << (64 - kHashBits), (bits & 1) != 0 ? RowSize::kLarge : RowSize::kSmall);
  }
  return true;
}

ColdFilter::~ColdFilter() {
  EndImage();
  for (const Bucket& bucket : buckets_) Free(bucket.block);
}

size_t ColdFilter::IndexOf(uint32_t word) const {
  const size_t mask = std::bit_ceil(buckets_.size()) - 1;
  const size_t index = word & ~kLargeBit & mask;
  return index < buckets_.size() ? index : index & mask >> 1;
}

uint32_t ColdFilter::Search(const Bucket& bucket, uint8_t tag, uint32_t word, uint32_t mask) {
  for (uint32_t at = 0; at < bucket.count; ++at) {
    const void* const found = std::memchr(bucket.block + at, tag, bucket.count - at);
    if (found == nullptr) break;
    at = static_cast<uint32_t>(static_cast<const uint8_t*>(found) - bucket.block);
    if (((bucket.words()[at] ^ word) & mask) == 0) return at;
  }
  return bucket.count;
}

// Gives the bucket the smallest block that takes `count` items, and all the room that this has.
void ColdFilter::Resize(Bucket* bucket, uint32_t count) {
  constexpr uint32_t kAlignment = 4;
  const size_t wanted = size_t{(count + kAlignment) / kAlignment * kAlignment} * kItemBytes;
  Bucket resized{.count = bucket->count};
  resized.capacity = static_cast<uint32_t>(AllocationSize(wanted) / kItemBytes) & ~(kAlignment - 1);
  resized.block = static_cast<uint8_t*>(Allocate(resized.capacity * kItemBytes));
  if (bucket->count > 0) {
    std::memcpy(resized.block, bucket->block, bucket->count);
    std::memcpy(resized.words(), bucket->words(), bucket->count * sizeof(uint32_t));
  }
  block_bytes_ += (size_t{resized.capacity} - bucket->capacity) * kItemBytes;
  Free(std::exchange(*bucket, resized).block);
}

void ColdFilter::Append(Bucket* bucket, uint8_t tag, uint32_t word) {
  if (bucket->count == bucket->capacity) Resize(bucket, bucket->count + 1);
  bucket->block[bucket->count] = tag;
  bucket->words()[bucket->count++] = word;
}

void ColdFilter::Split() {
  const size_t index = buckets_.size() - std::bit_floor(buckets_.size());
  Bucket& added = buckets_.emplace_back();
  Bucket& old = buckets_[index];
  Resize(&added, old.count / 2);
  uint32_t kept = 0;
  for (uint32_t at = 0; at < old.count; ++at) {
    const uint32_t word = old.words()[at];
    if (IndexOf(word) != index) {
      Append(&added, old.block[at], word);
      continue;
    }
    old.block[kept] = old.block[at];
    old.words()[kept++] = word;
  }
  old.count = kept;
  Resize(&old, kept);
}

// All buckets grow at the same pace, so they leave a size class one by one, and the last ones would
// keep all of its pages.
void ColdFilter::CompactSome() {
  thread_local BlockMover mover;
  for (size_t i = 0; i < std::min(kItemsPerBucket / 3, buckets_.size()); ++i) {
    uint8_t*& block = buckets_[compacted_ = (compacted_ + 1) % buckets_.size()].block;
    block = static_cast<uint8_t*>(mover.Move(block));
  }
}

void ColdFilter::Add(uint64_t hash, RowSize size) {
  const uint32_t word = FilterWordOf(hash, size);
  Append(&BucketToChange(word), FilterTagOf(hash), word);
  if (++size_ <= buckets_.size() * kItemsPerBucket || image_ != nullptr) return;
  Split();
  CompactSome();
}

void ColdFilter::Remove(uint64_t hash, RowSize size) {
  constexpr uint32_t kSlackMin = 16;
  const uint32_t word = FilterWordOf(hash, size);
  Bucket& bucket = BucketToChange(word);
  const uint32_t at = Search(bucket, FilterTagOf(hash), word, ~uint32_t{0});
  TORC_CHECK(at < bucket.count, "the filter knows every row");
  --size_;
  --bucket.count;
  bucket.block[at] = bucket.block[bucket.count];
  bucket.words()[at] = bucket.words()[bucket.count];
  if (bucket.capacity > 2 * bucket.count + kSlackMin) Resize(&bucket, bucket.count);
}

std::optional<RowSize> ColdFilter::Find(uint64_t hash) const {
  const uint32_t word = FilterWordOf(hash, RowSize::kSmall);
  const Bucket& bucket = buckets_[IndexOf(word)];
  const uint32_t at = Search(bucket, FilterTagOf(hash), word, ~kLargeBit);
  if (at == bucket.count) return std::nullopt;
  return (bucket.words()[at] & kLargeBit) != 0 ? RowSize::kLarge : RowSize::kSmall;
}

}  // namespace torc

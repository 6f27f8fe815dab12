#pragma once

// ColdFilter: which keys of a table may have a row on disk, so that a miss or a new key reads nothing.
//
// It is a multiset of the first 39 bits of the keys' hashes, each with a bit for a large row: 5 bytes a
// key, and about 5.6 with its buckets. Unlike a Bloom filter it can forget, and grows without knowing
// the keys. Among n keys another one passes with probability n / 2^39: 0.2 % at a billion.
//
//   bucket: | tag | tag | … | word | word | … |     tag: 8 bits of the hash; word: 31 more, and "large"
//
// The words' low bits choose the bucket. Buckets are split one at a time (Litwin's linear hashing,
// 1980), so no insert moves more than a few hundred keys. A search compares some 100 tags.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace torc {

enum class RowSize : uint8_t { kSmall, kLarge };

class ColdFilter;

// A filter's rows at one instant, for another thread to take while the filter goes on. A bucket that
// is about to change is copied first, and none is split meanwhile.
class FilterImage {
 public:
  // Some thousand rows for ColdFilter::AddRun; empty at the end.
  std::string TakeRun();

 private:
  friend class ColdFilter;
  // With the mutex held.
  void Copy(size_t bucket);

  std::mutex mutex_;
  const ColdFilter* filter_ = nullptr;
  std::vector<bool> is_copied_;  // by bucket
  size_t next_ = 0;              // all before it are
  std::vector<std::string> runs_;
};

class ColdFilter {
 public:
  static constexpr int kHashBits = 39;

  ColdFilter() : buckets_(1) {}
  ~ColdFilter();
  ColdFilter(const ColdFilter&) = delete;
  ColdFilter& operator=(const ColdFilter&) = delete;

  void Add(uint64_t hash, RowSize size);
  // It must have been added.
  void Remove(uint64_t hash, RowSize size);
  // Nothing: the key has no row. Else the size of its row, or of another key's.
  std::optional<RowSize> Find(uint64_t hash) const;

  // False if the bytes are no run of an image.
  bool AddRun(std::string_view run);
  std::shared_ptr<FilterImage> TakeImage();

  size_t size() const { return size_; }
  size_t allocated_bytes() const { return block_bytes_ + buckets_.size() * sizeof(Bucket); }

 private:
  friend class FilterImage;

  struct Bucket {
    uint8_t* block = nullptr;  // `capacity` tags, then as many words
    uint32_t count = 0;
    uint32_t capacity = 0;

    uint32_t* words() const { return reinterpret_cast<uint32_t*>(block + capacity); }
  };
  size_t IndexOf(uint32_t word) const;
  // The place of the item whose word equals this one under `mask`; `count` if there is none.
  static uint32_t Search(const Bucket& bucket, uint8_t tag, uint32_t word, uint32_t mask);
  void Append(Bucket* bucket, uint8_t tag, uint32_t word);
  void Resize(Bucket* bucket, uint32_t count);
  void Split();
  void CompactSome();
  Bucket& BucketToChange(uint32_t word);
  // Gives the image all that it lacks.
  void EndImage();

  std::deque<Bucket> buckets_;
  size_t size_ = 0;
  size_t block_bytes_ = 0;
  size_t compacted_ = 0;  // the last bucket
  std::shared_ptr<FilterImage> image_;
};

}  // namespace torc

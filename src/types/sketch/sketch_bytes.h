#pragma once

// The probabilistic types: Bloom and cuckoo filters, count-min, top-k and t-digest. Here all five are
// called sketches, and share one ValueType; the entry's encoding says which kind a value is.
//
// All of a sketch's state is in one PagedBytes: a head, then the kind's arrays. So saving, copying
// and undoing are the same for all kinds, and an undo image is the few bytes that a command has
// overwritten, whatever the sketch's size.
//
// Commands are replicated as they were sent, so every node must compute the same bytes: a sketch
// uses no seed of the process, and no function of libm that may round differently elsewhere.

#include <algorithm>
#include <bit>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "ds/paged_bytes.h"
#include "store/undo_log.h"

namespace torc {

static_assert(std::endian::native == std::endian::little,
              "heads and counters are saved as they lie");

enum class SketchKind : uint8_t { kBloom, kCuckoo, kCountMin, kTopK, kTDigest };

// As much as a string may hold. A constant, because a replica must agree on when a filter is full.
inline constexpr uint64_t kSketchBytesMax = uint64_t{512} << 20;
// How many times larger than the last a filter's next layer may be.
inline constexpr uint32_t kFilterGrowthMax = 32768;
// Rows of a count-min or top-k sketch: each command visits all of them.
inline constexpr uint32_t kSketchDepthMax = 1024;

// A head counts up to here, and no further: what a payload may claim stays loadable after more writes.
inline constexpr uint64_t kSketchCountMax = INT64_MAX;
constexpr uint64_t CountedUp(uint64_t count, uint64_t more = 1) {
  return std::min(count + more, kSketchCountMax);
}

template <typename Plain>
std::string_view BytesOfPlain(const Plain& value) {
  static_assert(std::is_trivially_copyable_v<Plain>);
  return {reinterpret_cast<const char*>(&value), sizeof(value)};
}

template <typename Plain>
Plain PlainAt(const PagedBytes& bytes, uint64_t offset) {
  Plain value;
  bytes.Read(offset, reinterpret_cast<char*>(&value), sizeof(value));
  return value;
}

template <typename Plain>
std::vector<Plain> PlainsAt(const PagedBytes& bytes, uint64_t offset, size_t count) {
  std::vector<Plain> values(count);
  bytes.Read(offset, reinterpret_cast<char*>(values.data()), count * sizeof(Plain));
  return values;
}

template <typename Plain>
std::string_view BytesOfPlains(const std::vector<Plain>& values) {
  return {reinterpret_cast<const char*>(values.data()), values.size() * sizeof(Plain)};
}

inline std::string SketchTextAt(const PagedBytes& bytes, uint64_t offset, size_t count) {
  std::string text(count, '\0');
  bytes.Read(offset, text.data(), count);
  return text;
}

// A sketch of this size that has its head and is all zeros otherwise.
template <typename Head>
PagedBytes NewSketchBytes(const Head& head, uint64_t size_bytes) {
  PagedBytes bytes(size_bytes);
  bytes.Write(0, BytesOfPlain(head));
  return bytes;
}

// The finaliser of SplitMix64: makes further, independent hashes of one.
constexpr uint64_t Remix(uint64_t hash, uint64_t round) {
  hash += (round + 1) * 0x9e3779b97f4a7c15ULL;
  hash = (hash ^ hash >> 30) * 0xbf58476d1ce4e5b9ULL;
  hash = (hash ^ hash >> 27) * 0x94d049bb133111ebULL;
  return hash ^ hash >> 31;
}

// Changes a sketch within one command, and records what it overwrites.
class SketchEdit {
 public:
  // Nothing will be undone, or the key has a whole image.
  explicit SketchEdit(PagedBytes* bytes) : bytes_(bytes) {}
  // A command may write the same bytes millions of times. So when the patch has become long,
  // `take_image` is called instead, which records the key as it is by then.
  SketchEdit(PagedBytes* bytes, UndoPatch* patch, std::function<void()> take_image)
      : bytes_(bytes), patch_(patch), take_image_(std::move(take_image)) {}

  const PagedBytes& bytes() const { return *bytes_; }
  // The sketch gets at least this size. It never shrinks.
  void GrowTo(uint64_t size_bytes) {
    if (size_bytes > bytes_->size()) bytes_->Resize(size_bytes);
  }
  void Write(uint64_t offset, std::string_view text) {
    if (patch_ != nullptr && offset < patch_->size_bytes) Record(offset, text.size());
    bytes_->Write(offset, text);
  }
  template <typename Plain>
  void Set(uint64_t offset, const Plain& value) {
    Write(offset, BytesOfPlain(value));
  }

 private:
  void Record(uint64_t offset, size_t count) {
    constexpr size_t kPatchBytesMax = 256 << 10;
    patch_bytes_ += sizeof(UndoPatch::Range) + count;
    if (patch_bytes_ <= kPatchBytesMax)
      return patch_->ranges.push_back({offset, SketchTextAt(*bytes_, offset, count)});
    patch_ = nullptr;
    take_image_();
  }

  PagedBytes* bytes_;
  UndoPatch* patch_ = nullptr;
  size_t patch_bytes_ = 0;
  std::function<void()> take_image_;
};

// What adding an item to a filter came to.
enum class FilterAdd : uint8_t {
  kAdded,
  kPresent,
  kFull,
  kNoRoom,  // it would grow beyond what the caller allows, and stays as it was
};

}  // namespace torc

#pragma once

// JsonNameIndex: tells in which groups of a large object's members a name may be.
//
// An entry is 20 bits of the name's hash and the number of its group. The entries lie sorted in
// pages of at most 384 bytes, the items of a CowTree. A page stores how far each entry's hash and
// group are above the least of the page, in as many bits as the greatest need:
//
//   | owners | count | widths | least hash and group | last entry | hash, group | ... |
//
// As an object grows its groups need more bits and the hashes of a page fewer, so an entry takes
// three bytes at any size. That is what a packed member saves of its text. A look-up meets one
// wrong group for each million members. Pages are never changed: a write makes a new one.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "base/hash.h"
#include "base/pace.h"
#include "ds/cow_tree.h"

namespace torc {

// Bits follow it, in words of 64.
struct JsonNamePage {
  uint32_t refs = 1;
  uint16_t count = 0;
  uint8_t group_bits = 0;
  uint8_t entry_bits = 0;
  uint64_t base = 0;  // an entry of a hash and a group that none here is below
  uint64_t last = 0;  // the greatest entry

  size_t size_bytes() const { return sizeof(*this) + (size_t{count} * entry_bits + 63) / 64 * 8; }
  // 1 to 63 bits.
  uint64_t Bits(size_t at, size_t bit_count) const {
    const uint64_t* const word = reinterpret_cast<const uint64_t*>(this + 1) + at / 64;
    const uint64_t high = at % 64 + bit_count > 64 ? word[1] << (64 - at % 64) : 0;
    return (word[0] >> at % 64 | high) & ((uint64_t{1} << bit_count) - 1);
  }
  uint64_t Entry(size_t index) const {
    const uint64_t bits = Bits(index * entry_bits, entry_bits);
    return base + (bits >> group_bits << 32 | (bits & ((uint64_t{1} << group_bits) - 1)));
  }
  // The index of the first entry that is not less than this one.
  size_t LowerBound(uint64_t entry) const;

  using Item = JsonNamePage*;
  static uint64_t Weight(Item /*page*/) { return 1; }
  static void Retain(Item page) { ShareCount::Add(page->refs); }
  static void Release(Item page) {
    if (ShareCount::Drop(page->refs)) Free(page);
  }
};

class JsonNameIndex {
 public:
  // Whoever knows the seed can choose names that collide.
  explicit JsonNameIndex(uint32_t seed = 0) : seed_(seed) {}
  // O(1).
  JsonNameIndex Clone() const;

  bool empty() const { return pages_.empty(); }
  size_t size_bytes() const { return pages_.size_bytes() + page_bytes_; }

  // The hash in the upper half, the group in the lower.
  uint64_t EntryOf(std::string_view name, uint32_t group) const {
    return HashBytes(name, seed_) >> (64 - kHashBits) << 32 | group;
  }
  // Calls is_in(uint32_t group) for the groups that may hold the name, until it returns true.
  template <class IsIn>
  void Search(std::string_view name, IsIn&& is_in) const;

  // Requires an empty index. An entry may come several times.
  void Fill(std::vector<uint64_t> entries, Pace& pace);
  // These two require an index that is not empty.
  void Insert(uint64_t entry);
  void Erase(uint64_t entry);
  // As CowTree's.
  bool FreeSome(size_t page_count) { return pages_.FreeSome(page_count); }

 private:
  using Pages = CowTree<JsonNamePage>;
  static constexpr int kHashBits = 20;

  // The first page with an entry that is not less than this one.
  Pages::Cursor Seek(uint64_t entry) const;
  // Puts the entry, if there is one, in the place of so many entries of the page.
  void Splice(Pages::Cursor& at, size_t index, size_t erased_count, std::optional<uint64_t> entry);
  void Drop(JsonNamePage* page);
  // Inserts pages of sorted entries before the cursor.
  void PutIn(Pages::Cursor& at, std::span<const uint64_t> entries, Pace& pace);

  Pages pages_;
  size_t page_bytes_ = 0;
  uint32_t seed_;
};

template <class IsIn>
void JsonNameIndex::Search(std::string_view name, IsIn&& is_in) const {
  const uint64_t least = EntryOf(name, 0);
  for (Pages::Cursor at = Seek(least); !at.at_end(); pages_.Next(at)) {
    const JsonNamePage& page = *at.item();
    for (size_t index = page.LowerBound(least); index < page.count; ++index) {
      const uint64_t entry = page.Entry(index);
      if (entry >> 32 != least >> 32 || is_in(static_cast<uint32_t>(entry))) return;
    }
  }
}

}  // namespace torc

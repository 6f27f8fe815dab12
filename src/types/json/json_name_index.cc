#include "types/json/json_name_index.h"

#include <algorithm>
#include <bit>
#include <new>

namespace torc {
namespace {

constexpr size_t kNamePageBitsMax = (384 - sizeof(JsonNamePage)) * 8;

// The head of a page with as many of the first entries as fit.
JsonNamePage NamePageHead(std::span<const uint64_t> entries) {
  JsonNamePage head;
  const uint64_t hash_min = entries[0] >> 32;
  uint32_t group_min = UINT32_MAX;
  uint32_t group_max = 0;
  for (const uint64_t entry : entries) {
    group_min = std::min(group_min, static_cast<uint32_t>(entry));
    group_max = std::max(group_max, static_cast<uint32_t>(entry));
    const auto group_bits = static_cast<uint8_t>(std::bit_width((group_max - group_min) | 1));
    const auto hash_bits = static_cast<uint8_t>(std::bit_width((entry >> 32) - hash_min));
    if ((size_t{head.count} + 1) * (size_t{group_bits} + hash_bits) > kNamePageBitsMax) break;
    ++head.count;
    head.group_bits = group_bits;
    head.entry_bits = static_cast<uint8_t>(group_bits + hash_bits);
    head.base = hash_min << 32 | group_min;
    head.last = entry;
  }
  return head;
}

// An entry as a page stores it; nothing if the page's widths do not hold it.
std::optional<uint64_t> NameEntryBits(const JsonNamePage& page, uint64_t entry) {
  const uint64_t offsets = entry - page.base;
  const uint64_t hash = offsets >> 32;
  const uint64_t group = offsets & UINT32_MAX;
  if (group >> page.group_bits != 0 || hash >> (page.entry_bits - page.group_bits) != 0)
    return std::nullopt;
  return hash << page.group_bits | group;
}

// Makes a page from front to back.
class NamePageWriter {
 public:
  explicit NamePageWriter(const JsonNamePage& head)
      : page_(new (AllocateZeroed(head.size_bytes())) JsonNamePage(head)) {}

  JsonNamePage* page() const { return page_; }
  void Add(uint64_t bits, size_t bit_count) {
    uint64_t* const word = reinterpret_cast<uint64_t*>(page_ + 1) + at_ / 64;
    word[0] |= bits << at_ % 64;
    if (at_ % 64 + bit_count > 64) word[1] = bits >> (64 - at_ % 64);
    at_ += bit_count;
  }
  // Entries of a page with the same base and widths.
  void Copy(const JsonNamePage& from, size_t begin, size_t end) {
    for (size_t at = begin * from.entry_bits; at < end * from.entry_bits; at += 63) {
      const size_t bit_count = std::min<size_t>(63, end * from.entry_bits - at);
      Add(from.Bits(at, bit_count), bit_count);
    }
  }

 private:
  JsonNamePage* page_;
  size_t at_ = 0;
};

}  // namespace

size_t JsonNamePage::LowerBound(uint64_t entry) const {
  size_t index = 0;
  for (size_t end = count; index < end;) {
    const size_t middle = (index + end) / 2;
    Entry(middle) < entry ? index = middle + 1 : end = middle;
  }
  return index;
}

JsonNameIndex JsonNameIndex::Clone() const {
  JsonNameIndex clone(seed_);
  clone.pages_ = pages_.Clone();
  clone.page_bytes_ = page_bytes_;
  return clone;
}

void JsonNameIndex::Fill(std::vector<uint64_t> entries, Pace& pace) {
  std::ranges::sort(entries, [&](uint64_t a, uint64_t b) {
    pace.Step(1);
    return a < b;
  });
  Pages::Cursor end = pages_.End();
  PutIn(end, entries, pace);
}

void JsonNameIndex::Insert(uint64_t entry) {
  Pages::Cursor at = Seek(entry);
  if (at.at_end()) pages_.Prev(at);
  Splice(at, at.item()->LowerBound(entry), 0, entry);
}

void JsonNameIndex::Erase(uint64_t entry) {
  Pages::Cursor at = Seek(entry);
  TORC_CHECK(!at.at_end(), "every member is indexed");
  const size_t index = at.item()->LowerBound(entry);
  TORC_CHECK(at.item()->Entry(index) == entry, "every member is indexed");
  Splice(at, index, 1, std::nullopt);
}

JsonNameIndex::Pages::Cursor JsonNameIndex::Seek(uint64_t entry) const {
  return pages_.LowerBound([&](const JsonNamePage* page) { return page->last < entry; });
}

void JsonNameIndex::Splice(Pages::Cursor& at, size_t index, size_t erased_count,
                           std::optional<uint64_t> entry) {
  const JsonNamePage& old = *at.item();
  const size_t count = old.count - erased_count + (entry ? 1 : 0);
  const std::optional<uint64_t> bits = entry ? NameEntryBits(old, *entry) : std::nullopt;
  // As a rule the head stays, and the other entries need not be unpacked.
  if (index + erased_count < old.count && count * old.entry_bits <= kNamePageBitsMax &&
      bits.has_value() == entry.has_value()) {
    NamePageWriter writer(
        {1, static_cast<uint16_t>(count), old.group_bits, old.entry_bits, old.base, old.last});
    writer.Copy(old, 0, index);
    if (bits) writer.Add(*bits, old.entry_bits);
    writer.Copy(old, index + erased_count, old.count);
    page_bytes_ += AllocationSize(writer.page()->size_bytes());
    return Drop(pages_.Replace(at, writer.page()));
  }
  std::vector<uint64_t> entries;
  entries.reserve(count);
  for (size_t i = 0; i < index; ++i) entries.push_back(old.Entry(i));
  if (entry) entries.push_back(*entry);
  for (size_t i = index + erased_count; i < old.count; ++i) entries.push_back(old.Entry(i));
  Drop(pages_.Erase(at));
  SteadyPace steady;
  PutIn(at, entries, steady);
}

void JsonNameIndex::Drop(JsonNamePage* page) {
  page_bytes_ -= AllocationSize(page->size_bytes());
  JsonNamePage::Release(page);
}

void JsonNameIndex::PutIn(Pages::Cursor& at, std::span<const uint64_t> entries, Pace& pace) {
  while (!entries.empty()) {
    JsonNamePage head = NamePageHead(entries);
    // The last two pages get equal shares, so a page that overflows is halved.
    if (head.count < entries.size() && entries.size() < 2 * size_t{head.count})
      head = NamePageHead(entries.first((entries.size() + 1) / 2));
    NamePageWriter writer(head);
    for (const uint64_t entry : entries.first(head.count))
      writer.Add(*NameEntryBits(head, entry), head.entry_bits);
    pages_.Insert(at, writer.page());
    pages_.Next(at);
    page_bytes_ += AllocationSize(head.size_bytes());
    entries = entries.subspan(head.count);
    pace.Step(4 * size_t{head.count});
  }
}

}  // namespace torc

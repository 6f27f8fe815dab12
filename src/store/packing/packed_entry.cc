#include "store/packing/packed_entry.h"

#include <cstdint>
#include <cstring>

#include "base/bytes.h"
#include "base/check.h"
#include "base/memory.h"
#include "store/packing/text_packer.h"

namespace torc {
namespace {

constexpr size_t kPackedBoxHeadBytes = sizeof(uint32_t);

std::string_view StoredBytesOf(const Entry& packed) {
  TORC_DCHECK(packed.is_packed(), "a plain value is its type's to read");
  if (!packed.boxed()) return packed.inline_value();
  const auto* const box = static_cast<const char*>(packed.value_box());
  return {box + kPackedBoxHeadBytes, LoadLe<uint32_t>(box)};
}

size_t PackedBoxBytes(size_t stored_bytes) {
  return AllocationSize(kPackedBoxHeadBytes + stored_bytes);
}

}  // namespace

std::string_view PackedHeadOf(const Entry& packed) {
  return StoredBytesOf(packed).substr(0, packed.packing().head_bytes);
}

char* MutablePackedHeadOf(Entry* packed) {
  if (!packed->boxed()) return packed->mutable_inline_value();
  return static_cast<char*>(packed->value_box()) + kPackedBoxHeadBytes;
}

bool IsSamePacked(const Entry& one, const Entry& other) {
  return one.packing().dictionary == other.packing().dictionary &&
         one.encoding() == other.encoding() && StoredBytesOf(one) == StoredBytesOf(other);
}

std::string UnpackedText(const Entry& packed) {
  std::string text(packed.packing().text_bytes, '\0');
  UnpackText(packed, text.data());
  return text;
}

void UnpackText(const Entry& packed, char* to) {
  const Packing packing = packed.packing();
  TextPacker::Unpack(StoredBytesOf(packed).substr(packing.head_bytes), packing.dictionary, to,
                     packing.text_bytes);
}

Entry::Shape PackedShape(Entry::Shape plain, Packing packing, size_t stored_bytes) {
  plain.boxed = stored_bytes > Entry::kInlineBytesMax;
  plain.inline_bytes = plain.boxed ? Entry::kBoxBytes : stored_bytes;
  plain.packing = packing;
  return plain;
}

size_t AllocatedBytesOfPacked(std::string_view key, const Entry::Shape& shape,
                              size_t stored_bytes) {
  return AllocationSize(Entry::SizeFor(key, shape)) +
         (shape.boxed ? PackedBoxBytes(stored_bytes) : 0);
}

void StorePacked(std::string_view stored, Entry* entry) {
  char* to = entry->mutable_inline_value();
  if (entry->boxed()) {
    to = static_cast<char*>(Allocate(kPackedBoxHeadBytes + stored.size()));
    entry->set_value_box(to);
    StoreLe(to, static_cast<uint32_t>(stored.size()));
    to += kPackedBoxHeadBytes;
  }
  std::memcpy(to, stored.data(), stored.size());
}

Entry* NewPlainEntry(const TypeOps& ops, const Entry& packed) {
  Entry::Shape shape = packed.shape();
  shape.packing = {};
  return ops.unflatten(packed, shape);
}

void PlainEntry::FreeCopy::operator()(Entry* copy) const {
  if (copy->boxed()) ops->free_value(copy);
  Entry::Delete(copy);
}

TypeOps WithPackedStorage(const TypeOps& plain) {
  TypeOps ops = plain;
  ops.of_plain = &plain;
  ops.free_value = [](Entry* entry) { Free(entry->value_box()); };
  ops.copy_value = [](const Entry& from, Entry* to) { StorePacked(StoredBytesOf(from), to); };
  ops.outside_bytes = [](const Entry& entry) {
    return entry.boxed() ? PackedBoxBytes(StoredBytesOf(entry).size()) : 0;
  };
  ops.relocate = [](Entry* entry, BlockMover& mover, uint64_t* /*place*/, size_t /*items_max*/) {
    entry->set_value_box(mover.Move(entry->value_box()));
    return false;
  };
  ops.prefetch_part = nullptr;
  ops.share_value = nullptr;
  ops.restore_bytes = nullptr;
  ops.clone = nullptr;
  return ops;
}

}  // namespace torc

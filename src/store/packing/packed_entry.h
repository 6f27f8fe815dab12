#pragma once

// Entries whose values are packed, of any type that has TypeOps::flatten. Such an entry keeps the
// type and the encoding of the plain value. It stores
//
//   head          Packing::head_bytes that its type reads without unpacking
//   packed text   text_packer.h
//
// inline, or beyond Entry::kInlineBytesMax in a box, after a size of 4 bytes. These bytes never leave the
// process.

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "store/entry.h"
#include "store/type_ops.h"

namespace torc {

std::string_view PackedHeadOf(const Entry& packed);
char* MutablePackedHeadOf(Entry* packed);
bool IsSamePacked(const Entry& one, const Entry& other);
// Writes Packing::text_bytes bytes.
void UnpackText(const Entry& packed, char* to);
std::string UnpackedText(const Entry& packed);
// What the entry would take unpacked, about: its type's own overhead is not known.
inline size_t PlainBytesOf(const Entry& packed) {
  const Packing packing = packed.packing();
  return packed.size_bytes() - sizeof(Packing) - packed.inline_bytes() + packing.head_bytes +
         packing.text_bytes;
}

// The shape of an entry like `plain` that stores so many bytes in their packed form.
Entry::Shape PackedShape(Entry::Shape plain, Packing packing, size_t stored_bytes);
// What an entry of that shape and key takes, with its box.
size_t AllocatedBytesOfPacked(std::string_view key, const Entry::Shape& shape, size_t stored_bytes);
// Fills in the value of a new entry of that shape: the head, then the packed text.
void StorePacked(std::string_view stored, Entry* entry);

// A new entry with the key, deadline and clock of `packed`, and its plain value.
Entry* NewPlainEntry(const TypeOps& ops, const Entry& packed);

// An entry for reading: itself, or if it is packed a plain copy that lives as long as this does.
class PlainEntry {
 public:
  PlainEntry() = default;
  // `ops`: of the entry's type, for plain values.
  PlainEntry(const TypeOps& ops, const Entry& entry) : entry_(&entry) {
    if (!entry.is_packed()) [[likely]]
      return;
    copy_ = {NewPlainEntry(ops, entry), {&ops}};
    entry_ = copy_.get();
  }

  const Entry& operator*() const { return *entry_; }
  const Entry* operator->() const { return entry_; }
  const Entry* get() const { return entry_; }

 private:
  struct FreeCopy {
    void operator()(Entry* copy) const;
    const TypeOps* ops;
  };

  const Entry* entry_ = nullptr;
  std::unique_ptr<Entry, FreeCopy> copy_{nullptr, {nullptr}};
};

// The functions of `plain`, but for those that manage memory, which are the packed form's.
TypeOps WithPackedStorage(const TypeOps& plain);

// TypeOps::of_packed for the type kPlain. What reads the value unpacks it first.
template <const TypeOps& kPlain>
const TypeOps& PackedOpsOf() {
  static const TypeOps packed = [] {
    TypeOps ops = WithPackedStorage(kPlain);
    ops.digest = [](const Entry& entry, uint64_t seed) {
      return kPlain.digest(*PlainEntry(kPlain, entry), seed);
    };
    ops.save = [](const Entry& entry, RdbWriter& writer) {
      kPlain.save(*PlainEntry(kPlain, entry), writer);
    };
    return ops;
  }();
  return packed;
}

}  // namespace torc

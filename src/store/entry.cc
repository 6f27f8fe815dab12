#include "store/entry.h"

#include "base/check.h"
#include "store/packing/dictionary.h"

namespace torc {

size_t Entry::SizeFor(std::string_view key, const Shape& shape) {
  return kHeaderBytes + (shape.expiry_ms != kNoExpiry ? 8 : 0) +
         (key.size() > kShortKeyBytesMax ? 4 : 0) + key.size() + shape.inline_bytes +
         (shape.packing ? sizeof(Packing) : 0);
}

Entry* Entry::New(std::string_view key, const Shape& shape) {
  TORC_DCHECK(key.size() <= kKeyBytesMax, "a key is bounded by proto-max-bulk-len");
  TORC_DCHECK(shape.inline_bytes <= kInlineBytesMax, "larger values are boxed");
  auto* entry = static_cast<Entry*>(Allocate(SizeFor(key, shape)));
  uint8_t* bytes = entry->raw();
  const bool long_key = key.size() > kShortKeyBytesMax;
  const bool has_expiry = shape.expiry_ms != kNoExpiry;
  bytes[0] = static_cast<uint8_t>(static_cast<uint8_t>(shape.type) | (shape.encoding << 4));
  bytes[1] = static_cast<uint8_t>((has_expiry ? kHasExpiry : 0) | (long_key ? kLongKey : 0) |
                                  (shape.boxed ? kBoxed : 0));
  entry->set_clock(shape.clock);  // keeps the flags
  bytes[5] = long_key ? 0 : static_cast<uint8_t>(key.size());
  const auto inline_bytes =
      static_cast<uint16_t>(shape.inline_bytes | (shape.packing ? kPacked : 0));
  std::memcpy(bytes + 6, &inline_bytes, sizeof(inline_bytes));
  if (has_expiry) entry->set_expiry_ms(shape.expiry_ms);
  const size_t key_at = entry->key_offset();
  if (long_key) {
    const auto size = static_cast<uint32_t>(key.size());
    std::memcpy(bytes + key_at - 4, &size, sizeof(size));
  }
  if (!key.empty()) std::memcpy(bytes + key_at, key.data(), key.size());
  if (shape.packing) [[unlikely]] {
    std::memcpy(bytes + key_at + key.size() + shape.inline_bytes, &shape.packing, sizeof(Packing));
    Dictionary::Retain(shape.packing.dictionary);
  }
  return entry;
}

void Entry::Delete(Entry* entry) {
  if (entry->is_packed()) [[unlikely]]
    Dictionary::Release(entry->packing().dictionary);
  Free(entry, entry->size_bytes());
}

void Entry::NotePackedThoroughly() {
  Packing thorough = packing();
  thorough.is_thorough = 1;
  std::memcpy(mutable_inline_value() + inline_bytes(), &thorough, sizeof(thorough));
}

Entry* Entry::Backed(Entry* entry, uint8_t row_class) {
  if (!entry->long_key()) {
    const size_t key_at = entry->key_offset();
    const auto key_size = static_cast<uint32_t>(entry->key_bytes());
    auto* const longer = static_cast<Entry*>(Allocate(entry->size_bytes() + sizeof(key_size)));
    std::memcpy(longer->raw(), entry->raw(), key_at);
    std::memcpy(longer->raw() + key_at, &key_size, sizeof(key_size));
    std::memcpy(longer->raw() + key_at + sizeof(key_size), entry->raw() + key_at,
                entry->size_bytes() - key_at);
    longer->raw()[1] |= kLongKey;
    Free(entry, entry->size_bytes());  // its reference to a dictionary has moved
    entry = longer;
  }
  entry->raw()[5] = row_class;
  return entry;
}

bool Entry::ResizeInline(size_t inline_bytes) {
  if (inline_bytes > kInlineBytesMax || is_packed()) return false;
  const size_t old_size = size_bytes();
  const size_t new_size = value_offset() + inline_bytes;
  if (new_size != old_size && AllocationSize(new_size) != AllocationSize(old_size)) return false;
  const auto size = static_cast<uint16_t>(inline_bytes);
  std::memcpy(raw() + 6, &size, sizeof(size));
  return true;
}

}  // namespace torc

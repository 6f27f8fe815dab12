#pragma once

// Packing: how an entry's value is packed. It stands at the entry's end (store/entry.h).

#include <cstddef>
#include <cstdint>

namespace torc {

// Names the way to unpack a text: without a dictionary, or with the Dictionary of that id.
using DictionaryId = uint16_t;
inline constexpr DictionaryId kZstdAlone = 0;
inline constexpr DictionaryId kLz4Alone = 1;
inline constexpr DictionaryId kFirstDictionary = 2;
inline constexpr size_t kDictionaryIdCount = 2048;

// Shorter texts are never packed: clients know a string of up to 44 bytes as an embstr.
inline constexpr size_t kPackedTextBytesMin = 45;

// kThorough takes twice the time of kQuick, and saves another 8 to 20 %.
enum class PackingEffort : uint8_t { kQuick, kThorough };

struct [[gnu::packed]] Packing {
  static constexpr size_t kHeadBytesMax = 15;

  explicit operator bool() const { return text_bytes != 0; }

  uint32_t text_bytes = 0;  // when unpacked; 0: the value is not packed
  DictionaryId dictionary : 11 = kZstdAlone;
  uint16_t is_thorough : 1 = 0;
  uint16_t head_bytes : 4 = 0;  // they precede the packed text, and are not packed
};
static_assert(sizeof(Packing) == 6);

}  // namespace torc

#pragma once

// String values: how an entry holds one, and how to read, set, grow and cut it. No key look-up, no
// reply.
//
//   kInt     8 bytes inline, an int64; made when the text set is its canonical form
//   kEmbstr  the bytes inline, at most 44; as they were set
//   kRaw     the bytes inline up to Entry::kInlineBytesMax, else a Blob outside with room to grow
//   kItem    a header with memcached's flags and CAS (item_header.h), then the text; inline or in a
//            Blob. Every other write of the value drops the header.
//
// A kRaw or a kItem may be packed (store/packing/README.md). What changes a part of it leaves it plain
// until it is set or loaded again, so that a text that is written bit by bit is not packed each time.
//
// The names and the boundary of 44 are Redis's: OBJECT ENCODING shows them.

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/text.h"
#include "command/context.h"
#include "store/keyspace.h"
#include "types/string/item_header.h"

namespace torc {

// Rows of the disk tier have these numbers.
enum class StringEncoding : uint8_t { kInt, kEmbstr, kRaw, kItem = 4 };

inline constexpr size_t kEmbstrBytesMax = 44;
// Growth of a Blob by at most this much beyond what is asked.
inline constexpr size_t kBlobSlackBytesMax = 1 << 20;

// A string's bytes as a view. An int is formatted, and a packed text unpacked, into the view
// itself, so it must outlive the text.
class StringView {
 public:
  explicit StringView(const Entry& entry);
  std::string_view text() const { return text_; }

 private:
  void Unpack(const Entry& packed);

  std::optional<DecimalText> digits_;
  std::unique_ptr<char[]> unpacked_;
  std::string_view text_;
};

// The entry's value as an integer, if it is one by Redis's rule.
std::optional<int64_t> IntegerOf(const Entry& entry);
size_t StringBytes(const Entry& entry);

// If `text` is the very bytes that the entry holds outside itself: a pointer that keeps them as they
// are, on whatever thread. Else null.
std::shared_ptr<const char> ShareText(const Entry& entry, std::string_view text);

enum class StringForm : uint8_t {
  kAsSet,  // int if canonical, embstr if short, else raw
  kText,   // never int: what INCRBYFLOAT leaves behind
  kRaw,    // what APPEND and SETRANGE leave behind
};

struct StringPlace {
  Keyspace* keyspace;
  DbIndex db;
  KeyRef key;
  Keyspace::Found found;  // empty: the key is new
};

// Sets the whole value; expiry_ms may be Entry::kNoExpiry. `text` must not view the entry's own
// bytes unless it has been copied. The entry may move.
Entry* SetString(const StringPlace& place, std::string_view text, int64_t expiry_ms,
                 StringForm form = StringForm::kAsSet);
// Sets an integer, in place where the entry holds one already.
Entry* SetInteger(const StringPlace& place, int64_t value, int64_t expiry_ms);

// --- Items

inline bool IsItem(const Entry& string) {
  return string.encoding() == static_cast<uint8_t>(StringEncoding::kItem);
}
// Of any string; empty unless it is an item.
ItemHeader ItemHeaderOf(const Entry& string);
// Notes in an item's header that a client has read it.
void MarkFetched(Entry* string);
// SetString with a header, which may be empty. Unless it is, `text` may view the entry's own bytes.
Entry* SetItem(const StringPlace& place, const ItemHeader& header, std::string_view text,
               int64_t expiry_ms);
// A string that was just loaded, with a header. The result may view `scratch`.
LoadedValue WithItemHeader(const LoadedValue& string, const ItemHeader& header,
                           std::string* scratch);

// --- Writing in place

// The bytes of a string, for writing within one command.
class StringEdit {
 public:
  explicit StringEdit(char* bytes, UndoPatch* patch = nullptr) : bytes_(bytes), patch_(patch) {}
  const char* bytes() const { return bytes_; }
  // Returns the string's first byte. The caller may write `count` bytes from `offset` on.
  char* Write(size_t offset, size_t count) const {
    if (patch_ != nullptr && offset < patch_->size_bytes) [[unlikely]] {
      count = std::min(count, patch_->size_bytes - offset);
      patch_->ranges.push_back({offset, std::string(bytes_ + offset, count)});
    }
    return bytes_;
  }

 private:
  char* bytes_;
  UndoPatch* patch_;  // null: nothing will be taken back, or the key has a whole image
};

// Gives the value `size_bytes` bytes, no fewer than it has (the new ones are zeros), raw, keeping its
// content and expiry. Amortised O(added bytes) for growing values.
StringEdit ResizeString(const StringPlace& place, size_t size_bytes);
// Whether making it so long, or writing to it at all, would copy bytes that are outside the entry.
bool ResizeCopies(const Entry& entry, size_t size_bytes);
// What stands in the entry of a string longer than Entry::kInlineBytesMax; the entry will own it.
void* NewStringBox(std::string_view bytes);
// The same of zeros, which costs nothing for their number; to be written before an entry has it.
void* NewZeroStringBox(size_t size_bytes, size_t capacity_bytes);
char* StringBoxBytes(void* box);

extern const TypeOps kStringType;

// --- On disk (string_codec.cc; CloneString: string.cc) ---

uint8_t StringRdbType(const Entry& entry);
void SaveString(const Entry& entry, RdbWriter& writer);
// An item's header follows its value, in files and in DUMP (persist/RDB_FORMAT.md).
void SaveItemHeader(const ItemHeader& header, RdbWriter& writer);
void SaveStringBeside(const Entry& entry, RdbWriter& writer);
int SaveStringWhole(const Entry& entry, RdbWriter& writer);
LoadedValue LoadString(uint8_t rdb_type, RdbReader& reader, const ValueLimits& limits);
std::unique_ptr<ClonedValue> CloneString(const Entry& entry);

// --- By key (string_access.cc) ---

// A key looked up for a string command.
struct StringKey {
  bool wrong_type = false;  // already replied
  Entry* entry = nullptr;   // null: absent
};

StringKey ReadString(CommandContext& context, const KeyRef& key);

struct WritableString {
  bool wrong_type = false;  // already replied
  StringPlace place;
  Entry* entry() const { return place.found.entry; }
  int64_t expiry_ms() const {
    return place.found ? place.found.entry->expiry_ms() : Entry::kNoExpiry;
  }
};

WritableString WriteString(CommandContext& context, const KeyRef& key);
// The same for commands that go on with ResizeString (CommandContext::WritePart).
WritableString WriteStringPart(CommandContext& context, const KeyRef& key);
// To be called before ResizeString where that may be asked for much: if many bytes would be copied,
// they are now, and others run meanwhile (command/yield/yielder.h). The place may be another then.
void MakeRoomInSlices(CommandContext& context, WritableString* string, size_t size_bytes);
// As Pace counts, for a step of so many bytes: what copying them takes, to pages that are new.
inline constexpr size_t kCopyStepBytes = size_t{32} << 10;
inline constexpr uint64_t kCopyStepUnits = 2000;

// Logs the key as a SET of this value, with its deadline if it has one.
void ReplayString(CommandContext& context, std::string_view key, std::string_view value,
                  int64_t expiry_ms);

// Logs an item's header, which follows the effects on its value.
void ReplayItemHeader(CommandContext& context, std::string_view key, const ItemHeader& header);

// Replies the error and returns false if a string of offset + added bytes would pass
// proto-max-bulk-len.
bool CheckStringSize(CommandContext& context, uint64_t offset, uint64_t added);

}  // namespace torc

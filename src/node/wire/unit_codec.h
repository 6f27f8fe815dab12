#pragma once

// The encoding of a unit of effects as the payload of a log entry. All numbers are varints
// (LEB128).
//
//   u8 format, 1
//   for each effect: database · count of arguments · for each argument its length and its bytes
//
// The arguments are the effect's replay form (store/effects.h): a deterministic command.
//
// A long unit is split into parts, one entry each, so that it delays neither the log nor
// heartbeats:
//
//   u8 2 (first part), 3 (middle part) or 4 (last part) · the next bytes of the unit

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/buffer.h"
#include "base/ids.h"
#include "base/shared_bytes.h"

namespace torc::cluster {

inline constexpr uint8_t kUnitFormat = 1;
inline constexpr std::string_view kUnitWithoutEffects = "\1";
// A unit longer than the first of these sizes is cut into parts of the second.
inline constexpr size_t kWholeUnitBytesMax = size_t{1} << 20;
inline constexpr size_t kUnitPartBytes = size_t{256} << 10;

// Whether the payload is a part that is not the last.
bool HasMoreParts(std::string_view payload);
// Whether the payload is a part that is not the first.
bool IsLaterPart(std::string_view payload);
inline bool IsUnitPart(std::string_view payload) {
  return HasMoreParts(payload) || IsLaterPart(payload);
}

// Reassembles a unit from its parts. A unit whose last part never arrives, because its leader was
// deposed, is dropped when the next unit begins. Until either happens the unit is *open*.
class UnitAssembly {
 public:
  // Returns the unit that this payload completes, or nothing if more parts follow. The view points
  // into the payload, or into the assembly, where it is valid until the next call.
  std::optional<std::string_view> Add(const SharedBytes& payload);
  // The buffer of the unit just reassembled, which a value may adopt (RequestBlock); else null.
  Buffer* block() { return whole_.empty() ? nullptr : &whole_; }
  // The bytes that have come of the open unit; 0 if there is none.
  size_t OpenBytes() const;
  // Some of those bytes, from `offset` on; empty at their end. Valid until the assembly changes.
  std::string_view ReadOpen(size_t offset) const;
  // Adds bytes that ReadOpen has returned elsewhere.
  void AddOpen(std::string_view bytes);
  void Clear() {
    if (parts_.capacity() > 0) parts_ = std::vector<SharedBytes>();
    whole_.Release();
    is_open_ = false;
  }

 private:
  Buffer whole_;
  std::vector<SharedBytes> parts_;  // parts that do not fit in whole_; shared with the log
  bool is_open_ = false;
};

// Whether an effect of this name is about all keys of the partition, or of one of its databases.
bool IsFlush(std::string_view name);
// Whether an effect of this name is a flush or a SWAPDB.
bool IsOfWholePartition(std::string_view name);
// The two databases of a SWAPDB; nothing for another effect.
std::optional<std::pair<DbIndex, DbIndex>> SwappedBy(std::span<const std::string_view> effect);

// A long value within a unit that still points into its key's memory: copying it in one go would
// stall all other clients.
class UncutValue {
 public:
  UncutValue(std::shared_ptr<const char> text, size_t size_bytes)
      : text_(std::move(text)), rest_(text_.get(), size_bytes) {}
  bool empty() const { return rest_.empty(); }
  // Cuts off the next part and returns its payload.
  SharedBytes Cut();

 private:
  std::shared_ptr<const char> text_;
  std::string_view rest_;
};

class UnitEncoder {
 public:
  // Exactly one of the two fields is set.
  struct Part {
    SharedBytes payload{};
    std::optional<UncutValue> uncut{};
  };

  // `kept`: shared ownership of an argument longer than kWholeUnitBytesMax, which is then not
  // copied.
  void Add(DbIndex db, std::span<const std::string_view> args,
           const std::shared_ptr<const char>& kept = nullptr);
  size_t size_bytes() const { return parts_bytes_ + bytes_.size(); }
  // The unit so far. Valid only if its size is at most kWholeUnitBytesMax.
  std::string_view bytes() const { return bytes_; }
  // Returns the parts of a unit that is longer than kWholeUnitBytesMax.
  std::vector<Part> TakeParts();
  // Ends the unit, so that the next can begin.
  void Clear();

 private:
  void AddLong(std::string_view bytes);
  // Cuts parts off the bytes until at most `left_bytes` remain.
  void CutDownTo(size_t left_bytes);

  std::vector<Part> parts_;  // cut as the unit grows: a large value is copied once
  size_t parts_bytes_ = 0;
  std::string bytes_;  // the unit's bytes after `parts_`
};

// The assembly of a follower that has got the first `entry_count` entries of these parts.
UnitAssembly AssembleFirst(std::span<const UnitEncoder::Part> parts, size_t entry_count);

// One effect of a unit: views into the payload.
struct UnitEffect {
  DbIndex db;
  size_t first_arg = 0;  // in UnitView::args
  size_t arg_count = 0;
};

// A decoded unit. Reuse it for one unit after another, so that it stops allocating once warm.
struct UnitView {
  std::vector<UnitEffect> effects;
  std::vector<std::string_view> args;

  std::span<const std::string_view> Args(const UnitEffect& effect) const {
    return std::span(args).subspan(effect.first_arg, effect.arg_count);
  }
  // Returns false if the payload is not exactly one unit. The payload must outlive the view.
  bool Decode(std::string_view payload);
};

}  // namespace torc::cluster

#pragma once

// A unit of effects as the payload of a log entry, and back. All numbers are varints (LEB128).
//
//   u8 format, 1
//   for each effect: database · count of arguments · for each argument its length and its bytes
//
// The arguments are the effect's replay form (store/effects.h): a deterministic command.
//
// A long unit travels in parts, an entry each, so that it holds up neither the log nor heartbeats:
//
//   u8 2, 3 or 4: the first part, one behind it, the last · bytes: together the unit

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
// A unit longer than the first of these sizes is cut into parts of the second.
inline constexpr size_t kWholeUnitBytesMax = size_t{1} << 20;
inline constexpr size_t kUnitPartBytes = size_t{256} << 10;

// Whether the payload is a part that is not the last.
bool HasMoreParts(std::string_view payload);
// Whether the payload is a part that is not the first.
bool IsLaterPart(std::string_view payload);

// Puts parts together again. A unit whose end never comes, because its primary was deposed, is
// forgotten when the next one begins.
class UnitAssembly {
 public:
  // The unit that is complete with this payload: a view into it, or into the assembly until the next
  // call. Nothing if there is more to come.
  std::optional<std::string_view> Add(const SharedBytes& payload);
  // The block of a unit that was just put together, for a value to keep (RequestBlock); else null.
  Buffer* block() { return whole_.empty() ? nullptr : &whole_; }
  void Clear() {
    if (parts_.capacity() > 0) parts_ = std::vector<SharedBytes>();
    whole_.Release();
    is_open_ = false;
  }

 private:
  Buffer whole_;
  std::vector<SharedBytes> parts_;  // that whole_ has no room for; shared with the log
  bool is_open_ = false;
};

// Whether an effect of this name is about all keys of the partition, or of one of its databases.
bool IsFlush(std::string_view name);
// Whether an effect of this name is a flush or a SWAPDB.
bool IsOfWholePartition(std::string_view name);
// The two databases of a SWAPDB; nothing for another effect.
std::optional<std::pair<DbIndex, DbIndex>> SwappedBy(std::span<const std::string_view> effect);

// A long value in the middle of a unit, still in the memory of its key: to copy it at once would
// hold up all other clients.
class UncutValue {
 public:
  UncutValue(std::shared_ptr<const char> text, size_t size_bytes)
      : text_(std::move(text)), rest_(text_.get(), size_bytes) {}
  bool empty() const { return rest_.empty(); }
  // The payload of the next part.
  SharedBytes Cut();

 private:
  std::shared_ptr<const char> text_;
  std::string_view rest_;
};

class UnitEncoder {
 public:
  // One of the two.
  struct Part {
    SharedBytes payload{};
    std::unique_ptr<UncutValue> uncut{};
  };

  // `kept`: the bytes of an argument longer than kWholeUnitBytesMax, which is then not copied.
  void Add(DbIndex db, std::span<const std::string_view> args,
           const std::shared_ptr<const char>& kept = nullptr);
  size_t size_bytes() const { return parts_bytes_ + bytes_.size(); }
  // The unit so far, if it has at most kWholeUnitBytesMax.
  std::string_view bytes() const { return bytes_; }
  // The parts of a unit that is longer than that.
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

// One effect of a unit: views into the payload.
struct UnitEffect {
  DbIndex db;
  size_t first_arg = 0;  // in UnitView::args
  size_t arg_count = 0;
};

// Used again for one unit after another, so that nothing is allocated once it is warm.
struct UnitView {
  std::vector<UnitEffect> effects;
  std::vector<std::string_view> args;

  std::span<const std::string_view> Args(const UnitEffect& effect) const {
    return std::span(args).subspan(effect.first_arg, effect.arg_count);
  }
  // False if the payload is not exactly one unit. It must outlive the view.
  bool Decode(std::string_view payload);
};

}  // namespace torc::cluster

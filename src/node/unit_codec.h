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
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/shared_bytes.h"

namespace torc::cluster {

inline constexpr uint8_t kUnitFormat = 1;
// Beyond the first a unit is cut into parts of the second size.
inline constexpr size_t kWholeUnitBytesMax = size_t{1} << 20;
inline constexpr size_t kUnitPartBytes = size_t{256} << 10;

// The parts of a unit that is longer than that.
std::vector<SharedBytes> CutUnit(std::string_view unit);
// Whether the payload is a part with others behind it.
bool HasMoreParts(std::string_view payload);
// The same with others before it.
bool IsLaterPart(std::string_view payload);

// Puts parts together again. A unit whose end never comes, because its primary was deposed, is
// forgotten when the next one begins.
class UnitAssembly {
 public:
  // The unit that is complete with this payload: a view into it, or into the assembly until the next
  // call. Nothing if there is more to come.
  std::optional<std::string_view> Add(std::string_view payload);
  void Clear() { parts_ = {}; }

 private:
  std::string parts_;
  bool done_ = false;
};

// Whether an effect of this name is about all keys of the partition, or of one of its databases.
bool IsFlush(std::string_view name);

class UnitEncoder {
 public:
  void Add(DbIndex db, std::span<const std::string_view> args);
  // The unit so far.
  std::string_view bytes() const { return bytes_; }
  // It is over: the next begins.
  void Clear();

 private:
  std::string bytes_;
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

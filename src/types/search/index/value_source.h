#pragma once

// ValueSource: a place in a document: a hash's field, a JSON path, or the key itself. Only this file
// and its source know how hashes and JSON values are read.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "store/entry.h"
#include "types/search/definition.h"

namespace torc {

class JsonPath;

struct IndexedPoint {
  double longitude = 0;
  double latitude = 0;
};

// Fields of a hash that have expired at `now` count as absent everywhere.
class ValueSource {
 public:
  ValueSource(std::string_view identifier, bool on_json);

  // False for a JSON path that is none; such a source has no values.
  bool is_readable() const { return is_key_ || !on_json_ || path_ != nullptr; }

  enum class Matches : uint8_t { kFirst, kAll };
  // As Hit::values has it.
  std::optional<std::string> Text(const Entry& entry, UnixMs now,
                                  Matches matches = Matches::kFirst) const;
  // Appends the values as an index takes them: the text of kText and kTag, the bytes of a double, of
  // a IndexedPoint or of a vector. Returns why a value does not fit the field; null if all do.
  const char* Collect(const Entry& entry, UnixMs now, const IndexField& field,
                      std::vector<std::string>* values) const;

 private:
  std::string identifier_;
  bool on_json_;
  bool is_key_;
  std::shared_ptr<const JsonPath> path_;
};

// As Hit::all has them.
std::vector<std::string> AllValuesOf(const Entry& entry, UnixMs now, ValueSource::Matches matches);
// The last millisecond before the next field of a hash expires, if one will after `now`.
std::optional<int64_t> NextFieldDeadlineMs(const Entry& entry, UnixMs now);

}  // namespace torc

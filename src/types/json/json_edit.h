#pragma once

// JsonEdit: a command's changes to the document of one key, within the limits of size and depth.
//
// A single change is made in place, after its checks. A command that makes several, or one that
// drops a large value, works on a copy that shares the document's nodes and takes its place at the
// end. So an error changes nothing, the command may yield between changes, and what was dropped is
// freed in slices. The first error is latched, and later changes do nothing.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "command/context.h"
#include "types/json/json_access.h"
#include "types/json/json_value.h"

namespace torc {

class JsonEdit {
 public:
  // Latches WRONGTYPE if the key holds something else. The context and the pace must outlive it.
  JsonEdit(CommandContext& context, std::string_view key, Pace& pace);

  bool ok() const { return error_.empty(); }
  void Fail(std::string_view error) {
    if (ok()) error_ = error;
  }
  Pace& pace() { return *pace_; }

  bool has_document() const { return entry_ != nullptr || copy_; }
  // Views are valid until the next change.
  JsonView root() const { return copy_ ? copy_.view() : JsonOf(*entry_); }
  // The present value of one of Select's matches.
  JsonView ValueOf(const JsonMatches& matches, size_t match) const {
    return has_changed_ ? root().At(matches.location(match)) : matches.values[match];
  }

  // Finds the path's matches with their locations. Returns their indexes in the order in which to
  // change them, which leaves the remaining locations valid: descending, each location once.
  // The views of several matches in the stored document stay valid until Commit.
  enum class Nested : uint8_t { kKeep, kDrop };  // matches within other matches
  std::vector<size_t> Select(const JsonPathArgument& path, Nested nested, JsonMatches* matches);

  // Must precede the first of several changes.
  void WorkOnCopy();
  // Must precede changes that put a value of this depth into so many containers.
  void CheckDepth(size_t container_count, size_t value_depth);

  // As JsonValue's. `old` is the value that is at the location.
  void SetRoot(JsonValue value);
  void Replace(JsonLocation location, JsonView old, JsonView value);
  void InsertElements(JsonLocation array, uint32_t position, const JsonItems& elements,
                      uint64_t packed_bytes);
  void AddMember(JsonLocation object, std::string_view name, JsonView value);
  void Erase(JsonLocation container, uint32_t position, uint32_t count);
  void AppendText(JsonLocation string, std::string_view text);

  bool has_changed() const { return has_changed_; }
  // Returns true, having replied an error, if the changes cannot be committed.
  bool Refuse() const;
  // Makes the changes visible, and announces them by an event with the command's name.
  void Commit();
  // Instead of Commit.
  void RemoveKey();

 private:
  template <class Change>
  void Apply(uint64_t added_bytes, uint64_t dropped_bytes, Change&& change);

  CommandContext* context_;
  KeyRef key_;
  Pace* pace_;
  Entry* entry_;  // null if the key holds no document
  JsonValue copy_;
  bool has_changed_ = false;
  std::string error_;
};

}  // namespace torc

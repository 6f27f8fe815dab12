#pragma once

// What the commands of sketches share: keys, replies and specs. Each command is replayed as it was
// sent, up to the item for which a filter had no room.

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "command/context.h"
#include "types/sketch/sketch_bytes.h"

namespace torc {

// A command's key, looked up for a sketch of one kind.
class SketchKey {
 public:
  enum class Use : uint8_t { kRead, kWrite };
  SketchKey(CommandContext& context, std::string_view key, SketchKind kind, Use use);

  bool exists() const { return entry_ != nullptr; }
  // Null unless the key holds a sketch of the kind.
  const PagedBytes* bytes() const;
  // These return true, having replied an error, if the key holds something else; if it holds no
  // such sketch; if it holds anything.
  bool RefuseOther() const;
  bool RefuseMissing() const;
  bool RefuseExisting() const;

  // Gives the key a new sketch in place of the one it may have; its expiry stays. False, having
  // replied an error, if `bytes` is nothing because it would be too large, or may not be made now.
  bool Store(std::optional<PagedBytes> bytes);
  // For changes of the sketch in place. At most once for a command; this must outlive the edit.
  SketchEdit Edit();
  // Says that the command has changed the sketch; Store says so itself.
  void NoteChange();

  // How large the sketch may become. Its pages come into being as it fills, so one that is larger
  // than maxmemory would drive out all other keys, and then itself.
  uint64_t SizeBytesMax() const;
  // Replies that there is no room for the first of `items`, the last arguments. They are not replayed:
  // a copy has no limit of its own.
  void RefuseItems(Argv items);

 private:
  // An undo image of the whole key, which shares its pages.
  void TakeImage();

  CommandContext* context_;
  KeyRef key_;
  SketchKind kind_;
  Entry* entry_;
  bool is_noted_ = false;
};

// The command that creates a sketch, unless its key is taken.
void CreateSketch(CommandContext& context, SketchKind kind, std::optional<PagedBytes> bytes);

struct SketchFigure {
  std::string_view name;
  std::optional<uint64_t> value;
};
void ReplyFigures(ReplyWriter& reply, std::span<const SketchFigure> figures);

// SCANDUMP's reply. A dump is a description, then the filter's arrays as one run of bytes in chunks.
// The iterator that goes with a chunk is 1 more than where it ends in that run.
void ReplyChunk(ReplyWriter& reply, uint64_t iterator, std::string_view chunk);
inline constexpr uint64_t kDumpChunkBytes = uint64_t{1} << 20;
inline constexpr std::string_view kBadIterator = "ERR invalid iterator";
inline constexpr std::string_view kBadChunk = "ERR received bad data";

enum class SketchAccess : uint8_t { kRead, kAdd, kRemove };
// Fills in what the commands of a kind have in common; the first argument is the key.
constexpr CommandSpec SketchSpec(SketchKind kind, SketchAccess access, CommandSpec spec) {
  constexpr Group kGroups[] = {Group::kBloom, Group::kCuckoo, Group::kCountMin, Group::kTopK,
                               Group::kTDigest};
  spec.group = kGroups[static_cast<size_t>(kind)];
  spec.since = "8.0.0";
  if (access == SketchAccess::kRead) {
    spec.flags |= kReadonly;
    spec.keys[0] = OneKey(1, kKeyReadOnly | kKeyAccess);
  } else {
    spec.flags |= access == SketchAccess::kAdd ? kWrite | kDenyOom : kWrite;
    spec.keys[0] = OneKey(1, kKeyReadWrite | kKeyAccess | kKeyUpdate);
  }
  return spec;
}

}  // namespace torc

#include "types/sketch/sketch_type.h"

#include <algorithm>

#include "base/hash.h"
#include "base/memory.h"
#include "persist/rdb_format.h"

namespace torc {
namespace {

// The names of Redis's module types, by SketchKind.
std::string_view SketchKindName(const Entry& entry) {
  static constexpr std::string_view kNames[] = {"MBbloom--", "MBbloomCF", "CMSk-TYPE", "TopK-TYPE",
                                                "TDIS-TYPE"};
  return kNames[entry.encoding()];
}

uint64_t DigestSketch(const Entry& entry, uint64_t seed) {
  const PagedBytes& bytes = SketchBytesOf(entry);
  seed = HashBytes(SketchKindName(entry), seed + bytes.size());
  for (uint64_t at = 0; at < bytes.size(); at += PagedBytes::kPageBytes) {
    const size_t count = std::min<uint64_t>(PagedBytes::kPageBytes, bytes.size() - at);
    if (!bytes.IsZero(at, count)) seed = HashBytes(SketchTextAt(bytes, at, count), seed + at);
  }
  return seed;
}

void RestoreSketchBytes(Entry* entry, const UndoPatch& patch) {
  PagedBytes& bytes = SketchBytesOf(*entry);
  for (size_t i = patch.ranges.size(); i-- > 0;)
    bytes.Write(patch.ranges[i].offset, patch.ranges[i].bytes);
  bytes.Resize(patch.size_bytes);
}

size_t SketchOutsideBytes(const Entry& entry) {
  return AllocationSize(sizeof(PagedBytes)) + SketchBytesOf(entry).allocated_bytes();
}

// The work of freeing it goes by its pages.
size_t SketchLength(const Entry& entry) {
  return 1 + SketchBytesOf(entry).allocated_bytes() / PagedBytes::kPageBytes;
}

void CopySketch(const Entry& from, Entry* to) {
  to->set_value_box(new PagedBytes(SketchBytesOf(from)));
}

}  // namespace

const TypeOps kSketchType = {
    .name = "sketch",
    .kind_name = SketchKindName,
    .encoding = [](const Entry&) { return std::string_view("raw"); },
    .free_value = [](Entry* entry) { delete &SketchBytesOf(*entry); },
    .copy_value = CopySketch,
    .outside_bytes = SketchOutsideBytes,
    .length = SketchLength,
    .digest = DigestSketch,
    .restore_bytes = RestoreSketchBytes,
    .rdb_types = RdbTypes({RdbType::kModule}),
    .rdb_type = [](const Entry&) { return static_cast<uint8_t>(RdbType::kModule); },
    .save = SaveSketch,
    .load = LoadSketch,
    .clone = CloneSketch};

}  // namespace torc

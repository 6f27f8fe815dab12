#pragma once

// ItemPacker: an item as the table keeps it in memory. Most items have one writer and at most one
// version; they take some 17 bytes beside their value. All others keep the form of item_codec.h.
//
//   varint  time of the last change × 4 + 2 if it is of the short form + 1 if its value is lent
//   if lent:   u64 digest · varint bytes of the whole item
//   if short:  varint number of the writer · varint count · unless deleted: u64 stamp · varint expires · value

#include <absl/container/flat_hash_map.h>

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "available/item.h"
#include "base/buffer.h"

namespace torc::available {

struct TableEntry {
  std::string name{};
  // If `is_lent` it has one version, whose bytes are empty here: ItemTable::Whole has them.
  Item item{};
  bool is_lent = false;
  uint64_t name_hash = 0;
  uint64_t digest = 0;  // of name and whole item
  size_t encoded_bytes = 0;
  MonoUs changed{};  // here, rounded down by up to 16 ms; not part of the item
};

// Writers by their numbers, for all shards of a node. 0: the number is free.
using WriterNumbers = std::vector<std::atomic<uint64_t>>;

class ItemPacker {
 public:
  // Numbers are never given back.
  static constexpr size_t kNumberedWritersMax = 16'384;

  explicit ItemPacker(WriterNumbers* writers) : writers_(*writers) {}

  // The result lives until the next call.
  std::string_view Pack(const TableEntry& entry);
  // The entry must have its `name_hash`, and gets all else but its name.
  void Unpack(std::string_view bytes, TableEntry* entry) const;
  // Whether it is of the short form, with a value that has not expired.
  static bool IsPlainlyLive(std::string_view bytes, UnixMs now);

 private:
  // kNumberedWritersMax if it cannot have one.
  size_t NumberOf(WriterId writer);

  WriterNumbers& writers_;
  absl::flat_hash_map<uint64_t, uint32_t> numbers_;  // of those that this packer has met
  Buffer packed_;
  mutable Buffer encoded_;
};

}  // namespace torc::available

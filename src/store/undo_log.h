#pragma once

// UndoLog: what keys were before changes that may yet have to be taken back. In a cluster a primary
// executes first and asks the others then; if it is deposed before they agree, the values that its
// last units replaced come back.
//
// The keyspace shows each entry before it is written or removed, and each key before it comes into
// being. Whoever ends a unit takes the images that belong to it, in the order in which they were
// made; applied from the last to the first (Keyspace::Undo) they give the state before the unit.
// So an image too many is harmless, one too few is not.
//
// An image costs what the change costs, whatever the size of the value. Most are copies of the entry,
// which share a boxed value until it is written; a collection then copies only the nodes on the way.
// A string has no nodes, so where some of its bytes are written, or only a key's deadline changes, the
// image is a patch: what was overwritten, and no reference to the value.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "store/database.h"

namespace torc {

// What a change in place has overwritten. It applies to the key as that change left it.
struct UndoPatch {
  struct Range {
    size_t offset;
    std::string bytes;
  };
  int64_t expiry_ms = Entry::kNoExpiry;  // kExpiry
  size_t size_bytes = 0;                 // kBytes: the string's length, which can only have grown
  std::vector<Range> ranges{};           // kBytes: in the order in which they were overwritten
};

// One key, or all of one table, as it was.
struct UndoImage {
  enum class Kind : uint8_t { kEntry, kAbsent, kTable, kExpiry, kBytes, kSwap };
  Kind kind = Kind::kAbsent;
  DbIndex db{};
  PartitionId partition{};
  DbIndex other_db{};               // kSwap: the partition's tables in the two were exchanged
  Entry* entry = nullptr;           // kEntry: owned; Keyspace::Forget frees it
  const Entry* original = nullptr;  // kEntry: where it was
  std::string key{};                // kAbsent, kExpiry, kBytes
  std::unique_ptr<PartitionTable> table{};  // kTable: it was emptied by a flush
  std::unique_ptr<UndoPatch> patch{};       // kExpiry, kBytes

  bool is_of_table() const { return kind == Kind::kTable || kind == Kind::kSwap; }
  std::string_view key_text() const { return entry != nullptr ? entry->key() : key; }
};

class UndoLog {
 public:
  // `copy`: an entry of its own with what `entry` holds. Called once for each entry and unit.
  void AddEntry(DbIndex db, PartitionId partition, const Entry* entry, Entry* copy);
  // `entry` has just come into being.
  void AddAbsent(DbIndex db, PartitionId partition, std::string_view key, const Entry* entry);
  void AddTable(DbIndex db, PartitionId partition, PartitionTable table);
  void AddSwap(DbIndex db, DbIndex other_db, PartitionId partition) {
    images_.push_back(
        {.kind = UndoImage::Kind::kSwap, .db = db, .partition = partition, .other_db = other_db});
  }
  // Returns the patch, to be filled in before the unit ends. It does not cover the entry.
  UndoPatch* AddPatch(UndoImage::Kind kind, DbIndex db, PartitionId partition,
                      std::string_view key);
  // Whether the entry at this address needs no image: it has one, or came into being since.
  bool Covers(const Entry* entry) const;
  // An entry without an image has moved to this address, which a covered one may have had.
  void Uncover(const Entry* entry);

  bool empty() const { return seen_.empty() && images_.empty(); }
  // All images since the last unit's end. Those of commands that changed nothing are among them.
  std::vector<UndoImage> TakeAll();
  // Only those of one key: an expiry, or an eviction, within or before a command. Whether the key
  // goes with it, or only a part of its value: then what is written to it next needs a new image.
  enum class Rest : uint8_t { kNothing, kValue };
  std::vector<UndoImage> TakeOf(DbIndex db, std::string_view key, Rest rest);

 private:
  // Beyond so many addresses a search through all of them takes longer than hashing.
  static constexpr size_t kListedMax = 32;
  void See(const Entry* entry);

  std::vector<UndoImage> images_;
  std::vector<const Entry*> seen_;
  std::unordered_set<const Entry*> many_seen_;  // the same, if they are many
};

}  // namespace torc

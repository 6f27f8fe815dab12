#pragma once

// UndoLog: the previous state of keys whose changes may have to be rolled back. In a cluster the
// leader executes a command first and replicates it afterwards; if it is deposed and its last units
// are never committed, the values that they replaced are restored.
//
// The keyspace records an *image* of each entry before it is written or removed, and of the absence
// of each key that is created. When a unit ends, its images are taken out in the order in which
// they were made; applied in reverse (KeyspaceUndo::Undo) they restore the state before the unit.
// So an extra image is harmless, but a missing one is not.
//
// An image costs in proportion to the change, whatever the size of the value. Most images are
// copies of the entry, which share a boxed value until it is written; a collection then copies only
// the nodes on the path to the change. When some bytes of a string or a sketch are
// written, or only a key's deadline changes, the image is a patch: what was overwritten, without a
// reference to the value. The image of a key that goes from the disk tier unread says where its row was.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "store/database.h"

namespace torc {

class ColdReader;

// What an in-place change overwrote. The patch applies to the key as that change left it.
struct UndoPatch {
  struct Range {
    size_t offset;
    std::string bytes;
  };
  int64_t expiry_ms = Entry::kNoExpiry;  // kExpiry
  size_t size_bytes = 0;                 // kBytes: the value's length, which can only have grown
  std::vector<Range> ranges{};           // kBytes: in the order in which they were overwritten
  uint64_t table = 0;                    // kRow: the id of the ColdTable that had the row
  std::shared_ptr<ColdReader> rows{};    // kRow: the disk tier as it was then
};

// The previous state of one key, or of a whole table.
struct UndoImage {
  enum class Kind : uint8_t { kEntry, kAbsent, kTable, kExpiry, kBytes, kSwap, kRow };
  Kind kind = Kind::kAbsent;
  DbIndex db{};
  PartitionId partition{};
  DbIndex other_db{};                       // kSwap: its table was swapped with that of `db`
  Entry* entry = nullptr;                   // kEntry: owned; KeyspaceUndo::Forget frees it
  const Entry* original = nullptr;          // kEntry: the address of the copied entry
  std::string key{};                        // kAbsent, kExpiry, kBytes, kRow
  std::shared_ptr<PartitionTable> table{};  // its only owner; a snapshot may watch it
  std::unique_ptr<UndoPatch> patch{};       // kExpiry, kBytes, kRow

  bool is_of_table() const { return kind == Kind::kTable || kind == Kind::kSwap; }
  std::string_view key_text() const { return entry != nullptr ? entry->key() : key; }
};

class UndoLog {
 public:
  // Records `copy`, a separate entry with the contents of `entry`. Called once per entry and unit.
  void AddEntry(DbIndex db, PartitionId partition, const Entry* entry, Entry* copy);
  // Records that `key` was absent before `entry` was created.
  void AddAbsent(DbIndex db, PartitionId partition, std::string_view key, const Entry* entry);
  void AddTable(DbIndex db, PartitionId partition, std::shared_ptr<PartitionTable> table);
  void AddSwap(DbIndex db, DbIndex other_db, PartitionId partition) {
    images_.push_back(
        {.kind = UndoImage::Kind::kSwap, .db = db, .partition = partition, .other_db = other_db});
  }
  // Returns the patch, to be filled in before the unit ends. A patch does not count for Covers.
  UndoPatch* AddPatch(UndoImage::Kind kind, DbIndex db, PartitionId partition,
                      std::string_view key);
  // Whether the entry at this address needs no image: it has one, or was created in this unit.
  bool Covers(const Entry* entry) const;
  // Call when an entry without an image moves to this address, which a covered entry may have had.
  void Uncover(const Entry* entry);

  bool empty() const { return seen_.empty() && images_.empty(); }
  // Takes all images since the last unit ended, including those of commands that changed nothing.
  std::vector<UndoImage> TakeAll();
  // TakeOf takes only the images of one key, for an expiry or eviction within or before a command.
  // Rest::kNothing: the whole key is removed. Rest::kValue: only part of its value is, so the next
  // write to the key needs a new image.
  enum class Rest : uint8_t { kNothing, kValue };
  std::vector<UndoImage> TakeOf(DbIndex db, std::string_view key, Rest rest);

 private:
  // With more addresses than this, a linear search is slower than hashing.
  static constexpr size_t kListedMax = 32;
  void See(const Entry* entry);

  std::vector<UndoImage> images_;
  std::vector<const Entry*> seen_;
  std::unordered_set<const Entry*> many_seen_;  // seen_ as a set, once it exceeds kListedMax
};

}  // namespace torc

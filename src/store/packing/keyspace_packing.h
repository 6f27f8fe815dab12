#pragma once

// KeyspacePacking: changes a keyspace's values between their plain and their packed form (README.md).
// That is no write: it has no effect, no event and no undo image, and a snapshot sees the same value.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "store/database.h"
#include "store/packing/hot_values.h"

namespace torc {

class PackingSweep;
class TextPacker;

enum class PackingProgress : uint8_t {
  kRests,   // there is nothing to pack
  kWorked,  // there may be
  kFreed,
};

class KeyspacePacking {
 public:
  explicit KeyspacePacking(Keyspace* keyspace);
  ~KeyspacePacking();
  KeyspacePacking(const KeyspacePacking&) = delete;
  KeyspacePacking& operator=(const KeyspacePacking&) = delete;

  // No sweep will run here: the keyspace has stand-ins, or values that others read in place.
  void Forgo();

  // --- For commands. All return the key's entry, which may be another

  // A watched value was read. If it is packed, that happens often, and there is room, it becomes plain;
  // but only if `may_move`, which says that the command holds no pointer to it.
  Entry* NoteRead(DbIndex db, const KeyRef& key, Entry* watched, bool may_move);
  // A collection is about to be changed in place.
  Entry* OpenForWrite(DbIndex db, const KeyRef& key, Entry* entry) {
    return entry->is_packed() || entry->heat() != Heat::kFresh ? Open(db, key, entry) : entry;
  }
  Entry* MakePlain(DbIndex db, const KeyRef& key, Entry* packed);

  // --- With value-compression lz4 or zstd, strings are packed as they are set

  // Like Keyspace::Put of a string of this shape, with its value. Null, and nothing is put, if the
  // text does not shrink.
  Entry* PutPacked(DbIndex db, const KeyRef& key, FoundEntry found, const Entry::Shape& shape,
                   const FlatValue& value);
  // Returns an entry that is in no table yet, or a packed one in its place.
  Entry* PackLoaded(Entry* entry);

  // --- With value-compression auto

  // Packs a little for somebody who would evict otherwise, or with kRefusal refuse a write.
  enum class Instead : bool { kEviction, kRefusal };
  PackingProgress FreeSome(Instead instead);
  // A file has brought so many more bytes. Packs as much as keeps the process within maxmemory.
  void NoteLoaded(size_t bytes) {
    constexpr size_t kUnweighedBytesMax = size_t{256} << 10;
    if ((loaded_bytes_ += bytes) > kUnweighedBytesMax) RelieveLoad();
  }
  // The keys of the database, or of all, have gone; so must their dictionaries.
  void NoteCleared(std::optional<DbIndex> db);
  // Made when it is first asked for. Null after Forgo, and without a DictionaryShelf.
  PackingSweep* sweep();
  bool has_sweep() const { return sweep_ != nullptr; }
  HotValues& hot_values() { return hot_values_; }

  // For the sweep: puts an entry of the same key and value in the place of `old`, and frees that.
  Entry* Replace(DbIndex db, const KeyRef& key, Entry* old, Entry* entry);

 private:
  Entry* Open(DbIndex db, const KeyRef& key, Entry* entry);
  // Returns the head and the packed text, or nothing; it lives until the next call.
  std::string_view PackAtOnce(const FlatValue& value, Entry::Shape* shape);
  void RelieveLoad();

  Keyspace* keyspace_;
  bool is_forgone_ = false;
  HotValues hot_values_;
  size_t loaded_bytes_ = 0;
  std::unique_ptr<PackingSweep> sweep_;
  std::unique_ptr<TextPacker> packer_;  // of PackAtOnce
  std::string stored_;                  // likewise
};

}  // namespace torc

#pragma once

// What store, persist and features know of a data type: one table of functions per type. A new type
// brings its own table (types/<type>/<type>_type.cc) and changes nothing else.

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "store/value_limits.h"

namespace torc {

// How an RDB file has the TTLs of hash fields: beside the record, in version 10, which every Redis since 7.0
// loads without them; or as Redis 7.4 or Valkey 9 has them, in a version that older ones refuse.
enum class RdbDialect : uint8_t { kOwn, kRedis, kValkey };

class BlockMover;  // base/memory.h
class Entry;
struct EntryShape;
class RdbReader;               // persist/rdb_reader.h
class RdbWriter;               // persist/rdb_writer.h
struct UndoPatch;              // store/undo_log.h
enum class EventClass : char;  // store/effects.h

// Redis's type numbers; the low four bits of an entry's first byte.
enum class ValueType : uint8_t {
  kString,
  kList,
  kSet,
  kSortedSet,
  kHash,
  kModule,  // filters and sketches, which Redis has in a module
  kStream,
  kArray,
  kJson,
  kVectorSet,
  kSuggestions
};
inline constexpr size_t kValueTypeCount = 11;

// A value read from an RDB, not yet in a keyspace. Whoever gets it puts it into an entry of this
// shape, which from then on owns the box.
struct LoadedValue {
  ValueType type = ValueType::kString;
  uint8_t encoding = 0;
  // An empty collection: such a key does not exist and is passed over. There is no box then.
  bool empty = false;
  bool boxed = false;
  void* box = nullptr;                 // if boxed
  std::string_view inline_bytes = {};  // if not; lives until the reader's next read: a view of what
                                       // it read, or of its scratch()
  int64_t parts_deadline_ms = INT64_MAX;  // if boxed: as Entry::parts_deadline_ms
  // With `empty`: the id of the module type, unknown to Torc, whose value was passed over.
  std::optional<uint64_t> unknown_module = {};
};

// A large value as it was, for a snapshot, while its key goes on being written: a clone that shares
// the nodes. Made, used and destroyed on the shard's own thread.
//
// SaveSome is called until it returns false, then the value is destroyed; it lets go of what it
// has written, so that writers need not copy those nodes any more (CowTree::DrainSome). When a
// snapshot is given up, FreeSome is called until it returns false instead. Destruction is O(1)
// then.
class ClonedValue {
 public:
  virtual ~ClonedValue() = default;
  // Goes on with what TypeOps::save, and behind it save_deadlines, would have written when the
  // value was cloned, by about `bytes_max` bytes of the value, however well they compress (that
  // takes the time, not what is written); returns whether there is more.
  virtual bool SaveSome(RdbWriter& writer, size_t bytes_max) = 0;
  // Lets go of about `items_max` items without writing them; returns whether there are more.
  virtual bool FreeSome(size_t items_max) = 0;
};

// A value as one run of bytes, for packing.
struct FlatValue {
  std::string_view head;  // at most Packing::kHeadBytesMax, which stay readable
  std::string_view text;
};

struct TypeOps {
  std::string_view name;  // what INFO counts its keys under, and as a rule what TYPE returns
  // What TYPE returns where several kinds of value share the type; else null.
  std::string_view (*kind_name)(const Entry& entry) = nullptr;
  // What OBJECT ENCODING returns.
  std::string_view (*encoding)(const Entry& entry);
  // Frees what the entry's value holds outside the entry itself.
  void (*free_value)(Entry* entry);
  // Copies the value of `from` into `to`, an entry with another key whose value is uninitialised
  // but of the same inline size.
  void (*copy_value)(const Entry& from, Entry* to);
  // Bytes allocated outside the entry itself (size classes included).
  size_t (*outside_bytes)(const Entry& entry);
  // How many elements (1 for a string): what decides between DEL and a lazy free.
  size_t (*length)(const Entry& entry);
  // Of a string: what STRLEN returns. Else null.
  size_t (*text_bytes)(const Entry& entry) = nullptr;
  // What OBJECT REFCOUNT returns: 1, or INT32_MAX for what Redis shares between keys.
  int64_t (*reference_count)(const Entry& entry) = [](const Entry&) { return int64_t{1}; };
  // A hash of the logical value, independent of encoding and of internal order.
  uint64_t (*digest)(const Entry& entry, uint64_t seed);

  // Asks for the memory in which a part (field, member; empty: none is named) of a boxed value is, or
  // would be. The box's first two lines are on their way. Null: that is not worth it.
  void (*prefetch_part)(const Entry& entry, std::string_view part) = nullptr;

  // --- Of a type whose values can be packed (packing/README.md); else null.

  // Nothing if the value is too large for it. The result views the entry or `scratch`.
  std::optional<FlatValue> (*flatten)(const Entry& entry, std::string* scratch) = nullptr;
  // Returns a new entry with the key and the plain value of `packed`. `shape` lacks only its size.
  Entry* (*unflatten)(const Entry& packed, EntryShape shape) = nullptr;
  // The table for its packed entries: PackedOpsOf. What that does not replace must take them too.
  const TypeOps& (*of_packed)() = nullptr;
  const TypeOps* of_plain = nullptr;  // set in that table only
  const TypeOps& plain() const { return of_plain == nullptr ? *this : *of_plain; }

  // --- For undo images; null for types whose copy_value is O(1), and whose images are no patches.

  // Like copy_value for a boxed value, but O(1): the two share it until one is written.
  void (*share_value)(const Entry& from, Entry* to) = nullptr;
  // Takes back a write in place.
  void (*restore_bytes)(Entry* entry, const UndoPatch& patch) = nullptr;

  // --- Of a type whose parts may have deadlines (Entry::has_parts_deadline); else null.

  // Removes parts that are due, about `parts_max` of them, naming each to `taken` before, and
  // brings the entry's parts deadline up to date. Returns how many; the value may be empty then.
  size_t (*take_due_parts)(Entry* entry, UnixMs now, size_t parts_max,
                           const std::function<void(std::string_view part)>& taken) = nullptr;
  // How their removal is logged, and told to subscribers.
  struct PartsExpiry {
    std::string_view command;
    EventClass event_class;
    std::string_view event;
    bool event_names_parts;
  };
  PartsExpiry parts_expiry = {};
  // Writes the deadlines of a value's parts, of which `save` says nothing, to stand behind the
  // record in a file (persist/part_deadlines.h).
  void (*save_deadlines)(const Entry& entry, RdbWriter& writer) = nullptr;
  // What save_deadlines wrote comes back: gives a part its deadline, of which the entry itself is
  // told later. False if there is no such part.
  bool (*load_deadline)(Entry* entry, std::string_view part, int64_t deadline_ms) = nullptr;

  // ---

  // Offers what the value holds outside the entry to the mover, block by block, and follows those
  // that moved; what it shares with clones stays where it is. `*place` is 0 at first: about
  // `items_max` items are looked at, and `*place` says where to go on; false when all have been.
  // Between calls anything may happen to the value. Null: nothing of it is moved.
  bool (*relocate)(Entry* entry, BlockMover& mover, uint64_t* place, size_t items_max) = nullptr;

  // --- On disk: types/<type>/<type>_codec.cc. Examples: types/string/string_codec.cc. None of them
  // knows the key, its expiry, access clock or database.

  // The RDB types (bits 1 << number, see persist/rdb_format.h) that `load` reads.
  uint32_t rdb_types;
  // Of a type that is saved as a module's value: whether `load` reads the values with this id.
  bool (*reads_module)(uint64_t id) = nullptr;
  // The RDB type of what `save` writes for this value: one that version 10 knows (at most 19),
  // if it knows the data type at all.
  uint8_t (*rdb_type)(const Entry& entry);
  // Writes the value: what stands behind the key.
  void (*save)(const Entry& entry, RdbWriter& writer);
  // Reads a value that was written as `rdb_type`, one of rdb_types, and gives it the encoding that
  // it would have if commands had made it under these limits. On bad input it calls reader.Fail (or
  // a read has), frees what it made, and returns anything. Allocates no more than a small multiple
  // of the bytes it has read; refuses what cannot be (a member twice, NaN as a score).
  LoadedValue (*load)(uint8_t rdb_type, RdbReader& reader, const ValueLimits& limits);
  // Of a type that may hold what version 10 has no word for; else null.
  //
  // Writes it as AUX fields behind the record in a file, which older servers pass over; their name
  // is `beside_name`. What a clone saves ends with them.
  void (*save_beside)(const Entry& entry, RdbWriter& writer) = nullptr;
  std::string_view beside_name = {};
  // Gives the entry what one of them holds. Null if all was well, else what is wrong.
  const char* (*load_beside)(Entry* entry, std::string_view value) = nullptr;
  // For DUMP, where nothing stands beside a value: writes RDB type and value in a later form that
  // holds all of it, and returns the version which that came with; 0, and nothing is written, where
  // version 10 does.
  int (*save_whole)(const Entry& entry, RdbWriter& writer) = nullptr;
  // Writes type, key and value, with the deadlines of its parts as that other server has them. False: there are
  // none, and nothing was written.
  bool (*save_in_dialect)(const Entry& entry, RdbDialect dialect, RdbWriter& writer) = nullptr;
  // Clones a value that is too large to be written in one go (some 64 KiB; always a tree): O(1).
  // Null, or a null result: the value is small, `save` is quick.
  std::unique_ptr<ClonedValue> (*clone)(const Entry& entry);
};

// What TYPE returns for an entry of this type.
inline std::string_view TypeNameOf(const TypeOps& ops, const Entry& entry) {
  return ops.kind_name == nullptr ? ops.name : ops.kind_name(entry);
}

// Types by number; null where this build has no such type.
using TypeTable = std::array<const TypeOps*, kValueTypeCount>;

}  // namespace torc

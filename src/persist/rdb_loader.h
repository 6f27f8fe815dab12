#pragma once

// RdbLoader: an RDB file of any version that is read into keyspaces, in slices on their thread.
//
// Some dozens of keys are always under way: when a record has been read, its place in the table is
// fetched towards the cache, and it is put in when as many have been read behind it. A table of
// millions answers from memory only; so the misses overlap. Tables get the size that the file says
// they will need.
//
// Nothing that was loaded may be served before the end, where the checksum stands.

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "persist/hash_templates.h"
#include "persist/rdb_modules.h"
#include "persist/rdb_reader.h"
#include "store/keyspace.h"
#include "store/table_sizing.h"
#include "torc/status.h"

namespace torc {

struct RdbLoadStats {
  uint64_t keys_loaded = 0;
  uint64_t keys_kept = 0;       // of those: they were in the disk tier, and were not read
  uint64_t keys_expired = 0;    // passed over: their time had come
  uint64_t keys_empty = 0;      // passed over: collections without elements, which are no keys
  uint64_t keys_corrected = 0;  // whose stored figures did not fit what they hold
  uint64_t functions_skipped = 0;
  int version = 0;
  int64_t created_unix_s = 0;
  uint64_t used_memory_bytes = 0;
  bool aof_base = false;
  // As in RdbHeader; negative: the file says nothing of it.
  std::string stream_id;
  int64_t stream_position = -1;
  int64_t stream_db = -1;
};

class RdbLoader {
 public:
  struct Options {
    bool verify_checksum = true;
    bool keep_expired = false;  // a replica's file, or the base of a log: their DEL comes later
    bool replace = false;       // keys that exist give way; false: that is an error
    int64_t databases = 16;     // more are an error
    bool with_system = false;   // kSystemDb is none
    UnixMs now;
    // Gets the source of each library of functions; without, they are passed over.
    std::function<Status(std::string_view)> add_function = {};
    // Likewise the definition of each index.
    std::function<Status(std::string_view)> add_index = {};
    // Likewise the rules of all pools.
    std::function<Status(std::string_view)> set_pools = {};
    // Gets the list of a checkpoint's archive (cold_import.h), unless the disk tier has those keys.
    // Null: such a file is an error.
    std::string* cold_archive = nullptr;
    bool takes_kept_tier = true;  // false on any thread but the shards'
    // If set, no key is inserted: it is shown each, complete and in the file's order.
    std::function<void(DbIndex, const Entry&)> visit_key = {};
  };
  // Where keys go: the shard that owns a partition.
  using OwnerOf = std::function<Keyspace&(PartitionId)>;

  // All must outlive the loader. `types` is what values are known.
  RdbLoader(RdbReader* reader, const TypeTable* types, Keyspace* first_shard, OwnerOf owner_of,
            const Options& options);
  ~RdbLoader();
  RdbLoader(const RdbLoader&) = delete;
  RdbLoader& operator=(const RdbLoader&) = delete;

  // Loads about `keys_max` more keys, or makes some room for them. False at the end or at an error:
  // ask status().
  bool Step(size_t keys_max);
  bool is_making_room() const { return sizing_.has_work(); }
  // Ok, or what is wrong with the input and at which offset. What follows the end of the snapshot
  // is nothing to the loader: the reader has it.
  const Status& status() const { return reader_->status(); }
  bool done() const { return done_; }
  const RdbLoadStats& stats() const { return stats_; }

 private:
  struct Pending {
    Entry* entry;
    KeyRef key;
    DbIndex db;
  };
  static constexpr size_t kPendingKeys = 96;
  static constexpr size_t kBatchKeys = 48;

  bool ReadMagic();
  // Handles one opcode or one record.
  void ReadOne();
  void ReadOpcode(uint8_t opcode);
  void ReadField();
  void ReadRecordField(std::string_view name, std::string_view value);
  void AdoptKeptTier(std::string_view snapshot_id);
  void EndAtColdKeys();
  void ReadColdArchive(std::string listed);
  void ReadRecord(uint8_t byte);
  void ReadFunction();
  void NoteCorrection(const std::string& what);
  void ReadEnd();
  const TypeOps* OpsFor(uint8_t byte);
  uint32_t Clock() const;
  void ReserveTables();
  // Puts in the first `count` of those under way.
  void InsertPending(size_t count);

  RdbReader* reader_;
  const TypeTable* types_;
  Keyspace* first_shard_;
  OwnerOf owner_of_;
  Options options_;
  RdbLoadStats stats_;
  ModuleData modules_;
  HashTemplates templates_;
  DbIndex db_;
  int64_t expiry_ms_ = Entry::kNoExpiry;
  int64_t idle_s_ = -1;  // -1: not told
  int frequency_ = -1;
  uint64_t keys_reserved_ = 0;  // in all databases
  TableSizing sizing_;
  bool begun_ = false;
  bool done_ = false;
  std::string key_;
  std::vector<Pending> pending_;  // the last record is the last of them, unless it was passed over
  bool last_passed_over_ = false;
  std::optional<uint64_t> kept_checksum_;  // set if the disk tier has the file's cold keys already
};

// Makes an entry of a loaded value, which it takes over.
Entry* MakeLoadedEntry(std::string_view key, const LoadedValue& value, int64_t expiry_ms,
                       uint32_t clock);
// Gives such an entry, which may move, what an AUX field behind its record holds. Null if all was well or
// the field is unknown, else what is wrong.
const char* LoadRecordField(const TypeOps& ops, std::string_view name, std::string_view value,
                            Entry** entry);
// Lets go of a value that nobody wants.
void FreeLoadedValue(const TypeOps& ops, const LoadedValue& value);
// The data type that reads the value at which the reader stands; null if none does. Consumes nothing.
const TypeOps* OpsOfRdbValue(const TypeTable& types, uint8_t rdb_type, RdbReader& reader);
// "a stream (RDB type 19)": for errors about a type this build does not have.
std::string RdbTypeName(uint8_t rdb_type);

}  // namespace torc

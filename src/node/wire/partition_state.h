#pragma once

// A partition's data on its way to another node: an RDB file of its keys alone. It is made in
// slices between commands (partition_saver.h), and loaded on a thread that serves no client. The parts
// of an open unit may precede the file (../FORMAT.md).

#include <cstdint>
#include <deque>
#include <memory>
#include <string_view>

#include "base/buffer.h"
#include "node/wire/unit_codec.h"
#include "persist/rdb_reader.h"
#include "store/eviction.h"
#include "store/keyspace.h"
#include "store/packing/text_packer.h"
#include "store/tier/tier.h"
#include "store/type_ops.h"
#include "torc/status.h"

namespace torc::cluster {

inline constexpr std::string_view kOpenUnitMagic = "TORCPRT1";
// Reads the open unit at the beginning of a state, if it has one.
Status ReadOpenUnit(RdbReader* reader, UnitAssembly* units);

// A temporary file of the disk tier's, deleted with the object.
class SpoolFile;

// The bytes are kept in pieces, so that nothing large is ever copied or freed at once.
struct PartitionState {
  struct PackedPiece {
    Buffer bytes;
    size_t plain_bytes = 0;
  };

  void Add(Buffer piece);
  void Add(std::string_view piece);
  // For a receiver. With a disk tier, which may be null, the bytes of a large state wait in a file.
  // Without one they wait packed, since plain they may be several times maxmemory.
  void Receive(std::string_view piece, Tier* tier);

  std::shared_ptr<SpoolFile> spool{};  // has all bytes, if there is one
  std::deque<Buffer> pieces{};
  std::deque<PackedPiece> packed_pieces{};  // they follow `pieces`
  std::shared_ptr<TextPacker> packer{};     // of those
  uint64_t size_bytes = 0;                  // total of all pieces ever added
  bool has_more = false;  // the saver is paused until the next stretch is requested
  bool has_time = false;  // load it slowly, to leave the core to others
};

// A snapshot's keys, loaded but in no shard's keyspace yet. Any thread may use it, one at a time.
class LoadedPartition {
 public:
  struct Settings {
    const TypeTable* types = nullptr;
    KeyspaceOptions keyspace{};
    ClockKind clock = ClockKind::kLru;
    int64_t databases = 1;
    // With a disk tier the keys go there as they come, once the process has so much memory.
    Tier* tier = nullptr;
    size_t memory_limit_bytes = 0;
  };
  // Blocks for a time proportional to the state's size. A state without bytes has no keys.
  static StatusOr<std::unique_ptr<LoadedPartition>> Load(PartitionState state,
                                                         const Settings& settings, UnixMs now);
  size_t data_bytes() const { return keyspace_.usage().data_bytes(); }
  // O(databases). What is not taken is freed with the object.
  PartitionData Take() { return keyspace_.partitions().TakePartition(PartitionId(0)); }
  // Has an open unit if the snapshot ends within one.
  UnitAssembly& units() { return units_; }

 private:
  explicit LoadedPartition(const Settings& settings);

  UnitAssembly units_;
  KeyspaceOptions options_;
  EffectFeed feed_;
  Keyspace keyspace_;
  EvictionOptions eviction_options_;
  MemoryBudget budget_;
  Eviction eviction_{&eviction_options_, &keyspace_, &budget_,
                     nullptr};  // only chooses what is spilled
};

}  // namespace torc::cluster

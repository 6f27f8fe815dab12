#include "lsm/rocks_options.h"

#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/table.h>

#include <sys/resource.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cstdarg>
#include <cstring>
#include <string>
#include <utility>

#include "base/log.h"
#include "lsm/rocks_retries.h"
#include "store/tier/cold_row.h"

namespace torc {
namespace {

// RocksDB's own log has keys in it. What an operator must know comes through RocksEvents.
class NoRocksLog final : public rocksdb::Logger {
 public:
  NoRocksLog() : Logger(rocksdb::InfoLogLevel::HEADER_LEVEL) {}
  using Logger::Logv;
  void Logv(const char* /*format*/, va_list /*arguments*/) override {}
};

// RocksDB's threads give way to the shards, but not so far that a busy server starves them.
void YieldToShards() {
  constexpr int kRocksNiceness = 5;
  setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()),
              getpriority(PRIO_PROCESS, static_cast<id_t>(getpid())) + kRocksNiceness);
}

}  // namespace

size_t LsmOptions::BufferBytes() const {
  return std::clamp<size_t>(memory_bytes / 40, size_t{1} << 20, size_t{64} << 20);
}

int LsmOptions::OpenFilesMax() const {
  return static_cast<int>(std::clamp<uint64_t>(3 * disk_bytes / BufferBytes(), 128, 4096));
}

void RocksEvents::OnBackgroundError(rocksdb::BackgroundErrorReason /*reason*/,
                                    rocksdb::Status* error) {
  if (error->IsCorruption()) on_damage_();
  if (is_failing_.exchange(true)) return;
  if (error->IsCorruption()) {
    return Log(LogLevel::kWarning,
               "A file of the disk tier is damaged: %s. No more keys go to disk, so "
               "maxmemory-policy evicts keys or refuses writes. Check the disk of tier-dir, and "
               "restart: that builds the tier anew from the snapshot or log",
               error->ToString().c_str());
  }
  Log(LogLevel::kWarning,
      "The disk tier cannot be written: %s. Keys on disk can still be read, but no more go there, "
      "so maxmemory-policy evicts keys or refuses writes. Check space and permissions in tier-dir",
      TextOfRocks(*error).c_str());
}

void RocksEvents::OnCompactionBegin(rocksdb::DB* /*db*/,
                                    const rocksdb::CompactionJobInfo& /*info*/) {
  YieldToShards();
}

void RocksEvents::OnFlushBegin(rocksdb::DB* /*db*/, const rocksdb::FlushJobInfo& /*info*/) {
  YieldToShards();
}

void RocksEvents::OnErrorRecoveryEnd(const rocksdb::BackgroundErrorRecoveryInfo& info) {
  if (info.new_bg_error.ok() && is_failing_.exchange(false))
    Log(LogLevel::kNotice, "The disk tier can be written again");
}

// RocksDB keeps only the text of an errno.
bool LacksResources(const rocksdb::Status& status) {
  const std::string text = status.ToString();
  return std::ranges::any_of(std::initializer_list<int>{EMFILE, ENFILE, ENOMEM}, [&](int error) {
    return status.IsIOError() && text.ends_with(std::strerror(error));
  });
}

rocksdb::Status ScanRocks(rocksdb::DB* db, const rocksdb::Snapshot* instant,
                          const rocksdb::Range& keys, const ColdReader::Visit& visit) {
  rocksdb::ReadOptions options;
  options.snapshot = instant;
  options.iterate_upper_bound = &keys.limit;
  const std::unique_ptr<rocksdb::Iterator> next(db->NewIterator(options));
  next->Seek(keys.start);
  while (next->Valid() && visit(next->key().ToStringView(), next->value().ToStringView()))
    next->Next();
  return next->status();
}

rocksdb::Options RocksOptionsFor(const LsmOptions& options, rocksdb::Env* env,
                                 std::shared_ptr<RocksEvents> events) {
  constexpr double kBloomBitsPerKey = 20;  // under heavy writes a read passes a dozen files
  const size_t buffer_bytes = options.BufferBytes();
  rocksdb::Options rocks;
  if (env != nullptr) rocks.env = env;
  rocks.create_if_missing = true;
  rocks.info_log = std::make_shared<NoRocksLog>();
  rocks.listeners.push_back(std::move(events));
  rocks.stats_dump_period_sec = 0;
  rocks.stats_persist_period_sec = 0;
  rocks.max_open_files = options.OpenFilesMax();
  rocks.max_background_jobs = 4;
  rocks.avoid_flush_during_shutdown = true;
  rocks.avoid_unnecessary_blocking_io = true;
  rocks.bytes_per_sync = 1 << 20;
  rocks.writable_file_max_buffer_size = std::min<size_t>(buffer_bytes / 4, 1 << 20);
  rocks.max_manifest_file_size = 16 << 20;

  rocks.write_buffer_size = buffer_bytes;
  rocks.max_write_buffer_number = 3;
  rocks.memtable_whole_key_filtering = true;
  rocks.memtable_prefix_bloom_size_ratio = 0.02;
  rocks.level_compaction_dynamic_level_bytes = true;
  // Small, because a buffer of large values leaves little in the tree.
  rocks.max_bytes_for_level_base = 2 * buffer_bytes;
  rocks.target_file_size_base = std::max<size_t>(buffer_bytes, 8 << 20);
  rocks.compression = rocksdb::kNoCompression;
  rocks.bottommost_compression = rocksdb::kLZ4Compression;
  rocks.ttl = 0;
  rocks.db_host_id.clear();
  // RocksDB's own collection of blobs would move the oldest quarter at every compaction of so small a
  // tree: LsmStore::Tidy asks for one when there is garbage.
  rocks.enable_blob_files = true;
  rocks.min_blob_size = kColdBodyBytesMin;
  rocks.blob_compression_type = rocksdb::kLZ4Compression;

  // Torc's filter answers for keys that are not there, so the last level needs none.
  rocks.optimize_filters_for_hits = true;
  rocksdb::BlockBasedTableOptions table;
  // The keyspace is the cache: the neighbours of a hot key are as cold as any.
  table.no_block_cache = true;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(kBloomBitsPerKey));
  table.optimize_filters_for_memory = true;
  table.index_block_restart_interval = 16;
  rocks.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return rocks;
}

}  // namespace torc

#pragma once

// How RocksDB is set up for the disk tier, and what it reports.

#include <rocksdb/listener.h>
#include <rocksdb/options.h>

#include <rocksdb/db.h>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "lsm/lsm_store.h"

namespace torc {

// Called on RocksDB's threads.
class RocksEvents final : public rocksdb::EventListener {
 public:
  explicit RocksEvents(std::function<void()> on_damage = [] {})
      : on_damage_(std::move(on_damage)) {}

  void OnCompactionBegin(rocksdb::DB* db, const rocksdb::CompactionJobInfo& info) override;
  void OnFlushBegin(rocksdb::DB* db, const rocksdb::FlushJobInfo& info) override;
  void OnTableFileCreated(const rocksdb::TableFileCreationInfo& info) override {
    written_bytes_ += info.file_size;
  }
  void OnBlobFileCreated(const rocksdb::BlobFileCreationInfo& info) override {
    written_bytes_ += info.total_blob_bytes;
  }
  void OnBackgroundError(rocksdb::BackgroundErrorReason reason, rocksdb::Status* error) override;
  void OnErrorRecoveryEnd(const rocksdb::BackgroundErrorRecoveryInfo& info) override;

  uint64_t written_bytes() const { return written_bytes_; }
  bool is_failing() const { return is_failing_; }

 private:
  std::function<void()> on_damage_;  // a flush or a compaction has met some
  std::atomic<uint64_t> written_bytes_{0};
  std::atomic<bool> is_failing_{false};
};

// As IsPassingFailure.
bool LacksResources(const rocksdb::Status& status);

// As ColdReader::Scan. `instant` may be null.
rocksdb::Status ScanRocks(rocksdb::DB* db, const rocksdb::Snapshot* instant,
                          const rocksdb::Range& keys, const ColdReader::Visit& visit);

// `env` is null for plain files.
rocksdb::Options RocksOptionsFor(const LsmOptions& options, rocksdb::Env* env,
                                 std::shared_ptr<RocksEvents> events);

}  // namespace torc

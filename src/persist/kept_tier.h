#pragma once

// The file that describes a kept state of the disk tier: which snapshot it belongs to, and the filter
// and counts of each table (store/tier/FORMAT.md). With it a start reads no row. Both sides block.

#include <cstdint>
#include <string>

#include "base/buffer.h"
#include "persist/rdb_file.h"
#include "store/tier/cold_job.h"
#include "store/tier/tier.h"
#include "torc/env.h"
#include "torc/status.h"

namespace torc {

// Without this file in it, a folder is no kept state.
inline constexpr std::string_view kKeptTierFile = "tables";

class KeptTierWriter {
 public:
  // `head` has no tables. The disk must outlive the writer.
  KeptTierWriter(Disk* disk, const std::string& directory, const KeptTier& head);

  // Tables come in ascending order of their ids.
  void BeginTable(const ColdPlace& place);
  void AddRow(uint64_t hash, const RowFacts& facts);
  void EndTable();
  // Returns the first error of any call.
  Status Finish();

 private:
  void EndRun();

  RdbFileWriter file_;
  Buffer out_;
  std::string run_;  // of rows
  ColdCounts counts_;
  uint64_t bytes_ = 0;
  int64_t earliest_ms_ = kNoColdDeadline;
};

// Sets `tier->kept()`, and erases the rows of all tables that the file does not name. After an error
// the store has no rows. The store must be in the state that was kept in `directory`.
Status LoadKeptTier(Disk* disk, const std::string& directory, Tier* tier);

}  // namespace torc

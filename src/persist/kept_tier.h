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

// A table's rows at the instant of a snapshot.
struct TableOfRows {
  ColdPlace place;
  ColdCounts counts;
  uint64_t bytes = 0;
  std::shared_ptr<FilterImage> filter{};
};

class KeptTierWriter {
 public:
  // `head` has no tables and no checksum. The disk must outlive the writer.
  KeptTierWriter(Disk* disk, const std::string& directory, const KeptTier& head);

  // In ascending order of their ids.
  void AddTable(const TableOfRows& table);
  // Returns the first error of any call.
  Status Finish(uint64_t checksum);

 private:
  RdbFileWriter file_;
  Buffer out_;
};

// Sets `tier->kept()`, and erases the rows of all tables that the file does not name. After an error
// the store has no rows. The store must be in the state that was kept in `directory`.
Status LoadKeptTier(Disk* disk, const std::string& directory, Tier* tier);

}  // namespace torc

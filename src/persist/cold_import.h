// Loads the keys that a checkpoint has in an archive (cold_export.h). That is needed only if the disk
// tier lacks them, or is switched off.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "persist/rdb_loader.h"
#include "store/tier/cold_store.h"

namespace torc {

struct ColdImport {
  std::string_view listed;  // the value of the checkpoint's field
  std::string path;
  OpenColdArchive open;
  const TypeTable* types = nullptr;
  RdbLoader::OwnerOf owner_of;
  int64_t databases = 1;
  std::function<void(uint64_t done, uint64_t total)> note_progress;
  // Gets the number of keys that cannot be read. Null: one of them ends the import.
  uint64_t* lost_count = nullptr;
};

// Blocks. kCorruption: the archive does not have exactly the keys that are listed.
Status ImportColdKeys(const ColdImport& source);

}  // namespace torc

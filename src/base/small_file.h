#pragma once

// Small files that are read and replaced as a whole: manifests and what a node must remember.

#include <cstddef>
#include <string>
#include <string_view>

#include "torc/env.h"
#include "torc/status.h"

namespace torc {

// kResourceExhausted if the disk takes only a part.
Status WriteAll(File* file, std::string_view bytes);
// Reads a whole small file.
StatusOr<std::string> ReadSmallFile(Disk* disk, const std::string& path, size_t size_bytes_max);
// A file of this content under this name, in place of any that was there, or nothing changed.
Status ReplaceWholeFile(Disk* disk, const std::string& directory, const std::string& name,
                        std::string_view content);

}  // namespace torc

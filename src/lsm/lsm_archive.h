// Archives of an LsmStore (ColdSnapshot::Archive): folders with its files of one instant, and the file
// `id`. All functions block.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "crypt/encrypted_disk.h"
#include "store/tier/cold_store.h"

namespace torc {

// Links the files of a kept state. On another file system it links those that an archive beside it
// has, and copies the rest.
Status MakeLsmArchive(const std::string& kept, const std::string& path, uint64_t id);
// As OpenColdArchive. No keys: the files are plain.
StatusOr<std::unique_ptr<ColdReader>> OpenLsmArchive(const std::string& path, uint64_t id,
                                                     std::vector<FileKey> keys);
// The same for any folder with the files of a store that is not open.
StatusOr<std::unique_ptr<ColdReader>> OpenLsmFiles(const std::string& path,
                                                   std::vector<FileKey> keys);
// Replaces each file by a plain one, or by one under the first key. It may be interrupted and repeated.
Status ConvertLsmArchive(const std::string& path, std::vector<FileKey> keys,
                         EncryptedDisk::Form form);

}  // namespace torc

#pragma once

// Encryption at rest for RocksDB's files, which it reads at any offset: AES-256 in counter mode, with a
// key for each file (store/tier/FORMAT.md). It hides the content. RocksDB's checksums find damage, but
// unlike those of crypt/ they do not withstand somebody who changes the files on purpose.

#include <rocksdb/env.h>

#include <memory>
#include <string_view>
#include <vector>

#include "crypt/file_key.h"

namespace torc {

inline constexpr std::string_view kCounterMagic = "TORCCTR1";

// New files get the first key; the others open older files.
std::unique_ptr<rocksdb::Env> EncryptedRocksEnv(std::vector<FileKey> keys);

}  // namespace torc

#pragma once

// The keys that files are encrypted with, as an operator gives them and as files name them.

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "torc/status.h"

namespace torc {

// All three are derived from the operator's key, which may so serve backups as well.
struct FileKey {
  static constexpr size_t kIdBytes = 16;

  using Bytes = std::array<uint8_t, 32>;

  // The cipher's key for the records that carry this salt.
  Bytes ForSalt(std::string_view salt) const;

  Bytes shared_key{};  // the cipher's key for all files of version 1
  Bytes root_key{};    // of those that ForSalt returns
  std::string id;      // no secret
};

// A key of 64 hexadecimal digits on each line; blank lines and those that begin with # are skipped.
// At least one. Errors never quote the text.
StatusOr<std::vector<FileKey>> ParseFileKeys(std::string_view text);

}  // namespace torc

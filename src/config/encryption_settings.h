#pragma once

// Where the keys for encryption at rest come from: encryption-key-file, encryption-key-command.

#include <string>
#include <vector>

#include "base/config.h"
#include "crypt/file_key.h"

namespace torc {

class EncryptionSettings {
 public:
  explicit EncryptionSettings(ConfigRegistry& config);
  EncryptionSettings(const EncryptionSettings&) = delete;
  EncryptionSettings& operator=(const EncryptionSettings&) = delete;

  // Reads the file, or runs the command and waits for it. No keys if neither is set.
  StatusOr<std::vector<FileKey>> LoadKeys() const;

 private:
  std::string file_;
  std::string command_;
};

}  // namespace torc

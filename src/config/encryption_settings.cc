#include "config/encryption_settings.h"

#include <cerrno>
#include <cstdio>
#include <cstring>

namespace torc {
namespace {

// `finish` closes the stream.
StatusOr<std::vector<FileKey>> ReadKeys(std::FILE* stream, int (*finish)(std::FILE*)) {
  constexpr size_t kKeysBytesMax = size_t{64} << 10;
  if (stream == nullptr) return Status::IoError(std::strerror(errno));
  std::string text(kKeysBytesMax + 1, '\0');
  text.resize(std::fread(text.data(), 1, text.size(), stream));
  const int error = std::ferror(stream) != 0 ? errno : 0;
  const bool has_failed = finish(stream) != 0;
  if (error != 0) return Status::IoError(std::strerror(error));
  if (text.size() > kKeysBytesMax) return Status::InvalidArgument("it has more than 64 KiB");
  if (has_failed) return Status::IoError("it failed");
  return ParseFileKeys(text);
}

}  // namespace

EncryptionSettings::EncryptionSettings(ConfigRegistry& config) {
  config.Text({.name = "encryption-key-file", .immutable = true}, &file_);
  config.Text({.name = "encryption-key-command", .immutable = true, .sensitive = true}, &command_);
}

StatusOr<std::vector<FileKey>> EncryptionSettings::LoadKeys() const {
  if (file_.empty() && command_.empty()) return std::vector<FileKey>();
  if (!file_.empty() && !command_.empty()) {
    return Status::InvalidArgument("Set encryption-key-file or encryption-key-command, not both");
  }
  auto keys = file_.empty() ? ReadKeys(popen(command_.c_str(), "re"), pclose)
                            : ReadKeys(std::fopen(file_.c_str(), "re"), std::fclose);
  if (keys.ok()) return keys;
  return Status::InvalidArgument(
      (file_.empty() ? "encryption-key-command" : "encryption-key-file " + file_) + ": " +
      keys.status().message() + ". Encrypted files cannot be recovered without their key");
}

}  // namespace torc

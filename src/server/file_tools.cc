#include "server/file_tools.h"

#include <array>
#include <cstdio>
#include <span>

#include "aof/aof_tool.h"
#include "config/encryption_settings.h"
#include "crypt/encrypted_disk.h"
#include "crypt/encrypted_file.h"
#include "host/system_disk.h"
#include "lsm/lsm_archive.h"
#include "persist/aof_directory.h"
#include "persist/rdb_format.h"
#include "server/split_tool.h"
#include "wal/log_folder.h"
#include "wal/node_folder.h"

namespace torc {
namespace {

int ExitCode(const Status& status) {
  if (!status.ok()) std::fprintf(stderr, "%s\n", status.message().c_str());
  return status.ok() ? 0 : 1;
}

// Removes the options that name them.
StatusOr<std::vector<FileKey>> TakeKeys(std::vector<std::string>* arguments) {
  ConfigRegistry config;
  EncryptionSettings settings(config);
  for (auto word = arguments->begin(); arguments->end() - word > 1;) {
    if (word->starts_with("--") && config.Has(word->substr(2))) {
      TORC_RETURN_IF_ERROR(config.Load(std::array{word->substr(2), word[1]}));
      word = arguments->erase(word, word + 2);
    } else {
      ++word;
    }
  }
  return settings.LoadKeys();
}

int RunLogTool(Disk* disk, const StatusOr<AofToolRequest>& request) {
  if (!request.ok()) return ExitCode(request.status());
  AofTool tool(
      disk, [](const std::string& line) { std::puts(line.c_str()); },
      [](const std::string& question) {
        std::fputs(question.c_str(), stdout);
        std::fflush(stdout);
        const int answer = std::getchar();
        return answer == 'y' || answer == 'Y';
      });
  return tool.Run(*request);
}

// Keeps servers out of a folder of the AOF or of a cluster's node; null for any other folder.
StatusOr<std::unique_ptr<DirectoryLock>> LockLogFolder(Disk* disk, const std::string& folder) {
  const auto names = disk->List(folder);
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    if (name.ends_with(".manifest")) return disk->Lock(folder + "/" + AofDirectory::kLockName);
    if (name == "manifest") return disk->Lock(folder + "/" + cluster::NodeFolder::kLockName);
  }
  return std::unique_ptr<DirectoryLock>();
}

// A wildcard must not encrypt the configuration, or the key with itself.
bool IsDataFile(const std::string& path) {
  std::string beginning(EncryptedFile::kMagic.size(), '\0');
  const auto file = SystemDisk().Open(path, Disk::Mode::kRead);
  if (!file.ok() || !(*file)->ReadAt(0, beginning).ok()) return false;
  return beginning == EncryptedFile::kMagic || IsRdbBeginning(beginning.substr(0, 5)) ||
         beginning[0] == '*';
}

Status ConvertTree(EncryptedDisk* disk, const std::string& path, EncryptedDisk::Form form) {
  if (path.ends_with(cluster::LogFolder::kArchiveSuffix)) {
    TORC_RETURN_IF_ERROR(ConvertLsmArchive(path, disk->keys(), form));
    std::printf("%s: converted\n", path.c_str());
    return Status::Ok();
  }
  if (const auto names = disk->List(path); names.ok()) {
    const std::string prefix = path + "/";
    for (const std::string& name : *names) {
      if (name == AofDirectory::kLockName || cluster::NodeFolder::IsOwnFile(name)) continue;
      // What a crash left may be gone by now: a conversion uses such a name itself.
      Status converted = ConvertTree(disk, prefix + name, form);
      if (!converted.ok() && converted.code() != StatusCode::kNotFound) return converted;
    }
    return Status::Ok();
  }
  const auto changed = disk->Convert(FolderOf(path), path.substr(path.rfind('/') + 1), form);
  if (changed.ok()) std::printf("%s: %s\n", path.c_str(), *changed ? "converted" : "nothing to do");
  return changed.status();
}

Status ConvertPaths(EncryptedDisk* disk, std::span<const std::string> paths,
                    EncryptedDisk::Form form) {
  if (!disk->encrypts() || paths.empty()) {
    return Status::InvalidArgument(
        "Name a snapshot or a log's folder, and the key: PATH... --encryption-key-file FILE");
  }
  for (const std::string& path : paths) {
    const bool is_folder = disk->List(path).ok();
    const auto lock = LockLogFolder(disk, is_folder ? path : FolderOf(path));
    if (lock.status().code() == StatusCode::kAlreadyExists)
      return Status(lock.status()).WithContext("Stop the server first");
    TORC_RETURN_IF_ERROR(lock.status());
    if (*lock == nullptr && !IsDataFile(path)) {
      return Status::InvalidArgument(
          path +
          " is no readable snapshot, and no folder of a log such as appendonlydir or clusterdir");
    }
    TORC_RETURN_IF_ERROR(ConvertTree(disk, path, form));
  }
  return Status::Ok();
}

}  // namespace

std::optional<int> RunFileTool(std::vector<std::string> arguments) {
  if (!arguments.empty() && arguments[0] == "--split-snapshot")
    return ExitCode(SplitSnapshot(std::span(arguments).subspan(1)));
  const bool encrypts = !arguments.empty() && arguments[0] == "--encrypt";
  const bool converts = encrypts || (!arguments.empty() && arguments[0] == "--decrypt");
  if (!converts && !ParseLogToolRequest(arguments)) return std::nullopt;
  auto keys = TakeKeys(&arguments);
  if (!keys.ok()) return ExitCode(keys.status());
  SystemDisk system_disk;
  EncryptedDisk disk(&system_disk);
  disk.SetKeys(std::move(*keys));
  if (!converts) return RunLogTool(&disk, *ParseLogToolRequest(arguments));
  return ExitCode(
      ConvertPaths(&disk, std::span(arguments).subspan(1),
                   encrypts ? EncryptedDisk::Form::kEncrypted : EncryptedDisk::Form::kPlain));
}

}  // namespace torc

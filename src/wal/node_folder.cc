#include "wal/node_folder.h"

#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/crc.h"
#include "base/small_file.h"
#include "base/text.h"
#include "wal/format_version.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kNodeMagic = "TORCNODE";
// The second only with key tags: a release that does not know them must not open the folder.
constexpr uint32_t kNodeFormat = 1;
constexpr uint32_t kNodeFormatWithTags = 2;
constexpr const char* kNodeName = "node";
constexpr const char* kPlaceName = "place";
constexpr size_t kNodeBytesMax = size_t{64} << 20;  // a bootstrap record names up to 4096 nodes

StatusOr<NodeState> DecodeNodeState(std::string_view bytes) {
  if (bytes.size() < 16 || !bytes.starts_with(kNodeMagic)) {
    return Status::Corruption("it does not begin as such a file does");
  }
  const std::string_view content = bytes.substr(0, bytes.size() - 4);
  if (LoadLe<uint32_t>(bytes.data() + content.size()) != Crc32c(0, content)) {
    return Status::Corruption("its checksum does not fit");
  }
  ByteReader reader(content.substr(kNodeMagic.size()));
  const uint32_t format = reader.U32();
  if (format != kNodeFormat) TORC_RETURN_IF_ERROR(CheckFormatVersion(format, kNodeFormatWithTags));
  NodeState state;
  state.node = NodeId(reader.U64());
  state.incarnation = Incarnation(reader.U64());
  state.cluster_id = reader.U64();
  state.bootstrap = reader.Blob(kNodeBytesMax);
  if (format == kNodeFormatWithTags) state.key_tags = reader.Blob(kNodeBytesMax);
  if (!reader.done()) return Status::Corruption("its fields do not fit together");
  return state;
}

}  // namespace

bool NodeFolder::IsOwnFile(std::string_view name) {
  return name == kNodeName || name == kPlaceName || name == kLockName;
}

StatusOr<std::unique_ptr<NodeFolder>> NodeFolder::Open(Disk* disk, std::string directory,
                                                       const FileNumber& file_number) {
  TORC_RETURN_IF_ERROR(disk->MakeDirectory(directory));
  std::unique_ptr<NodeFolder> folder(new NodeFolder(disk, std::move(directory), file_number));
  auto lock = disk->Lock(folder->Path(kLockName));
  if (!lock.ok()) {
    if (lock.status().code() != StatusCode::kAlreadyExists) return lock.status();
    return Status::AlreadyExists("'" + folder->directory_ +
                                 "' is in use by another process: each node needs a folder (dir) "
                                 "of its own: " +
                                 lock.status().message());
  }
  folder->lock_ = std::move(lock).value();
  TORC_RETURN_IF_ERROR(folder->Read());
  TORC_RETURN_IF_ERROR(folder->CheckPlace());
  return folder;
}

Status NodeFolder::Read() {
  const std::string path = Path(kNodeName);
  const auto bytes = ReadSmallFile(disk_, path, kNodeBytesMax);
  if (bytes.status().code() == StatusCode::kNotFound) return Status::Ok();
  if (!bytes.ok()) return bytes.status();
  auto state = DecodeNodeState(*bytes);
  if (state.ok()) {
    state_ = std::move(state).value();
    return Status::Ok();
  }
  if (state.status().code() != StatusCode::kCorruption) {
    return Status(state.status()).WithContext(path);
  }
  damage_ = path + ": " + state.status().message();
  return Status::Ok();
}

// The file `place` names itself and its folder: in a copy the numbers are other files'.
Status NodeFolder::CheckPlace() {
  const std::string path = Path(kPlaceName);
  const auto text = ReadSmallFile(disk_, path, 64);
  if (!text.ok() && text.status().code() != StatusCode::kNotFound) return text.status();
  if (!text.ok() || !text->ends_with('\n')) return WritePlace();
  const std::vector<std::string_view> lines = Split(TrimBlanks(*text), '\n');
  const auto said = lines.empty() ? std::nullopt : ParseUint64(lines[0]);
  const uint64_t is = file_number_(path);
  if (!said.has_value() || (state_.node == NodeId() && damage_.empty())) return WritePlace();
  if (is == 0 || is == *said) return lines.size() > 1 ? Status::Ok() : WritePlace();
  was_restored_ = lines.size() > 1 && ParseUint64(lines[1]) == file_number_(directory_);
  if (was_restored_) return Status::Ok();
  return Status::AlreadyExists(Format(
      "'%s' is a copy of another node's folder, or was restored from a backup: two nodes with one "
      "identity would vote twice, and one that has forgotten its latest votes might. Delete it: "
      "the node then joins as a new one and gets its data from the others. Only if the original "
      "is gone for good, and nothing was written to it since the copy was made, delete '%s' "
      "instead",
      directory_.c_str(), path.c_str()));
}

Status NodeFolder::ForgetRestored() {
  return std::exchange(was_restored_, false) ? WritePlace() : Status::Ok();
}

Status NodeFolder::WritePlace() const {
  const std::string path = Path(kPlaceName);
  auto file = disk_->Open(path, Disk::Mode::kReplace);
  if (!file.ok()) return file.status();
  TORC_RETURN_IF_ERROR(WriteAll(file->get(), std::to_string(file_number_(path)) + "\n" +
                                                 std::to_string(file_number_(directory_)) + "\n"));
  TORC_RETURN_IF_ERROR((*file)->Sync());
  return disk_->SyncDirectory(directory_);
}

Status NodeFolder::Save(NodeState state) {
  std::string bytes(kNodeMagic);
  ByteWriter writer(&bytes);
  writer.U32(state.key_tags.empty() ? kNodeFormat : kNodeFormatWithTags);
  writer.U64(state.node.value());
  writer.U64(state.incarnation.value());
  writer.U64(state.cluster_id);
  writer.Blob(state.bootstrap);
  if (!state.key_tags.empty()) writer.Blob(state.key_tags);
  writer.U32(Crc32c(0, bytes));
  TORC_RETURN_IF_ERROR(ReplaceWholeFile(disk_, directory_, kNodeName, bytes));
  state_ = std::move(state);
  return Status::Ok();
}

}  // namespace torc::cluster

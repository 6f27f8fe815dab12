#include "wal/log_folder.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "base/bytes.h"
#include "base/crc.h"
#include "base/small_file.h"
#include "base/text.h"
#include "wal/batch.h"
#include "wal/format_version.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kManifestName = "manifest";
constexpr std::string_view kManifestMagic = "TORCWMAN";
constexpr uint32_t kManifestFormat = 2;
constexpr uint32_t kManifestFormatWithoutAvailable = 1;
constexpr size_t kManifestBytesMax = 4096;
constexpr size_t kManifestNameBytesMax = 255;

constexpr std::string_view kSegmentStem = "log.";
constexpr std::string_view kBaseStem = "base.";
constexpr std::string_view kVotesStem = "votes.";
constexpr std::string_view kAsideStem = "aside.";

std::string Numbered(std::string_view stem, uint64_t number) {
  return std::string(stem) + Format("%016llx", static_cast<unsigned long long>(number));
}

// Only the one spelling that Numbered has.
std::optional<uint64_t> NumberOf(std::string_view name, std::string_view stem) {
  if (name.size() != stem.size() + 16 || !name.starts_with(stem)) return std::nullopt;
  uint64_t number = 0;
  const auto result =
      std::from_chars(name.data() + stem.size(), name.data() + name.size(), number, 16);
  const bool is_whole = result.ec == std::errc() && result.ptr == name.data() + name.size();
  return is_whole && Numbered(stem, number) == name ? std::optional(number) : std::nullopt;
}

std::string WithoutArchiveSuffix(const std::string& name) {
  constexpr std::string_view kSuffix = LogFolder::kArchiveSuffix;
  return name.substr(0, name.size() - (name.ends_with(kSuffix) ? kSuffix.size() : 0));
}

Status RemoveFileOrArchive(Disk* disk, const std::string& path) {
  if (!path.ends_with(LogFolder::kArchiveSuffix)) return disk->Remove(path);
  const auto names = disk->List(path);
  if (!names.ok()) return names.status();
  const std::string prefix = path + "/";
  for (const std::string& name : *names) TORC_RETURN_IF_ERROR(disk->Remove(prefix + name));
  return disk->Remove(path);
}

}  // namespace

std::string EncodeManifest(const LogManifest& manifest) {
  std::string bytes;
  ByteWriter writer(&bytes);
  writer.Bytes(kManifestMagic);
  writer.U32(manifest.has_available ? kManifestFormat : kManifestFormatWithoutAvailable);
  writer.U64(manifest.log_id);
  writer.Blob(manifest.boot_id);
  writer.U8(static_cast<uint8_t>(manifest.durability));
  writer.U8(manifest.is_clean ? 1 : 0);
  writer.U8(manifest.is_whole ? 1 : 0);
  writer.U64(manifest.first);
  writer.U64(manifest.states_from);
  writer.U64(manifest.synced);
  writer.U8(manifest.base.has_value() ? 1 : 0);
  if (manifest.base.has_value()) {
    writer.Blob(manifest.base->name);
    writer.U64(manifest.base->size_bytes);
    writer.U64(manifest.base->checksum);
  }
  writer.U32(Crc32c(0, bytes));
  return bytes;
}

StatusOr<LogManifest> DecodeManifest(std::string_view bytes) {
  if (bytes.size() < 16 || !bytes.starts_with(kManifestMagic)) {
    return Status::Corruption("it does not begin as such a file does");
  }
  const std::string_view content = bytes.substr(0, bytes.size() - 4);
  if (LoadLe<uint32_t>(bytes.data() + content.size()) != Crc32c(0, content)) {
    return Status::Corruption("its checksum does not fit");
  }
  ByteReader reader(content.substr(kManifestMagic.size()));
  const uint32_t format = reader.U32();
  LogManifest manifest;
  manifest.has_available = format != kManifestFormatWithoutAvailable;
  if (manifest.has_available) TORC_RETURN_IF_ERROR(CheckFormatVersion(format, kManifestFormat));
  manifest.log_id = reader.U64();
  manifest.boot_id = reader.Blob(kManifestNameBytesMax);
  const uint8_t durability = reader.U8();
  if (durability > static_cast<uint8_t>(Durability::kDisk)) reader.Invalidate();
  manifest.durability = static_cast<Durability>(durability);
  const uint8_t is_clean = reader.U8();
  manifest.is_clean = is_clean == 1;
  const uint8_t is_whole = reader.U8();
  manifest.is_whole = is_whole == 1;
  manifest.first = reader.U64();
  manifest.states_from = reader.U64();
  manifest.synced = reader.U64();
  const uint8_t has_base = reader.U8();
  if (has_base == 1) {
    BaseFile base;
    base.name = reader.Blob(kManifestNameBytesMax);
    base.size_bytes = reader.U64();
    base.checksum = reader.U64();
    if (base.name.find('/') != std::string::npos) reader.Invalidate();
    manifest.base = std::move(base);
  }
  const bool is_sound = reader.done() && is_clean <= 1 && is_whole <= 1 && has_base <= 1 &&
                        manifest.states_from <= manifest.first;
  if (!is_sound) return Status::Corruption("its fields do not fit together");
  return manifest;
}

std::string LogFolder::SegmentName(uint64_t position) {
  return Numbered(kSegmentStem, position);
}
std::string LogFolder::BaseName(uint64_t position) {
  return Numbered(kBaseStem, position);
}
std::string LogFolder::VotesName(uint64_t log_id) {
  return Numbered(kVotesStem, log_id);
}

StatusOr<LogManifest> LogFolder::ReadManifest() const {
  const std::string path = Path(std::string(kManifestName));
  const auto bytes = ReadSmallFile(disk_, path, kManifestBytesMax);
  if (!bytes.ok()) return bytes.status();
  auto manifest = DecodeManifest(*bytes);
  if (manifest.ok()) return manifest;
  const Status& why = manifest.status();
  if (why.code() != StatusCode::kCorruption) return Status(why).WithContext(path);
  return Status::Corruption(path + ": " + why.message());
}

StatusOr<LogManifest> LogFolder::GuessManifest() const {
  const auto names = disk_->List(directory_);
  const auto segments = Segments(0);
  if (!names.ok() || !segments.ok()) return names.ok() ? segments.status() : names.status();
  LogManifest manifest;
  manifest.is_whole = false;
  // A base has its name only once it is complete and committed.
  for (const std::string& name : *names) {
    const auto at = NumberOf(name, kBaseStem);
    if (!at.has_value() || *at < manifest.first) continue;
    const auto file = disk_->Open(Path(name), Disk::Mode::kRead);
    const auto size_bytes = file.ok() ? (*file)->Size() : file.status();
    if (!size_bytes.ok()) return size_bytes.status();
    manifest.first = *at;
    manifest.base = BaseFile{name, *size_bytes, 0};
  }
  const auto first = std::ranges::find(*segments, manifest.first, &Segment::position);
  if (first == segments->end()) {
    return Status::Corruption("the first segment of the log in " + directory_ + " is missing");
  }
  const auto file = disk_->Open(first->path, Disk::Mode::kRead);
  if (!file.ok()) return file.status();
  std::string bytes(FileHead::kBytes, '\0');
  if (const auto count = (*file)->ReadAt(0, bytes); !count.ok()) return count.status();
  const auto head = ParseFileHead(bytes, FileHead::Kind::kSegment);
  if (!head.ok()) return Status(head.status()).WithContext(first->path);
  manifest.log_id = head->log_id;
  manifest.states_from = segments->front().position;
  return manifest;
}

Status LogFolder::SetAside(std::optional<uint64_t> position) const {
  const auto names = disk_->List(directory_);
  if (!names.ok()) return names.status();
  const auto goes = [&](const std::string& name) {
    if (const auto at = NumberOf(name, kSegmentStem)) return *at >= position.value_or(0);
    return !position.has_value() &&
           (name == kManifestName || NumberOf(WithoutArchiveSuffix(name), kBaseStem) ||
            NumberOf(name, kVotesStem));
  };
  if (std::ranges::none_of(*names, goes)) return Status::Ok();
  for (const std::string& name : *names) {
    if (name.starts_with(kAsideStem)) TORC_RETURN_IF_ERROR(RemoveFileOrArchive(disk_, Path(name)));
  }
  for (const std::string& name : *names) {
    if (!goes(name)) continue;
    TORC_RETURN_IF_ERROR(disk_->Rename(Path(name), Path(std::string(kAsideStem) + name)));
  }
  return disk_->SyncDirectory(directory_);
}

uint64_t LogFolder::ChecksumOf(const std::string& path) const {
  const auto file = disk_->Open(path, Disk::Mode::kRead);
  const auto size_bytes = file.ok() ? (*file)->Size() : file.status();
  char last[sizeof(uint64_t)];
  if (!size_bytes.ok() || *size_bytes < sizeof(last)) return 0;
  return (*file)->ReadAt(*size_bytes - sizeof(last), last).ok() ? LoadLe<uint64_t>(last) : 0;
}

Status LogFolder::WriteManifest(const LogManifest& manifest) const {
  return ReplaceWholeFile(disk_, directory_, std::string(kManifestName), EncodeManifest(manifest));
}

StatusOr<std::vector<Segment>> LogFolder::Segments(uint64_t position) const {
  const auto names = disk_->List(directory_);
  if (!names.ok()) return names.status();
  std::vector<Segment> segments;
  for (const std::string& name : *names) {
    const auto at = NumberOf(name, kSegmentStem);
    if (at.has_value() && *at >= position) segments.push_back({*at, Path(name)});
  }
  std::ranges::sort(segments, {}, &Segment::position);
  return segments;
}

Status LogFolder::Sweep(const LogManifest& manifest, uint64_t end) const {
  const auto names = disk_->List(directory_);
  if (!names.ok()) return names.status();
  bool removed = false;
  for (const std::string& name : *names) {
    const auto segment = NumberOf(name, kSegmentStem);
    const bool is_old = segment.has_value() && (*segment < manifest.states_from || *segment >= end);
    const std::string base = WithoutArchiveSuffix(name);
    const bool is_other_base = NumberOf(base, kBaseStem).has_value() &&
                               (!manifest.base.has_value() || manifest.base->name != base);
    const bool is_other_vote =
        NumberOf(name, kVotesStem).has_value() && name != VotesName(manifest.log_id);
    if (!is_old && !is_other_base && !is_other_vote) continue;
    TORC_RETURN_IF_ERROR(RemoveFileOrArchive(disk_, Path(name)));
    removed = true;
  }
  return removed ? disk_->SyncDirectory(directory_) : Status::Ok();
}

}  // namespace torc::cluster

#include "node/available/former_log.h"

#include <algorithm>
#include <cstdio>
#include <map>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/crc.h"
#include "base/text.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kMagic = "TORCAVLB";
constexpr uint32_t kFormat = 1;
constexpr size_t kHeadBytes = 24;
constexpr size_t kBatchHeadBytes = 8;
constexpr std::string_view kNamePrefix = "log.";
// For a length: the batch has its own behind the checksum.
constexpr uint32_t kLongBatch = UINT32_MAX;
constexpr size_t kLongBatchHeadBytes = kBatchHeadBytes + 8;

// The offset tells a batch from a copy of it elsewhere in the file.
uint32_t CrcOf(uint64_t offset, std::string_view records) {
  char place[8];
  StoreLe(place, offset);
  return Crc32c(Crc32c(0, {place, sizeof(place)}), records);
}

StatusOr<std::string> ReadExactly(File* file, uint64_t offset, size_t size_bytes) {
  std::string bytes(size_bytes, '\0');
  const auto count = file->ReadAt(offset, bytes);
  if (!count.ok()) return count.status();
  bytes.resize(*count);
  return bytes;
}

Status ReadFormerSegment(Disk* disk, const std::string& path, const TakeRecords& take,
                         FormerLog* found) {
  auto opened = disk->Open(path, Disk::Mode::kRead);
  if (!opened.ok()) return opened.status();
  File* const file = opened->get();
  const auto size = file->Size();
  if (!size.ok()) return size.status();
  found->bytes += *size;
  const auto head = ReadExactly(file, 0, kHeadBytes);
  if (!head.ok()) return head.status();
  // Torn before it had anything.
  if (head->size() < kHeadBytes) return Status::Ok();
  ByteReader in(*head);
  const bool is_log = in.Bytes(kMagic.size()) == kMagic;
  const uint32_t format = in.U32();
  in.U64();
  if (!is_log || in.U32() != Crc32c(0, std::string_view(*head).substr(0, kHeadBytes - 4))) {
    return Status::Corruption(path + " is no log of available keys");
  }
  if (format != kFormat) {
    return Status::InvalidArgument(
        Format("%s has format %u, and this release reads %u", path.c_str(), format, kFormat));
  }
  for (uint64_t at = kHeadBytes; at < *size;) {
    const auto batch_head = ReadExactly(file, at, kLongBatchHeadBytes);
    if (!batch_head.ok()) return batch_head.status();
    ByteReader fields(*batch_head);
    const uint32_t length = fields.U32();
    const uint32_t crc = fields.U32();
    const uint64_t bytes = length == kLongBatch ? fields.U64() : length;
    const uint64_t begin = at + (length == kLongBatch ? kLongBatchHeadBytes : kBatchHeadBytes);
    const bool fits = fields.ok() && bytes <= *size - begin;
    const auto records = ReadExactly(file, begin, fits ? bytes : 0);
    if (!records.ok()) return records.status();
    if (!fits || CrcOf(at, *records) != crc || !take(*records)) {
      found->damage =
          Format("%s can be read up to byte %llu of %llu", path.c_str(),
                 static_cast<unsigned long long>(at), static_cast<unsigned long long>(*size));
      return Status::Ok();
    }
    at = begin + bytes;
  }
  return Status::Ok();
}

}  // namespace

StatusOr<FormerLog> ReadFormerLog(Disk* disk, const std::string& directory,
                                  const TakeRecords& take) {
  FormerLog found;
  const auto names = disk->List(directory);
  if (names.status().code() == StatusCode::kNotFound) return found;
  if (!names.ok()) return names.status();
  std::map<uint64_t, std::string> segments;
  for (const std::string& name : *names) {
    if (!name.starts_with(kNamePrefix)) continue;
    if (const auto number = ParseUint64(name.substr(kNamePrefix.size())))
      segments[*number] = "/" + name;
  }
  for (const auto& [number, name] : segments)
    TORC_RETURN_IF_ERROR(
        ReadFormerSegment(disk, found.paths.emplace_back(directory + name), take, &found));
  return found;
}

}  // namespace torc::cluster

#include "node/available/available_log.h"

#include <algorithm>
#include <cstdio>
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
// Up to this size every release reads a batch. A longer one has kLongBatch for a length, and its
// own behind the checksum.
constexpr size_t kShortBatchBytesMax = size_t{1} << 30;
constexpr uint32_t kLongBatch = UINT32_MAX;
constexpr size_t kLongBatchHeadBytes = kBatchHeadBytes + 8;

std::string MakeHead(uint64_t boot) {
  std::string head(kMagic);
  ByteWriter out(&head);
  out.U32(kFormat);
  out.U64(boot);
  out.U32(Crc32c(0, head));
  return head;
}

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

}  // namespace

std::string AvailableLog::PathOf(uint64_t number) const {
  return Format("%s/%s%llu", directory_.c_str(), std::string(kNamePrefix).c_str(),
                static_cast<unsigned long long>(number));
}

StatusOr<std::vector<uint64_t>> AvailableLog::Numbers() const {
  auto names = disk_.List(directory_);
  if (!names.ok()) return names.status();
  std::vector<uint64_t> numbers;
  for (const std::string& name : *names) {
    if (!StartsWith(name, kNamePrefix)) continue;
    const auto number = ParseUint64(std::string_view(name).substr(kNamePrefix.size()));
    if (number) numbers.push_back(*number);
  }
  std::ranges::sort(numbers);
  return numbers;
}

Status AvailableLog::ReadSegment(uint64_t number, const std::function<bool(std::string_view)>& take,
                                 Found* found) {
  const std::string path = PathOf(number);
  auto opened = disk_.Open(path, Disk::Mode::kRead);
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
  const uint64_t boot = in.U64();
  if (!is_log || in.U32() != Crc32c(0, std::string_view(*head).substr(0, kHeadBytes - 4))) {
    return Status::Corruption(path + " is no log of available keys");
  }
  if (format != kFormat) {
    return Status::InvalidArgument(
        Format("%s has format %u, and this release reads %u", path.c_str(), format, kFormat));
  }
  found->is_whole = boot != 0 && boot == boot_;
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

StatusOr<AvailableLog::Found> AvailableLog::Recover(
    const std::function<bool(std::string_view records)>& take) {
  TORC_RETURN_IF_ERROR(disk_.MakeDirectory(directory_));
  const auto numbers = Numbers();
  if (!numbers.ok()) return numbers.status();
  Found found;
  found.is_whole = false;  // a new one remembers nothing
  for (const uint64_t number : *numbers) {
    TORC_RETURN_IF_ERROR(ReadSegment(number, take, &found));
    number_ = number;
  }
  older_bytes_ = found.bytes;
  return found;
}

Status AvailableLog::Write(std::string_view bytes) {
  while (!bytes.empty()) {
    const auto count = file_->Write(bytes);
    if (!count.ok()) return count.status();
    if (*count == 0) return Status::ResourceExhausted(PathOf(number_) + ": no room on the disk");
    bytes.remove_prefix(*count);
    segment_bytes_ += *count;
  }
  return Status::Ok();
}

Status AvailableLog::Begin(std::string_view records) {
  older_bytes_ += std::exchange(segment_bytes_, 0);
  appended_bytes_ = 0;
  const std::string path = PathOf(number_ + 1);
  auto file = disk_.Open(path, Disk::Mode::kReplace);
  if (!file.ok()) return file.status();
  file_ = std::move(file).value();
  auto sync_file = disk_.Open(path, Disk::Mode::kAppend);
  if (!sync_file.ok()) return sync_file.status();
  ++number_;
  Status written = Write(MakeHead(boot_));
  if (written.ok()) written = Append(records);
  if (written.ok()) {
    unsynced_.push_back(std::move(sync_file).value());
    return written;
  }
  // A full disk is tried ten times a second: each try would leave a file, and an open descriptor.
  (void)disk_.Remove(path);
  --number_;
  segment_bytes_ = 0;
  return written;
}

StatusOr<bool> AvailableLog::AppendPart(std::string_view records, size_t part_bytes) {
  const std::string_view part = records.substr(appended_bytes_, part_bytes);
  std::string bytes;
  bytes.reserve(kLongBatchHeadBytes + part.size());
  ByteWriter out(&bytes);
  if (appended_bytes_ == 0) {
    const bool is_long = records.size() > kShortBatchBytesMax;
    out.U32(is_long ? kLongBatch : static_cast<uint32_t>(records.size()));
    out.U32(CrcOf(segment_bytes_, records));
    if (is_long) out.U64(records.size());
  }
  out.Bytes(part);
  TORC_RETURN_IF_ERROR(Write(bytes));
  appended_bytes_ += part.size();
  if (appended_bytes_ < records.size()) return false;
  appended_bytes_ = 0;
  return true;
}

void AvailableLog::Sync(WorkQueue* queue, std::function<void(const Status&)> done) {
  auto status = std::make_shared<Status>();
  queue->Run(
      [status, files = unsynced_, disk = &disk_, directory = directory_] {
        for (const auto& file : files) {
          if (status->ok()) *status = file->Sync();
        }
        if (status->ok()) *status = disk->SyncDirectory(directory);
      },
      [this, status, last = unsynced_.back(), done = std::move(done)] {
        // Earlier segments get nothing more.
        const auto at = std::ranges::find(unsynced_, last);
        if (status->ok() && at != unsynced_.end()) unsynced_.erase(unsynced_.begin(), at);
        done(*status);
      });
}

Status AvailableLog::DropBefore(uint64_t before) {
  const auto numbers = Numbers();
  if (!numbers.ok()) return numbers.status();
  for (const uint64_t number : *numbers) {
    if (number < before) TORC_RETURN_IF_ERROR(disk_.Remove(PathOf(number)));
  }
  older_bytes_ = 0;
  return Status::Ok();
}

}  // namespace torc::cluster

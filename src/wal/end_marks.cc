#include "wal/end_marks.h"

#include <string_view>
#include <utility>

#include "base/bytes.h"
#include "base/crc.h"
#include "base/small_file.h"

namespace torc::cluster {
namespace {

constexpr std::string_view kMarkMagic = "TORCEND1";
constexpr size_t kMarkBytes = 60;
constexpr size_t kMarksInFileMax = 1024;

std::string EncodeMark(const EndMark& mark) {
  std::string bytes(kMarkMagic);
  ByteWriter writer(&bytes);
  for (const uint64_t field : {mark.log_id, mark.boot, mark.written, mark.synced,
                               mark.available_bytes, static_cast<uint64_t>(mark.at.value())}) {
    writer.U64(field);
  }
  writer.U32(Crc32c(0, bytes));
  return bytes;
}

std::optional<EndMark> DecodeMark(std::string_view bytes) {
  ByteReader reader(bytes);
  const bool is_mark = reader.Bytes(kMarkMagic.size()) == kMarkMagic;
  EndMark mark;
  for (uint64_t* field :
       {&mark.log_id, &mark.boot, &mark.written, &mark.synced, &mark.available_bytes}) {
    *field = reader.U64();
  }
  mark.at = UnixMs(static_cast<int64_t>(reader.U64()));
  const bool fits = reader.U32() == Crc32c(0, bytes.substr(0, kMarkBytes - 4));
  return is_mark && fits && reader.done() ? std::optional(mark) : std::nullopt;
}

}  // namespace

// The queue's while a job runs.
struct EndMarks::Writer {
  // A failure is not reported: the log meets the same disk.
  void Write(const EndMark& mark) {
    const bool begins = file == nullptr || count == kMarksInFileMax;
    if (begins) {
      auto opened = disk->Open(temporary, Disk::Mode::kReplace);
      if (!opened.ok()) return;
      file = std::move(opened).value();
      count = 0;
    }
    ++count;
    const bool is_written = WriteAll(file.get(), EncodeMark(mark)).ok() &&
                            (!begins || disk->Rename(temporary, path).ok());
    if (!is_written) file.reset();
  }

  Disk* disk = nullptr;
  std::string path;
  std::string temporary;
  std::unique_ptr<File> file;
  size_t count = 0;
  bool runs = false;  // the owner's
};

std::optional<EndMark> EndMarks::Read(Disk* disk, const std::string& directory) {
  const auto bytes = ReadSmallFile(disk, directory + "/" + kName, kMarksInFileMax * kMarkBytes);
  if (!bytes.ok()) return std::nullopt;
  for (size_t count = bytes->size() / kMarkBytes; count > 0; --count) {
    const auto mark =
        DecodeMark(std::string_view(*bytes).substr((count - 1) * kMarkBytes, kMarkBytes));
    if (mark.has_value()) return mark;
  }
  return std::nullopt;
}

EndMarks::EndMarks(Disk* disk, WorkQueue* queue, const std::string& directory)
    : queue_(queue), writer_(std::make_shared<Writer>()) {
  writer_->disk = disk;
  writer_->path = directory + "/" + kName;
  writer_->temporary = directory + "/temp-" + kName;
}

void EndMarks::Note(const EndMark& mark) {
  EndMark same = noted_;
  same.at = mark.at;
  const bool is_recent = mark.at >= noted_.at && mark.at - noted_.at < kRepeatMs;
  if (writer_->runs || (same == mark && is_recent)) return;
  noted_ = mark;
  writer_->runs = true;
  queue_->Run([writer = writer_, mark] { writer->Write(mark); },
              [writer = writer_] { writer->runs = false; });
}

void EndMarks::NoteLast(const EndMark& mark) {
  while (writer_->runs) queue_->Wait();
  noted_ = mark;
  writer_->Write(mark);
}

}  // namespace torc::cluster

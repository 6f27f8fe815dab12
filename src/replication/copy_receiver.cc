#include "replication/copy_receiver.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/crc.h"
#include "base/small_file.h"
#include "base/text.h"

namespace torc {
namespace {

constexpr size_t kPieceBytes = size_t{1} << 20;
constexpr size_t kChecksumBytes = sizeof(uint64_t);
constexpr std::string_view kMarkIntroduction = "EOF:";

}  // namespace

StatusOr<std::unique_ptr<CopyReceiver>> CopyReceiver::Begin(std::string_view header,
                                                            std::string path, Disk* disk,
                                                            WorkQueue* queue,
                                                            std::function<void()> written) {
  const bool is_copy = header.starts_with('$');
  const std::string_view rest = header.substr(is_copy ? 1 : 0);
  const bool is_marked =
      rest.starts_with(kMarkIntroduction) && rest.size() == kMarkIntroduction.size() + kMarkBytes;
  const auto total_bytes = ParseUint64(rest);
  if (!is_copy || (!is_marked && !total_bytes)) {
    return Status::Corruption("no copy, but '" + Escaped(header.substr(0, 100)) + "'");
  }
  auto state = std::make_shared<State>();
  state->path = std::move(path);
  if (disk == nullptr) state->spool = std::make_shared<CopySpool>(CopySpool::Readers::kOne);
  state->disk = disk == nullptr ? state->spool.get() : disk;
  std::unique_ptr<CopyReceiver> receiver(
      new CopyReceiver(std::move(state), queue, std::move(written)));
  receiver->state_->receiver = receiver.get();
  if (is_marked) {
    receiver->mark_ = rest.substr(kMarkIntroduction.size());
  } else {
    receiver->total_bytes_ = *total_bytes;
  }
  return receiver;
}

CopyReceiver::~CopyReceiver() {
  state_->receiver = nullptr;
  // Behind what is being written of it.
  queue_->Run(
      [state = state_, is_done = state_->done] {
        state->file.reset();
        if (!is_done || !state->status.ok()) (void)state->disk->Remove(state->path).ok();
      },
      [] {});
}

size_t CopyReceiver::Take(std::string_view bytes) {
  if (has_all_) return 0;
  if (!is_marked()) {
    bytes = bytes.substr(
        0, static_cast<size_t>(std::min<uint64_t>(bytes.size(), total_bytes_ - received_bytes_)));
  }
  gathered_.Append(bytes);
  received_bytes_ += bytes.size();
  // Nothing follows a mark before the primary has heard that it was found.
  const bool is_last =
      is_marked() ? gathered_.view().ends_with(mark_) : received_bytes_ == total_bytes_;
  if (is_last || gathered_.size() >= kPieceBytes) Submit(is_last);
  return bytes.size();
}

void CopyReceiver::Submit(bool is_last) {
  auto piece = std::make_shared<Buffer>();
  piece->Swap(gathered_);
  if (is_marked() && is_last) {
    piece->Truncate(piece->size() - mark_.size());
  } else if (is_marked()) {
    // What may be the beginning of the mark.
    const size_t kept_bytes = std::min(piece->size(), mark_.size());
    gathered_.Append(piece->view().substr(piece->size() - kept_bytes));
    piece->Truncate(piece->size() - kept_bytes);
  }
  has_all_ = is_last;
  const size_t size_bytes = piece->size();
  unwritten_bytes_ += size_bytes;
  // The status is the worker's until it is final: the worker may be at the next piece already.
  auto is_final = std::make_shared<bool>(false);
  queue_->Run(
      [state = state_, piece, is_last, is_final] {
        state->Write(piece->view());
        if (is_last) state->Finish();
        *is_final = is_last || !state->status.ok();
      },
      [state = state_, size_bytes, is_final] {
        state->done |= *is_final;
        if (state->receiver == nullptr) return;
        state->receiver->unwritten_bytes_ -= size_bytes;
        state->receiver->written_();
      });
}

void CopyReceiver::State::Write(std::string_view bytes) {
  if (!status.ok()) return;
  if (file == nullptr) {
    auto opened = disk->Open(path, Disk::Mode::kReplace);
    if (!opened.ok()) {
      status =
          Status::IoError(opened.status().message() + " (check dir, or set repl-diskless-load)");
      return;
    }
    file = std::move(opened).value();
  }
  // All but the last bytes ever are summed.
  if (bytes.size() >= kChecksumBytes) {
    checksum = Crc64(checksum, last);
    checksum = Crc64(checksum, bytes.substr(0, bytes.size() - kChecksumBytes));
    last = bytes.substr(bytes.size() - kChecksumBytes);
  } else {
    last += bytes;
    const size_t summed = last.size() - std::min(last.size(), kChecksumBytes);
    checksum = Crc64(checksum, std::string_view(last).substr(0, summed));
    last.erase(0, summed);
  }
  status = WriteAll(file.get(), bytes);
}

void CopyReceiver::State::Finish() {
  file.reset();
  if (!status.ok()) return;
  if (last.size() < kChecksumBytes) {
    status = Status::Corruption("the copy is empty");
    return;
  }
  // 0: it was not summed.
  const auto written = LoadLe<uint64_t>(last.data());
  if (written != 0 && written != checksum) {
    status = Status::Corruption("the copy was damaged on its way: its checksum is wrong");
  }
}

}  // namespace torc

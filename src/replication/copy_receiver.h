#pragma once

// CopyReceiver: the first copy of a primary's data set on its way into a file. Another thread writes
// it; what has come is checked against its own checksum before anybody believes it, so that a
// damaged copy costs nothing but time.
//
//   "$<bytes>\r\n" and so many bytes, or "$EOF:<40 characters>\r\n" and bytes up to these characters

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "persist/work_queue.h"
#include "replication/copy_spool.h"
#include "torc/env.h"
#include "torc/status.h"

namespace torc {

class CopyReceiver {
 public:
  static constexpr size_t kMarkBytes = 40;

  // `header`: the first line, without its end. Both must outlive the receiver's last write, which may
  // come after its end. `written` is called when there is news of it. Without a `disk` the copy is kept
  // in memory.
  static StatusOr<std::unique_ptr<CopyReceiver>> Begin(std::string_view header, std::string path,
                                                       Disk* disk, WorkQueue* queue,
                                                       std::function<void()> written);
  // Removes the file, unless the copy is done and sound.
  ~CopyReceiver();
  CopyReceiver(const CopyReceiver&) = delete;
  CopyReceiver& operator=(const CopyReceiver&) = delete;

  // What has come; returns how much of it belongs to the copy.
  size_t Take(std::string_view bytes);
  // The disk is behind: nothing more should be read until there is news.
  bool congested() const { return unwritten_bytes_ > kUnwrittenBytesMax; }
  // All of it is in the file and as it should be, or status() says what went wrong.
  bool done() const { return state_->done; }
  const Status& status() const { return state_->status; }

  // Where the copy can be read.
  Disk* disk() const { return state_->disk; }
  bool is_in_memory() const { return state_->spool != nullptr; }

  // All was received; some may still have to be written.
  bool has_all() const { return has_all_; }
  // 0: its length was not told.
  uint64_t total_bytes() const { return is_marked() ? 0 : total_bytes_; }
  uint64_t received_bytes() const { return received_bytes_; }

 private:
  static constexpr size_t kUnwrittenBytesMax = size_t{32} << 20;

  // The worker's, and what it has found out: it may outlive the receiver.
  struct State {
    std::string path;
    Disk* disk = nullptr;
    std::shared_ptr<CopySpool> spool;
    std::unique_ptr<File> file;
    uint64_t checksum = 0;
    std::string last;  // bytes that may be the checksum at the end
    Status status;
    bool done = false;
    CopyReceiver* receiver = nullptr;  // null: it is gone
    void Write(std::string_view bytes);
    void Finish();
  };

  CopyReceiver(std::shared_ptr<State> state, WorkQueue* queue, std::function<void()> written)
      : state_(std::move(state)), queue_(queue), written_(std::move(written)) {}
  bool is_marked() const { return !mark_.empty(); }
  void Submit(bool is_last);

  std::shared_ptr<State> state_;
  WorkQueue* queue_;
  std::function<void()> written_;
  std::string mark_;          // empty: the length was told
  uint64_t total_bytes_ = 0;  // without a mark
  uint64_t received_bytes_ = 0;
  Buffer gathered_;
  size_t unwritten_bytes_ = 0;
  bool has_all_ = false;
};

}  // namespace torc

#include "net/joint_reader.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "net/stream_state.h"

namespace torc {
namespace {

int ReadAlone(const StreamState& stream, std::span<char> room) {
  const ssize_t count = read(stream.descriptor(), room.data(), room.size());
  return count < 0 ? -errno : static_cast<int>(count);
}

}  // namespace

void JointReader::Open() {
  ring_ = SocketRing::Create();
  thread_ = std::this_thread::get_id();
}

void JointReader::Forget(StreamState* stream) {
  std::ranges::replace(streams_, stream, nullptr);
}

void JointReader::Read() {
  constexpr size_t kRoomBytesMin = 256;
  if (streams_.empty()) return;
  const bool is_alone = streams_.size() == 1;
  rooms_.assign(streams_.size(), {});
  for (size_t i = 0; i < streams_.size(); ++i) {
    const StreamState* const stream = streams_[i];
    if (stream == nullptr || !stream->reading) continue;
    const size_t room_bytes =
        is_alone ? 2 * kReadBytesMax : std::max(2 * stream->last_read_bytes, kRoomBytesMin);
    const std::span<char> offer = arena_->Offer();
    if (offer.empty()) break;  // they are readable in the next turn, too
    rooms_[i] = offer.first(room_bytes);
    arena_->Take(room_bytes);
    if (!is_alone) ring_->AddReceive(stream->descriptor(), rooms_[i]);
  }
  const int* result = is_alone ? nullptr : ring_->Submit().data();
  for (size_t i = 0; i < streams_.size(); ++i) {
    StreamState* const stream = streams_[i];
    if (!rooms_[i].empty()) {
      const int count = is_alone ? ReadAlone(*stream, rooms_[i]) : *result++;
      if (stream != nullptr) Deliver(stream, rooms_[i], count);
    }
    if (streams_[i] != nullptr) streams_[i]->is_gathered = false;
  }
  streams_.clear();
}

void JointReader::Deliver(StreamState* stream, std::span<char> room, int result) {
  if (result == -EAGAIN || result == -EINTR) return;
  if (result == 0) return stream->End({});
  if (result < 0) return stream->EndWith(result);
  std::string_view bytes(room.data(), static_cast<size_t>(result));
  // More has come than was expected. All of it is wanted now: who closes a socket with unread bytes
  // resets it, and the replies on their way are lost.
  const std::span<char> larger = bytes.size() == room.size() ? arena_->Offer() : std::span<char>();
  if (!larger.empty()) {
    std::memcpy(larger.data(), bytes.data(), bytes.size());
    // After an error the next read says that the stream has ended.
    const int more = std::max(ReadAlone(*stream, larger.subspan(bytes.size())), 0);
    bytes = {larger.data(), bytes.size() + static_cast<size_t>(more)};
    arena_->Take(bytes.size());
  }
  stream->turn_bytes += bytes.size();
  stream->last_read_bytes = bytes.size();
  stream->handler->OnRead(bytes);
}

}  // namespace torc

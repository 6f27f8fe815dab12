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

bool JointReader::BeginTurn() {
  gathers_ = ring_ != nullptr && std::this_thread::get_id() == thread_;
  if (!gathers_) Release(streams_.size());
  has_waited_ = !streams_.empty();
  return has_waited_;
}

void JointReader::Release(size_t count) {
  for (StreamState* const stream : std::span(streams_).first(count)) {
    if (stream != nullptr) stream->is_gathered = false;
  }
  streams_.erase(streams_.begin(), streams_.begin() + static_cast<ptrdiff_t>(count));
}

void JointReader::ReadSome() {
  const bool is_last = streams_.size() <= kStreamsInTurn + kStreamsInTurn / 3;
  Read(is_last ? streams_.size() : kStreamsInTurn);
}

void JointReader::ReadAllIfMany() {
  constexpr size_t kEventsOfLibuv = 1024;
  if (streams_.size() < kEventsOfLibuv) return;
  while (!streams_.empty()) Read(std::min<size_t>(streams_.size(), SocketRing::kOperationsMax));
}

void JointReader::Read(size_t count) {
  constexpr size_t kRoomBytesMin = 256;
  if (count == 0) return;
  const bool is_alone = count == 1;
  rooms_.assign(count, {});
  for (size_t i = 0; i < count; ++i) {
    const StreamState* const stream = streams_[i];
    if (stream == nullptr || !stream->reading) continue;
    if (has_waited_ && !stream->TakesSmallRead()) continue;
    const size_t room_bytes =
        is_alone ? 2 * kReadBytesMax : std::max(2 * stream->last_read_bytes, kRoomBytesMin);
    const std::span<char> offer = arena_->Offer();
    if (offer.empty()) break;  // they are readable in the next turn, too
    rooms_[i] = offer.first(room_bytes);
    arena_->Take(room_bytes);
    if (!is_alone) ring_->AddReceive(stream->descriptor(), rooms_[i]);
  }
  const int* result = is_alone ? nullptr : ring_->Submit().data();
  for (size_t i = 0; i < count; ++i) {
    if (rooms_[i].empty()) continue;
    StreamState* const stream = streams_[i];
    const int bytes = is_alone ? ReadAlone(*stream, rooms_[i]) : *result++;
    if (stream != nullptr) Deliver(stream, rooms_[i], bytes);
  }
  Release(count);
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

#pragma once

// The receiving side of a connection: cuts a stream of bytes into frames and opens them where they
// were read. Pure: bytes in, frames out; fuzzed as it is.
//
// Until the peer has introduced itself with a hello nothing else is listened to, so that a stranger
// can make us buffer no more than that takes.

#include <optional>
#include <span>
#include <string_view>

#include "cluster/wire/wire_frame.h"
#include "net/input_buffer.h"

namespace torc::cluster {

class FrameStream {
 public:
  // `session` opens the frames; both outlive the stream.
  FrameStream(const FrameIdentity* identity, FrameSession* session)
      : identity_(*identity), session_(*session) {}

  // As a StreamHandler's.
  std::span<char> ReadTarget() { return input_.ReadTarget(missing_bytes_, frame_bytes_); }
  // Bytes that have just been read. Call Next until there is nothing, then Settle.
  void Add(std::string_view bytes) { input_.Add(bytes); }

  struct Frame {
    FrameHead head;            // of what was not a frame: nothing
    OpenedFrame opened;        // its payload dies at the next call
    std::string_view bytes{};  // all of it; they die with the payload
  };
  // The next frame, opened or refused. After kDamaged there is no telling where the next one
  // begins: the stream is to be closed.
  std::optional<Frame> Next();
  void Settle() { input_.Settle(missing_bytes_); }

  size_t allocated_bytes() const { return input_.allocated_bytes(); }

 private:
  const FrameIdentity& identity_;
  FrameSession& session_;
  InputBuffer input_;
  size_t consumed_bytes_ = 0;  // the frame that the last Next returned
  size_t frame_bytes_ = 0;     // of a large frame that has arrived in part; else 0
  size_t missing_bytes_ = 0;   // of it
};

}  // namespace torc::cluster

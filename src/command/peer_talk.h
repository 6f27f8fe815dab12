#pragma once

// PeerTalk: a conversation with another server, for a command that waits for its answers (MIGRATE).
// It never blocks for long, so that the command may let others run meanwhile (command/yield/yielder.h).

#include "base/buffer.h"
#include "torc/status.h"

namespace torc {

class PeerTalk {
 public:
  virtual ~PeerTalk() = default;
  // Goes on for a fraction of a millisecond: connects, sends the front of `out`, appends what comes
  // to `in`. An error ends the conversation.
  virtual Status Continue(Buffer* out, Buffer* in) = 0;
  virtual bool connected() const = 0;
};

}  // namespace torc

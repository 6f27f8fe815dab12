#pragma once

// What a turn has for other nodes. It may leave once the log has what the turn has changed: so no
// node ever knows more of a writer than that remembers.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "available/message.h"
#include "base/ids.h"

namespace torc::available {

// Of a question that several shards answer: how many have yet to (shard_routes.h).
using AnswersMissing = std::shared_ptr<size_t>;

struct Frame {
  NodeId to;
  std::string payload;
  bool is_receipt = false;  // it says that this node has something: as safely as a reply would
  AnswersMissing missing{};
};

class PeerOutbox {
 public:
  void Send(NodeId to, const Message& message) { Send(to, EncodeMessage(message)); }
  void Send(NodeId to, std::string payload) { frames_.push_back({to, std::move(payload)}); }
  void SendReceipt(NodeId to, const Message& message) {
    frames_.push_back({to, EncodeMessage(message), true});
  }
  Frame& last() { return frames_.back(); }
  bool empty() const { return frames_.empty(); }
  std::vector<Frame> Take() { return std::exchange(frames_, {}); }

 private:
  std::vector<Frame> frames_;
};

}  // namespace torc::available

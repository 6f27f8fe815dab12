#pragma once

// For the .cc files of this room only. HelloQueue: TLS clients whose first message is not answered yet.
// An answer is signed, which takes a millisecond or two, and thousands of clients may connect at once. So
// answers get at most half of a thread that has other work, the oldest first. A client that hangs up
// meanwhile costs no signature.

#include <deque>
#include <optional>
#include <string_view>

#include "base/buffer.h"
#include "base/ids.h"

namespace torc {

struct StreamState;

struct Hello {
  StreamState* stream;  // null: closed meanwhile
  MonoUs arrived_at;
  Buffer ciphertext{};
};

class HelloQueue {
 public:
  bool empty() const { return hellos_.empty(); }
  // The stream has sent its hello, or a further part of it.
  void Add(StreamState* stream, std::string_view ciphertext);
  // Once a turn, unless it is empty. Answers at least one.
  void AnswerSome();

 private:
  void AnswerOldest();

  std::deque<Hello> hellos_;       // StreamState::hello points into it
  std::optional<MonoUs> left_at_;  // when AnswerSome has left some waiting
};

}  // namespace torc

#pragma once

// Room for a reply of many elements. A buffer that grows with them copies what it has at each step,
// into pages that are new each time: three times the reply in all. What the first elements take
// tells about how much it will be.

#include <cstddef>
#include <cstdint>

#include "resp/reply_writer.h"

namespace torc {

class ReplyRoom {
 public:
  // Of `count` elements, or at most so many, none is written yet.
  ReplyRoom(ReplyWriter* reply, uint64_t count)
      : reply_(reply), from_(reply->size_bytes()), count_(count) {}
  // Behind each element.
  void Wrote() {
    if (++written_ == kSample && count_ > 4 * kSample) [[unlikely]]
      Make();
  }

 private:
  static constexpr uint64_t kSample = 512;

  [[gnu::cold, gnu::noinline]] void Make() {
    const size_t each_bytes = (reply_->size_bytes() - from_) / kSample + 1;
    reply_->Expect(each_bytes * (count_ - kSample));
  }

  ReplyWriter* reply_;
  size_t from_;
  uint64_t count_;
  uint64_t written_ = 0;
};

}  // namespace torc

#pragma once

// CountedMap: a reply's map whose size is known when it ends.

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "resp/reply_writer.h"

namespace torc {

class CountedMap {
 public:
  // The writer must outlive it.
  explicit CountedMap(ReplyWriter* reply) : reply_(reply), mark_(reply->MapLater()) {}
  ~CountedMap() {
    reply_->protocol() == 2 ? reply_->CloseArray(mark_, 2 * pair_count_ + flag_count_)
                            : reply_->CloseMap(mark_, pair_count_);
  }
  CountedMap(const CountedMap&) = delete;
  CountedMap& operator=(const CountedMap&) = delete;

  // The caller writes the value.
  ReplyWriter& Key(std::string_view name) {
    ++pair_count_;
    reply_->SimpleString(name);
    return *reply_;
  }
  void Count(std::string_view name, uint64_t count) {
    Key(name).Integer(static_cast<int64_t>(count));
  }
  void Texts(std::string_view name, const std::vector<std::string>& texts) {
    Key(name).Array(texts.size());
    for (const std::string& text : texts) reply_->Bulk(text);
  }
  // Last. In RESP2 they are single words after the pairs.
  void Flags(const std::vector<std::string_view>& flags) {
    if (reply_->protocol() != 2) Key("flags").Array(flags.size());
    for (const std::string_view flag : flags) reply_->SimpleString(flag);
    flag_count_ = flags.size();
  }

 private:
  ReplyWriter* reply_;
  size_t mark_;
  size_t pair_count_ = 0;
  size_t flag_count_ = 0;
};

}  // namespace torc

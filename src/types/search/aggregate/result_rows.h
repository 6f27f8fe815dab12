#pragma once

// ResultRows: a queue of finished rows. Each is kept as the RESP3 map that it is sent as, behind its
// length, in blocks of 64 KB: that is compact and quick to free. For a RESP2 client the two types
// that differ, maps and nulls, are rewritten on the way out.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "base/pace.h"
#include "resp/reply_writer.h"

namespace torc {

class ResultRows {
 public:
  void Push(std::string_view resp3_map);
  // Removes up to `count` rows; no more are taken once they have `bytes_max`.
  ResultRows TakeFirst(uint64_t count, size_t bytes_max);
  // Writes the first row and removes it.
  void WriteFirst(ReplyWriter& reply, Pace& pace);
  // Writes all rows as the reply of FT.AGGREGATE and removes them.
  void WriteAggregate(ReplyWriter& reply, Pace& pace);

  size_t size() const { return size_; }
  size_t bytes() const { return bytes_; }
  // The number of rows before LIMIT and MAX.
  uint64_t total() const { return total_; }
  void set_total(uint64_t total) { total_ = total; }

 private:
  std::string_view First() const;
  void PopFirst();

  std::deque<std::string> blocks_;
  size_t first_offset_ = 0;  // in the first block
  size_t size_ = 0;
  size_t bytes_ = 0;
  uint64_t total_ = 0;
};

}  // namespace torc

#include "types/search/aggregate/result_rows.h"

#include <cstring>

#include "base/text.h"

namespace torc {
namespace {

constexpr size_t kResultBlockBytes = size_t{64} << 10;

void WriteRowAsResp2(std::string_view row, ReplyWriter& reply) {
  while (!row.empty()) {
    size_t size = row.find('\n') + 1;
    const uint64_t number = ParseUint64(row.substr(1, size - 3)).value_or(0);
    if (row[0] == '$') size += number + 2;
    if (row[0] == '%') {
      reply.Map(number);
    } else if (row[0] == '_') {
      reply.Null();
    } else {
      reply.Raw(row.substr(0, size));
    }
    row.remove_prefix(size);
  }
}

}  // namespace

void ResultRows::Push(std::string_view resp3_map) {
  const size_t length = resp3_map.size();
  if (blocks_.empty() || blocks_.back().size() + sizeof(length) + length > kResultBlockBytes) {
    const bool is_first = blocks_.empty();
    blocks_.emplace_back();
    if (!is_first && length < kResultBlockBytes) blocks_.back().reserve(kResultBlockBytes);
  }
  blocks_.back().append(reinterpret_cast<const char*>(&length), sizeof(length)).append(resp3_map);
  ++size_;
  bytes_ += sizeof(length) + length;
}

std::string_view ResultRows::First() const {
  const char* at = blocks_.front().data() + first_offset_;
  size_t length;
  std::memcpy(&length, at, sizeof(length));
  return {at + sizeof(length), length};
}

void ResultRows::PopFirst() {
  const size_t bytes = sizeof(size_t) + First().size();
  --size_;
  bytes_ -= bytes;
  first_offset_ += bytes;
  if (first_offset_ < blocks_.front().size()) return;
  blocks_.pop_front();
  first_offset_ = 0;
}

ResultRows ResultRows::TakeFirst(uint64_t count, size_t bytes_max) {
  ResultRows taken;
  taken.total_ = total_;
  for (; size_ > 0 && taken.size_ < count && taken.bytes_ < bytes_max; PopFirst())
    taken.Push(First());
  return taken;
}

void ResultRows::WriteFirst(ReplyWriter& reply, Pace& pace) {
  const std::string_view row = First();
  reply.protocol() == 2 ? WriteRowAsResp2(row, reply) : reply.Raw(row);
  PopFirst();
  pace.Step(5 + row.size() / 16);
}

void ResultRows::WriteAggregate(ReplyWriter& reply, Pace& pace) {
  if (reply.protocol() == 2) {
    reply.Array(1 + size_);
    reply.Integer(static_cast<int64_t>(total_));
    while (size_ > 0) WriteFirst(reply, pace);
    return;
  }
  reply.Map(5);
  reply.SimpleString("attributes");
  reply.Array(0);
  reply.SimpleString("format");
  reply.SimpleString("STRING");
  reply.SimpleString("results");
  reply.Array(size_);
  while (size_ > 0) {
    reply.Map(2);
    reply.SimpleString("extra_attributes");
    WriteFirst(reply, pace);
    reply.SimpleString("values");
    reply.Array(0);
  }
  reply.SimpleString("total_results");
  reply.Integer(static_cast<int64_t>(total_));
  reply.SimpleString("warning");
  reply.Array(0);
}

}  // namespace torc

#include "resp/resp_text.h"

#include <cstring>

#include "resp/decimal.h"
#include "resp/reply_writer.h"

namespace torc {
namespace {

char* WriteCountLine(char* to, char sign, uint64_t count) {
  *to++ = sign;
  return WriteLineEnd(WriteDecimal(to, count));
}

template <typename Write>
std::string Encoded(const Write& write) {
  Buffer bytes;
  ReplyWriter writer(&bytes, 3);
  write(writer);
  return std::string(bytes.view());
}

}  // namespace

void AppendRequest(Buffer* out, std::span<const std::string_view> args) {
  constexpr size_t kHeaderBytesMax = 1 + kDecimalBytesMax + 2;
  size_t bytes_max = kHeaderBytesMax;
  for (const std::string_view arg : args) bytes_max += kHeaderBytesMax + arg.size() + 2;
  char* const begin = out->Reserve(bytes_max);
  char* to = WriteCountLine(begin, '*', args.size());
  for (const std::string_view arg : args) {
    to = WriteCountLine(to, '$', arg.size());
    if (!arg.empty()) std::memcpy(to, arg.data(), arg.size());
    to = WriteLineEnd(to + arg.size());
  }
  out->Commit(static_cast<size_t>(to - begin));
}

std::string EncodedError(std::string_view text) {
  return Encoded([=](ReplyWriter& writer) { writer.Error(text); });
}

std::string EncodedInteger(int64_t value) {
  return Encoded([=](ReplyWriter& writer) { writer.Integer(value); });
}

std::string EncodedArrayHead(size_t count) {
  return Encoded([=](ReplyWriter& writer) { writer.Array(count); });
}

std::string EncodedMapHead(size_t pairs) {
  return Encoded([=](ReplyWriter& writer) { writer.Map(pairs); });
}

}  // namespace torc

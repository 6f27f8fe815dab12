// Any bytes from a client. However they are cut, the gateway makes the same commands of them, and
// these are whole RESP requests. Given a reply to each, it answers the same and uses them all.
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "memcached/gateway.h"
#include "resp/request_batch.h"
#include "resp/request_parser.h"
#include "support/fake_clock.h"

namespace {

using torc::memcached::Gateway;

constexpr std::string_view kReplies[] = {
    "*2\r\n$1\r\n7\r\n:4294967295\r\n",
    "+OK\r\n",
    "$-1\r\n",
    "*7\r\n$0\r\n\r\n:1\r\n:-1\r\n:9223372036854775807\r\n:536870912\r\n:16777216\r\n:15\r\n",
    "+EXISTS\r\n",
    "+NOT_STORED\r\n",
    "+NON_NUMERIC\r\n",
    "-NOPERM no\r\n",
    "$14\r\n\nprocess_id:1\r\r\n"};

// The commands, and the replies that the client gets.
std::pair<std::string, std::string> Converse(std::string_view bytes, size_t piece_bytes,
                                             Gateway::Client client) {
  const int64_t value_bytes_max = 64;
  torc::memcached::Counters counters;
  torc::FakeClock clock;
  Gateway gateway({&value_bytes_max, &counters, &clock, "when"});
  std::string commands;
  for (size_t at = 0; at < bytes.size(); at += piece_bytes) {
    commands += gateway.TranslateRequests(bytes.substr(at, piece_bytes), client);
    if (at % 3 == 0) gateway.Shrink(0);
  }
  torc::RequestBatch batch;
  size_t parsed_bytes = 0;
  torc::RequestParser().Take(commands, SIZE_MAX, {}, &batch, &parsed_bytes);
  TORC_CHECK(parsed_bytes == commands.size(), "only whole commands are passed on");
  std::string replies;
  for (size_t i = 0; i < batch.commands.size(); ++i) {
    replies += kReplies[(i + bytes.size()) % std::size(kReplies)];
  }
  const std::string_view all = replies;
  size_t used_bytes = 0;
  for (size_t come = piece_bytes; come < replies.size(); come += piece_bytes) {
    used_bytes += gateway.TranslateReplies(all.substr(used_bytes, come - used_bytes));
  }
  used_bytes += gateway.TranslateReplies(all.substr(used_bytes));
  TORC_CHECK(used_bytes == replies.size(), "each command is awaited");
  return {commands, std::string(gateway.output().view())};
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  constexpr size_t kInputBytesMax = 20000;
  if (size_bytes == 0 || size_bytes > kInputBytesMax) return 0;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size_bytes);
  for (const auto client : {Gateway::Client::kUnknown, Gateway::Client::kAuthenticated}) {
    const auto whole = Converse(bytes, size_bytes, client);
    for (const size_t piece_bytes : {size_t{1}, size_t{7}}) {
      TORC_CHECK(Converse(bytes, piece_bytes, client) == whole, "pieces change nothing");
    }
  }
  return 0;
}

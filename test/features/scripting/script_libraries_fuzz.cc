// A format or pattern, a line break and data, for the parsers that scripts can call: cmsgpack,
// struct and string patterns. Each returns or raises an error that the script catches.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "support/fuzz_client.h"

namespace {

// Patterns backtrack, so their subject is short.
constexpr std::string_view kScript = R"lua(
local format, data = ARGV[1], ARGV[2]
local ok, value = pcall(cmsgpack.unpack, data)
if ok and value == value and type(value) ~= 'table' then
  assert(cmsgpack.unpack(cmsgpack.pack(value)) == value, 'a value survives MessagePack')
elseif ok then
  pcall(cmsgpack.pack, value)
end
pcall(cmsgpack.unpack_limit, data, 2, #format)
pcall(struct.size, format)
pcall(struct.unpack, format, data)
pcall(struct.pack, format, #data, data, -1, data)
local subject = data:sub(1, 10)
local valid, first, last = pcall(string.find, subject, format)
assert(not (valid and first) or (first >= 1 and last <= #subject), 'a match is in its subject')
pcall(string.gsub, subject, format, data)
if not format:find('%z') then
  local escaped = format:gsub('%p', '%%%0')
  assert(data:find(escaped) == data:find(format, 1, true), 'an escaped pattern is plain text')
end
return 1
)lua";

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size_bytes) {
  static torc::FuzzClient client;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size_bytes);
  const size_t end = bytes.find('\n');
  const std::string_view format = bytes.substr(0, std::min<size_t>(end, 24));
  const std::string reply = client.Run({"EVAL", kScript, "0", format, bytes.substr(end + 1)});
  TORC_CHECK(reply == ":1\r\n", reply.c_str());
  return 0;
}
